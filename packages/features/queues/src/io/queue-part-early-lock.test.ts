import { describe, expect, it } from "vitest";
import type { QueueDefinition } from "../core/queue-definition.ts";
import type { TakenJobs } from "../ports/partition-queues.ts";
import {
  jobBatch,
  MAIL,
  offsetsOf,
  QueueHarness,
  recordOffsets,
  type TestJob,
} from "../testing/queue-harness.ts";

/** A queue with a worker that always waits, and a Raft group that commits only in `commit`. */
async function awaitedQueue(definition: Partial<QueueDefinition> = {}) {
  const queue = await QueueHarness.open(definition);
  const { replica, raft, time } = queue.partition;
  const delivered: (TakenJobs | undefined)[] = [];
  const errors: unknown[] = [];
  queue.queues.onWork(() => {
    if (!raft.isLeaderReady) return;
    queue.queues.take(1, { worker: "ann", maxJobs: 10, maxBytes: 1 << 20 })?.then(
      (taken) => delivered.push(taken),
      (error: unknown) => errors.push(error),
    );
  });
  const propose = async (...batches: (readonly TestJob[])[]): Promise<void> => {
    for (const jobs of batches) {
      replica.produce({ batch: jobBatch(jobs), acks: "all", timeoutMs: 1_000 }).catch(() => {});
    }
    await time.advanceAsync(0);
  };
  const commit = async (index?: number): Promise<number[]> => {
    raft.commit(index);
    await time.advanceAsync(0);
    return delivered.flatMap(offsetsOf);
  };
  return { queue, raft, log: queue.context.state.log, delivered, errors, propose, commit };
}

describe("A job for which a worker waits", () => {
  it("goes out with its record after one round of replication", async () => {
    const { propose, commit, delivered } = await awaitedQueue();
    await propose([{}]);
    await propose([{}]);
    expect(delivered).toEqual([]);
    expect(await commit()).toEqual([0, 1]);
    expect(delivered.map((taken) => recordOffsets(taken?.batches))).toEqual([[0], [1]]);
  });

  it("is lost together with its lock, and leaves its offset to another job", async () => {
    const { queue, propose, commit, errors } = await awaitedQueue();
    await propose([{}]);
    await queue.failOver();
    expect(errors).toMatchObject([{ code: "OUTCOME_UNKNOWN" }]);
    await propose([{ at: queue.nowMs + 60_000 }]);
    expect(await commit()).toEqual([]);
    expect(await queue.counts()).toEqual({ delayed: 1 });
  });

  it("goes out under the next leader if only its record has committed", async () => {
    const { queue, log, propose, commit, delivered } = await awaitedQueue();
    await propose([{}]);
    expect(await commit(log.lastIndex - 1)).toEqual([]);
    expect(queue.partition.replica.highWatermark).toBe(1);
    await queue.failOver();
    expect(delivered).toMatchObject([{ jobs: [{ offset: 0, attempt: 1 }] }]);
  });

  it.each<[string, Partial<QueueDefinition>, number[]]>([
    ["priorities", {}, [2, 0, 1]],
    ["the order of a key", { isOrderedByKey: true }, [2, 0]],
    ["maxRunning", { maxRunning: 1 }, [2]],
    ["a rate", { rate: { max: 2, perMs: 1_000 } }, [2, 0]],
    ["a pause", { isPaused: true }, []],
  ])("follows %s among batches that arrive together", async (_rule, definition, offsets) => {
    const { propose, commit } = await awaitedQueue(definition);
    await propose([{ key: "a" }], [{ key: "a" }], [{ key: "b", priority: 9 }]);
    expect(await commit()).toEqual(offsets);
  });

  it.each<[string, Partial<QueueDefinition>, TestJob]>([
    ["a unique key", { isUniqueByKey: true }, { key: "a" }],
    ["its queue's single attempt", { attempts: 1 }, {}],
    ["a single attempt of its own", {}, { attempts: 1 }],
  ])("is locked only after its commit if it has %s", async (_reason, definition, job) => {
    const { propose, commit } = await awaitedQueue(definition);
    await propose([job]);
    await propose([{}]);
    expect(await commit()).toEqual([]);
    expect(await commit()).toEqual([0, 1]);
  });

  it("is locked only after its commit if no majority is connected", async () => {
    const { raft, propose, commit } = await awaitedQueue();
    raft.reachesMajority = false;
    await propose([{}]);
    expect(await commit()).toEqual([]);
    expect(await commit()).toEqual([0]);
  });

  it("keeps its attempt and its place if its commit is slow", async () => {
    const { queue, propose, commit, delivered } = await awaitedQueue();
    for (const job of [{}, {}]) {
      await propose([job]);
      await queue.partition.time.advanceAsync(200);
    }
    expect(await commit()).toEqual([]);
    expect(await commit()).toEqual([0, 1]);
    expect(delivered.at(-1)?.jobs[0]?.attempt).toBe(1);
    await propose([{}]);
    expect(await commit()).toEqual([0, 1, 2]);
  });

  it("stays back if the leader learns of a pause before the commit", async () => {
    const { queue, propose, commit } = await awaitedQueue();
    await propose([{}]);
    await queue.define({ queues: [{ ...MAIL, isPaused: true }] });
    expect(await commit()).toEqual([]);
    expect(await queue.counts()).toEqual({ waiting: 1 });
  });

  it("stays back in and behind an open transaction", async () => {
    const { queue, propose, commit } = await awaitedQueue();
    await queue.addIn(0, [{}]);
    await propose([{}]);
    expect(await commit()).toEqual([]);
    await queue.end(0, "aborting");
    await queue.pass(0);
    expect(await commit()).toEqual([1]);
  });

  it("is not listed before its record has committed", async () => {
    const { queue, log, propose, commit } = await awaitedQueue();
    await propose([{}]);
    const { lastIndex } = log;
    const peeking = queue.queues.peek(1, { states: ["locked"], maxJobs: 10, maxBytes: 1_000 });
    await queue.partition.time.advanceAsync(0);
    await propose([{}]);
    await commit(lastIndex);
    expect((await peeking).jobs).toMatchObject([{ offset: 0 }]);
  });
});
