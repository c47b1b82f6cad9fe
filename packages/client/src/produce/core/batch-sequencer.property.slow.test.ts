// A partition's batches against the broker's rules, with random answers, refusals, lost answers and
// broken streams. The log is the oracle: the outcome of each record must match it.
import { CodedError, type ErrorCode, SeededRandom } from "@stratalog/base";
import { ERROR_CODES } from "@stratalog/base/testing";
import { decodeBatch } from "@stratalog/record-batch";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { FakePartition } from "../../testing/fake-partition.ts";
import { BatchWaiters } from "./batch-waiters.ts";
import { BatchBuffers } from "./batch-buffers.ts";
import { PartitionQueue } from "./partition-queue.ts";
import { givenUpError, type ProduceBatch, stampBatch } from "./produce-batch.ts";
import { BatchSequencer } from "./batch-sequencer.ts";

/** Chances in percent that something goes wrong in a step. */
interface Troubles {
  /** The stream ends: some of its batches are stored, others arrive later, and none is answered. */
  readonly streamEnds: number;
  /** The client stops waiting for an answer; the broker may store the batch later. */
  readonly answerLate: number;
  /** The broker answers with a retriable error, or with an unknown outcome. */
  readonly busy: number;
  /** The broker refuses the batch permanently. */
  readonly refused: number;
  /** The oldest batch that is not in flight times out. */
  readonly tooOld: number;
  /** The broker takes its time, so that several batches are in flight. */
  readonly slow?: number;
  /** The topic's limit changes. */
  readonly limitChanges: number;
}

interface Plan {
  readonly seed: number;
  readonly recordCount: number;
  readonly troubles: Troubles;
  /** Whether the producer is closed before the end. */
  readonly isClosed: boolean;
}

/** The outcome that a record's sender got: its offset, or the error. */
type Told = number | CodedError;

/** A copy of a batch on the wire. */
interface Sent {
  readonly batch: ProduceBatch;
  readonly bytes: Uint8Array;
  isAwaited: boolean;
}

const CODES = Object.keys(ERROR_CODES) as readonly ErrorCode[];
const REFUSALS = CODES.filter((code) => {
  const { retriable, outcome } = ERROR_CODES[code];
  const isOfNumbers = code === "OUT_OF_ORDER_SEQUENCE" || code === "INVALID_PRODUCER_EPOCH";
  return !retriable && outcome === "none" && !isOfNumbers && code !== "MESSAGE_TOO_LARGE";
});
const BATCH_BYTES_MAX = 2_000;
const STEPS_MAX = 20_000;

