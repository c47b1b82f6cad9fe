import { present } from "@stratalog/base";
import { JOB_BACKOFF_MS_MAX } from "@stratalog/record-batch";
import { describe, expect, it, vi } from "vitest";
import { initialQueueChunks } from "../core/initial-queues.ts";
import { JOB_STATES } from "../core/job.ts";
import { restoreQueues } from "../core/queue-snapshot.ts";
import { saveJobs } from "../core/saved-jobs.ts";
import { MAIL, offsetsOf, QueueHarness } from "../testing/queue-harness.ts";

const RETRY = { action: "retry" } as const;
const MIXED = [{ attempts: 1 }, {}, { attempts: 5 }, { attempts: 5 }, { attempts: 2 }];
const saved = (queue: QueueHarness) => present(queue.queues.save(), "a state");

async function peek(queue: QueueHarness) {
  return (await queue.run(queue.queues.peek(1, { states: JOB_STATES, maxJobs: 5_000 }))).jobs;
}

async function restart(queue: QueueHarness, chunks = saved(queue)): Promise<void> {
  queue.queues.restore(chunks);
  await queue.failOver();
  await queue.counts();
}

/** Fails jobs until none is left, and returns how often each has failed. */
async function exhaust(queue: QueueHarness): Promise<number[]> {
  for (let taken; (taken = await queue.take()) !== undefined;) await queue.settle(taken, RETRY);
  return (await peek(queue)).map(({ failedCount }) => failedCount);
}

describe("a job's own attempts", () => {
  it("hold above and below the queue's, after a snapshot, a failover and a revival", async () => {
    const queue = await QueueHarness.open({ backoffMs: 0 });
    await queue.add(MIXED);
    await queue.add([{}]);
    await restart(queue);
    expect(await exhaust(queue)).toEqual([1, 3, 5, 5, 2, 3]);
    expect(await queue.run(queue.queues.revive(1, { states: ["dead"] }))).toBe(6);
    expect(await exhaust(queue)).toEqual([1, 3, 5, 5, 2, 3]);
  });

  it("hold for dead and unfinished jobs after a restore from a backup", async () => {
    const queue = await QueueHarness.open({ backoffMs: 0 });
    await queue.add(MIXED);
    await queue.take(3);
    await queue.settle(await queue.take(), { action: "fail" });
    const jobs = saveJobs(present(restoreQueues(saved(queue)).queues.get(1), "the queue"));
    await restart(queue, initialQueueChunks([{ ...MAIL, jobs }]));
    await queue.run(queue.queues.revive(1, { states: ["dead"] }));
    expect(await exhaust(queue)).toEqual([1, 3, 5, 5, 2]);
  });

  it("hold for jobs that were folded", async () => {
    const queue = await QueueHarness.open({ backoffMs: 0 }, { entriesMax: 50 });
    const jobs = Array.from({ length: 45 }, (_, at) => ({ attempts: 1 + (at % 4) }));
    await queue.add(jobs.map((job) => ({ ...job, at: queue.nowMs + 5_000 })));
    expect(restoreQueues(saved(queue)).foldedCount).toBe(45);
    await queue.pass(5_000);
    expect(await exhaust(queue)).toEqual(jobs.map(({ attempts }) => attempts));
  });

  it("decide which jobs a crash is blamed on", async () => {
    const queue = await QueueHarness.open({ attempts: 2, backoffMs: 0 });
    await queue.add([{ attempts: 1 }, { attempts: 9 }, { attempts: 9 }]);
    for (const offsets of [
      [0, 1, 2],
      [1, 2],
    ]) {
      const taken = await queue.take(9, { start: "at-once" });
      expect(offsetsOf(taken)).toEqual(offsets);
      expect(taken?.jobs.at(-1)).not.toHaveProperty("isSuspect");
      await queue.pass(MAIL.lockMs + 1);
    }
    const again = { state: "waiting", failedCount: 2, attempts: 9 };
    expect(await peek(queue)).toMatchObject([{ state: "dead", failedCount: 1 }, again, again]);
  });
});

describe("a job's own backoff", () => {
  it("doubles up to the queue's maximum, and is never cut by it", async () => {
    const queue = await QueueHarness.open();
    await queue.add([0, 5_000, 50_000, JOB_BACKOFF_MS_MAX].map((backoffMs) => ({ backoffMs })));
    await queue.settle(await queue.take(), { ...RETRY, delayMs: 0 });
    await restart(queue);
    await queue.settle(await queue.take(), RETRY);
    const within = (least: number, most: number): unknown =>
      expect.toSatisfy((ms: number) => ms >= least && ms <= most);
    expect((await peek(queue)).map(({ timeMs }) => timeMs - queue.nowMs)).toEqual([
      0,
      within(10_000, 12_500),
      within(50_000, 60_000),
      JOB_BACKOFF_MS_MAX,
    ]);
  });

  it("may differ for each job, while blocks split and join plain ones", async () => {
    const queue = await QueueHarness.open();
    const ownOf = (offset: number) => (offset % 900 < 600 ? undefined : offset * 1_001);
    const offsets = Array.from({ length: 2_400 }, (_, offset) => offset);
    await queue.add(
      offsets.map((offset) => {
        const backoffMs = ownOf(offset);
        return backoffMs === undefined ? { priority: (offset >> 1) % 2 } : { backoffMs };
      }),
    );
    await queue.settle(await queue.take(1_000), RETRY);
    const cancelled = offsets.filter((offset) => offset % 9 !== 0);
    await queue.run(Promise.all(cancelled.map((offset) => queue.queues.cancel(1, offset))));
    await restart(queue);
    const left = offsets.filter((offset) => offset % 9 === 0);
    expect((await peek(queue)).map(({ backoffMs }) => backoffMs)).toEqual(left.map(ownOf));
  });

  it("counts with its size against the limit on entries, until the job is gone", async () => {
    const queue = await QueueHarness.open({}, { entriesMax: 800 });
    for (let round = 0; round < 2; round++) {
      await queue.add(Array.from({ length: 599 }, (_, backoffMs) => ({ backoffMs })));
      expect(queue.queues.status(1)?.bounds).toEqual([]);
      await queue.add([{ backoffMs: 1 }]);
      expect(queue.queues.status(1)?.bounds).toEqual(["entries"]);
      await queue.run(queue.queues.purge(1, { states: ["waiting"] }));
    }
  });
});

describe("a job is dead at once", () => {
  it.each([
    { attempts: 0 },
    { attempts: 10_001 },
    { attempts: "two" },
    { backoffMs: "" },
    { backoffMs: -1 },
    { backoffMs: JOB_BACKOFF_MS_MAX + 1 },
  ])("with the invalid header %o", async (job) => {
    const queue = await QueueHarness.open();
    await queue.add([{}, job, {}]);
    expect(await queue.counts()).toEqual({ waiting: 2, dead: 1 });
    expect((await peek(queue))[1]?.failure?.code).toBe("INVALID_HEADER");
  });
});

it("a leader logs a flood of expired locks once, and the jobs that die in it", async () => {
  const queue = await QueueHarness.open();
  using warn = vi.spyOn(queue.context.logger, "warn");
  await queue.add([{}, {}, { attempts: 1 }, {}]);
  while ((await queue.take(1)) !== undefined);
  await queue.pass(MAIL.lockMs + 1);
  expect(warn.mock.calls).toMatchObject([
    [
      { queue: "mail", worker: "ann", firstOffset: 0 },
      expect.stringMatching(/^a lock has expired/),
    ],
    [{ firstOffset: 2, jobCount: 1 }, expect.stringMatching(/^jobs are dead/)],
  ]);
});
