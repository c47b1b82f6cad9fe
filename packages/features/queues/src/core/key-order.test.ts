import * as fc from "fast-check";
import { expect, it } from "vitest";
import { JobPicker } from "./job-picker.ts";
import type { JobRun } from "./job-run.ts";
import { KeyOrder } from "./key-order.ts";
import { QueueState } from "./queue-state.ts";

const LOOK_AHEAD = 10;

/** A queue whose jobs are all delayed or all dead, with one run for each entry of `runs`. */
function parked(state: "delayed" | "dead", runs: readonly { keyHash: number; count: number }[]) {
  const queue = new QueueState(0, true);
  let endOffset = 0;
  const scanned = runs.map((run): JobRun => {
    const offset = (endOffset += run.count) - run.count;
    return {
      ...run,
      offset,
      state,
      priority: 4,
      failedCount: 0,
      suspicion: 0,
      stamp: offset,
      codeNumber: 0,
    };
  });
  queue.apply({ type: "scan", runs: scanned, endOffset });
  return { queue, scanned, endOffset };
}

it.each(["delayed", "dead"] as const)(
  "the index keeps to the look-ahead when many %s jobs begin to wait, and keys keep their order",
  async (state) => {
    const run = fc.record({ keyHash: fc.nat(30), count: fc.constantFrom(1, 1, 3, 25) });
    const runs = fc.array(run, { minLength: 20, maxLength: 60 });
    await fc.assert(
      fc.property(runs, fc.boolean(), fc.boolean(), (given, isReversed, hasNewLeader) => {
        const { queue, scanned, endOffset } = parked(state, given);
        let order = new KeyOrder(queue.jobs, LOOK_AHEAD);
        let largest = 0;
        for (const range of isReversed ? scanned.toReversed() : scanned) {
          queue.apply({ type: state === "dead" ? "revive" : "due", ranges: [range], timeMs: 1 });
          largest = Math.max(largest, order.windowCount);
        }
        if (hasNewLeader) order = new KeyOrder(queue.jobs, LOOK_AHEAD);
        const done: JobRun[] = [];
        while (order.hasReady) {
          largest = Math.max(largest, order.windowCount);
          const ranges = new JobPicker().pick(order, 4, 5);
          queue.apply({ type: "take", ranges, token: 1, worker: "ann", lockMs: 1, timeMs: 1 });
          queue.apply({ type: "done", ranges });
          done.push(...ranges);
        }
        expect(largest).toBeLessThanOrEqual(1.2 * LOOK_AHEAD);
        expect([done.length, order.windowCount]).toEqual([endOffset, 0]);
        const byKey = done.toSorted((a, b) => a.keyHash - b.keyHash);
        expect(byKey).toEqual(
          done.toSorted((a, b) => a.keyHash - b.keyHash || a.offset - b.offset),
        );
      }),
      { numRuns: 30 },
    );
  },
);
