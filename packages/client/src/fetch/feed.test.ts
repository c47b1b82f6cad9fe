import type { ConsumePush } from "@stratalog/protocol";
import { BatchBuilder, patchBaseOffset } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { abortedBefore, type FetchedBatch, newFeed, takePush } from "./feed.ts";
import type { FetchStream } from "./fetch-stream.ts";

/** A push with a batch of one record at each of the offsets. */
function pushOf(offsets: readonly number[], nextOffset: number, abortedCount = 0): ConsumePush {
  const batches = offsets.map((offset) => {
    const builder = new BatchBuilder();
    builder.tryAppend({ key: null, value: null, timestampMs: 0 }, 1_024);
    const bytes = builder.build();
    patchBaseOffset(bytes, 0, offset);
    return bytes;
  });
  return { batches, nextOffset, abortedCount } as unknown as ConsumePush;
}

test("holes that follow each other take one place in the queue, and pass no batch", () => {
  const feed = newFeed("orders", 0, 0);
  const into = { stream: {} as FetchStream, queue: [] as FetchedBatch[] };
  for (const push of [pushOf([], 2), pushOf([], 4), pushOf([4], 7), pushOf([], 9)]) {
    takePush(feed, push, into);
  }
  expect(into.queue.map(({ from, holeEnd }) => [from, holeEnd])).toEqual([
    [0, 4],
    [4, undefined],
    [5, 9],
  ]);
});

test("aborted offsets beyond a replay's end do not explain holes before it", () => {
  // 1 and 2 are compacted or aborted, and 5 is aborted.
  expect(abortedBefore(4, pushOf([0, 3, 4, 6], 7, 1))).toBe(0);
  expect(abortedBefore(4, pushOf([0, 3, 4, 6], 7, 3))).toBe(2);
  expect(abortedBefore(7, pushOf([0, 3, 4, 6], 7, 3))).toBe(3);
});
