import { describe, expect, it, vi } from "vitest";
import { initialQueueChunks } from "../core/initial-queues.ts";
import { AWAITED_RANGES_MAX, WAIT_CALLS_MAX } from "../core/queue-limits.ts";
import { restoreQueues } from "../core/queue-snapshot.ts";
import { MAIL, QueueHarness } from "../testing/queue-harness.ts";
import { drain, keyed, openUnique } from "../testing/unique-queue.ts";

const HOUR_MS = 3_600_000;
const DONE = { action: "done" } as const;
const FAIL = { action: "fail" } as const;

/** The outcomes of the first jobs, with "-" for an unfinished one. */
async function outcomes(rig: QueueHarness, count: number): Promise<string> {
  const request = { ranges: [{ offset: 0, count }], maxWaitMs: 0 };
  const all = Array(count).fill("-");
  for (const range of (await rig.run(rig.queues.wait(1, request))).ended) {
    all.fill(range.outcome, range.offset, range.offset + range.count);
  }
  return all.join(" ");
}

/** Starts a wait. The mock is called with the outcome, the error's code, or undefined. */
async function watch(rig: QueueHarness, offset: number, waiter?: string) {
  const heard = vi.fn<(what?: string) => void>();
  rig.queues.wait(1, { ranges: [{ offset, count: 1 }], maxWaitMs: HOUR_MS, waiter }).then(
    ({ ended }) => heard(ended[0]?.outcome),
    ({ code }) => heard(code),
  );
  await rig.pass(0);
  expect(heard).not.toHaveBeenCalled();
  return heard;
}

async function deleteRecords(rig: QueueHarness, before: number): Promise<void> {
  await rig.run(rig.partition.replica.deleteRecords({ before, timeoutMs: 1_000 }));
  await rig.pass(0);
}

const stored = (rig: QueueHarness) => restoreQueues(rig.queues.save()!);

describe("an outcome", () => {
  it("is done only if a job that was not aborted was completed", async () => {
    const rig = await QueueHarness.open();
    await rig.add([{}, {}, {}, {}, {}, {}]);
    const taken = await rig.take(3);
    await rig.run(rig.queues.cancelJobs(1, 1, { aborts: true }));
    await rig.settle(taken, DONE);
    await rig.run(rig.queues.cancel(1, 3));
    await rig.run(rig.queues.purge(1, { states: ["waiting"], maxJobs: 1 }));
    rig.queues.restore(rig.queues.save());
    await rig.failOver();
    expect(await outcomes(rig, 7)).toBe("done cancelled done cancelled cancelled - not-found");
  });

  it("takes no room for successes", async () => {
    const rig = await QueueHarness.open();
    await rig.add([{}, { priority: 9 }, {}]);
    await drain(rig);
    expect(stored(rig).queues.get(1)?.outcomes?.size).toBe(0);
  });

  it("stays dead however the job is removed, unless it is revived", async () => {
    const rig = await QueueHarness.open({ keepDeadMs: 1_000, holdsRecords: false });
    await rig.add([{}, {}, {}, {}, {}]);
    await rig.settle(await rig.take(), FAIL);
    await deleteRecords(rig, 1);
    await rig.run(rig.queues.cancel(1, 1));
    await rig.run(rig.queues.purge(1, { states: ["dead"], maxJobs: 1 }));
    await rig.run(rig.queues.revive(1, { states: ["dead"], maxJobs: 1 }));
    await rig.pass(2_000);
    expect(await rig.counts()).toEqual({ waiting: 1 });
    expect(await outcomes(rig, 5)).toBe("dead dead dead - dead");
  });

  it("is replaced with or without a run, but a running job can still succeed", async () => {
    const rig = await openUnique();
    await rig.add(keyed("a", "b", "c"));
    const [first, second] = [await rig.take(1), await rig.take(1)];
    await rig.addIn(0, keyed("a", "a", "b", "c"));
    const heard = await watch(rig, 3);
    await rig.end(0, "committing");
    await rig.counts();
    await rig.settle(first, DONE);
    await rig.settle(second, { action: "retry" });
    expect(await outcomes(rig, 5)).toBe("done replaced replaced replaced -");
    expect(heard).toHaveBeenCalledWith("replaced");
  });

  it("is not-found after an aborted transaction, even when the record is gone", async () => {
    const rig = await QueueHarness.open();
    await rig.addIn(0, [{}]);
    const heard = await watch(rig, 0);
    await rig.end(0, "aborting");
    await rig.counts();
    await deleteRecords(rig, 1);
    expect(heard).toHaveBeenCalledWith("not-found");
    expect(await rig.run(rig.queues.get(1, 0, {}))).toEqual({ type: "none" });
  });

  it("is lost with the record, scanned or not", async () => {
    const rig = await QueueHarness.open({ holdsRecords: false }, { entriesMax: 1 });
    for (const priority of [1, 2, 3]) await rig.add([{ priority }]);
    const heard = await watch(rig, 1);
    await rig.run(rig.queues.cancel(1, 2));
    await deleteRecords(rig, 3);
    expect(await outcomes(rig, 3)).toBe("lost lost cancelled");
    expect(heard).toHaveBeenCalledWith("lost");
  });

  it("comes back from a backup, where no dropped lock counts as done", async () => {
    const rig = await openUnique();
    await rig.add(keyed("a", "b", "c", "d", "e"));
    await rig.settle(await rig.take(1), DONE);
    await rig.take(2);
    for (const offset of [1, 4]) await rig.run(rig.queues.cancelJobs(1, offset, { aborts: true }));
    await rig.add(keyed("c"));
    const [{ jobs }] = rig.queues.backup.save();
    rig.queues.restore(initialQueueChunks([{ ...MAIL, jobs }]));
    await rig.failOver();
    expect(await outcomes(rig, 6)).toBe("done cancelled unknown - cancelled -");
    await rig.run(rig.queues.cancel(1, 3));
    await drain(rig);
    expect(await outcomes(rig, 6)).toBe("done cancelled unknown cancelled cancelled done");
  });
});

