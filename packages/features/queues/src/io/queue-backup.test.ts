import { expect, test } from "vitest";
import { initialQueueChunks } from "../core/initial-queues.ts";
import { restoreQueues } from "../core/queue-snapshot.ts";
import { QueueState } from "../core/queue-state.ts";
import { addSavedJobs, saveJobs } from "../core/saved-jobs.ts";
import { MAIL, offsetsOf, QueueHarness } from "../testing/queue-harness.ts";

const HOUR_MS = 3_600_000;

test.for([false, true])(
  "saved jobs come back as they were (ordered: %s)",
  async (isOrderedByKey) => {
    const rig = await QueueHarness.open({ isOrderedByKey });
    const keys = ["dead", "a", "done", "a"].map((key) => ({ key }));
    await rig.add([{ at: rig.nowMs + HOUR_MS }, ...keys]);
    const failure = { code: "BOUNCED", message: "no such address" };
    await rig.settle(await rig.take(1), { action: "fail", failure });
    await rig.take(1);
    await rig.settle(await rig.take(1), { action: "done" });

    const [{ jobs }] = rig.queues.backup.save();
    rig.queues.restore(initialQueueChunks([{ number: 1, isOrderedByKey, jobs }]));
    await rig.failOver();
    expect(await rig.counts()).toEqual({ delayed: 1, dead: 1, waiting: 2 });
    expect(rig.queues.backup.save()[0].jobs).toEqual(jobs);
    expect(jobs.dead).toMatchObject([{ offset: 1, code: "BOUNCED" }]);
    expect(offsetsOf(await rig.take())).toEqual(isOrderedByKey ? [2] : [2, 4]);
  },
);

test("the backup of a topic with erasure has no code that a worker has chosen", async () => {
  const rig = await QueueHarness.open();
  await rig.define({ hasErasure: true });
  await rig.add([{}]);
  await rig.settle(await rig.take(1), { action: "fail", failure: { code: "ANN", message: "" } });
  expect(rig.queues.backup.save()[0].jobs.dead).toMatchObject([{ offset: 0, code: "" }]);
});

test("an aborted job that was still running does not come back", async () => {
  const rig = await QueueHarness.open();
  await rig.add([{}, {}, {}, {}, {}]);
  await rig.take();
  for (const offset of [4, 0, 2]) await rig.run(rig.queues.cancelJobs(1, offset, { aborts: true }));
  const [{ jobs }] = rig.queues.backup.save();
  rig.queues.restore(initialQueueChunks([{ ...MAIL, jobs }]));
  await rig.failOver();
  expect(await rig.counts()).toEqual({ waiting: 2 });
  expect(offsetsOf(await rig.take())).toEqual([1, 3]);
});

test("a dead job keeps its key beside the one that it superseded", async () => {
  const rig = await QueueHarness.open({ isUniqueByKey: true });
  const invalid = { key: "a", attempts: 0 };
  await rig.add([invalid, invalid]);
  const [{ jobs }] = rig.queues.backup.save();
  const chunks = initialQueueChunks([{ ...MAIL, jobs }]);
  rig.queues.restore(chunks);
  await rig.failOver();
  expect(await rig.run(rig.queues.revive(1, { states: ["dead"] }))).toBe(1);
  expect(restoreQueues(chunks).usesExtendedFormat).toBe(true);
});

test("the jobs after too many ranges count as unfinished", () => {
  const state = new QueueState(10_000, false);
  const all = Array.from({ length: 5_000 }, (_, at) => ({ offset: 2 * at, count: 1 }));
  addSavedJobs(state, { scannedTo: 10_000, unfinished: all, dead: [] });
  const { scannedTo, unfinished } = saveJobs(state, 10);
  expect(scannedTo).toBeLessThan(10_000);
  expect(unfinished).toEqual(all.filter(({ offset }) => offset < scannedTo));
});

test("done jobs are deleted once a backup releases them, or after an hour without one", async () => {
  const rig = await QueueHarness.open();
  const topic = { queues: [MAIL], nextNumber: 2, removesDone: true, holdMaxBytes: -1 };
  const retention = { retentionMs: -1, retentionBytes: -1 };
  rig.queues.update({ topic, retention, awaitsBackup: () => true });
  await rig.add([{}, {}, {}]);
  await rig.settle(await rig.take(), { action: "done" });
  const startAfter = async (durationMs: number) => {
    await rig.pass(durationMs);
    return rig.partition.replica.logStartOffset;
  };
  expect(await startAfter(1_000)).toBe(0);
  rig.queues.backup.release([{ queue: 1, offset: 2 }]);
  expect(await startAfter(1_000)).toBe(2);
  expect(await startAfter(HOUR_MS + 1)).toBe(3);
});
