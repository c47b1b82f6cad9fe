// What readers get of open and aborted transactions, over partitions whose coordinator is a table.
import { decodeUtf8, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { DEADLINES, postponeTimers } from "@stratalog/base/testing";
import { testBatch } from "@stratalog/partition/testing";
import {
  callUnary,
  type ConsumeOpen,
  type ConsumePush,
  type ConsumeResponse,
  type FetchRequest,
  type Input,
} from "@stratalog/protocol";
import {
  belongsToTransaction,
  compressionTypeOf,
  decodeBatch,
  patchProducer,
  producerIdOf,
} from "@stratalog/record-batch";
import { FOREIGN_BATCHES } from "@stratalog/record-batch/testing";
import { ANONYMOUS } from "@stratalog/services";
import { grantsOf, SecuredCluster } from "@stratalog/services/testing";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { startPort } from "../testing/running-port.ts";

const PRODUCER = TRANSACTIONAL_PRODUCER_ID_MIN + 1;
const OPEN = {
  transactionalId: "billing",
  phase: "open",
  epoch: 0,
  number: 1,
  isListed: true,
  openedAtMs: 7,
} as const;
const HOLDER = { producerId: PRODUCER, transactionalId: "billing", openedAtMs: 7 };
const PLACE = { topic: "orders", partition: 0 };
const [LOW_ATTRIBUTES_POSITION, TRANSACTIONAL_BIT] = [22, 0x10];
const MIB = 1024 * 1024;
/** The tests postpone timers of this length, so such a wait ends only for a reason. */
const LONG_MS = 60_000;

async function setUp() {
  const api = await startPort();
  const { transactions } = api.cluster;
  const { replica, raft } = api.cluster.harness("orders", 0);
  const client = api.client("FetchService");
  const deadline = { deadlineMs: Date.now() + DEADLINES.testMs };
  const store = (batch: Uint8Array) => replica.produce({ batch, acks: "all", timeoutMs: 1_000 });
  let sequence = 0;
  const batchOf = (value: string, isTransactional = true) =>
    testBatch({ values: [value], producer: { id: PRODUCER, epoch: 0, sequence, isTransactional } });
  transactions.set(PRODUCER, OPEN);
  return {
    api,
    replica,
    raft,
    store,
    batchOf,
    plain: (value: string) => store(testBatch({ values: [value] })),
    async inTransaction(value: string) {
      await store(batchOf(value));
      sequence++;
    },
    /** Stores a batch in a codec that old clients lack. Returns its number of records. */
    async lz4InTransaction() {
      const { bytes, records } = FOREIGN_BATCHES.find(({ compression }) => compression === "lz4")!;
      const batch = bytes.slice();
      batch[LOW_ATTRIBUTES_POSITION]! |= TRANSACTIONAL_BIT;
      patchProducer(batch, { producerId: PRODUCER, producerEpoch: 0, baseSequence: sequence });
      await store(batch);
      sequence += records.length;
      return records.length;
    },
    async end(phase: "committing" | "aborting") {
      transactions.set(PRODUCER, { ...OPEN, phase });
      await replica.endTransaction(PRODUCER);
      transactions.set(PRODUCER, OPEN);
    },
    fetch: (request: Input<FetchRequest> = {}) =>
      callUnary(client.fetch.bind(client), { ...PLACE, ...request }, deadline),
    async listOffset(at: object) {
      const request = { queries: [{ ...PLACE, ...at }] };
      return (await callUnary(client.listOffsets.bind(client), request, deadline)).answers[0];
    },
    consume(open: Input<ConsumeOpen> = {}) {
      const pushes: ConsumePush[] = [];
      const stream = client.consume();
      stream.on("data", (message: ConsumeResponse) => pushes.push(...message.pushes));
      stream.on("error", () => {});
      stream.write({ open });
      stream.write({ credit: { bytes: MIB } });
      stream.write({ subscribe: { partitions: [{ subscription: 1, ...PLACE }] } });
      return pushes;
    },
    [Symbol.asyncDispose]: () => api[Symbol.asyncDispose](),
  };
}

function valuesOf(records: Iterable<{ readonly value?: Uint8Array | null }>): string[] {
  return [...records].map(({ value }) => decodeUtf8(value!));
}

function pushedValues(pushes: readonly ConsumePush[]): string[] {
  return pushes.flatMap(({ batches }) => batches.flatMap((batch) => valuesOf(decodeBatch(batch))));
}

beforeEach(() => postponeTimers(30_000));

describe("plain calls", () => {
  it("end at an open transaction and name it, unless they ask for uncommitted records", async () => {
    await using log = await setUp();
    await log.plain("a");
    await log.inTransaction("open");
    await log.plain("b");
    const held = { stableOffset: 1, openTransaction: HOLDER };
    const committed = await log.fetch();
    expect(valuesOf(committed.records)).toEqual(["a"]);
    expect(committed).toMatchObject({ ...held, nextOffset: 1, highWatermark: 3 });
    expect(valuesOf((await log.fetch({ uncommitted: true })).records)).toEqual(["a", "open", "b"]);
    expect(await log.listOffset({ latest: {} })).toMatchObject({ ...held, offset: 3 });
    expect(await log.listOffset({ stable: {} })).toMatchObject({ ...held, offset: 1 });
  });

  it("count the aborted offsets that they pass, also in an answer that is cut short", async () => {
    await using log = await setUp();
    for (const value of ["a", "b"]) {
      await log.inTransaction("lost");
      await log.plain(value);
    }
    await log.inTransaction("lost");
    await log.end("aborting");
    expect(await log.fetch()).toMatchObject({ records: [{}, {}], nextOffset: 5, abortedCount: 3 });
    expect(await log.fetch({ maxRecords: 1 })).toMatchObject({ nextOffset: 2, abortedCount: 1 });
    const tail = await log.fetch({ offset: 4, maxWaitMs: LONG_MS, wholeBatches: true });
    expect(tail).toMatchObject({ batches: [], nextOffset: 5, abortedCount: 1 });
    expect(await log.listOffset({ latest: {} })).toMatchObject({ abortedTransactionCount: 1 });
  });

  it("hide the id of the open transaction from a user who may not describe it", async () => {
    await using log = await setUp();
    await log.inTransaction("open");
    const secured = await SecuredCluster.of(log.api.cluster);
    await secured.user("anonymous", { granted: grantsOf("read topic orders") });
    const openTransaction = { ...HOLDER, transactionalId: "" };
    const pushes = log.consume();
    expect(await log.fetch()).toMatchObject({ openTransaction });
    expect(await log.fetch({ wholeBatches: true })).toMatchObject({ openTransaction });
    expect(await log.listOffset({ latest: {} })).toMatchObject({ openTransaction });
    await expect.poll(() => pushes).toMatchObject([{ openTransaction }]);
  });
});

describe("a subscription", () => {
  it.each([
    ["committing", ["open", "later"], 0],
    ["aborting", ["later"], 1],
  ] as const)(
    "hears once what holds it up, and goes on after %s",
    async (phase, values, abortedCount) => {
      await using log = await setUp();
      const [pushes, uncommitted] = [log.consume(), log.consume({ uncommitted: true })];
      await expect.poll(() => pushes).toMatchObject([{ openTransaction: null }]);
      await log.inTransaction("open");
      await expect.poll(() => pushes[1]).toMatchObject({ batches: [], openTransaction: HOLDER });
      await log.plain("later");
      await expect.poll(() => pushedValues(uncommitted)).toEqual(["open", "later"]);
      await log.end(phase);
      await expect.poll(() => pushedValues(pushes)).toEqual(values);
      const last = { nextOffset: 2, stableOffset: 2, abortedCount, openTransaction: null };
      expect(pushes.slice(2)).toMatchObject([last]);
    },
  );

  it("learns the id from a new leader, which has to ask for it first", async () => {
    await using log = await setUp();
    await log.inTransaction("open");
    log.raft.becomeFollower({ leader: 2, truncate: false });
    log.raft.becomeLeader();
    log.raft.commit();
    const pushes = log.consume();
    await expect.poll(() => pushes).toMatchObject([{ openTransaction: { transactionalId: "" } }]);
    const maintained = () => {
      log.replica.maintain();
      return pushes.at(-1);
    };
    await expect.poll(maintained).toMatchObject({ openTransaction: HOLDER });
  });

  it("gets a recoded batch with its producer and its bit, and passes the aborted tail", async () => {
    await using log = await setUp();
    const count = await log.lz4InTransaction();
    await log.end("committing");
    await log.inTransaction("lost");
    await log.end("aborting");
    const pushes = log.consume();
    await expect
      .poll(() => pushes)
      .toMatchObject([{ batches: [{}], nextOffset: count + 1, abortedCount: 1 }]);
    const batch = pushes[0]!.batches[0]!;
    expect(compressionTypeOf(batch, 0)).toBe("none");
    expect([producerIdOf(batch, 0), belongsToTransaction(batch, 0)]).toEqual([PRODUCER, true]);
  });
});

describe("a poll", () => {
  const limits = { minBytes: 1, maxBytes: MIB, maxWaitMs: 0, signal: new AbortController().signal };
  const polled = { ...PLACE, topicId: "", offset: 0, maxBytes: MIB };

  it("rests at the stable offset, and is answered by an abort with the hole's end", async () => {
    await using log = await setUp();
    await log.inTransaction("lost");
    const session = log.api.services.fetch.openPollSession(ANONYMOUS);
    session.set(polled);
    await session.poll(limits, "all");
    const reads = vi.spyOn(log.replica, "read");
    const waiting = session.poll({ ...limits, maxWaitMs: LONG_MS }, "changed");
    await log.end("aborting");
    const passed = [{ result: { bytes: 0, nextOffset: 1, holeEpoch: 1 } }];
    expect(await waiting).toMatchObject(passed);
    expect(reads).toHaveBeenCalledTimes(1);
    // The answer may have been lost.
    expect(await session.poll(limits, "changed")).toMatchObject(passed);
  });

  it("reports a stable offset that moved alone, and reads again for another isolation", async () => {
    await using log = await setUp();
    await log.inTransaction("open");
    const session = log.api.services.fetch.openPollSession(ANONYMOUS);
    const uncommitted = { ...limits, isUncommitted: true };
    session.set(polled);
    expect(await session.poll(limits, "all")).toMatchObject([{ result: { nextOffset: 0 } }]);
    expect(await session.poll(uncommitted, "changed")).toMatchObject([
      { result: { nextOffset: 1 } },
    ]);
    session.set({ ...polled, offset: 1 });
    expect(await session.poll(uncommitted, "changed")).toEqual([]);
    await log.end("committing");
    const moved = [{ result: { bounds: { stableOffset: 1 } } }];
    expect(await session.poll(uncommitted, "changed")).toMatchObject(moved);
  });
});

it("a plain batch does not take the place of an open transaction's next one", async () => {
  await using log = await setUp();
  await log.inTransaction("first");
  const outside = log.store(log.batchOf("plain", false));
  await expect(outside).rejects.toMatchObject({ code: "INVALID_TRANSACTION_STATE" });
  await log.inTransaction("second");
  await log.end("committing");
  expect(valuesOf((await log.fetch()).records)).toEqual(["first", "second"]);
});
