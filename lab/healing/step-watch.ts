import { closeSync, openSync, readSync, watch } from "node:fs";
import type { BrokerProcess } from "../../test/kit/clusters/broker-process.ts";

/** The steps of a move in their order, as the brokers log them. */
export const STEPS = [
  "wanted",
  "copying",
  "copied",
  "opened",
  "adding",
  "catching-up",
  "promoting",
  "handing-over",
  "leaving-joint",
  "removing",
  "settled",
  "set-aside",
  "deleted",
] as const;
export type Step = (typeof STEPS)[number];

/** A broker's line about a step. */
export interface StepLine {
  readonly brokerId: number;
  /** `orders/3`, or `controller`. */
  readonly name: string;
  readonly step: Step;
  /** By the wall clock. */
  readonly atMs: number;
}

/** Follows the steps of moves in the brokers' logs. */
export class StepWatch implements Disposable {
  readonly lines: StepLine[] = [];
  onLine: ((line: StepLine) => void) | undefined;
  readonly #stops: (() => void)[] = [];

  follow({ logPath, plan }: BrokerProcess): void {
    const file = openSync(logPath, "r");
    const buffer = Buffer.alloc(65_536);
    let rest = "";
    const read = (): void => {
      for (let size = readSync(file, buffer); size > 0; size = readSync(file, buffer)) {
        const texts = (rest + buffer.toString("latin1", 0, size)).split("\n");
        rest = texts.pop() ?? "";
        for (const text of texts) if (text.includes('"step":')) this.#take(plan.id, text);
      }
    };
    const watcher = watch(logPath, read);
    read();
    this.#stops.push(() => {
      watcher.close();
      closeSync(file);
    });
  }

  [Symbol.dispose](): void {
    for (const stop of this.#stops) stop();
  }

  #take(brokerId: number, text: string): void {
    const { name, step, time } = JSON.parse(text) as { name: string; step: Step; time: number };
    if (!STEPS.includes(step)) return;
    const line = { brokerId, name, step, atMs: new Date(time).getTime() };
    this.lines.push(line);
    this.onLine?.(line);
  }
}
