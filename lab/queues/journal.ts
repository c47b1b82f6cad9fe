import { openSync, readFileSync, writeSync } from "node:fs";
import process from "node:process";
import type { Run } from "./history.ts";

/** The monotonic clock that all processes of a machine share. */
export const machineMs = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

/** A worker's runs in a file. Each line is written at once, so kill -9 loses none. */
export class Journal {
  readonly #file: number;
  #runCount = 0;

  constructor(path: string) {
    this.#file = openSync(path, "wx");
  }

  /** Returns a function that adds to what is known of the run. */
  begin(queue: string, run: Run): (more: Partial<Run>) => void {
    const number = this.#runCount++;
    const note = (fields: object): void => {
      writeSync(this.#file, `${JSON.stringify([number, fields])}\n`);
    };
    note({ queue, ...run });
    return note;
  }
}

/** The runs of one queue in a journal. A line that is not whole yet is left out. */
export function readRuns(path: string, queue: string): Run[] {
  const runs: (Run & { queue: string })[] = [];
  for (const line of readFileSync(path, "utf8").split("\n").slice(0, -1)) {
    const [number, fields] = JSON.parse(line) as [number, Run & { queue: string }];
    runs[number] = { ...runs[number], ...fields };
  }
  return runs.filter((run) => run.queue === queue);
}
