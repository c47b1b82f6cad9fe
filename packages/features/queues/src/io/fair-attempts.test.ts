// Jobs lose attempts and turns only for their own reasons.
import { present } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { JOB_STATES } from "../core/job.ts";
import { restoreQueues, saveQueues } from "../core/queue-snapshot.ts";
import type { TakenJobs } from "../ports/partition-queues.ts";
import { MAIL, offsetsOf, QueueHarness } from "../testing/queue-harness.ts";

const AT_ONCE = { start: "at-once" } as const;
const AHEAD = { start: "ahead" } as const;
const YIELD = { action: "release", yields: true } as const;
const plain = (count: number) => Array.from({ length: count }, () => ({}));
const expire = (queue: QueueHarness) => queue.pass(MAIL.lockMs + 1);

async function peek(queue: QueueHarness) {
  return (await queue.run(queue.queues.peek(1, { states: JOB_STATES, maxJobs: 100 }))).jobs;
}

/** Takes until nothing is left; each last attempt comes under a lock of its own. */
async function takeAll(queue: QueueHarness, request: object): Promise<TakenJobs[]> {
  const all = [];
  for (let taken; (taken = await queue.take(100, request)) !== undefined;) all.push(taken);
  return all;
}

function begin(queue: QueueHarness, taken: TakenJobs | undefined, offset: number) {
  const holder = { token: present(taken, "a take").token };
  return queue.run(queue.queues.settle(1, [{ offset, count: 1, holder, action: "begin" }]));
}

describe("an expired lock", () => {
  it("costs no attempt for jobs that were locked ahead, also under a new leader", async () => {
    const queue = await QueueHarness.open({ attempts: 1 });
    await queue.add(plain(10));
    await queue.take(2, AT_ONCE);
    await queue.take(5, AHEAD);
    await queue.take(3);
    queue.queues.restore(saveQueues(restoreQueues(present(queue.queues.save(), "a state"))));
    await queue.failOver();
    await expire(queue);
    expect(await queue.counts()).toEqual({ dead: 5, waiting: 5 });
    expect((await queue.take())?.jobs).toEqual([{ offset: 2, count: 5, attempt: 1, priority: 4 }]);
  });

  it.each(
    [1, 2, 3, 5].flatMap(
      (attempts) =>
        [
          [attempts, "ahead"],
          [attempts + 1, "at-once"],
        ] as const,
    ),
  )("kills only the job that crashes its workers (%i attempts, %s)", async (attempts, start) => {
    const queue = await QueueHarness.open({ attempts, backoffMs: 0 });
    await queue.add(plain(4));
    let crashCount = 0;
    for (let locks; (locks = await takeAll(queue, { start })).length > 0; crashCount++) {
      const [first] = locks;
      if (first?.jobs[0]?.isSuspect === true) await begin(queue, first, 0);
      await queue.failOver();
      await expire(queue);
      if ((await queue.counts())["dead"] !== undefined) break;
    }
    expect(crashCount + 1).toBe(start === "ahead" ? attempts + 2 : attempts);
    const jobs = await peek(queue);
    expect(jobs.map(({ state }) => state)).toEqual(["dead", "waiting", "waiting", "waiting"]);
    expect(jobs[0]).toMatchObject({ failedCount: attempts, failure: { code: "LOCK_EXPIRED" } });
  });

  it("takes the only attempt of a job that an earlier crash has spared", async () => {
    const queue = await QueueHarness.open({ attempts: 1 });
    await queue.add(plain(1));
    expect((await queue.take(1, AHEAD))?.jobs).toMatchObject([{ attempts: 1 }]);
    await expire(queue);
    await queue.take(1, AT_ONCE);
    await expire(queue);
    expect(await queue.counts()).toEqual({ dead: 1 });
  });

  it("does not take the last attempt of a job that ran beside others", async () => {
    const queue = await QueueHarness.open({ attempts: 2, backoffMs: 0 });
    await queue.add(plain(1));
    await queue.settle(await queue.take(1, AT_ONCE), { action: "retry" });
    await queue.take(1, AT_ONCE);
    await expire(queue);
    expect((await queue.take(1, AT_ONCE))?.jobs).toMatchObject([{ attempt: 2, isSuspect: true }]);
  });

  it("tells a late settlement from one that is merely repeated", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(2));
    const holder = { token: present(await queue.take(), "a take").token };
    const retry = async (offset: number) =>
      await queue.run(queue.queues.settle(1, [{ offset, count: 1, holder, action: "retry" }]));
    await retry(0);
    await expire(queue);
    const refused = [...(await retry(0)), ...(await retry(1))];
    expect(refused.map(({ isExpired }) => isExpired)).toEqual([undefined, true]);
  });

  it("is forgotten once a worker has survived the job", async () => {
    const queue = await QueueHarness.open({ backoffMs: 0 });
    await queue.add(plain(1));
    for (const _crash of [1, 2]) {
      await queue.take(1, AHEAD);
      await expire(queue);
    }
    await queue.settle(await queue.take(1, AHEAD), { action: "retry" });
    expect((await queue.take(1, AHEAD))?.jobs[0]).not.toHaveProperty("isSuspect");
  });
});

