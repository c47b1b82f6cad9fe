import { encodeJson } from "@stratalog/base";
import { MemoryKeyValueStore } from "@stratalog/base/testing";
import { describe, expect, it, vi } from "vitest";
import { openLeader, openReplica, testBatch } from "../testing/index.ts";
import { MemoryLog } from "../testing/memory-log.ts";

// A restarted replica derives its state again from a snapshot and the frames after it.

const from = (sequence: number) => testBatch({ producer: { id: 7, epoch: 0, sequence } });
const acksAll = { acks: "all", timeoutMs: 1_000 } as const;

async function produce(harness: Awaited<ReturnType<typeof openLeader>>, batch: Uint8Array) {
  const call = harness.replica.produce({ ...acksAll, batch });
  harness.raft.commit();
  return call;
}

describe("a restarted replica", () => {
  it("knows its producers, its log start and its high watermark from the snapshot of a clean stop", async () => {
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
    const before = await openLeader({ snapshots });
    for (const sequence of [0, 1, 2]) await produce(before, from(sequence));
    before.replica.proposeLogStart(1);
    before.raft.commit();
    await before.replica.close();

    before.log.logStartOffset = 0;
    const after = await openReplica({ snapshots, log: before.log });
    expect(after.replica.appliedIndex).toBe(before.log.lastIndex);
    expect([after.replica.logStartOffset, after.replica.highWatermark]).toEqual([1, 3]);
    after.raft.term = 1;
    after.raft.becomeLeader();
    after.raft.commit();
    expect(await produce(after, from(2))).toMatchObject({ baseOffset: 2, duplicate: true });
    expect(await produce(after, from(3))).toMatchObject({ baseOffset: 3, duplicate: false });
  });

  it("goes no further than what a later release wrote, and keeps that release's snapshot", async () => {
    const { raft } = await openReplica();
    const payload = encodeJson({ version: 1, type: "compacted", offset: 3 });
    raft.becomeFollower({ leader: 2, truncate: false });
    raft.receive({ kind: "command", payload, span: 0 });
    const later = expect.objectContaining({ code: "UNSUPPORTED_VERSION" });
    expect(() => raft.commit()).toThrow(later);
    const value = encodeJson({ version: 2 });
    const store = new MemoryKeyValueStore(new Map([["partition/5", value]]));
    await expect(openReplica({ snapshots: { store, key: "partition/5" } })).rejects.toEqual(later);
    expect(await store.get("partition/5")).toBe(value);
  });

  it("knows its producers whatever fraction of a millisecond the clock shows", async () => {
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
    const before = await openLeader({ snapshots });
    await before.time.advanceAsync(0.25);
    await produce(before, from(0));
    await before.replica.close();
    const after = await openReplica({ snapshots, log: before.log });
    expect(after.replica.appliedIndex).toBe(before.log.lastIndex);
  });

  it("replays the frames after the last snapshot, and tolerates frames that the snapshot covers", async () => {
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
    const before = await openLeader({ snapshots, limits: { snapshotFrames: 2 } });
    for (const sequence of [0, 1, 2]) await produce(before, from(sequence));
    // Killed, not closed. The stored commit hint lags behind the snapshot.
    const after = await openReplica({ snapshots, log: before.log });
    expect(after.replica.appliedIndex).toBeGreaterThan(0);
    after.raft.term = 1;
    after.raft.replay(0);
    after.raft.becomeLeader();
    after.raft.commit();
    expect(after.replica.highWatermark).toBe(3);
    for (const sequence of [0, 1, 2]) {
      expect(await produce(after, from(sequence))).toMatchObject({
        baseOffset: sequence,
        duplicate: true,
      });
    }
  });

  it.each(["by its command", "ahead of it"])(
    "after a kill still knows producers whose batches retention removed %s",
    async (how) => {
      const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
      const before = await openLeader({ snapshots });
      for (const sequence of [0, 1]) await produce(before, from(sequence));
      await produce(before, testBatch());
      if (how === "by its command") {
        before.replica.proposeLogStart(2);
        before.raft.commit();
      } else {
        before.replica.forgetBelow(2);
      }
      await before.time.advanceAsync(0);
      before.log.dropBelow(4);

      const after = await openReplica({ snapshots, log: before.log });
      after.raft.term = 1;
      after.raft.becomeLeader();
      after.raft.commit();
      expect(await produce(after, from(1))).toMatchObject({ baseOffset: 1, duplicate: true });
    },
  );

  it("keeps one snapshot waiting for a busy disk, however often its log start moves", async () => {
    const store = new MemoryKeyValueStore();
    const snapshots = { store, key: "partition/5" };
    const before = await openLeader({ snapshots });
    const disk = Promise.withResolvers<void>();
    const write = vi.spyOn(store, "write").mockReturnValueOnce(disk.promise);
    for (const offset of [1, 2, 3, 4]) {
      await produce(before, from(offset - 1));
      before.replica.proposeLogStart(offset);
      before.raft.commit();
      await before.time.advanceAsync(0);
    }
    disk.resolve();
    await before.time.advanceAsync(0);
    expect(write).toHaveBeenCalledTimes(2);
    before.log.logStartOffset = 0;
    const after = await openReplica({ snapshots, log: before.log });
    expect(after.replica.logStartOffset).toBe(4);
  });

  it("takes no room on a full disk when the last snapshot knows whose records go", async () => {
    const store = new MemoryKeyValueStore();
    const snapshots = { store, key: "partition/5" };
    const before = await openLeader({ snapshots, limits: { snapshotFrames: 4 } });
    for (const sequence of [0, 1, 2]) await produce(before, from(sequence));
    const write = vi.spyOn(store, "write");
    before.replica.proposeLogStart(2);
    before.raft.commit();
    await before.time.advanceAsync(0);
    before.log.dropBelow(4);
    const after = await openReplica({ snapshots, log: before.log });
    after.replica.forgetBelow(3);
    expect([after.replica.logStartOffset, after.replica.describe().producerCount]).toEqual([3, 1]);
    expect(write).not.toHaveBeenCalled();
  });

  it("leaves nothing when its topic is deleted while a snapshot waits for a full disk", async () => {
    const store = new MemoryKeyValueStore();
    const { replica, time } = await openLeader({ snapshots: { store, key: "partition/5" } });
    const write = store.write.bind(store);
    const room = Promise.withResolvers<void>();
    vi.spyOn(store, "write").mockImplementationOnce(async (...put) => {
      await room.promise;
      return write(...put);
    });
    void replica.onSnapshot({ index: 9, nextOffset: 3, data: new Uint8Array(0) });
    await time.advanceAsync(0);
    // The topic's own records may be what fills the disk.
    await replica.close("deleted");
    room.resolve();
    await time.advanceAsync(0);
    expect(await store.get("partition/5")).toBeUndefined();
  });

  it("starts from the first entry when there is no snapshot", async () => {
    const before = await openLeader();
    await produce(before, from(0));
    const after = await openReplica({ log: before.log });
    expect([after.replica.appliedIndex, after.replica.highWatermark]).toEqual([0, 0]);
    after.raft.replay(0);
    expect(after.replica.highWatermark).toBe(1);
  });
});

