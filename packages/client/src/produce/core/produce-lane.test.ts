import { CodedError, present } from "@stratalog/base";
import { expect, test } from "vitest";
import { BatchWaiters } from "./batch-waiters.ts";
import type { ProduceBatch } from "./produce-batch.ts";
import { ProduceLane } from "./produce-lane.ts";

function batchAt(sequence: number): ProduceBatch {
  return {
    bytes: new Uint8Array(0),
    recordCount: 1,
    bufferedBytes: 0,
    createdMs: 0,
    condition: undefined,
    hasIds: false,
    waiters: new BatchWaiters(),
    settledListeners: [],
    sequence,
    phase: "ready",
    mayBeStored: false,
    attempts: 0,
    sentMs: 0,
    lastError: undefined,
  };
}

test("a batch without an answer stays among the five that its broker remembers", () => {
  const lane = new ProduceLane({ isIdempotent: true, maxInFlight: 5 });
  lane.setIdentity({ producerId: 1, producerEpoch: 0 });
  for (let count = 0; count < 7; count++) lane.add(batchAt(lane.takeSequence(1)));
  const send = (): ProduceBatch => present(lane.nextToSend(0), "batch");
  lane.onStored(send());
  const atOldLeader = send();
  for (const atNewLeader of [send(), send(), send(), send()]) lane.onStored(atNewLeader);
  expect(lane.nextToSend(0)).toBeUndefined();
  lane.onStored(atOldLeader);
  expect(send().sequence).toBe(6);
});

test.each([
  ["before", true, true],
  ["after", false, true],
  ["after, without a lost answer,", false, false],
])(
  "a known id that is refused %s a later batch frees no number of a stray",
  (_, isFirst, isLost) => {
    const lane = new ProduceLane({ isIdempotent: true, maxInFlight: 5 });
    lane.setIdentity({ producerId: 1, producerEpoch: 0 });
    for (let count = 0; count < 4; count++) lane.add(batchAt(lane.takeSequence(1)));
    const send = (): ProduceBatch => present(lane.nextToSend(0), "batch");
    lane.onStored(send());
    const [known, later] = [send(), send()];
    if (isLost) {
      const lost = new CodedError("REQUEST_TIMED_OUT", "no answer").withOutcomeUnknown();
      for (const batch of [known, later]) lane.onUnanswered(batch, lost);
      lane.settle();
      expect([send(), send()]).toEqual([known, later]);
    }
    if (isFirst) lane.shrink(known, undefined);
    lane.onRefused(
      later,
      new CodedError("OUT_OF_ORDER_SEQUENCE", "", { details: { expected: 1 } }),
    );
    if (!isFirst) lane.shrink(known, undefined);
    // The lost send has the number 2, which the last batch would get: it would count as stored.
    expect(lane.needsIdentity).toBe(isLost);
  },
);

test("batches go one by one after known ids, until one is stored", () => {
  const lane = new ProduceLane({ isIdempotent: true, maxInFlight: 5 });
  lane.setIdentity({ producerId: 1, producerEpoch: 0 });
  for (let count = 0; count < 5; count++) lane.add(batchAt(lane.takeSequence(1)));
  const send = (): ProduceBatch => present(lane.nextToSend(0), "batch");
  lane.onStored(send());
  lane.shrink(send(), undefined);
  lane.settle();
  const alone = send();
  expect(lane.nextToSend(0)).toBeUndefined();
  lane.onStored(alone);
  expect([send().sequence, send().sequence]).toEqual([2, 3]);
});