describe("a wait", () => {
  it("does not hear of a success that an election undoes", async () => {
    const rig = await QueueHarness.open();
    await rig.add([{}]);
    const { token } = (await rig.take())!;
    const heard = await watch(rig, 0);
    rig.queues.settle(1, [{ offset: 0, count: 1, holder: { token }, ...DONE }]).catch(() => {});
    await rig.partition.time.advanceAsync(0);
    await rig.failOver();
    expect(heard).toHaveBeenCalledWith("LEADER_NOT_AVAILABLE");
    expect(await outcomes(rig, 1)).toBe("-");
  });

  it("outlasts a retry, and ends when the last lock expires", async () => {
    const rig = await QueueHarness.open({ attempts: 2, backoffMs: 0 });
    await rig.add([{}]);
    const heard = await watch(rig, 0);
    await rig.settle(await rig.take(), { action: "retry" });
    await rig.take();
    await rig.pass(2 * MAIL.lockMs);
    expect(heard).toHaveBeenCalledWith("dead");
  });

  it("ends when a reset passes its job, or the queue is deleted", async () => {
    const rig = await QueueHarness.open();
    await rig.add([{}, {}]);
    const [passed, kept] = [await watch(rig, 0), await watch(rig, 1)];
    await rig.run(rig.queues.reset(1, 1));
    await rig.define({ queues: [] });
    expect(passed).toHaveBeenCalledWith("unknown");
    expect(kept).toHaveBeenCalledWith("QUEUE_NOT_FOUND");
  });

  it("ends without jobs at its waiter's next call, or when its time is up", async () => {
    const rig = await QueueHarness.open();
    await rig.add([{}]);
    const [first, second] = [await watch(rig, 0, "ann"), await watch(rig, 0, "ann")];
    expect(first).toHaveBeenCalledWith(undefined);
    await rig.pass(HOUR_MS + 1_000);
    expect(second).toHaveBeenCalledWith(undefined);
  });

  it.for([WAIT_CALLS_MAX, 100])("is refused beyond the limits (%i calls)", async (callCount) => {
    const rig = await QueueHarness.open();
    await rig.add(Array.from({ length: 1_000 }, () => ({})));
    const length = callCount === WAIT_CALLS_MAX ? 1 : AWAITED_RANGES_MAX / callCount;
    const ranges = Array.from({ length }, (_, offset) => ({ offset, count: 1 }));
    const wait = () => rig.queues.wait(1, { ranges, maxWaitMs: HOUR_MS });
    const open = Promise.all(Array.from({ length: callCount }, wait));
    await expect(rig.run(wait())).rejects.toMatchObject({ code: "THROTTLED" });
    await rig.run(rig.queues.cancel(1, 0));
    await open;
    await watch(rig, 1);
  });
});
