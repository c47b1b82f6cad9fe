import { CodedError } from "@stratalog/base";
import { describe, expect, it, vi } from "vitest";
import { jobBatch, offsetsOf, recordOffsets } from "../../testing/queue-harness.ts";
import { drain, keyed, openUnique } from "../../testing/unique-queue.ts";

describe("a replacement that is not scanned yet", () => {
  it.for(["applied", "only acknowledged"])("wins when it is %s", async (stage) => {
    const queue = await openUnique();
    const { replica, raft, log } = queue.partition;
    await queue.add(keyed("a", "b"));
    const adding = replica.produce({ batch: jobBatch(keyed("a")), acks: "all", timeoutMs: 1_000 });
    if (stage === "applied") raft.commit();
    else replica.onCommitIndex(log.lastIndex, raft.term);
    await adding;
    const taken = await queue.take();
    expect([offsetsOf(taken), recordOffsets(taken?.batches)]).toEqual([[1], [1]]);
    expect(await drain(queue)).toEqual([2]);
  });

  it("wins behind an open transaction over a job that falls due on a new leader", async () => {
    const queue = await openUnique();
    await queue.add(["a", "b"].map((key) => ({ key, at: queue.nowMs + 500 })));
    await queue.addIn(0, keyed("c"));
    await queue.add(keyed("a"), "gzip");
    await queue.failOver();
    await queue.pass(500);
    expect(await drain(queue)).toEqual([1]);
    await queue.end(0, "committing");
    expect(await drain(queue)).toEqual([2, 3]);
  });

  it("counts only once its transaction has committed", async () => {
    const queue = await openUnique();
    await queue.add(keyed("first", "open", "aborted", "committed"));
    for (const [writer, key] of ["open", "aborted", "committed"].entries()) {
      await queue.addIn(writer, keyed(key));
    }
    expect(offsetsOf(await queue.take(1))).toEqual([0]);
    await queue.end(1, "aborting");
    await queue.end(2, "committing");
    expect(await drain(queue)).toEqual([1, 2]);
  });

  it("still replaces when it is cancelled", async () => {
    const queue = await openUnique();
    await queue.add(keyed("a"));
    await queue.addIn(0, keyed("b"));
    await queue.add(keyed("a"));
    await queue.run(queue.queues.cancel(1, 2));
    await queue.end(0, "aborting");
    expect(await queue.counts()).toEqual({});
  });

  it("wins at the limit on entries, also over jobs that are scanned later", async () => {
    const queue = await openUnique({ entriesMax: 2 });
    await queue.add(keyed("a", "b", "c", "d", "e", "f", "g", "a", "d"));
    expect(await drain(queue)).toEqual([1, 2, 4, 5, 6, 7, 8]);
  });

  it("makes room for itself in a queue that is full of delayed jobs", async () => {
    const queue = await openUnique({ entriesMax: 3 });
    await queue.add(["a", "b", "c"].map((key) => ({ key, at: queue.nowMs + 60_000 })));
    await queue.add(keyed("b"));
    expect(await drain(queue)).toEqual([3]);
    expect(await queue.counts()).toEqual({ delayed: 2 });
  });

  it.for(["fails", "is slow"])("holds up jobs at no cost while a read %s", async (fault) => {
    const queue = await openUnique();
    await queue.add(keyed("a", "b"));
    await queue.addIn(0, keyed("c"));
    await queue.add(keyed("a"));
    const { state } = queue.context;
    const repaired = Promise.withResolvers<void>();
    vi.spyOn(state, "readBatches").mockImplementationOnce(async (range) => {
      if (fault === "fails") throw new CodedError("STORAGE_DAMAGED", "no object");
      await repaired.promise;
      return await state.readBatches(range);
    });
    const request = { worker: "ann", maxJobs: 2, maxBytes: 1 << 20 };
    const taking = queue.queues.take(1, request);
    await queue.pass(fault === "fails" ? 0 : 2_000);
    expect(await taking).toBeUndefined();
    expect(queue.queues.take(1, request)).toBeUndefined();
    repaired.resolve();
    await queue.pass(1_000);
    expect((await queue.take())?.jobs).toMatchObject([{ offset: 1, count: 1, attempt: 1 }]);
  });
});
