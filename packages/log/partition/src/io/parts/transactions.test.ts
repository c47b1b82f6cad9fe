import { CodedError, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { baseOffsetOf } from "@stratalog/record-batch";
import type { Joiner, TransactionOutcome, TransactionStatus } from "@stratalog/transactions";
import { describe, expect, it } from "vitest";
import { encodeTransactionBegin } from "../../core/transaction-begin.ts";
import { encodeTransactionEnd } from "../../core/transaction-end.ts";
import {
  batchEntry,
  logStartEntry,
  PART_CONTRACT,
  type PartSubject,
} from "../../testing/part-contract.ts";
import { type HarnessOptions, openLeader, testBatch } from "../../testing/replica-harness.ts";

const A = TRANSACTIONAL_PRODUCER_ID_MIN + 1;
const B = A + 1;
const OPEN: TransactionStatus = {
  transactionalId: "billing",
  phase: "open",
  epoch: 0,
  number: 1,
  isListed: true,
  openedAtMs: 7,
};

const from = (id: number, sequence: number, epoch = 0) => ({
  producer: { id, epoch, sequence, isTransactional: true },
});

/** A leader, and a coordinator that answers what `statuses` has when it is asked. */
async function setUp(options: HarnessOptions = {}) {
  const statuses = new Map([A, B].map((id) => [id, OPEN]));
  const coordinator = { askedCount: 0, gate: Promise.resolve(), onJoin: (_joiner: Joiner) => {} };
  const harness = await openLeader({
    ...options,
    askCoordinator: async (producerId, joiner) => {
      coordinator.askedCount++;
      if (joiner !== undefined) coordinator.onJoin(joiner);
      const status = statuses.get(producerId);
      await coordinator.gate;
      return status;
    },
  });
  const { replica, raft, time } = harness;
  const commit = async () => {
    await time.advanceAsync(0);
    raft.commit();
    await time.advanceAsync(0);
  };
  const send = (batch: Parameters<typeof testBatch>[0], waitsForRoom = false) =>
    replica.produce({ batch: testBatch(batch), acks: "all", timeoutMs: 1_000, waitsForRoom }).then(
      ({ baseOffset }) => baseOffset,
      (error: CodedError) => error.code,
    );
  const store = async (batch: Parameters<typeof testBatch>[0] = {}) => {
    const sent = send(batch);
    await commit();
    return await sent;
  };
  const end = async (producerId: number, phase: "committing" | "aborting") => {
    statuses.set(producerId, { ...OPEN, phase });
    const settled = replica.endTransaction(producerId);
    await commit();
    await settled;
    statuses.set(producerId, OPEN);
  };
  const offsets = async (isUncommitted = false) => {
    const { batches } = await replica.read({ offset: 0, maxBytes: 1e6, isUncommitted });
    return batches.map((batch) => baseOffsetOf(batch, 0));
  };
  const delayAnswers = () => {
    const gate = Promise.withResolvers<void>();
    coordinator.gate = gate.promise;
    return gate;
  };
  return { ...harness, statuses, coordinator, commit, send, store, end, offsets, delayAnswers };
}

describe("readers", () => {
  it("stop at the oldest open transaction, and get only what was committed", async () => {
    const { replica, store, end, offsets } = await setUp();
    for (const batch of [{}, from(A, 0), from(B, 0), {}, from(A, 1)]) await store(batch);
    expect(await offsets()).toEqual([0]);
    expect(replica.bounds).toMatchObject({
      highWatermark: 5,
      stableOffset: 1,
      oldestOpen: { producerId: A, transactionalId: "billing", openedAtMs: 7 },
    });
    expect(await replica.listOffset("stable")).toMatchObject({ offset: 1 });
    expect(await replica.listOffset("latest")).toMatchObject({ offset: 5, stableOffset: 1 });

    await end(A, "aborting");
    expect(await replica.read({ offset: 1, maxBytes: 1e6 })).toMatchObject({
      batches: [],
      bytes: 0,
      nextOffset: 2,
      abortedCount: 1,
      hasMore: false,
    });
    await store(from(A, 2));
    await end(B, "committing");
    await end(A, "committing");
    expect(await offsets()).toEqual([0, 2, 3, 5]);
    expect(await offsets(true)).toEqual([0, 1, 2, 3, 4, 5]);
    expect(replica.bounds).toMatchObject({ stableOffset: 6, oldestOpen: undefined });
  });

  it.each([
    ["committing", 1],
    ["aborting", 0],
  ] as const)("that wait are woken by %s", async (phase, batchCount) => {
    const { replica, store, end } = await setUp();
    await store(from(A, 0));
    let wakeCount = 0;
    replica.onAvailable(() => wakeCount++);
    const fetched = replica.fetch({ offset: 0, maxBytes: 1e6, minBytes: 1, maxWaitMs: 60_000 });
    await end(A, phase);
    expect(await fetched).toMatchObject({ nextOffset: 1, batches: { length: batchCount } });
    expect(wakeCount).toBe(1);
  });

  it("take the bit of an earlier release's batch for nothing", async () => {
    const { replica, raft, offsets } = await setUp();
    raft.propose(batchEntry(from(5, 0)));
    raft.commit();
    expect([replica.stableOffset, await offsets()]).toEqual([1, [0]]);
  });
});

describe("a transactional batch", () => {
  it("waits for one query, and keeps its order", async () => {
    const { send, commit, coordinator, delayAnswers, log } = await setUp();
    const gate = delayAnswers();
    const sent = [0, 1, 2].map((sequence) => send(from(A, sequence)));
    await commit();
    expect(log.nextOffset).toBe(0);
    gate.resolve();
    await commit();
    expect(await Promise.all(sent)).toEqual([0, 1, 2]);
    expect(coordinator.askedCount).toBe(1);
  });

  it.each([
    [undefined, "INVALID_TRANSACTION_STATE"],
    [{ ...OPEN, isListed: false }, "INVALID_TRANSACTION_STATE"],
    [{ ...OPEN, phase: "committing" }, "INVALID_TRANSACTION_STATE"],
    [{ ...OPEN, epoch: 1 }, "INVALID_PRODUCER_EPOCH"],
  ] as const)("is refused when the coordinator has %j", async (status, code) => {
    const { store, statuses, log } = await setUp();
    if (status === undefined) statuses.delete(A);
    else statuses.set(A, status);
    expect([await store(from(A, 0)), log.nextOffset]).toEqual([code, 0]);
  });

  it("is not refused by an answer that is older than itself", async () => {
    const { replica, send, commit, statuses, delayAnswers } = await setUp();
    statuses.set(A, { ...OPEN, phase: "idle", isListed: false });
    const gate = delayAnswers();
    void replica.endTransaction(A);
    statuses.set(A, OPEN);
    const sent = send(from(A, 0));
    gate.resolve();
    await commit();
    expect(await sent).toBe(0);
  });

  it("may be sent again when the coordinator fails or is silent, and is not overtaken", async () => {
    const { send, store, time, delayAnswers, coordinator } = await setUp();
    const gate = delayAnswers();
    const timedOut = send(from(A, 0));
    await time.advanceAsync(1_000);
    const failed = send(from(A, 0));
    gate.reject(new CodedError("COORDINATOR_NOT_AVAILABLE", "none"));
    expect([await timedOut, await failed]).toEqual(["NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS"]);
    coordinator.gate = Promise.resolve();
    expect([await store(from(A, 1)), await store(from(A, 0))]).toEqual([
      "OUT_OF_ORDER_SEQUENCE",
      0,
    ]);
  });

  it("is refused after its transaction's end, also if it was waiting for room", async () => {
    let isBusy = true;
    const { send, commit, end, time, log } = await setUp({
      pressure: () => (isBusy ? "busy" : "none"),
    });
    const sent = send(from(A, 0), true);
    await commit();
    await end(A, "aborting");
    isBusy = false;
    await time.advanceAsync(10);
    expect([await sent, log.nextOffset]).toEqual(["INVALID_TRANSACTION_STATE", 0]);
  });

  it("is refused between two transactions", async () => {
    const { store, end, statuses } = await setUp();
    await store(from(A, 0));
    await end(A, "committing");
    statuses.set(A, { ...OPEN, phase: "idle", isListed: false });
    expect(await store(from(A, 1))).toBe("INVALID_TRANSACTION_STATE");
  });

  it("is a duplicate only within its transaction", async () => {
    const { store, end } = await setUp();
    expect([await store(from(A, 0)), await store(from(A, 0))]).toEqual([0, 0]);
    await end(A, "aborting");
    expect(await store(from(A, 0))).toBe("OUT_OF_ORDER_SEQUENCE");
    expect([await store(from(A, 1)), await store(from(A, 0))]).toEqual([
      1,
      "OUT_OF_ORDER_SEQUENCE",
    ]);
  });

  it.each([
    { original: "committed", quorum: "denies" },
    { original: "committed", quorum: "silent" },
    { original: "in flight", quorum: "denies" },
    { original: "in flight", quorum: "silent" },
  ] as const)(
    "is no duplicate for a deposed leader, which may have missed an abort: $original, $quorum",
    async ({ original, quorum }) => {
      const { send, commit, raft, time } = await setUp();
      const first = send(from(A, 0));
      await (original === "committed" ? commit() : time.advanceAsync(0));
      raft.quorum = quorum;
      const second = send(from(A, 0));
      await commit();
      await time.advanceAsync(1_100);
      expect([await first, await second]).toEqual([0, "LEADER_NOT_AVAILABLE"]);
    },
  );

  it("is still a duplicate when other producers have filled the table", async () => {
    const { store } = await setUp({ limits: { producersMax: 1 } });
    await store(from(A, 0));
    for (const id of [1, 2]) await store({ producer: { id, epoch: 0, sequence: 0 } });
    expect(await store(from(A, 0))).toBe(0);
    expect(await store({ producer: { id: 2, epoch: 0, sequence: 0 } })).toBe(2);
  });

  it("opens no transaction beyond the limits", async () => {
    const limits = { openTransactionsMax: 1, abortedTransactionsMax: 1 };
    const { replica, store, end, commit } = await setUp({ limits });
    expect([await store(from(A, 0)), await store(from(B, 0))]).toEqual([0, "TRANSACTION_LIMIT"]);
    await end(A, "aborting");
    expect(await store(from(B, 0))).toBe("TRANSACTION_LIMIT");
    replica.proposeLogStart(1);
    await commit();
    replica.maintain();
    expect(await store(from(B, 0))).toBe(1);
  });
});

describe("the end of a transaction", () => {
  it("covers a batch that is only proposed, and is answered once it is applied", async () => {
    const { replica, send, time, raft, statuses, offsets } = await setUp();
    void send(from(A, 0));
    await time.advanceAsync(0);
    statuses.set(A, { ...OPEN, phase: "aborting" });
    let isSettled = false;
    void replica.endTransaction(A).then(() => (isSettled = true));
    await time.advanceAsync(0);
    expect(isSettled).toBe(false);
    raft.commit();
    await time.advanceAsync(0);
    expect([isSettled, replica.stableOffset, await offsets()]).toEqual([true, 1, []]);
  });

  it("needs a quorum where nothing is open", async () => {
    const { replica, raft, statuses } = await setUp();
    statuses.set(A, { ...OPEN, phase: "committing" });
    raft.quorum = "denies";
    await expect(replica.endTransaction(A)).rejects.toMatchObject({ code: "NOT_LEADER" });
  });

  it("is not taken from a query that was sent before", async () => {
    const { replica, store, commit, statuses, delayAnswers } = await setUp();
    await store(from(A, 0));
    const gate = delayAnswers();
    void replica.endTransaction(A);
    statuses.set(A, { ...OPEN, phase: "committing" });
    const stableOffset = replica.endTransaction(A).then(() => replica.stableOffset);
    gate.resolve();
    await commit();
    expect(await stableOffset).toBe(1);
  });

  it("is not taken from an answer of an earlier leadership", async () => {
    const { replica, raft, store, commit, statuses, delayAnswers } = await setUp();
    statuses.delete(A);
    const gate = delayAnswers();
    const settled = replica.endTransaction(A).catch((error: CodedError) => error.code);
    raft.becomeFollower({ leader: 2, truncate: true });
    raft.receive(batchEntry(from(A, 0)));
    raft.becomeLeader();
    await store();
    gate.resolve();
    await commit();
    expect([await settled, replica.stableOffset]).toEqual(["NOT_LEADER", 0]);
  });

  it("is asked for every ten seconds, so that a forgotten one is aborted", async () => {
    const { replica, store, commit, statuses, time, offsets } = await setUp();
    await store(from(A, 0));
    statuses.delete(A);
    for (const stableOffset of [0, 1]) {
      await time.advanceAsync(5_000);
      replica.maintain();
      await commit();
      expect(replica.stableOffset).toBe(stableOffset);
    }
    expect(await offsets()).toEqual([]);
  });

  it("is remembered as an abort while other replicas may not have compacted it", async () => {
    const { replica, log, store, end } = await setUp();
    await store(from(A, 0));
    await end(A, "aborting");
    const compacted = {
      baseOffset: 0,
      nextOffset: 1,
      sizeBytes: 0,
      maxTimestampMs: 0,
      generation: 1,
    };
    log.files = [compacted];
    replica.maintain();
    expect(replica.abortedRanges()).toEqual([[A, 0, 1]]);
    Object.assign(log, { endsRemovedBelow: 1 });
    replica.maintain();
    expect(replica.abortedRanges()).toEqual([]);
  });

  it("comes before the deletion of its records", async () => {
    const { replica, store } = await setUp();
    await store(from(A, 0));
    await expect(replica.deleteRecords({ before: "end", timeoutMs: 1 })).rejects.toMatchObject({
      code: "OFFSET_NOT_AVAILABLE",
    });
  });
});

function beginEntry(producerId: number, number: number) {
  const payload = encodeTransactionBegin({ producerId, number });
  return { kind: "command", payload, span: 0 } as const;
}

describe("the number of a transaction", () => {
  it("is stored once", async () => {
    const { store, log } = await setUp();
    const before = log.lastIndex;
    expect([await store(from(A, 0)), await store(from(A, 1))]).toEqual([0, 1]);
    expect(log.lastIndex - before).toBe(3);
  });

  it("does not pass from a lost batch to the next transaction", async () => {
    const { raft, commit, store, end, offsets } = await setUp();
    raft.propose(beginEntry(A, OPEN.number - 1));
    await commit();
    await store(from(A, 0));
    await end(A, "committing");
    expect(await offsets()).toEqual([0]);
  });
});

describe("the transactions as a part", () => {
  const endEntry = (producerId: number, firstOffset: number, outcome: TransactionOutcome) => {
    const payload = encodeTransactionEnd({ producerId, firstOffset, outcome });
    return { kind: "command", payload, span: 0 } as const;
  };
  const subject: PartSubject = {
    history: [
      batchEntry(),
      batchEntry(from(A, 0)),
      batchEntry(from(B, 0)),
      logStartEntry(1),
      endEntry(A, 1, "aborted"),
      endEntry(B, 2, "committed"),
      batchEntry(from(A, 1)),
      batchEntry(from(B, 1)),
      endEntry(A, 3, "committed"),
      beginEntry(A, 2),
      batchEntry(from(A, 2)),
      endEntry(B, 4, "aborted"),
      batchEntry(),
    ],
    observe: ({ replica }) => [replica.stableOffset, replica.abortedRanges()],
    propose: () => {},
  };

  // Its proposals wait for a coordinator; the tests above end a leadership.
  const claims = Object.entries(PART_CONTRACT).filter(([claim]) => !claim.startsWith("drops"));
  it.each(claims)("%s", (_claim, check) => check(subject));
});

describe("a batch that joins by itself", () => {
  /** The coordinator has no transaction, and opens one for epoch 1 of "billing". */
  async function setUpIdle() {
    const rig = await setUp();
    const joined: number[] = [];
    rig.statuses.set(A, { ...OPEN, phase: "idle", epoch: 1, isListed: false });
    rig.coordinator.onJoin = ({ transactionalId, epoch }) => {
      joined.push(epoch);
      if (transactionalId === "billing" && epoch === 1) rig.statuses.set(A, { ...OPEN, epoch });
    };
    const join = (sequence: number, epoch: number, joinsAs = "billing") => {
      const batch = testBatch(from(A, sequence, epoch));
      return rig.replica.produce({ batch, acks: "all", timeoutMs: 1_000, joinsAs }).then(
        ({ baseOffset }) => baseOffset,
        (error: CodedError) => error.code,
      );
    };
    return { ...rig, joined, join };
  }

  it("is not refused for a late one before it, and joins once for all that follow", async () => {
    const { join, joined, commit } = await setUpIdle();
    const sent = [join(0, 1, "other"), join(5, 0), join(0, 1), join(1, 1)];
    await commit();
    expect(await Promise.all(sent)).toEqual([
      "TRANSACTION_NOT_FOUND",
      "INVALID_PRODUCER_EPOCH",
      0,
      1,
    ]);
    expect(joined).toEqual([1, 0, 1]);
  });

  it("does not make a settle join, and is not refused by its answer", async () => {
    const { replica, join, joined, commit, delayAnswers, coordinator } = await setUpIdle();
    const gate = delayAnswers();
    const settles = [replica.endTransaction(A), replica.endTransaction(A)];
    const sent = join(0, 1);
    gate.resolve();
    await commit();
    await Promise.all(settles);
    await commit();
    expect([await sent, joined, coordinator.askedCount]).toEqual([0, [1], 3]);
  });
});

describe("the decision that a settle brings", () => {
  const COMMITTED = { ...OPEN, phase: "committing" } as const;

  it("ends the admitted transaction without a query", async () => {
    const { replica, store, commit, offsets, coordinator } = await setUp();
    await store(from(A, 0));
    await Promise.all([replica.endTransaction(A, COMMITTED), commit()]);
    expect([await offsets(), coordinator.askedCount]).toEqual([[0], 1]);
  });

  it("does not end the next transaction when it comes late", async () => {
    const { replica, store, commit, statuses, coordinator } = await setUp();
    statuses.set(A, { ...OPEN, number: 2 });
    await store(from(A, 0));
    await Promise.all([replica.endTransaction(A, COMMITTED), commit()]);
    expect([replica.stableOffset, coordinator.askedCount]).toEqual([0, 2]);
  });

  it("is not believed by a leader that has admitted nothing", async () => {
    const { replica, raft, commit, statuses } = await setUp();
    statuses.set(A, { ...OPEN, number: 2 });
    raft.propose(batchEntry(from(A, 0)));
    await commit();
    await Promise.all([replica.endTransaction(A, COMMITTED), commit()]);
    expect(replica.stableOffset).toBe(0);
  });
});

describe("an announced transaction", () => {
  const NEXT = { ...OPEN, number: 2 };
  const IDLE = { ...NEXT, phase: "idle", isListed: false } as const;

  /** The first transaction has committed, and a query would now get a batch refused. */
  async function setUpCommitted() {
    const rig = await setUp();
    await rig.store(from(A, 0));
    await rig.end(A, "committing");
    rig.statuses.set(A, IDLE);
    rig.coordinator.askedCount = 0;
    return rig;
  }

  it("is written and ended without a query", async () => {
    const { replica, store, commit, offsets, coordinator } = await setUpCommitted();
    replica.admitTransaction(A, NEXT);
    await store(from(A, 1));
    await Promise.all([replica.endTransaction(A, { ...NEXT, phase: "committing" }), commit()]);
    expect([await offsets(), coordinator.askedCount]).toEqual([[0, 1], 0]);
  });

  it("admits no batch of an earlier epoch", async () => {
    const { replica, store, statuses } = await setUpCommitted();
    statuses.set(A, { ...NEXT, epoch: 1 });
    replica.admitTransaction(A, { ...NEXT, epoch: 1 });
    expect(await store(from(A, 1))).toBe("INVALID_PRODUCER_EPOCH");
  });

  it("is not admitted after its end", async () => {
    const { replica, store } = await setUpCommitted();
    replica.admitTransaction(A, OPEN);
    expect(await store(from(A, 1))).toBe("INVALID_TRANSACTION_STATE");
  });

  it("is not admitted by a leader that knows no earlier one", async () => {
    const { replica, store, statuses } = await setUp();
    statuses.set(A, IDLE);
    replica.admitTransaction(A, OPEN);
    expect(await store(from(A, 0))).toBe("INVALID_TRANSACTION_STATE");
  });

  it("is not aborted by the answer to an earlier query", async () => {
    const { replica, send, commit, offsets, statuses, delayAnswers } = await setUpCommitted();
    const gate = delayAnswers();
    void replica.endTransaction(A);
    statuses.set(A, NEXT);
    replica.admitTransaction(A, NEXT);
    void send(from(A, 1));
    gate.resolve();
    await commit();
    await Promise.all([replica.endTransaction(A, { ...NEXT, phase: "committing" }), commit()]);
    expect(await offsets()).toEqual([0, 1]);
  });

  it("releases a batch that came first, and the older answer aborts nothing", async () => {
    const { replica, send, commit, offsets, delayAnswers } = await setUpCommitted();
    const gate = delayAnswers();
    void send(from(A, 1));
    await commit();
    replica.admitTransaction(A, NEXT);
    await commit();
    expect(await offsets(true)).toEqual([0, 1]);
    gate.resolve();
    await commit();
    await Promise.all([replica.endTransaction(A, { ...NEXT, phase: "committing" }), commit()]);
    expect(await offsets()).toEqual([0, 1]);
  });

  it("releases no batch after its end", async () => {
    const { replica, send, commit, delayAnswers } = await setUpCommitted();
    const gate = delayAnswers();
    const sent = send(from(A, 1));
    await commit();
    replica.admitTransaction(A, OPEN);
    await commit();
    gate.resolve();
    expect(await sent).toBe("INVALID_TRANSACTION_STATE");
  });

  it("leaves the refusal of a waiting batch to the coordinator", async () => {
    const { replica, send, commit, statuses, delayAnswers } = await setUpCommitted();
    statuses.set(A, { ...NEXT, number: 3, epoch: 1 });
    const gate = delayAnswers();
    const sent = send(from(A, 0, 1));
    await commit();
    replica.admitTransaction(A, NEXT);
    await commit();
    gate.resolve();
    await commit();
    expect(await sent).toBe(1);
  });

  it("is not admitted while it is being settled", async () => {
    const { replica, store, commit, statuses, delayAnswers } = await setUpCommitted();
    statuses.set(A, { ...NEXT, phase: "aborting" });
    const gate = delayAnswers();
    const settled = replica.endTransaction(A);
    replica.admitTransaction(A, NEXT);
    await commit();
    gate.resolve();
    await Promise.all([settled, commit()]);
    expect(await store(from(A, 1))).toBe("INVALID_TRANSACTION_STATE");
  });

  it("is asked about if nothing ends it", async () => {
    const { replica, store, commit, time, offsets } = await setUpCommitted();
    replica.admitTransaction(A, NEXT);
    await store(from(A, 1));
    await time.advanceAsync(10_000);
    replica.maintain();
    await commit();
    expect([replica.stableOffset, await offsets()]).toEqual([2, [0]]);
  });

  it("needs a query again once its idle producer is forgotten", async () => {
    const { replica, store, time, statuses, coordinator } = await setUpCommitted();
    await time.advanceAsync(10_000);
    replica.maintain();
    expect(coordinator.askedCount).toBe(0);
    statuses.set(A, NEXT);
    replica.admitTransaction(A, NEXT);
    expect([await store(from(A, 1)), coordinator.askedCount]).toEqual([1, 1]);
  });
});
