import { ManualTime, MemoryKeyValueStore } from "@stratalog/base/testing";
import { expect, it, describe } from "vitest";
import { ProducerBudget } from "../core/producer-budget.ts";
import type { RetentionSegment } from "../core/retention.ts";
import { openLeader, openReplica, type ReplicaHarness, testBatch } from "../testing/index.ts";

const DAY_MS = 86_400_000;
const HOUR_MS = 3_600_000;
const acksAll = { acks: "all", timeoutMs: 1_000 } as const;

async function store(harness: ReplicaHarness, count: number): Promise<void> {
  for (let stored = 0; stored < count; stored++) {
    const call = harness.replica.produce({ ...acksAll, batch: testBatch() });
    harness.raft.commit();
    await call;
  }
}

/** Segments of one record each, created at these times; the records have timestamps of 2011. */
function segmentsOf2011(...createdMs: readonly number[]): readonly RetentionSegment[] {
  return createdMs.map((at, offset) => ({
    baseOffset: offset,
    nextOffset: offset + 1,
    sizeBytes: 1_000,
    maxTimestampMs: Date.UTC(2011, 4, 1),
    createdMs: at,
  }));
}

/** Checks retention every second, as the broker does, and commits all proposals. */
async function maintainFor(
  { replica, raft, time }: ReplicaHarness,
  seconds: number,
): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    await time.advanceAsync(1_000);
    replica.maintain();
    raft.commit();
  }
}

describe("retention", () => {
  it("is proposed once by the leader, and moves the log start when it is committed", async () => {
    const harness = await openLeader({ config: { retentionMs: 1_000 } });
    await store(harness, 3);
    harness.log.files = segmentsOf2011(0, 0, 0);
    const { lastIndex } = harness.log;
    for (let check = 0; check < 4; check++) {
      await harness.time.advanceAsync(1_000);
      harness.replica.maintain();
    }
    expect(harness.log.lastIndex).toBe(lastIndex + 1);
    expect(harness.replica.logStartOffset).toBe(0);
    harness.raft.commit();
    expect(harness.replica.logStartOffset).toBe(2);
  });

  it("begins the segment after a closed one once, and then proposes nothing for an empty log", async () => {
    const config = { retentionMs: 1_000 };
    const harness = await openLeader({ config });
    const { log, replica, time } = harness;
    await store(harness, 1);
    const { lastIndex } = log;
    const [first] = segmentsOf2011(time.wallMs());
    const pass = async (seconds: number) => {
      await maintainFor(harness, seconds);
      return [log.lastIndex - lastIndex, replica.logStartOffset];
    };
    log.files = [{ ...first, lastIndex, isSealed: false }];
    expect(await pass(5)).toEqual([0, 0]);
    log.files = [{ ...first, lastIndex, isSealed: true }];
    expect(await pass(5)).toEqual([1, 0]);
    const next = { ...first, baseOffset: 1, createdMs: time.wallMs(), isSealed: false };
    log.files = [...log.files, next];
    expect(await pass(1)).toEqual([1, 0]);
    expect(await pass(60)).toEqual([2, 1]);
    log.files = [{ ...next, lastIndex: log.lastIndex, isSealed: true }];
    expect(await pass(60)).toEqual([2, 1]);
  });

  it("happens before the command is applied on a replica, up to its committed records", async () => {
    const { replica, raft, log } = await openReplica();
    for (let stored = 0; stored < 5; stored++) {
      raft.receive({ kind: "data", payload: testBatch(), span: 1 });
    }
    raft.commit(3);
    replica.forgetBelow(2);
    expect(replica.logStartOffset).toBe(2);
    replica.forgetBelow(1);
    expect(replica.logStartOffset).toBe(2);
    replica.forgetBelow(5);
    expect(replica.logStartOffset).toBe(replica.highWatermark);
    expect(replica.logStartOffset).toBeLessThan(log.nextOffset);
  });

  it("by size needs current settings, but no second check", async () => {
    const harness = await openLeader({ config: { retentionBytes: 1_500, retentionMs: DAY_MS } });
    await store(harness, 3);
    const { time, replica } = harness;
    harness.log.files = segmentsOf2011(time.wallMs(), time.wallMs(), time.wallMs());
    replica.maintain(false);
    await time.advanceAsync(0);
    harness.raft.commit();
    expect(replica.logStartOffset).toBe(0);
    replica.maintain();
    await time.advanceAsync(0);
    harness.raft.commit();
    expect(replica.logStartOffset).toBe(1);
  });

  it("keeps events of 2011 for seven days after their import, and no longer", async () => {
    const harness = await openLeader({ config: { retentionMs: 7 * DAY_MS } });
    await store(harness, 4);
    const { time, replica } = harness;
    const start = time.wallMs();
    // The import took six days; the first segment was created on the first of them.
    harness.log.files = segmentsOf2011(start, start + 3 * DAY_MS, start + 6 * DAY_MS, start);
    await time.advanceAsync(9.9 * DAY_MS);
    await maintainFor(harness, 600);
    expect(replica.logStartOffset).toBe(0);
    await time.advanceAsync(0.2 * DAY_MS);
    await maintainFor(harness, 600);
    expect(replica.logStartOffset).toBe(1);
    await time.advanceAsync(3 * DAY_MS);
    await maintainFor(harness, 600);
    expect(replica.logStartOffset).toBe(3);
  });

  it("deletes nothing when the clock jumps forward and is corrected", async () => {
    const time = new JumpingTime();
    const harness = await openLeader({ config: { retentionMs: 7 * DAY_MS }, time });
    await store(harness, 3);
    const now = time.wallMs();
    harness.log.files = segmentsOf2011(now, now, now);
    await maintainFor(harness, 10);
    time.jumpMs = 365 * DAY_MS;
    await maintainFor(harness, 4 * 60);
    time.jumpMs = 0;
    await maintainFor(harness, 3_600);
    expect(harness.replica.logStartOffset).toBe(0);
  });

  it("starts its checks again whenever the clock jumps, and accepts a clock that stays", async () => {
    const time = new JumpingTime();
    const harness = await openLeader({ config: { retentionMs: 7 * DAY_MS }, time });
    await store(harness, 3);
    const now = time.wallMs();
    harness.log.files = segmentsOf2011(now, now, now);
    for (let jump = 1; jump < 6; jump++) {
      time.jumpMs = jump * 30 * DAY_MS;
      await maintainFor(harness, 4 * 60);
      expect(harness.replica.logStartOffset, `after ${jump} jumps`).toBe(0);
    }
    await maintainFor(harness, 2 * 60);
    expect(harness.replica.logStartOffset).toBe(2);
  });

  it("begins its checks again in each term", async () => {
    const harness = await openLeader({ config: { retentionMs: 7 * DAY_MS } });
    await store(harness, 3);
    harness.log.files = segmentsOf2011(0, 0, 0);
    await maintainFor(harness, 4 * 60);
    harness.raft.becomeFollower({ leader: 2, truncate: false });
    harness.raft.becomeLeader();
    harness.raft.commit();
    await maintainFor(harness, 4 * 60);
    expect(harness.replica.logStartOffset).toBe(0);
    await maintainFor(harness, 2 * 60);
    expect(harness.replica.logStartOffset).toBe(2);
  });
});