/** One partition's queue, its broker and the wire between them. */
class World {
  readonly log = new FakePartition(1);
  readonly told = new Map<number, Told>();
  readonly #random: SeededRandom;
  readonly #plan: Plan;
  readonly #queue: PartitionQueue;
  #wire: Sent[] = [];
  /** What a proxy has held back of each broken stream. */
  readonly #held: Sent[][] = [];
  #producerId = 0;
  #next = 0;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#random = new SeededRandom(plan.seed);
    this.#queue = new PartitionQueue({
      topic: "t",
      partition: 0,
      kind: "plain",
      buffers: new BatchBuffers({ bufferBytes: BATCH_BYTES_MAX, keptBytesMax: 0 }),
      maxBatchBytes: BATCH_BYTES_MAX,
      isIdempotent: true,
      maxInFlight: 5,
    });
  }

  /** Runs until every record has an outcome; false when that never happens. */
  run(): boolean {
    const { recordCount, isClosed, troubles } = this.#plan;
    const { sequencer } = this.#queue;
    const closedAt = isClosed ? this.#random.below(2 * recordCount) : STEPS_MAX;
    for (let step = 0; step < STEPS_MAX; step++) {
      if (step === closedAt) {
        this.#close();
        return true;
      }
      if (this.#next < recordCount && this.#chance(60)) this.#append();
      if (this.#chance(30) || this.#next === recordCount) this.#queue.closeOpen();
      this.#send(step);
      if (this.#chance(troubles.streamEnds)) this.#endStream();
      if (this.#chance(troubles.answerLate)) this.#stopWaiting();
      if (this.#chance(troubles.tooOld)) this.#giveUpOldest();
      if (this.#chance(troubles.limitChanges)) this.log.maxMessageBytes = this.#drawLimit();
      if (this.#chance(5)) for (const sent of this.#held.shift() ?? []) this.#store(sent);
      if (!this.#chance(troubles.slow ?? 0)) this.#answer();
      if (this.#next === recordCount && this.#queue.isEmpty) return true;
      expect(sequencer.inFlightCount).toBeLessThanOrEqual(5);
    }
    return false;
  }

  deliverHeld(): void {
    for (const sent of this.#held.splice(0).flat()) this.#store(sent);
  }

  #chance(percent: number): boolean {
    return this.#random.below(100) < percent;
  }

  /** From less than one record to more than a batch. */
  #drawLimit(): number {
    return 150 + this.#random.below(BATCH_BYTES_MAX);
  }

  #append(): void {
    const record = this.#next++;
    const value = Buffer.alloc(4 + this.#random.below(300));
    value.writeUInt32BE(record);
    const tell = (told: Told): void => {
      expect(this.told.has(record), `record ${record} is told of twice`).toBe(false);
      this.told.set(record, told);
    };
    const waiter = { onStored: (_: number, offset: number) => tell(offset), onFailed: tell };
    this.#queue.append({ key: null, value, timestampMs: 0 }, 0, waiter);
  }

  #send(nowMs: number): void {
    const { sequencer } = this.#queue;
    sequencer.settle();
    if (sequencer.needsIdentity) {
      sequencer.setIdentity({ producerId: ++this.#producerId, producerEpoch: 0 });
    }
    for (
      let batch = sequencer.nextToSend(nowMs);
      batch !== undefined;
      batch = sequencer.nextToSend(nowMs)
    ) {
      if (sequencer.identity !== undefined) stampBatch(batch, sequencer.identity);
      this.#wire.push({ batch, bytes: batch.bytes.slice(), isAwaited: true });
    }
  }

  #answer(): void {
    const sent = this.#wire.shift();
    if (sent === undefined) return;
    const error = this.#refusal() ?? this.#store(sent);
    if (!sent.isAwaited) return;
    const { batch } = sent;
    if (typeof error === "number") {
      this.#queue.sequencer.onStored(batch);
      batch.waiters.reportStored({ partition: 0 }, error);
      return;
    }
    const verdict = this.#queue.sequencer.onRefused(batch, error);
    if (verdict === "split") this.#queue.split(batch);
    else if (verdict === "give-up") this.#fail(batch, error);
  }

  #refusal(): CodedError | undefined {
    const { busy, refused } = this.#plan.troubles;
    if (this.#chance(busy)) return new CodedError("LEADER_NOT_AVAILABLE", "not ready");
    if (this.#chance(refused)) return new CodedError(this.#pick(REFUSALS), "refused");
    return undefined;
  }

  #pick<T>(values: readonly T[]): T {
    return values[this.#random.below(values.length)] as T;
  }

  /** The offset, or the broker's error, which may have an unknown outcome. */
  #store({ bytes }: Sent): number | CodedError {
    try {
      const { baseOffset } = this.log.append(bytes, undefined);
      const isLost = this.#chance(this.#plan.troubles.busy);
      return isLost ? new CodedError("OUTCOME_UNKNOWN", "leadership moved") : baseOffset;
    } catch (error) {
      return CodedError.from(error);
    }
  }

  #endStream(): void {
    const takenCount = this.#random.below(this.#wire.length + 1);
    for (const sent of this.#wire.slice(0, takenCount)) this.#store(sent);
    const hasLeft = takenCount > 0 || this.#chance(70);
    if (hasLeft) this.#held.push(this.#wire.slice(takenCount));
    // The error at the end is the stream's, whatever its code.
    const error = new CodedError(this.#pick(CODES), "ended", { outcomeUnknown: hasLeft });
    for (const { batch, isAwaited } of this.#wire.splice(0)) {
      if (isAwaited) this.#queue.sequencer.onUnanswered(batch, error);
    }
  }

  #stopWaiting(): void {
    const late = this.#wire.find(({ isAwaited }) => isAwaited);
    if (late === undefined) return;
    late.isAwaited = false;
    this.#queue.sequencer.onUnanswered(late.batch, new CodedError("REQUEST_TIMED_OUT", "late"));
  }

  #giveUpOldest(): void {
    const old = this.#queue.sequencer.batches().find(({ phase }) => phase !== "sent");
    if (old === undefined) return;
    this.#queue.sequencer.giveUp(old);
    this.#fail(old, new CodedError("LEADER_NOT_AVAILABLE", "too old"));
  }

  #close(): void {
    this.#queue.closeOpen();
    const error = new CodedError("CLOSED", "the producer was closed");
    for (const batch of this.#queue.sequencer.batches()) this.#fail(batch, error);
    for (const sent of this.#wire) this.#store(sent);
  }

  #fail(batch: ProduceBatch, reason: CodedError): void {
    batch.waiters.reportFailed(givenUpError(batch, reason));
  }
}

/** Records in the order of the log. */
function storedIn(log: FakePartition): readonly number[] {
  return log.batches
    .flatMap((batch) => [...decodeBatch(batch)])
    .map(({ value }) => Buffer.from(value ?? []).readUInt32BE());
}

const NONE: Troubles = {
  streamEnds: 0,
  answerLate: 0,
  busy: 0,
  refused: 0,
  tooOld: 0,
  limitChanges: 0,
};

function plans(most: Partial<Troubles>): fc.Arbitrary<Plan> {
  const upTo = (name: keyof Troubles): fc.Arbitrary<number> =>
    fc.integer({ min: 0, max: most[name] ?? 0 });
  return fc.record({
    seed: fc.nat(),
    recordCount: fc.integer({ min: 1, max: 80 }),
    isClosed: fc.constant(false),
    troubles: fc.record({
      streamEnds: upTo("streamEnds"),
      answerLate: upTo("answerLate"),
      busy: upTo("busy"),
      refused: upTo("refused"),
      tooOld: upTo("tooOld"),
      limitChanges: upTo("limitChanges"),
    }),
  });
}

const ALL: Troubles = {
  streamEnds: 20,
  answerLate: 10,
  busy: 20,
  refused: 10,
  tooOld: 3,
  limitChanges: 5,
};

/** Runs a plan and compares the senders' outcomes with the log. */
function check(plan: Plan): { readonly stored: readonly number[]; readonly world: World } {
  const world = new World(plan);
  expect(world.run(), "it ends").toBe(true);
  world.deliverHeld();
  const stored = storedIn(world.log);
  expect(new Set(stored).size, "none is stored twice").toBe(stored.length);
  const acknowledged: number[] = [];
  for (const [record, told] of [...world.told].sort(([a], [b]) => a - b)) {
    if (typeof told === "number") {
      expect(stored[told], `record ${record} is where its sender was told`).toBe(record);
      acknowledged.push(told);
    } else if (!told.outcomeUnknown) {
      expect(stored, `record ${record} was told as not stored`).not.toContain(record);
    }
  }
  expect(acknowledged, "they are in order").toEqual([...acknowledged].sort((a, b) => a - b));
  return { stored, world };
}

describe("a partition's records", () => {
  test("are all stored once and in order, however streams end and answers are lost", async () => {
    const troubles = { streamEnds: 30, answerLate: 20, busy: 30 };
    await fc.assert(
      fc.property(plans(troubles), (plan) => {
        const { stored } = check(plan);
        expect(stored).toEqual(Array.from({ length: plan.recordCount }, (_, record) => record));
      }),
      { numRuns: 200 },
    );
  });

  test("get a correct outcome, whatever happens", async () => {
    await fc.assert(
      fc.property(plans(ALL), (plan) => {
        const { world } = check(plan);
        expect(world.told.size).toBe(plan.recordCount);
      }),
      { numRuns: 300 },
    );
  });

  test("are stored once although batches time out and arrive late", async () => {
    const troubles = { ...NONE, streamEnds: 10, tooOld: 25, slow: 60 };
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        check({ seed, recordCount: 80, isClosed: false, troubles });
      }),
      { numRuns: 100 },
    );
  });

  test("get a correct outcome when their producer is closed", async () => {
    const closed = plans(ALL).map((plan) => ({ ...plan, isClosed: true }));
    await fc.assert(
      fc.property(closed, (plan) => {
        check(plan);
      }),
      { numRuns: 300 },
    );
  });

  test("fail alone when one is too large for the topic", async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const plan = { seed, recordCount: 60, isClosed: false, troubles: NONE };
        const world = new World(plan);
        world.log.maxMessageBytes = 250;
        expect(world.run()).toBe(true);
        const stored = storedIn(world.log);
        for (const [record, told] of world.told) {
          if (typeof told === "number") expect(stored[told]).toBe(record);
          else expect([told.code, told.outcomeUnknown]).toEqual(["MESSAGE_TOO_LARGE", false]);
        }
        const [smallest] = world.log.batches.map((batch) => batch.length).sort((a, b) => a - b);
        expect(smallest).toBeLessThanOrEqual(250);
        expect(world.told.size).toBe(60);
      }),
      { numRuns: 50 },
    );
  });
});

