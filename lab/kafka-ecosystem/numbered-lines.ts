import { deepStrictEqual, equal } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";

const BURSTS = 10;
const BURST_LINES = 100;
const PAUSE_MS = 100;

/** The input of an application: the numbers from 0, as text. */
export class NumberedLines {
  readonly all: string[] = [];

  /** Passes the next thousand lines to `write`, within a second. */
  async feed(write: (lines: readonly string[]) => Promise<unknown>): Promise<void> {
    for (let burst = 0; burst < BURSTS; burst++) {
      const lines = Array.from({ length: BURST_LINES }, (_, at) => String(this.all.length + at));
      this.all.push(...lines);
      await write(lines);
      await delay(PAUSE_MS);
    }
  }

  /** Checks a copy that was made at least once. Returns a line for the report. */
  verify(copy: readonly string[]): string {
    deepStrictEqual([...new Set(copy)], this.all);
    equal(copy.lastIndexOf("0"), 0, "the copy began again: its stored position was lost");
    return `${this.all.length} lines in order, ${copy.length - this.all.length} twice`;
  }
}
