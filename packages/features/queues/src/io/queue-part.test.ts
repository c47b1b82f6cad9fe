import { describe, expect, it, vi } from "vitest";
import { JOB_STATES } from "../core/job.ts";
import {
  jobBatch,
  MAIL,
  offsetsOf,
  QueueHarness,
  recordOffsets,
} from "../testing/queue-harness.ts";

const DAY_MS = 86_400_000;
const plain = (count: number) => Array.from({ length: count }, () => ({}));
const DONE = { action: "done" } as const;
const RETRY = { action: "retry", failure: { code: "SMTP_550", message: "no such user" } } as const;
const peek = (queue: QueueHarness, request = {}) =>
  queue.run(queue.queues.peek(1, { states: JOB_STATES, maxJobs: 100, ...request }));

describe("a job", () => {
  it.each([undefined, "gzip"] as const)(
    "goes to one worker with its record (%s)",
    async (codec) => {
      const queue = await QueueHarness.open();
      await queue.add(plain(5), codec);
      const [first, second] = [await queue.take(2), await queue.take(9)];
      expect([offsetsOf(first), offsetsOf(second)]).toEqual([
        [0, 1],
        [2, 3, 4],
      ]);
      expect(recordOffsets(second?.batches)).toEqual([2, 3, 4]);
      expect(second?.token).toBeGreaterThan(first?.token ?? Infinity);
      expect(await queue.take()).toBeUndefined();
      expect(await queue.settle(second, DONE)).toEqual([]);
      expect(await queue.counts()).toEqual({ locked: 2 });
      expect(await queue.settle(second, DONE)).toMatchObject([{ offset: 2, reason: "finished" }]);
    },
  );

  it("is not handed out before its lock has committed, and is free if that never does", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(1));
    const answered = vi.fn<(outcome: unknown) => void>();
    queue.queues.take(1, { worker: "ann", maxJobs: 1, maxBytes: 99 })?.then(answered, answered);
    await queue.partition.time.advanceAsync(100);
    expect(answered).not.toHaveBeenCalled();
    await queue.failOver();
    expect(answered.mock.calls).toMatchObject([[{ code: "OUTCOME_UNKNOWN" }]]);
    expect((await queue.take())?.jobs).toMatchObject([{ offset: 0, attempt: 1 }]);
  });

  it("keeps its lock through renewals and a change of leader, and loses it in silence", async () => {
    const queue = await QueueHarness.open({ backoffMs: 0 });
    await queue.add(plain(1));
    const taken = await queue.take();
    const tokens = [taken?.token ?? 0];
    await queue.pass(29_000);
    expect(await queue.run(queue.queues.renew(1, tokens))).toEqual([]);
    await queue.pass(29_000);
    await queue.failOver();
    await queue.pass(29_000);
    expect(await queue.take()).toBeUndefined();
    await queue.pass(1_001);
    expect(await queue.run(queue.queues.renew(1, tokens))).toEqual(tokens);
    expect((await queue.take())?.jobs).toMatchObject([{ attempt: 2 }]);
    expect(await queue.settle(taken, DONE)).toMatchObject([{ offset: 0, reason: "lost" }]);
  });

  it("is not renewed by a leader that no majority confirms", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(1));
    const taken = await queue.take();
    queue.partition.raft.quorum = "denies";
    const renewal = queue.run(queue.queues.renew(1, [taken?.token ?? 0]));
    await expect(renewal).rejects.toMatchObject({ code: "NOT_LEADER" });
  });

  it("backs off, dies with its error, and is revived with all attempts", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(1));
    await queue.settle(await queue.take(), { action: "release" });
    for (const waitMs of [1_000, 2_000]) {
      await queue.settle(await queue.take(), RETRY);
      await queue.pass(waitMs - 1);
      expect(await queue.counts()).toEqual({ retrying: 1 });
      await queue.pass(waitMs / 4 + 6);
    }
    await queue.settle(await queue.take(), RETRY);
    await queue.failOver();
    const { jobs, batches } = await peek(queue, { maxBytes: 1_000 });
    expect(jobs).toMatchObject([{ state: "dead", failedCount: 3, failure: RETRY.failure }]);
    expect(recordOffsets(batches)).toEqual([0]);
    const revive = (filter: object) => queue.run(queue.queues.revive(1, { states: [], ...filter }));
    expect([await revive({ code: "other" }), await revive({ isDryRun: true })]).toEqual([0, 1]);
    expect(await queue.take()).toBeUndefined();
    expect(await revive({ code: "SMTP_550" })).toBe(1);
    expect((await queue.take())?.jobs).toMatchObject([{ attempt: 1 }]);
  });

  it("has its last attempt alone", async () => {
    const queue = await QueueHarness.open({ attempts: 2, backoffMs: 0 });
    await queue.add(plain(2));
    await queue.settle(await queue.take(), RETRY);
    expect([offsetsOf(await queue.take()), offsetsOf(await queue.take())]).toEqual([[0], [1]]);
  });

  it("can be cancelled unless a worker has it", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(3));
    await queue.take(1);
    const outcomes = [];
    for (const offset of [0, 1, 1, 9])
      outcomes.push(await queue.run(queue.queues.cancel(1, offset)));
    expect(outcomes).toEqual(["locked", "cancelled", "not-found", "not-found"]);
    expect(offsetsOf(await queue.take())).toEqual([2]);
  });

  it("that does not fit into the answer goes to the next take, uncounted", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(4).map(() => ({ value: "x".repeat(10_000) })));
    const first = await queue.take(4, { maxBytes: 25_000 });
    expect([offsetsOf(first), recordOffsets(first?.batches)].flat()).toEqual([0, 1, 0, 1]);
    expect((await queue.take())?.jobs).toMatchObject([{ offset: 2, count: 2, attempt: 1 }]);
  });
});