describe("a producer that sends nothing", () => {
  const fromProducer = (sequence: number) => testBatch({ producer: { id: 7, epoch: 0, sequence } });

  async function oneBatch(options: Parameters<typeof openLeader>[0]): Promise<ReplicaHarness> {
    const harness = await openLeader(options);
    const call = harness.replica.produce({ ...acksAll, batch: fromProducer(0) });
    harness.raft.commit();
    await call;
    return harness;
  }

  /** Stores the first batch of each producer, or gets the answer to its retry. */
  async function send({ replica, raft }: ReplicaHarness, ids: readonly number[]) {
    const calls = ids.map((id) => {
      const batch = testBatch({ producer: { id, epoch: 0, sequence: 0 } });
      return replica.produce({ ...acksAll, batch });
    });
    raft.commit();
    return (await Promise.all(calls)).map(({ baseOffset }) => baseOffset);
  }

  async function knownAfter(delayMs: number, ...all: readonly ReplicaHarness[]) {
    await all[0]?.time.advanceAsync(delayMs);
    // In the first round, the replicas only learn of each other's producers.
    for (const { replica } of [...all, ...all]) replica.maintain();
    return all.map(({ replica }) => replica.describe().producerCount);
  }

  it("is forgotten after a day, also in a partition without any traffic", async () => {
    const harness = await oneBatch({});
    expect(await knownAfter(DAY_MS - 1_000, harness)).toEqual([1]);
    expect(await send(harness, [7])).toEqual([0]);
    expect(await knownAfter(2_000, harness)).toEqual([0]);
  });

  it("keeps the age that it had at the partition's last batch through a restart", async () => {
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
    const harness = await oneBatch({ snapshots });
    await harness.time.advanceAsync(20 * HOUR_MS);
    await send(harness, [8]);
    await harness.replica.close();
    const time = new JumpingTime();
    time.jumpMs = 365 * DAY_MS;
    const after = await openReplica({ snapshots, log: harness.log, time });
    expect(await knownAfter(4 * HOUR_MS - 1_000, after)).toEqual([2]);
    expect(await knownAfter(2_000, after)).toEqual([1]);
    expect(await knownAfter(20 * HOUR_MS - 2_000, after)).toEqual([1]);
    expect(await knownAfter(2_000, after)).toEqual([0]);
  });

  it("is forgotten after an hour when its broker and its partition have too many", async () => {
    const shared = { producerBudget: new ProducerBudget(6), time: new ManualTime() };
    const [calm, crowded] = [await openLeader(shared), await openLeader(shared)];
    await send(calm, [1, 2]);
    await send(crowded, [1, 2, 3, 4, 5, 6, 7, 8]);
    expect(await knownAfter(HOUR_MS - 1_000, calm, crowded)).toEqual([2, 8]);
    expect(await knownAfter(2_000, calm, crowded)).toEqual([2, 4]);
    expect(await send(crowded, [5, 8])).toEqual([4, 7]);
    await calm.replica.close();
    await send(crowded, [9, 10]);
    expect(await knownAfter(HOUR_MS + 1_000, crowded)).toEqual([6]);
  });

  it("is not forgotten when the clock jumps, also during a restart", async () => {
    const time = new JumpingTime();
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
    const harness = await oneBatch({ snapshots, time, limits: { snapshotFrames: 2 } });
    time.jumpMs = 365 * DAY_MS;
    await store(harness, 4);
    expect(await knownAfter(1_000, harness)).toEqual([1]);
    await harness.replica.close();
    const later = new JumpingTime();
    later.jumpMs = 2 * 365 * DAY_MS;
    const after = await openReplica({ snapshots, log: harness.log, time: later });
    expect(await knownAfter(1_000, after)).toEqual([1]);
  });
});

/** A clock whose wall time can be set. */
class JumpingTime extends ManualTime {
  jumpMs = 0;

  override wallMs(): number {
    return super.wallMs() + this.jumpMs;
  }
}
