import { CodedError, encodeUtf8, present } from "@stratalog/base";
import { withMessageId } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { BatchBuffers } from "./batch-buffers.ts";
import { PartitionQueue } from "./partition-queue.ts";

/** Two of them fill a batch. */
const RECORD = { key: null, value: new Uint8Array(450), timestampMs: 1 } as const;

function newQueue(isIdempotent = false): PartitionQueue {
  return new PartitionQueue({
    topic: "orders",
    partition: 0,
    kind: "plain",
    buffers: new BatchBuffers({ bufferBytes: 3_000, keptBytesMax: 0 }),
    maxBatchBytes: 1_000,
    grownBatchBytes: () => 3_000,
    isIdempotent,
    maxInFlight: 5,
  });
}

/** Adds records. Returns for each whether it found the open batch full. */
function add(queue: PartitionQueue, count: number, nowMs = 0): readonly boolean[] {
  return Array.from({ length: count }, () => queue.append(RECORD, nowMs, undefined).wasFull);
}

function recordCounts({ sequencer }: PartitionQueue): readonly number[] {
  return sequencer.batches().map(({ recordCount }) => recordCount);
}

test("a batch grows behind another, and reports each step as a full batch", () => {
  const queue = newQueue();
  const fullAt = add(queue, 9).flatMap((wasFull, at) => (wasFull ? [at] : []));
  expect(fullAt).toEqual([2, 4, 6, 8]);
  expect(recordCounts(queue)).toEqual([2, 6]);
});

test.each([
  [4, false],
  [5, true],
])(
  "after %i records the open batch is overdue once the sequencer is empty: %s",
  (count, isOverdue) => {
    const queue = newQueue();
    add(queue, count);
    expect(queue.isOverdue).toBe(false);
    queue.sequencer.onStored(present(queue.sequencer.nextToSend(0), "batch"));
    expect(queue.isOverdue).toBe(isOverdue);
  },
);

test("no batch grows for a minute after a pause for a quota", () => {
  const queue = newQueue();
  queue.noteThrottle(1_000, 0);
  add(queue, 5, 60_999);
  add(queue, 6, 61_000);
  expect(recordCounts(queue)).toEqual([2, 2, 6]);
});

test("no batch grows after one was too large", () => {
  const queue = newQueue();
  add(queue, 9);
  const grown = present(queue.sequencer.batches()[1], "batch");
  grown.lastError = new CodedError("MESSAGE_TOO_LARGE", "too large");
  queue.split(grown);
  add(queue, 4);
  expect(recordCounts(queue)).toEqual([2, 2, 2, 2, 2, 2]);
});

test("the rest of a batch with a known id takes the number of a send that may still arrive", () => {
  const queue = newQueue(true);
  const { sequencer } = queue;
  const send = () => {
    sequencer.settle();
    return present(sequencer.nextToSend(0), "batch");
  };
  sequencer.setIdentity({ producerId: 1, producerEpoch: 0 });
  add(queue, 1);
  queue.closeOpen();
  sequencer.onStored(send());
  queue.append({ ...RECORD, headers: withMessageId([], encodeUtf8("x")) }, 0, undefined);
  queue.noteId();
  add(queue, 2);
  queue.closeOpen();
  const lost = new CodedError("REQUEST_TIMED_OUT", "no answer").withOutcomeUnknown();
  for (const batch of [send(), send()]) sequencer.onUnanswered(batch, lost);

  const [withId, later] = [send(), send()];
  queue.dropRefused(withId, {
    known: new Map([[0, 7]]),
    failed: new Map(),
  });
  const outOfOrder = new CodedError("OUT_OF_ORDER_SEQUENCE", "", { details: { expected: 1 } });
  sequencer.onRefused(later, outOfOrder);
  // Under a new producer id, the broker would store both the rest and the lost send.
  expect(sequencer.needsIdentity).toBe(false);
  expect(send()).toMatchObject({ recordCount: 1, sequence: 1 });
});