describe("headers", () => {
  it("delay a job, also across leaders and without a worker", async () => {
    const queue = await QueueHarness.open();
    const at = queue.nowMs + DAY_MS;
    await queue.add([{ at }, { at: new Date(at).toISOString() }, { at: 1 }]);
    expect(await queue.counts()).toEqual({ waiting: 1, delayed: 2 });
    await queue.failOver();
    await queue.pass(DAY_MS - 1);
    expect(offsetsOf(await queue.take())).toEqual([2]);
    const onWork = vi.fn<() => void>();
    queue.queues.onWork(onWork);
    await queue.partition.time.advanceAsync(6);
    expect(onWork).toHaveBeenCalled();
    expect(offsetsOf(await queue.take())).toEqual([0, 1]);
  });

  it("put urgent jobs first, and every sixteenth job is the oldest", async () => {
    const queue = await QueueHarness.open();
    await queue.add([{ priority: 0 }, ...plain(2), ...plain(20).map(() => ({ priority: 9 }))]);
    const urgent = Array.from({ length: 20 }, (_, at) => at + 3);
    const order = [...urgent.slice(0, 15), 0, ...urgent.slice(15), 1, 2];
    expect(offsetsOf(await queue.take())).toEqual(order);
  });

  it.each([
    [{ priority: "high" }, 'deliver.priority must be a digit from 0 to 9, not "high"'],
    [{ priority: 10 }, 'not "10"'],
    [{ at: "2027-01-01T10:00" }, "deliver.at must be"],
    [{ at: "2027-02-30T10:00Z" }, "deliver.at must be"],
    [{ at: 1_800_000_000_000_000 }, "deliver.at must be"],
  ])("%j make a dead letter that says why", async (job, message) => {
    const queue = await QueueHarness.open();
    await queue.add([job, {}]);
    expect(offsetsOf(await queue.take())).toEqual([1]);
    const failure = { code: "INVALID_HEADER", message: expect.stringContaining(message) };
    expect((await peek(queue, { states: ["dead"] })).jobs).toMatchObject([{ offset: 0, failure }]);
  });
});

