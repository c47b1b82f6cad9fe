import { CodedError } from "@stratalog/base";
import { describe, expect, test } from "vitest";
import { BatchBuffers } from "./core/batch-buffers.ts";
import { PartitionQueue } from "./core/partition-queue.ts";
import { overdueError, unansweredReason } from "./overdue.ts";

const FULL = new CodedError("STORAGE_FULL", "the disk is full");

function createRig() {
  const queue = new PartitionQueue({
    topic: "t",
    partition: 0,
    kind: "plain",
    maxBatchBytes: 1_000,
    isIdempotent: true,
    maxInFlight: 5,
    buffers: new BatchBuffers({ bufferBytes: 1_000, keptBytesMax: 1_000 }),
  });
  const { sequencer } = queue;
  sequencer.setIdentity({ producerId: 1, producerEpoch: 0 });
  const enqueue = (nowMs: number) => {
    const record = { key: null, value: new Uint8Array(1), timestampMs: 0 };
    queue.append(record, nowMs, { resolve: () => {}, reject: () => {} });
    return queue.closeOpen()!;
  };
  return { queue, sequencer, enqueue };
}

test.each([
  { attempt: "was cut short", sentMs: 29_990, reason: "the disk is full" },
  { attempt: "had time for an answer", sentMs: 20_000, reason: "broker 3 did not answer" },
])("a refused batch whose last attempt $attempt fails with: $reason", ({ sentMs, reason }) => {
  const { queue, sequencer, enqueue } = createRig();
  const batch = enqueue(0);
  sequencer.onRefused(sequencer.nextToSend(1)!, FULL);
  sequencer.settle();
  expect(sequencer.nextToSend(sentMs)).toBe(batch);
  const silence = new CodedError("REQUEST_TIMED_OUT", "broker 3 did not answer");
  const times = { nowMs: 30_000, deliveryTimeoutMs: 30_000 };
  sequencer.onUnanswered(batch, unansweredReason({ queue, batch }, silence, times));
  expect(overdueError(queue, batch, 30_000)).toMatchObject({
    code: "REQUEST_TIMED_OUT",
    message: expect.stringContaining(`${reason}. It may still have been stored`),
    outcomeUnknown: true,
  });
});

describe("an overdue batch that waited behind another", () => {
  test("has that batch's refusal, also once that batch is given up", () => {
    const { queue, sequencer, enqueue } = createRig();
    const [first, second] = [enqueue(0), enqueue(1)];
    sequencer.onRefused(sequencer.nextToSend(2)!, FULL);
    sequencer.giveUp(first);
    expect(overdueError(queue, second, 2_000)).toMatchObject({
      code: "STORAGE_FULL",
      message: "a batch for t/0 was not stored within 2000 ms: the disk is full",
      outcomeUnknown: false,
    });
  });

  test("has that refusal in place of its own sequence error", () => {
    const { queue, sequencer, enqueue } = createRig();
    const [stored, first, second] = [enqueue(0), enqueue(0), enqueue(0)];
    expect(sequencer.nextToSend(1)).toBe(stored);
    sequencer.onStored(stored);
    expect([sequencer.nextToSend(2), sequencer.nextToSend(2)]).toEqual([first, second]);
    sequencer.onRefused(first, FULL);
    sequencer.onRefused(second, new CodedError("OUT_OF_ORDER_SEQUENCE", "1 is next"));
    expect(overdueError(queue, second, 2_000).code).toBe("STORAGE_FULL");
  });

  test("has that batch's reason, but not its unknown outcome", () => {
    const { queue, sequencer, enqueue } = createRig();
    const [, second] = [enqueue(0), enqueue(0)];
    sequencer.onRefused(
      sequencer.nextToSend(1)!,
      new CodedError("OUTCOME_UNKNOWN", "the leader changed"),
    );
    expect(overdueError(queue, second, 2_000)).toMatchObject({
      code: "REQUEST_TIMED_OUT",
      message: "a batch for t/0 was not stored within 2000 ms: the leader changed",
      outcomeUnknown: false,
    });
  });

  test.each([
    { refusal: "from before its time", error: FULL, createdMs: 60_000, isStored: false },
    { refusal: "that has passed", error: FULL, createdMs: 0, isStored: true },
    {
      refusal: "of that batch's content",
      error: new CodedError("MESSAGE_TOO_LARGE", "too large"),
      createdMs: 0,
      isStored: false,
    },
  ])("does not take a refusal $refusal", ({ error, createdMs, isStored }) => {
    const { queue, sequencer, enqueue } = createRig();
    const [, second] = [enqueue(0), enqueue(createdMs)];
    sequencer.onRefused(sequencer.nextToSend(1)!, error);
    sequencer.settle();
    if (isStored) sequencer.onStored(sequencer.nextToSend(2)!);
    expect(overdueError(queue, second, 2_000)).toMatchObject({
      code: "REQUEST_TIMED_OUT",
      message: "a batch for t/0 was not stored within 2000 ms",
    });
  });
});
