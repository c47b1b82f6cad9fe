import { CodedError, present } from "@stratalog/base";
import { expect, test } from "vitest";
import { BatchWaiters } from "./batch-waiters.ts";
import type { ProduceBatch } from "./produce-batch.ts";
import { BatchSequencer } from "./batch-sequencer.ts";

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
  const sequencer = new BatchSequencer({ isIdempotent: true, maxInFlight: 5 });
  sequencer.setIdentity({ producerId: 1, producerEpoch: 0 });
  for (let count = 0; count < 7; count++) sequencer.add(batchAt(sequencer.takeSequence(1)));
  const send = (): ProduceBatch => present(sequencer.nextToSend(0), "batch");
  sequencer.onStored(send());
  const atOldLeader = send();
  for (const atNewLeader of [send(), send(), send(), send()]) sequencer.onStored(atNewLeader);
  expect(sequencer.nextToSend(0)).toBeUndefined();
  sequencer.onStored(atOldLeader);
  expect(send().sequence).toBe(6);
});

test.each([
  ["before", true, true],
  ["after", false, true],
  ["after, without a lost answer,", false, false],
])(
  "a known id that is refused %s a later batch frees no number of a stray",
  (_, isFirst, isLost) => {
    const sequencer = new BatchSequencer({ isIdempotent: true, maxInFlight: 5 });
    sequencer.setIdentity({ producerId: 1, producerEpoch: 0 });
    for (let count = 0; count < 4; count++) sequencer.add(batchAt(sequencer.takeSequence(1)));
    const send = (): ProduceBatch => present(sequencer.nextToSend(0), "batch");
    sequencer.onStored(send());
    const [known, later] = [send(), send()];
    if (isLost) {
      const lost = new CodedError("REQUEST_TIMED_OUT", "no answer").withOutcomeUnknown();
      for (const batch of [known, later]) sequencer.onUnanswered(batch, lost);
      sequencer.settle();
      expect([send(), send()]).toEqual([known, later]);
    }
    if (isFirst) sequencer.shrink(known, undefined);
    sequencer.onRefused(
      later,
      new CodedError("OUT_OF_ORDER_SEQUENCE", "", { details: { expected: 1 } }),
    );
    if (!isFirst) sequencer.shrink(known, undefined);
    // The lost send has the number 2, which the last batch would get: it would count as stored.
    expect(sequencer.needsIdentity).toBe(isLost);
  },
);

test("batches go one by one after known ids, until one is stored", () => {
  const sequencer = new BatchSequencer({ isIdempotent: true, maxInFlight: 5 });
  sequencer.setIdentity({ producerId: 1, producerEpoch: 0 });
  for (let count = 0; count < 5; count++) sequencer.add(batchAt(sequencer.takeSequence(1)));
  const send = (): ProduceBatch => present(sequencer.nextToSend(0), "batch");
  sequencer.onStored(send());
  sequencer.shrink(send(), undefined);
  sequencer.settle();
  const alone = send();
  expect(sequencer.nextToSend(0)).toBeUndefined();
  sequencer.onStored(alone);
  expect([send().sequence, send().sequence]).toEqual([2, 3]);
});
