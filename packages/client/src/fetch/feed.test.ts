import { BatchBuilder, JoinedBatches, patchBaseOffset } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { AS_STORED } from "./core/batch-size.ts";
import { abortedBefore, newFeed, takePush } from "./feed.ts";

/** A batch of one record at each of the offsets. */
function batchesAt(offsets: readonly number[]): JoinedBatches[] {
  const batches = offsets.map((offset) => {
    const builder = new BatchBuilder();
    builder.tryAppend({ key: null, value: null, timestampMs: 0 }, 1_024);
    const bytes = builder.build();
    patchBaseOffset(bytes, 0, offset);
    return bytes;
  });
  return batches.length === 0 ? [] : [new JoinedBatches(Buffer.concat(batches))];
}

test("holes that follow each other take one place in the inbox, and pass no batch", () => {
  const feed = newFeed("orders", 0, 0, { watchesFetches: false, fetched() {} });
  const push = (offsets: number[], nextOffset: number) =>
    takePush(feed, batchesAt(offsets), { nextOffset, share: { release() {} } });
  push([], 2);
  push([], 4);
  push([4], 7);
  push([], 9);
  const taken = Array.from({ length: 4 }, () => feed.inbox.take(AS_STORED, { to: Infinity }));
  expect(taken.map((run) => run && [run.from, run.end, run.count])).toEqual([
    [0, 4, 0],
    [4, 5, 1],
    [5, 9, 0],
    undefined,
  ]);
});

test("aborted offsets beyond a replay's end do not explain holes before it", () => {
  // 1 and 2 are compacted or aborted, and 5 is aborted.
  const batches = batchesAt([0, 3, 4, 6]);
  expect(abortedBefore(4, { nextOffset: 7, abortedCount: 1 }, batches)).toBe(0);
  expect(abortedBefore(4, { nextOffset: 7, abortedCount: 3 }, batches)).toBe(2);
  expect(abortedBefore(7, { nextOffset: 7, abortedCount: 3 }, batches)).toBe(3);
});
