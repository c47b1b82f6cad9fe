import { describe, expect, it, vi } from "vitest";
import { MAIL, offsetsOf, QueueHarness, recordOffsets } from "../testing/queue-harness.ts";

const plain = (count: number) => Array.from({ length: count }, () => ({}));
const keyed = (keys: string) => keys.split("").map((key) => ({ key }));
const DONE = { action: "done" } as const;

describe("A queue", () => {
  it("takes nothing from an open transaction on, and wakes its workers at the commit", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(1));
    await queue.addIn(0, [{ priority: 9 }]);
    await queue.add(plain(1));
    expect(await queue.counts()).toEqual({ waiting: 1 });
    expect(offsetsOf(await queue.take())).toEqual([0]);
    const onWork = vi.fn<() => void>();
    queue.queues.onWork(onWork);
    await queue.end(0, "committing");
    await queue.partition.time.advanceAsync(0);
    expect(onWork).toHaveBeenCalled();
    expect(offsetsOf(await queue.take()).toSorted((a, b) => a - b)).toEqual([1, 2]);
  });

  it("takes aborted records for done, whatever they ask for", async () => {
    const queue = await QueueHarness.open();
    await queue.addIn(0, [{}, { at: queue.nowMs + 500 }, { priority: "high" }]);
    await queue.addIn(1, plain(1));
    await queue.addIn(0, plain(2), "gzip");
    await queue.end(1, "committing");
    expect(await queue.counts()).toEqual({});
    await queue.end(0, "aborting");
    expect(await queue.counts()).toEqual({ waiting: 1 });
    const request = { states: ["waiting", "delayed", "dead"], maxJobs: 9, maxBytes: 1e6 } as const;
    expect(recordOffsets((await queue.run(queue.queues.peek(1, request))).batches)).toEqual([3]);
    await queue.settle(await queue.take(), DONE);
    await queue.pass(1_000);
    expect([await queue.take(), queue.queues.firstHeldOffset]).toEqual([undefined, 6]);
  });

  it("passes aborted records again after a reset, and under a new leader", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(1));
    await queue.addIn(0, plain(2));
    await queue.add(plain(1));
    await queue.failOver();
    await queue.end(0, "aborting");
    await queue.run(queue.queues.reset(1, 0));
    await queue.counts();
    const taken = await queue.take();
    expect([offsetsOf(taken), recordOffsets(taken?.batches)]).toEqual([
      [0, 3],
      [0, 3],
    ]);
  });

  it("lets no aborted record hold up its key", async () => {
    const queue = await QueueHarness.open({ isOrderedByKey: true });
    await queue.addIn(0, [{ key: "a", at: queue.nowMs + 60_000 }]);
    await queue.add(keyed("aab"));
    await queue.end(0, "aborting");
    await queue.counts();
    expect(offsetsOf(await queue.take())).toEqual([1, 3]);
  });

  it("counts no aborted record as waiting beyond its look-ahead", async () => {
    const queue = await QueueHarness.open({ isOrderedByKey: true }, { lookAheadMax: 2 });
    queue.partition.log.readMode = "later";
    await queue.add(keyed("aaa"));
    await queue.addIn(0, keyed("bb"));
    await queue.add(keyed("c"));
    await queue.addIn(0, keyed("b"));
    await queue.run(queue.queues.cancel(1, 3));
    await queue.end(0, "aborting");
    await queue.pass(0);
    expect(queue.queues.status(1)).toMatchObject({
      counts: { waiting: 4 },
      bounds: ["look-ahead"],
    });
    expect(await queue.run(queue.queues.purge(1, { states: ["waiting"], isDryRun: true }))).toBe(4);
    expect(await queue.run(queue.queues.purge(1, { states: ["waiting"] }))).toBe(4);
    expect(await queue.counts()).toEqual({});
  });

  it("that begins at the latest offset gets a transaction that was open then", async () => {
    const queue = await QueueHarness.open();
    await queue.add(plain(1));
    await queue.addIn(0, plain(1));
    await queue.define({ queues: [{ ...MAIL, number: 2, from: "latest" }], nextNumber: 3 });
    await queue.addIn(0, plain(1));
    await queue.end(0, "committing");
    const status = await queue.run(queue.queues.describe(2));
    expect(status).toMatchObject({ counts: { waiting: 2 }, doneOffset: 1 });
  });

  it("cuts a worker's jobs out of a transaction's batch", async () => {
    const queue = await QueueHarness.open();
    await queue.addIn(0, plain(3), "gzip");
    await queue.end(0, "committing");
    await queue.counts();
    await queue.take(1);
    expect(recordOffsets((await queue.take(1))?.batches)).toEqual([1]);
  });

  it("names the open transaction when that fills its hold", async () => {
    const queue = await QueueHarness.open();
    await queue.addIn(0, plain(2));
    const segment = {
      baseOffset: 0,
      nextOffset: 2,
      sizeBytes: 500,
      createdMs: 0,
      maxTimestampMs: 1,
    };
    queue.partition.log.files = [segment];
    await queue.define({ removesDone: true, holdMaxBytes: 100 });
    expect(queue.queues.refusal?.message).toContain("behind an open transaction at offset 0");
  });
});
