import { present } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import { ABORTED_JOBS_MAX, PROGRESS_JOBS_MAX } from "../core/queue-limits.ts";
import type { TakenJobs } from "../ports/partition-queues.ts";
import { offsetsOf, QueueHarness, recordOffsets } from "../testing/queue-harness.ts";

const plain = (count: number) => Array.from({ length: count }, () => ({}));

async function get(queue: QueueHarness, offset: number) {
  const found = await queue.run(queue.queues.get(1, offset, { hasRecord: true }));
  if (found.type !== "found") return found.type;
  expect(recordOffsets([present(found.batch, "the record")])).toEqual([offset]);
  return found.job;
}

function abort(queue: QueueHarness, offset: number, isDryRun = false) {
  return queue.run(queue.queues.cancelJobs(1, offset, { aborts: true, isDryRun }));
}

function report(queue: QueueHarness, taken: TakenJobs | undefined, progress: string) {
  const answer = { action: "progress", progress } as const;
  return queue.settle(taken, answer);
}

describe("get", () => {
  it("tells a finished job from one that never existed", async () => {
    const queue = await QueueHarness.open();
    await queue.addIn(0, plain(1));
    await queue.add(plain(1));
    await queue.addIn(0, plain(1));
    await queue.end(0, "aborting");
    await queue.counts();
    await queue.settle(await queue.take(), { action: "done" });
    const found = await Promise.all([0, 1, 2, 3].map((offset) => get(queue, offset)));
    expect(found).toEqual(["none", "finished", "none", "none"]);
  });

  it.for([true, false])(
    "reports a job as lost if its record is deleted during the call (hasRecord: %s)",
    async (hasRecord) => {
      const queue = await QueueHarness.open({ holdsRecords: false });
      await queue.add(plain(1));
      await queue.take();
      const finding = queue.queues.get(1, 0, { hasRecord });
      // The call waits for a command, which commits together with the deletion.
      const settling = queue.queues.settle(1, [
        { offset: 0, count: 1, holder: { token: 1 }, action: "release" },
      ]);
      const deleting = queue.partition.replica.deleteRecords({ before: 1, timeoutMs: 1_000 });
      const [found] = await queue.run(Promise.all([finding, settling, deleting]));
      expect(found).toEqual({ type: "finished", offset: 0, outcome: "lost" });
    },
  );

  it("finds jobs in and behind an open transaction", async () => {
    const queue = await QueueHarness.open();
    const at = queue.nowMs + 5_000;
    await queue.addIn(0, plain(1));
    await queue.add([{ at, priority: 7 }, { priority: "high" }, {}], "gzip");
    await queue.run(queue.queues.cancel(1, 3));
    expect(await get(queue, 0)).toMatchObject({ state: "waiting" });
    expect(await get(queue, 1)).toMatchObject({ state: "delayed", timeMs: at, priority: 7 });
    expect(await get(queue, 2)).toMatchObject({ state: "dead" });
    expect(await get(queue, 3)).toBe("finished");
  });

  it("knows the due time of folded jobs, and of those beyond the limit on entries", async () => {
    const queue = await QueueHarness.open({}, { entriesMax: 10 });
    const times = Array.from({ length: 30 }, (_, at) => queue.nowMs + 1_000 * (at + 1));
    await queue.add(times.map((at) => ({ at })));
    expect(queue.queues.status(1)?.bounds).toEqual(["entries"]);
    for (const [offset, timeMs] of times.entries()) {
      expect(await get(queue, offset)).toMatchObject({ state: "delayed", timeMs });
    }
  });
});

describe("progress", () => {
  it("belongs to one attempt, and is refused from an earlier one", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(1));
    const first = await queue.take();
    await report(queue, first, "0.5");
    await queue.pass(1_000);
    expect(await get(queue, 0)).toMatchObject({ state: "locked", progress: "0.5" });
    await queue.settle(first, { action: "retry", delayMs: 0 });
    await queue.take();
    expect(await report(queue, first, "0.9")).toMatchObject([{ reason: "lost" }]);
    expect(await get(queue, 0)).toMatchObject({ state: "locked", progress: undefined });
  });

  it("is kept for the 10,000 jobs that reported last", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(PROGRESS_JOBS_MAX + 1));
    await report(queue, await queue.take(PROGRESS_JOBS_MAX, { maxBytes: 1e9 }), "1");
    await report(queue, await queue.take(), "2");
    expect(await get(queue, 0)).toMatchObject({ progress: undefined });
    expect(await get(queue, 1)).toMatchObject({ progress: "1" });
  });
});

describe("an aborted job", () => {
  it.each(["retry", "fail", "release"] as const)(
    "is removed by a %s, unlike its neighbours",
    async (action) => {
      const queue = await QueueHarness.open();
      await queue.add(plain(3));
      const [taken, onAbort] = [await queue.take(), vi.fn<() => void>()];
      queue.queues.onAbort(onAbort);
      expect([await abort(queue, 0, true), await abort(queue, 1)]).toEqual(["aborted", "aborted"]);
      expect(onAbort).toHaveBeenCalledOnce();
      expect(queue.queues.abortedJobs(1)).toEqual([{ offset: 1, token: 1, worker: "ann" }]);
      expect(await queue.settle(taken, { action })).toEqual([]);
      expect(await get(queue, 1)).toBe("finished");
      expect(Object.values(await queue.counts())).toEqual([2]);
    },
  );

  it("blocks its key until its lock ends, and never runs again after a restart", async () => {
    const queue = await QueueHarness.open({ isOrderedByKey: true });
    await queue.add([{ key: "a" }, { key: "a" }]);
    await queue.take();
    await abort(queue, 0);
    queue.queues.restore(queue.queues.save());
    await queue.failOver();
    expect(await get(queue, 0)).toMatchObject({ state: "locked", isAborted: true });
    expect(await queue.take()).toBeUndefined();
    await queue.pass(31_000);
    expect(await get(queue, 0)).toBe("finished");
    expect(offsetsOf(await queue.take())).toEqual([1]);
  });

  it("is one of at most 10,000 that are still locked", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(ABORTED_JOBS_MAX + 1));
    const taken = await queue.take(ABORTED_JOBS_MAX, { maxBytes: 1e9 });
    await queue.take();
    const calls = offsetsOf(taken).map((at) => queue.queues.cancelJobs(1, at, { aborts: true }));
    await queue.run(Promise.all(calls));
    await expect(abort(queue, ABORTED_JOBS_MAX)).rejects.toMatchObject({ code: "THROTTLED" });
    await queue.settle(taken, { action: "done" });
    expect(await abort(queue, ABORTED_JOBS_MAX)).toBe("aborted");
  });
});
