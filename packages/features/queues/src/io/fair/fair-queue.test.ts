import { encodeUtf8 } from "@stratalog/base";
import { expect, it, vi } from "vitest";
import { initialQueueChunks } from "../../core/initial-queues.ts";
import {
  MAIL,
  offsetsOf,
  QueueHarness,
  recordOffsets,
  type TestJob,
} from "../../testing/queue-harness.ts";

const FAIR = { ...MAIL, isFairByKey: true };
const ONE_EACH = { ...FAIR, maxRunningPerKey: 1 };

/** A job for each letter, which is its key. A dash is a job without a key. */
function jobs(keys: string, options: TestJob = {}): TestJob[] {
  return keys.split("").map((key) => (key === "-" ? options : { key, ...options }));
}

it("treats the jobs without a key as one key, and applies priorities within a key", async () => {
  const queue = await QueueHarness.open(FAIR);
  await queue.add([...jobs("---a"), ...jobs("aa", { priority: 9 }), ...jobs("b", { priority: 0 })]);
  expect(offsetsOf(await queue.take())).toEqual([0, 4, 6, 1, 5, 2, 3]);
});

it("does not let a stream of new keys starve a backlog", async () => {
  const queue = await QueueHarness.open(FAIR);
  await queue.add(jobs("aaa"));
  const order = [];
  for (const key of "bcdefgh") {
    const taken = await queue.take(1);
    order.push(...offsetsOf(taken));
    await queue.settle(taken, { action: "done" });
    await queue.add(jobs(key));
  }
  expect(order).toEqual([0, 3, 1, 4, 5, 2, 6]);
});

it("keeps a limit through an election, and wakes workers when a place is free", async () => {
  const queue = await QueueHarness.open(ONE_EACH, { stepJobsMax: 1 });
  await queue.add(jobs("ababab"));
  const first = await queue.take(1);
  await queue.failOver();
  await queue.counts();
  expect(offsetsOf(await queue.take())).toEqual([1]);
  const onWork = vi.fn<() => void>();
  queue.queues.onWork(onWork);
  await queue.pass(1_000);
  expect(onWork).not.toHaveBeenCalled();
  await queue.settle(first, { action: "retry" });
  expect(onWork).toHaveBeenCalled();
  expect(offsetsOf(await queue.take())).toEqual([2]);
});

it("shares the rate and maxRunning, which limited jobs do not use", async () => {
  const rate = { max: 3, perMs: 10_000 };
  const queue = await QueueHarness.open({ ...ONE_EACH, rate, maxRunning: 2 });
  await queue.add(jobs("aaaabcd"));
  const first = await queue.take();
  expect(offsetsOf(first)).toEqual([0, 4]);
  await queue.settle(first, { action: "done" });
  expect(offsetsOf(await queue.take())).toEqual([5]);
  await queue.pass(11_000);
  expect(offsetsOf(await queue.take())).toEqual([6]);
});

it("holds all keys when a worker holds the queue", async () => {
  const queue = await QueueHarness.open(ONE_EACH);
  await queue.add(jobs("aab"));
  const hold = { action: "release", delayMs: 500, holdsQueue: true } as const;
  await queue.settle(await queue.take(1), hold);
  expect(await queue.take()).toBeUndefined();
  await queue.pass(1_000);
  expect(offsetsOf(await queue.take())).toEqual([2, 0]);
});

it("does not count the jobs of an aborted transaction in the rotation", async () => {
  const queue = await QueueHarness.open(ONE_EACH);
  await queue.addIn(0, jobs("ac"));
  await queue.addIn(1, jobs("aab"));
  await queue.end(0, "aborting");
  await queue.end(1, "committing");
  await queue.counts();
  expect(offsetsOf(await queue.take())).toEqual([2, 4]);
});

it("keeps the keys of delayed jobs when entries are scarce", async () => {
  const queue = await QueueHarness.open(ONE_EACH, { entriesMax: 6 });
  await queue.add(jobs("ababc", { at: queue.nowMs + 500 }));
  expect(queue.queues.draftOf(1)?.jobs.counts).toMatchObject({ delayed: 5, folded: 0 });
  await queue.pass(500);
  expect(offsetsOf(await queue.take())).toEqual([0, 1, 4]);
});