it("a new leader lists a worker's committed locks by its id, and not by its name", async () => {
  const queue = await QueueHarness.open();
  const workerId = 2 ** 48;
  await queue.add(plain(5));
  await queue.take(1);
  await queue.take(2, { ...AHEAD, workerId });
  await queue.take(1, { workerId: 7 });
  queue.queues.restore(queue.queues.save());
  const term = queue.queues.termOf(1);
  await queue.failOver();
  expect(queue.queues.termOf(1)).toBeGreaterThan(term!);
  const taking = queue.queues.take(1, { worker: "ann", workerId, maxJobs: 1, maxBytes: 1_000 });
  expect(queue.queues.lockedFor(1, workerId)).toEqual([{ token: 2, offset: 1, count: 2 }]);
  await queue.run(taking!);
  expect(queue.queues.lockedFor(1, workerId)).toHaveLength(2);
});

describe("jobs that are released again and again", () => {
  it.each([
    [false, 0],
    [true, 0],
    [false, 10],
  ])("take turns with the others (ordered: %s, delay: %i ms)", async (isOrderedByKey, delayMs) => {
    const queue = await QueueHarness.open({ isOrderedByKey });
    await queue.add([...plain(3).map(() => ({ priority: 9 })), ...plain(5)]);
    const order: number[] = [];
    while (order.length < 14) {
      const taken = await queue.take(1);
      const [offset = -1] = offsetsOf(taken);
      order.push(offset);
      await queue.settle(taken, offset < 3 ? { ...YIELD, delayMs } : { action: "done" });
      await queue.pass(20);
    }
    expect(order).toEqual([0, 0, 1, 1, 2, 2, 3, 0, 4, 1, 5, 2, 6, 0]);
  });

  it("count as waiting or retrying, hold their key, and can be purged", async () => {
    const queue = await QueueHarness.open({ isOrderedByKey: true });
    await queue.add([{ key: "a" }, { key: "b" }, { key: "a" }, { key: "b" }]);
    const [first, second] = [await queue.take(1), await queue.take(1)];
    await queue.settle(first, YIELD);
    await queue.settle(second, { ...YIELD, delayMs: 5_000 });
    await queue.failOver();
    expect(await queue.counts()).toEqual({ waiting: 3, retrying: 1 });
    expect((await peek(queue)).map(({ state }) => state).join()).toBe(
      "waiting,retrying,waiting,waiting",
    );
    const again = await queue.take();
    expect(offsetsOf(again)).toEqual([0]);
    await queue.settle(again, YIELD);
    expect(await queue.run(queue.queues.purge(1, { states: ["waiting", "retrying"] }))).toBe(4);
  });
});

it.each([1_000, 4_000])("jitter keeps a back-off of %i ms within its limit", async (backoffMs) => {
  const queue = await QueueHarness.open({ attempts: 9, backoffMs, backoffMaxMs: 4_000 });
  await queue.add(plain(32));
  let waitsMs: number[] = [];
  for (let round = 0; round < 5; round++) {
    await queue.settle(await queue.take(), { action: "retry" });
    waitsMs = (await peek(queue)).map(({ timeMs }) => timeMs - queue.nowMs);
    expect(Math.max(...waitsMs)).toBeLessThanOrEqual(4_000);
    expect(Math.min(...waitsMs)).toBeGreaterThanOrEqual(backoffMs);
    await queue.pass(4_001);
  }
  expect(new Set(waitsMs).size > 1).toBe(backoffMs < 4_000);
});
