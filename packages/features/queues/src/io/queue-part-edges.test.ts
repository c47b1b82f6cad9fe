import { present } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import { jobBatch, MAIL, offsetsOf, QueueHarness } from "../testing/queue-harness.ts";

const DAY_MS = 86_400_000;
const plain = (count: number) => Array.from({ length: count }, () => ({}));
const DONE = { action: "done" } as const;
const REQUEST = { worker: "ann", maxJobs: 9, maxBytes: 1 << 20 };

it("a follower holds only the records of unfinished jobs, so that it can erase the others", async () => {
  const queue = await QueueHarness.open();
  await queue.add(plain(3));
  await queue.settle(await queue.take(), DONE);
  await queue.add(plain(1));
  queue.partition.raft.becomeFollower({ leader: 2, truncate: false });
  expect(queue.queues.firstHeldOffset).toBe(3);
});

describe("while a command has not committed", () => {
  it("a reset keeps its records from removal", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(3));
    await queue.settle(await queue.take(), DONE);
    const topic = { queues: [MAIL], nextNumber: 2, removesDone: true, holdMaxBytes: -1 };
    queue.queues.update({ topic, retention: { retentionMs: -1, retentionBytes: -1 } });
    const resetting = queue.queues.reset(1, 0);
    queue.queues.maintain();
    await queue.run(resetting);
    await queue.pass(0);
    expect(offsetsOf(await queue.take())).toEqual([0, 1, 2]);
  });

  it("a new leader lets no record expire, because its log may have a reset", async () => {
    const queue = await QueueHarness.open();
    const { raft } = queue.partition;
    await queue.add(plain(3));
    await queue.settle(await queue.take(), DONE);
    expect(queue.queues.firstHeldOffset).toBe(3);
    raft.becomeFollower({ leader: 2, truncate: false });
    raft.becomeLeader();
    expect(queue.queues.firstHeldOffset).toBe(0);
  });

  it("a lock does not run out, so no attempt is spent on a job that no worker saw", async () => {
    const queue = await QueueHarness.open({ lockMs: 1_000, attempts: 1 });
    await queue.add(plain(1));
    const taking = present(queue.queues.take(1, REQUEST), "a take");
    await queue.partition.time.advanceAsync(2_500);
    expect(offsetsOf(await queue.run(taking))).toEqual([0]);
    await queue.pass(1_001);
    expect(await queue.counts()).toEqual({ dead: 1 });
  });

  it("the counts do not show it", async () => {
    const queue = await QueueHarness.open();
    const { time, raft } = queue.partition;
    await queue.add(plain(2));
    const cancelling = queue.queues.cancel(1, 0);
    const outcomes = [queue.queues.describe(1)].map((call) =>
      call.catch((error: unknown) => error),
    );
    await time.advanceAsync(0);
    const lost = queue.queues.cancel(1, 1).catch(() => "lost");
    raft.commit();
    await cancelling;
    await time.advanceAsync(0);
    await queue.failOver();
    expect(await Promise.all([...outcomes, lost])).toMatchObject([
      { code: "OUTCOME_UNKNOWN" },
      "lost",
    ]);
  });
});