describe("a queue that is ordered by key", () => {
  const ordered = { isOrderedByKey: true };

  it("has one job of a key out at a time, whatever the priorities", async () => {
    const queue = await QueueHarness.open(ordered);
    await queue.add([{ key: "a" }, { key: "a", priority: 9 }, { key: "b", priority: 5 }, {}, {}]);
    const first = await queue.take();
    expect(offsetsOf(first)).toEqual([2, 0, 3, 4]);
    await queue.failOver();
    expect(await queue.take()).toBeUndefined();
    const { jobs } = await peek(queue, { states: ["waiting"] });
    expect(jobs).toMatchObject([{ offset: 1, behindOffset: 0 }]);
    await queue.settle(first, DONE);
    expect(offsetsOf(await queue.take())).toEqual([1]);
  });

  it("lets a retry hold its key, but no dead or new delayed job", async () => {
    const queue = await QueueHarness.open(ordered);
    await queue.add([{ key: "a", at: queue.nowMs + DAY_MS }, { key: "a" }, { key: "a" }]);
    await queue.settle(await queue.take(), RETRY);
    expect(await queue.take()).toBeUndefined();
    await queue.pass(2_000);
    const again = await queue.take();
    expect(offsetsOf(again)).toEqual([1]);
    await queue.settle(again, { action: "fail" });
    expect(offsetsOf(await queue.take())).toEqual([2]);
  });

  it("says when one key fills its look-ahead, and goes on after a purge", async () => {
    const queue = await QueueHarness.open(ordered, { lookAheadMax: 3 });
    await queue.add([...plain(9).map(() => ({ key: "a" })), { key: "b" }, { key: "c" }]);
    expect(offsetsOf(await queue.take())).toEqual([0]);
    expect((await queue.run(queue.queues.describe(1))).bounds).toEqual(["look-ahead"]);
    expect(await queue.run(queue.queues.cancel(1, 10))).toBe("cancelled");
    const selection = { states: ["waiting"], endOffset: 9 } as const;
    expect(await queue.run(queue.queues.purge(1, { ...selection, isDryRun: true }))).toBe(8);
    expect(await queue.run(queue.queues.purge(1, selection))).toBe(8);
    expect(await queue.counts()).toEqual({ locked: 1, waiting: 1 });
    expect(offsetsOf(await queue.take())).toEqual([9]);
  });
});

describe("near the bound of entries", () => {
  it("delayed jobs are folded: none comes early, and due ones pass", async () => {
    const queue = await QueueHarness.open({}, { entriesMax: 100 });
    const startMs = queue.nowMs;
    await queue.add([...plain(90).map((_, at) => ({ at: startMs + 90_000 - at * 1_000 })), {}]);
    expect(await queue.counts()).toEqual({ delayed: 90, waiting: 1 });
    for (let offset = 90; offset >= 0; offset--) {
      const taken = await queue.take();
      expect(offsetsOf(taken)).toEqual([offset]);
      await queue.settle(taken, DONE);
      await queue.pass(1_000);
    }
  });

  it("folded jobs come when they are due, however many entries their splits take", async () => {
    const queue = await QueueHarness.open({}, { entriesMax: 20 });
    const after = (delayMs: number) => ({ at: queue.nowMs + delayMs });
    await queue.add(plain(16).map((_, at) => after(DAY_MS + at)));
    await queue.add(plain(19).map((_, at) => after(at % 3 === 0 ? 1_000 : 2_000)));
    const done = [];
    for (const _second of [1, 2]) {
      await queue.pass(1_000);
      for (let taken; (taken = await queue.take()) !== undefined; await queue.pass(0)) {
        done.push(...offsetsOf(taken));
        await queue.settle(taken, DONE);
      }
    }
    expect(done).toHaveLength(19);
  });

  it("the queue says so, and loses nothing", async () => {
    const queue = await QueueHarness.open({}, { entriesMax: 10 });
    await queue.add(plain(30).map((_, at) => ({ priority: at % 2 })));
    const status = await queue.run(queue.queues.describe(1));
    expect(status).toMatchObject({ bounds: ["entries"], counts: { waiting: 30 } });
    const done = [];
    for (let taken; (taken = await queue.take()) !== undefined; await queue.counts()) {
      done.push(...offsetsOf(taken));
      await queue.settle(taken, DONE);
    }
    expect(done.toSorted((a, b) => a - b)).toEqual(plain(30).map((_, at) => at));
  });
});