function batchOf(sequencer: BatchSequencer, value: number): ProduceBatch {
  return {
    bytes: new Uint8Array(0),
    recordCount: 1,
    bufferedBytes: 0,
    createdMs: value,
    condition: undefined,
    hasIds: false,
    waiters: new BatchWaiters(),
    settledListeners: [],
    sequence: sequencer.takeSequence(1),
    phase: "ready",
    mayBeStored: false,
    hasStray: false,
    attempts: 0,
    sentMs: 0,
    lastError: undefined,
  };
}

test("a sequencer without idempotence retries, and respects maxInFlight", () => {
  const sequencer = new BatchSequencer({ isIdempotent: false, maxInFlight: 2 });
  const batches = [0, 1, 2].map((value) => batchOf(sequencer, value));
  for (const batch of batches) sequencer.add(batch);
  expect(sequencer.nextToSend(0)).toBe(batches[0]);
  expect(sequencer.nextToSend(0)).toBe(batches[1]);
  expect(sequencer.nextToSend(0)).toBeUndefined();
  sequencer.onRefused(batches[0]!, new CodedError("NOT_LEADER", "moved"));
  expect(sequencer.nextToSend(0)).toBeUndefined();
  sequencer.onStored(batches[1]!);
  sequencer.settle();
  expect(sequencer.nextToSend(0)).toBe(batches[0]);
  expect(batches[0]?.sequence).toBe(-1);
});

