import { CodedError, sleep } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { offsetsOf, QueueHarness, recordOffsets } from "../testing/queue-harness.ts";

/** Moves all records so far to an archive without a cache, whose store the test controls. */
function archiveAll({ partition: { log, time }, context }: QueueHarness) {
  const store = { missingBelow: Infinity, delayMs: 0, readCount: 0 };
  const frames = log.frames.filter(({ kind }) => kind === "data");
  const read = async ({ fromOffset }: { readonly fromOffset: number }) => {
    store.readCount++;
    if (store.delayMs > 0) await sleep(time, store.delayMs);
    if (fromOffset < store.missingBelow) throw new CodedError("STORAGE_DAMAGED", "no object");
    const { payload, baseOffset, span } = frames.findLast((each) => each.baseOffset <= fromOffset)!;
    return { kind: "batches", batches: [payload], nextOffset: baseOffset + span };
  };
  Object.assign(context.state, { archive: { startOffset: 0, read } });
  log.setLogStart(log.nextOffset);
  return store;
}

describe("while archived records cannot be read", () => {
  it("the jobs on the disk are handed out, and the others lose no attempt", async () => {
    const queue = await QueueHarness.open();
    await queue.add([{}, { priority: 3 }]);
    const store = archiveAll(queue);
    await queue.add([{}, {}]);
    expect(await queue.take()).toBeUndefined();
    expect(offsetsOf(await queue.take())).toEqual([2, 3]);
    await queue.pass(5_000);
    expect(await queue.counts()).toEqual({ waiting: 2, locked: 2 });

    store.missingBelow = 0;
    await queue.pass(1_000);
    const taken = await queue.take();
    expect(taken?.jobs.map(({ attempt }) => attempt)).toEqual([1, 1]);
    expect(recordOffsets(taken?.batches)).toEqual([0, 1]);
  });

  it("an ordered queue blocks only the keys of archived jobs", async () => {
    const queue = await QueueHarness.open({ isOrderedByKey: true });
    await queue.add([{ key: "a" }, { key: "b" }]);
    const store = archiveAll(queue);
    await queue.add([{ key: "a" }, { key: "b" }, { key: "c" }]);
    await queue.take(1);
    expect(offsetsOf(await queue.take())).toEqual([4]);
    store.missingBelow = 0;
    await queue.pass(1_000);
    expect(offsetsOf(await queue.take())).toEqual([0, 1]);
  });

  it("folded jobs that are due do not stop the scan of new records", async () => {
    const queue = await QueueHarness.open({}, { entriesMax: 20 });
    await queue.add(Array.from({ length: 19 }, (_, at) => ({ at: queue.nowMs + 1_000 + at })));
    const store = archiveAll(queue);
    await queue.pass(2_000);
    expect(store.readCount).toBeGreaterThan(0);
    await queue.add([{}]);
    expect(offsetsOf(await queue.take())).toEqual([19]);
    store.missingBelow = 0;
    await queue.pass(1_000);
    expect(await queue.counts()).toEqual({ waiting: 19, locked: 1 });
  });

  it("cancelling the job of a lost object frees the other archived jobs", async () => {
    const queue = await QueueHarness.open();
    await queue.add([{}]);
    await queue.add([{}]);
    archiveAll(queue).missingBelow = 1;
    await queue.take();
    expect(await queue.run(queue.queues.cancel(1, 0))).toBe("cancelled");
    await queue.pass(1_000);
    expect(offsetsOf(await queue.take())).toEqual([1]);
  });

  it("the retries end with the leadership", async () => {
    const queue = await QueueHarness.open();
    await queue.add([{}]);
    const store = archiveAll(queue);
    await queue.take();
    await queue.failOver();
    await queue.pass(10_000);
    expect(store.readCount).toBe(1);
  });
});

it("a slow store holds up a worker briefly, and its jobs are still delivered", async () => {
  const queue = await QueueHarness.open();
  await queue.add([{}]);
  Object.assign(archiveAll(queue), { missingBelow: 0, delayMs: 3_000 });
  await queue.add([{}]);
  const takeWithin = async (durationMs: number): Promise<number[]> => {
    const taking = queue.queues.take(1, { worker: "ann", maxJobs: 1, maxBytes: 1 << 20 });
    await queue.pass(0);
    await queue.pass(durationMs);
    return offsetsOf(await taking);
  };
  expect(await takeWithin(2_000)).toEqual([]);
  expect(await takeWithin(1_000)).toEqual([1]);
  expect(await takeWithin(3_000)).toEqual([0]);
});
