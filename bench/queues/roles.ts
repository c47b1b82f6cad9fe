import { setTimeout as delay } from "node:timers/promises";
import { openLoop } from "../canonical/open-loop.ts";
import { percentilesOf } from "../canonical/task.ts";
import type { Document, QueueClient } from "./queue-client.ts";

/** What the processes of a side can be asked. */
export interface Roles {
  readonly adder: ReturnType<typeof adder>;
  readonly worker: Awaited<ReturnType<typeof worker>>;
}

const JOB_BYTES = 1_024;
const BULK_JOBS = 500;
const POLL_MS = 2;

/** All processes of a machine share this clock. */
const machineMs = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

const UNTIMED: Document = {
  addedMs: 0,
  note: "".padEnd(JOB_BYTES - JSON.stringify({ addedMs: 0, note: "" }).length, "copper kettle "),
};

export function adder(client: QueueClient) {
  return {
    /** As fast as the servers acknowledge. */
    async addInBulk(count: number): Promise<void> {
      let leftCount = count;
      const caller = async (): Promise<void> => {
        while (leftCount > 0) {
          const length = Math.min(BULK_JOBS, leftCount);
          leftCount -= length;
          await client.addBulk(Array.from({ length }, () => UNTIMED));
        }
      };
      await Promise.all(Array.from({ length: client.openBulksMax }, caller));
    },
    addPaced(load: { readonly count: number; readonly perSecond: number }): Promise<void> {
      return openLoop(load, () => client.add({ ...UNTIMED, addedMs: machineMs() }));
    },
  };
}

export async function worker(client: QueueClient) {
  let [handledCount, wantedCount] = [0, 0];
  let onWanted = (): void => {};
  const waitsMs: number[] = [];
  await client.work(({ addedMs }) => {
    if (addedMs > 0) waitsMs.push(machineMs() - addedMs);
    if (++handledCount === wantedCount) onWanted();
  });
  return {
    /** Resolves when so many further jobs are handled, and the servers have none left. */
    async finish(count: number): Promise<void> {
      wantedCount += count;
      if (handledCount < wantedCount) await new Promise<void>((resolve) => (onWanted = resolve));
      while ((await client.countLeft()) > 0) await delay(POLL_MS);
      if (handledCount > wantedCount) throw new Error(`${handledCount - wantedCount} ran twice`);
    },
    /** From add to handler, of the timed jobs since the last call. */
    takeWaits: () => percentilesOf(waitsMs.splice(0)),
  };
}