describe("at a bound", () => {
  it("a call ends when another queue takes the room that it waited for", async () => {
    const queue = await QueueHarness.open({}, { entriesMax: 11, stepJobsMax: 1 });
    await queue.define({ queues: [MAIL, { ...MAIL, number: 2, name: "audit" }], nextNumber: 3 });
    const { replica, time, raft } = queue.partition;
    // Each turn runs by itself, so the call sees the room that the first queue takes in the next.
    const turns: (() => void)[] = [];
    vi.spyOn(time, "endOfTurn").mockImplementation((task) => void turns.push(task));
    const batch = jobBatch([0, 1, 2, 3, 4, 5, 6, 7, 8, 9].map((priority) => ({ priority })));
    void replica.produce({ batch, acks: "all", timeoutMs: 1_000 });
    raft.commit();
    const answered = vi.fn<() => void>();
    void queue.queues.describe(2).then(answered);
    for (let turn = 0; turn < 20; turn++) {
      for (const task of turns.splice(0)) task();
      raft.commit();
      await time.advanceAsync(0);
    }
    expect(answered).toHaveBeenCalled();
  });

  it("folded jobs that are due and find no room keep no timer busy", async () => {
    const queue = await QueueHarness.open({}, { entriesMax: 4 });
    const [soon, late] = [queue.nowMs + 1_000, queue.nowMs + DAY_MS];
    for (const at of [late, soon, late, soon, late, soon, late, soon, late, soon + 1_000]) {
      await queue.add([{ at }, { at: late + 1 }, { at: late + 2 }, { at: late + 3 }]);
    }
    await queue.pass(1_000);
    const { time } = queue.partition;
    const endOfTurn = time.endOfTurn.bind(time);
    let turnCount = 0;
    vi.spyOn(time, "endOfTurn").mockImplementation((task) => {
      if (++turnCount < 100) endOfTurn(task);
    });
    await queue.pass(2_000);
    expect(turnCount).toBeLessThan(10);
  });

  it("a backlog by key is read in pieces, not once for each job that leaves it", async () => {
    const queue = await QueueHarness.open({ isOrderedByKey: true }, { lookAheadMax: 1_000 });
    for (let batch = 0; batch < 120; batch++) await queue.add(plain(10));
    const reads = vi.spyOn(queue.partition.log, "readBatches");
    for (let count = 0; count < 100; count++) await queue.take(1);
    const scans = reads.mock.calls.filter(([{ fromOffset }]) => fromOffset >= 1_000);
    expect(scans.length).toBeLessThan(7);
  });
});

it("the end of a large lock takes few bytes, and its jobs come back apart", async () => {
  const queue = await QueueHarness.open();
  await queue.add(plain(2_000));
  await queue.take(2_000, { maxBytes: 1 << 30 });
  await queue.pass(MAIL.lockMs + 1);
  const { jobs } = await queue.run(queue.queues.peek(1, { states: ["retrying"], maxJobs: 2_000 }));
  expect(jobs).toHaveLength(2_000);
  expect(new Set(jobs.map(({ timeMs }) => timeMs)).size).toBeGreaterThan(8);
  const commands = queue.partition.log.frames.filter(({ kind }) => kind === "command");
  expect(commands.reduce((sum, { payload }) => sum + payload.length, 0)).toBeLessThan(2_000);
});

it("a job can be revived when its worker used the code of unreadable records", async () => {
  const queue = await QueueHarness.open();
  await queue.add(plain(1));
  const failure = { code: "UNREADABLE", message: "the scan is blurred" };
  await queue.settle(await queue.take(), { action: "fail", failure });
  expect(await queue.run(queue.queues.revive(1, { states: ["dead"] }))).toBe(1);
});

it("a number that no command can hold is refused, and spoils no later command", async () => {
  const queue = await QueueHarness.open();
  const { queues } = queue;
  await queue.add(plain(4));
  const { token } = present(await queue.take(2), "a take");
  const calls = [
    async () => await queue.take(1, { lockMs: 0.5 }),
    async () => await queue.take(1.5),
    () => queues.settle(1, [{ offset: 0.5, count: 1, holder: { token }, ...DONE }]),
    () => queues.cancel(1, 2.5),
    () => queues.purge(1, { states: ["waiting"], maxJobs: 0.5 }),
    () => queues.reset(1, 0.5),
  ];
  for (const call of calls) {
    await expect(queue.run<unknown>(call())).rejects.toMatchObject({ code: "INVALID_REQUEST" });
  }
  await queue.failOver();
  expect(await queue.counts()).toEqual({ waiting: 2, locked: 2 });
});
