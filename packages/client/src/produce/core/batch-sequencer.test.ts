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
    hasStray: false,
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

const LOST = new CodedError("REQUEST_TIMED_OUT", "no answer").withOutcomeUnknown();
const GAP = new CodedError("OUT_OF_ORDER_SEQUENCE", "", { details: { expected: 1 } });

/** Two batches in flight, with the numbers 1 and 2, whose first sends have ended as `end` says. */
function sentTwice(end: "unanswered" | "leader moved" | "not at all", hasIds = false) {
  const sequencer = new BatchSequencer({ isIdempotent: true, maxInFlight: 5 });
  sequencer.setIdentity({ producerId: 1, producerEpoch: 0 });
  for (let count = 0; count < 4; count++) {
    sequencer.add({ ...batchAt(sequencer.takeSequence(1)), hasIds });
  }
  const send = (): ProduceBatch => present(sequencer.nextToSend(0), "batch");
  sequencer.onStored(send());
  const [first, later] = [send(), send()];
  if (end !== "not at all") {
    for (const batch of [first, later]) {
      if (end === "unanswered") sequencer.onUnanswered(batch, LOST);
      else sequencer.onRefused(batch, new CodedError("OUTCOME_UNKNOWN", "leadership moved"));
    }
    sequencer.settle();
    expect([send(), send()]).toEqual([first, later]);
  }
  return { sequencer, send, first, later };
}

test.each([
  ["before", true, "unanswered"],
  ["after", false, "unanswered"],
  ["after, without a lost answer,", false, "not at all"],
] as const)(
  "a known id that is refused %s a later batch frees no number of a stray",
  (_, isFirst, end) => {
    const { sequencer, send, first, later } = sentTwice(end);
    if (isFirst) sequencer.shrink(first, undefined);
    sequencer.onRefused(later, GAP);
    if (!isFirst) sequencer.shrink(first, undefined);
    sequencer.settle();
    if (!isFirst && end === "unanswered") sequencer.onRefused(send(), GAP);
    // The lost send has the number 2, which the last batch would get: it would count as stored.
    expect(sequencer.needsIdentity).toBe(end === "unanswered");
  },
);

test.each([
  ["unanswered", "give-up"],
  ["leader moved", "follow"],
] as const)("behind a batch that has timed out, one that was %s must %s", (end, verdict) => {
  const { sequencer, first, later } = sentTwice(end);
  sequencer.onRefused(first, new CodedError("NOT_ENOUGH_REPLICAS", ""));
  sequencer.giveUp(first);
  expect(sequencer.onRefused(later, GAP)).toBe(verdict);
  expect(later.lastError?.outcomeUnknown).toBe(verdict === "give-up");
  expect(sequencer.needsIdentity).toBe(true);
});

test.each([
  ["with", "follow"],
  ["without", "give-up"],
])("behind a stray whose ids are all known, a stray %s ids must %s", (ids, verdict) => {
  const { sequencer, first, later } = sentTwice("unanswered", ids === "with");
  sequencer.shrink(first, undefined, true);
  expect(sequencer.onRefused(later, GAP)).toBe(verdict);
});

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