describe("records", () => {
  const files = [0, 1, 2].map((at) => {
    return { sizeBytes: 100, maxTimestampMs: 0, createdMs: 0, baseOffset: at, nextOffset: at + 1 };
  });

  it("outlast retention for a job, up to the hold's bound", async () => {
    const queue = await QueueHarness.open();
    const { replica, log } = queue.partition;
    for (const job of plain(3)) await queue.add([job]);
    await queue.settle(await queue.take(1), DONE);
    log.files = files;
    const retention = { retentionMs: -1, retentionBytes: 0 };
    replica.updateConfig({ maxMessageBytes: 1_000, hasLogAppendTime: false, ...retention });
    await queue.define({ holdMaxBytes: 100 }, retention);
    replica.maintain();
    await queue.pass(0);
    expect(replica.logStartOffset).toBe(1);
    const details = { queue: "mail", offset: 1, jobState: "waiting" };
    await expect(queue.add([{}])).rejects.toMatchObject({ code: "QUEUE_FULL", details });
    await queue.settle(await queue.take(1), DONE);
    await queue.pass(0);
    await queue.add([{}]);
  });

  it("that a user deletes take their jobs along, counted", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(5));
    await queue.take(1);
    await queue.run(queue.partition.replica.deleteRecords({ before: 3, timeoutMs: 1_000 }));
    await queue.pass(0);
    const status = await queue.run(queue.queues.describe(1));
    expect(status).toMatchObject({ lostCount: 3, counts: { waiting: 2, locked: 0 } });
  });

  it("go when all holding queues have done them, and stay without one", async () => {
    const queue = await QueueHarness.open();
    const { replica } = queue.partition;
    const joined = { ...MAIL, number: 3, holdsRecords: false };
    const topic = { removesDone: true, nextNumber: 4 };
    await queue.define({ ...topic, queues: [MAIL, { ...MAIL, number: 2 }, joined] });
    await queue.add(plain(3));
    await queue.settle(await queue.take(2), DONE);
    await queue.pass(1_000);
    expect(replica.logStartOffset).toBe(0);
    await queue.define({ ...topic, queues: [MAIL, joined] });
    expect(replica.logStartOffset).toBe(2);
    await queue.define({ ...topic, queues: [joined] });
    await queue.pass(1_000);
    expect(replica.logStartOffset).toBe(2);
  });
});

describe("a leader whose metadata is behind", () => {
  it("removes no done records when the only holding queue that it knows is deleted", async () => {
    const queue = await QueueHarness.open();
    const { raft, replica } = queue.partition;
    await queue.add(plain(2));
    const joined = { ...MAIL, number: 2, holdsRecords: false, from: "latest" } as const;
    await queue.define({ queues: [joined], nextNumber: 3, removesDone: true });
    raft.becomeFollower({ leader: 2, truncate: false });
    await queue.define({ queues: [MAIL], nextNumber: 2, removesDone: true });
    raft.becomeLeader();
    await queue.pass(1_000);
    await queue.pass(1_000);
    expect(replica.logStartOffset).toBe(0);
  });

  it("neither drops a queue that it does not know, nor opens a deleted one again", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(2));
    await queue.settle(await queue.take(1), DONE);
    queue.partition.raft.becomeFollower({ leader: 2, truncate: true });
    queue.queues.update({
      topic: { queues: [], nextNumber: 1, removesDone: false, holdMaxBytes: -1 },
      retention: { retentionMs: 0, retentionBytes: 0 },
    });
    await queue.failOver();
    await expect(queue.take()).rejects.toMatchObject({ code: "LEADER_NOT_AVAILABLE" });
    expect(queue.queues.firstHeldOffset).toBe(1);
    await queue.define({});
    expect(await queue.counts()).toEqual({ waiting: 1 });
    await queue.define({ queues: [] });
    await queue.define({});
    await expect(queue.take()).rejects.toMatchObject({ code: "QUEUE_NOT_FOUND" });
  });
});

it("a queue writes nothing while nothing changes, and nothing at once for a mere record", async () => {
  const queue = await QueueHarness.open();
  const { log, replica, time } = queue.partition;
  const before = log.lastIndex;
  await queue.pass(60_000);
  await queue.counts();
  await queue.run(replica.produce({ batch: jobBatch([{}]), acks: "all", timeoutMs: 1_000 }));
  await time.advanceAsync(100);
  expect(log.lastIndex).toBe(before + 1);
});