it("splits no more runs when failures fill the table, but serves single jobs", async () => {
  const queue = await QueueHarness.open(FAIR, { entriesMax: 4 });
  await queue.add(jobs("aaaabbbbc"));
  await queue.settle(await queue.take(2), { action: "fail" });
  await queue.settle(await queue.take(1), { action: "release" });
  expect(offsetsOf(await queue.take())).toEqual([8]);
});

it("delivers a large job although a backlog comes first in the log", async () => {
  const queue = await QueueHarness.open(FAIR);
  await queue.add([...jobs("a".repeat(100)), { key: "b", value: "x".repeat(10_000) }]);
  const offsets = [];
  for (let round = 0; round < 3; round++) {
    const taken = await queue.take(4, { maxBytes: 8_000 });
    offsets.push(...offsetsOf(taken));
    await queue.settle(taken, { action: "done" });
  }
  expect(offsets).toContain(100);
});

it("does not read a whole batch for each job when many keys take turns", async () => {
  const queue = await QueueHarness.open(FAIR);
  const value = "x".repeat(1_000);
  for (const key of "abcdefgh") await queue.add(jobs(key.repeat(100), { value }));
  const read = vi.spyOn(queue.context.state, "readBatches");
  for (let round = 0; round < 40; round++) {
    const taken = await queue.take(20);
    expect(taken?.batches).toHaveLength(8);
    expect(recordOffsets(taken?.batches)).toEqual(offsetsOf(taken).toSorted((a, b) => a - b));
  }
  expect(read.mock.calls.length).toBeLessThan(50);
});

it("knows the keys of waiting and dead jobs after a restore from a backup", async () => {
  const queue = await QueueHarness.open(ONE_EACH);
  await queue.add(jobs("aaabbc"));
  await queue.settle(await queue.take(), { action: "fail" });
  const saved = queue.queues.backup.save().map((each) => ({ ...FAIR, jobs: each.jobs }));
  queue.queues.restore(initialQueueChunks(saved));
  await queue.pass(0);
  await queue.counts();
  expect(offsetsOf(await queue.take())).toEqual([1, 4]);
  await queue.run(queue.queues.revive(1, { states: ["dead"] }));
  expect(offsetsOf(await queue.take())).toEqual([5]);
});

it("alerts on the age of the jobs that no limit keeps back", async () => {
  const queue = await QueueHarness.open(ONE_EACH);
  await queue.add(jobs("aa"));
  await queue.take();
  await queue.pass(5_000);
  expect(queue.queues.status(1, "alerts")?.oldestMs).toBe(0);
  await queue.add(jobs("b"));
  await queue.pass(2_000);
  expect(queue.queues.status(1, "alerts")?.oldestMs).toBe(2_000);
  expect(queue.queues.status(1, "alerts")?.throttle).toBeUndefined();
  expect(queue.queues.status(1)?.oldestMs).toBe(7_000);
});

it("reads the ten busiest keys from the log, and cuts long ones", async () => {
  const queue = await QueueHarness.open(ONE_EACH);
  const [long, empty] = [jobs("xxx", { key: "x".repeat(5_000) }), jobs("xx", { key: "" })];
  await queue.add([...jobs("aaaaa----bcdefghijk"), ...long, ...empty], "gzip");
  await queue.take(1);
  await queue.failOver();
  const { busiestKeys } = await queue.run(queue.queues.describe(1));
  expect(busiestKeys).toHaveLength(10);
  expect(busiestKeys?.slice(0, 4)).toEqual([
    { key: encodeUtf8("a"), waiting: 4, locked: 1, isAtLimit: true },
    { key: undefined, waiting: 4, locked: 0, isAtLimit: false },
    { key: encodeUtf8("x".repeat(1_024)), waiting: 3, locked: 0, isAtLimit: false },
    { key: encodeUtf8(""), waiting: 2, locked: 0, isAtLimit: false },
  ]);
});