describe("a replica whose log begins again after a gap", () => {
  it("starts there, without producers when the leader's snapshot has none", async () => {
    const { replica } = await openReplica();
    await replica.onSnapshot({ index: 40, nextOffset: 30, data: new Uint8Array(0) });
    expect(replica.describe()).toMatchObject({ highWatermark: 30 });
    expect(replica.describe().producerCount).toBe(0);
  });

  it("learns from the leader which producers wrote the records that it never sees", async () => {
    const leader = await openLeader();
    for (const sequence of [0, 1, 2]) await produce(leader, from(sequence));
    const log = new MemoryLog();
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
    const follower = await openReplica({ log, snapshots });
    const data = leader.replica.describeLogStart(2);
    await follower.replica.onSnapshot({ index: 3, nextOffset: 2, data });
    Object.assign(log, { firstIndex: 4, logStartOffset: 2, hardState: { commit: 3 } });
    follower.raft.receive({ kind: "data", payload: from(2), span: 1 });
    follower.raft.commit();
    await follower.time.advanceAsync(0);

    const afterKill = await openReplica({ log, snapshots });
    afterKill.raft.term = 1;
    afterKill.raft.replay(afterKill.replica.appliedIndex);
    afterKill.raft.becomeLeader();
    afterKill.raft.commit();
    for (const sequence of [0, 1, 2]) {
      const answer = await produce(afterKill, from(sequence));
      expect(answer).toMatchObject({ baseOffset: sequence, duplicate: true });
    }
  });

  it("knows them after a power cut before anything else came", async () => {
    const leader = await openLeader();
    for (const sequence of [0, 1, 2]) await produce(leader, from(sequence));
    const data = leader.replica.describeLogStart(3);
    const store = new MemoryKeyValueStore();
    const follower = await openReplica({ snapshots: { store, key: "partition/5" } });
    await follower.replica.onSnapshot({ index: 4, nextOffset: 3, data });

    const log = new MemoryLog();
    Object.assign(log, { firstIndex: 5, logStartOffset: 3, hardState: { commit: 4 } });
    const snapshots = { store: store.crash(0), key: "partition/5" };
    const after = await openReplica({ log, snapshots });
    after.raft.term = 1;
    after.raft.becomeLeader();
    after.raft.commit();
    expect(await produce(after, from(2))).toMatchObject({ baseOffset: 2, duplicate: true });
  });

  it("does not take its old log for committed when it crashed before the new one began", async () => {
    const leader = await openLeader();
    for (const sequence of [0, 1, 2]) await produce(leader, from(sequence));
    const log = new MemoryLog();
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
    const follower = await openReplica({ log, snapshots });
    follower.raft.receive({ kind: "data", payload: testBatch(), span: 1 });
    const data = leader.replica.describeLogStart(3);
    await follower.replica.onSnapshot({ index: 4, nextOffset: 3, data });

    const after = await openReplica({ log, snapshots });
    expect([after.replica.appliedIndex, after.replica.highWatermark]).toEqual([0, 0]);
  });

  it("still deletes records of its old log after a command of another leader", async () => {
    const leader = await openLeader();
    for (const sequence of [0, 1, 2]) await produce(leader, from(sequence));
    leader.replica.proposeLogStart(2);
    leader.raft.commit();
    const log = new MemoryLog();
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
    const follower = await openReplica({ log, snapshots });
    const data = leader.replica.describeLogStart(3);
    await follower.replica.onSnapshot({ index: 5, nextOffset: 3, data });

    const after = await openReplica({ log, snapshots });
    for (const frame of leader.log.frames) after.raft.receive(frame);
    after.raft.commit();
    expect([after.replica.logStartOffset, after.replica.highWatermark]).toEqual([2, 3]);
    await after.time.advanceAsync(0);
    log.logStartOffset = 0;
    const afterKill = await openReplica({ log, snapshots });
    expect(afterKill.replica.logStartOffset).toBe(2);
  });

  it("does not take over a snapshot from before the gap", async () => {
    const snapshots = { store: new MemoryKeyValueStore(), key: "partition/5" };
    const before = await openLeader({ snapshots });
    await produce(before, from(0));
    await before.replica.close();
    const log = new MemoryLog();
    log.firstIndex = 41;
    log.logStartOffset = 30;
    const after = await openReplica({ snapshots, log });
    expect([after.replica.appliedIndex, after.replica.describe().producerCount]).toEqual([40, 0]);
  });
});
