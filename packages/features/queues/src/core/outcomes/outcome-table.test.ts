import { testRandom } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { JOB_OUTCOMES } from "../job.ts";
import { OUTCOME_RANGES_MAX } from "../queue-limits.ts";
import { QueueSet } from "../queue-set.ts";
import { restoreQueues, saveQueues } from "../queue-snapshot.ts";
import { outcomeAt } from "./ended-jobs.ts";
import { OutcomeTable } from "./outcome-table.ts";

const SIZE = 10_000;
const listed = (table: OutcomeTable) =>
  [...table.within(0, SIZE)].flatMap(({ count, outcome }) => Array(count).fill(outcome));

test("a table agrees with an array, and forgetting only makes outcomes unknown", () => {
  const below = (end: number) => Math.floor(testRandom.fraction() * end);
  const table = new OutcomeTable(0);
  const expected = Array(SIZE).fill("done");
  for (let left = 4_000; left > 0; left--) {
    const [offset, count, outcome] = [below(SIZE), 1 + below(5), JOB_OUTCOMES[1 + below(3)]];
    table.add({ offset, count }, outcome);
    expected.fill(outcome, offset, offset + count);
  }
  const copy = table.clone();
  while (table.size > 0) {
    table.forgetOldest();
    expect(listed(table).filter((is, at) => is !== "unknown" && is !== expected[at])).toEqual([]);
  }
  expect(copy.pages.length).toBeGreaterThan(2);
  expect(listed(copy)).toEqual(expected);
});

test("beyond OUTCOME_RANGES_MAX the oldest outcomes become unknown", () => {
  const set = new QueueSet();
  const apply = (change) => set.apply({ queue: 1, ...change });
  const end = 2 * OUTCOME_RANGES_MAX + 10;
  apply({ type: "outcomes", queue: 0 });
  apply({ type: "open", offset: 0, isOrderedByKey: false });
  const ranges = [{ offset: 0, count: 1 }];
  const fresh = { priority: 4, failedCount: 0, suspicion: 0, stamp: 0, keyHash: 0, codeNumber: 0 };
  apply({ type: "scan", runs: [{ ...ranges[0], ...fresh, state: "waiting" }], endOffset: 1 });
  const state = set.queues.get(1)!;
  state.scannedTo = end;
  for (let offset = 2; offset < end; offset += 2) state.outcomes!.add({ offset, count: 1 }, "lost");
  apply({ type: "scan", runs: [], endOffset: end + 1 });
  // The oldest job ends last, and is remembered although its neighbours are not.
  apply({ type: "take", ranges, token: 1, worker: "ann", lockMs: 1, timeMs: 1 });
  apply({ type: "done", ranges });

  const restored = restoreQueues(saveQueues(set)).queues.get(1)!;
  expect(restored.outcomes!.size).toBeLessThanOrEqual(OUTCOME_RANGES_MAX);
  const outcomes = [0, 1, 2, end - 2, end - 1].map((offset) => outcomeAt(restored, offset));
  expect(outcomes).toEqual(["done", "unknown", "unknown", "lost", "done"]);
});