describe("a sequencer that its broker has forgotten", () => {
  const dayMs = 24 * 60 * 60 * 1000;
  const changes = [
    { what: "after a day", nowMs: dayMs, topicId: "a" },
    { what: "in a topic that was made anew", nowMs: 0, topicId: "b" },
  ];

  test.each(changes)("sends one batch before the others $what", ({ nowMs, topicId }) => {
    const sequencer = new BatchSequencer({ isIdempotent: true, maxInFlight: 5 });
    sequencer.setIdentity({ producerId: 1, producerEpoch: 0 });
    const sendAll = (atMs: number): readonly ProduceBatch[] => {
      const sent: ProduceBatch[] = [];
      for (
        let batch = sequencer.nextToSend(atMs);
        batch !== undefined;
        batch = sequencer.nextToSend(atMs)
      ) {
        sent.push(batch);
      }
      return sent;
    };
    sequencer.follow("a");
    sequencer.add(batchOf(sequencer, 0));
    for (const batch of sendAll(0)) sequencer.onStored(batch);
    for (const value of [1, 2, 3]) sequencer.add(batchOf(sequencer, value));
    sequencer.follow(topicId);
    const [first, ...others] = sendAll(nowMs);
    expect([first?.createdMs, others]).toEqual([1, []]);
    sequencer.onStored(first!);
    sequencer.follow(topicId);
    expect(sendAll(nowMs).map(({ createdMs }) => createdMs)).toEqual([2, 3]);
  });
});
