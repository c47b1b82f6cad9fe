import { MemoryKeyValueStore } from "@stratalog/base/testing";
import {
  batchEntry,
  encodeTransactionEnd,
  logStartEntry,
  openReplica,
  PART_CONTRACT,
} from "@stratalog/partition/testing";
import { describe, expect, test } from "vitest";
import { NO_ARCHIVE } from "../core/archive-settings.ts";
import { encodeArchiveCommand } from "../core/archive-state.ts";
import { ArchiveHarness } from "../testing/archive-harness.ts";
import { ArchivePart } from "./archive-part.ts";

const NOTHING_LOCAL = { local: { retentionMs: -1, retentionBytes: 0 } };
const range = (from, end) => Array.from({ length: end - from }, (_, at) => from + at);

async function archived(count, options = {}) {
  const harness = await ArchiveHarness.open({
    ...options,
    settings: { ...NOTHING_LOCAL, ...options.settings },
  });
  harness.append(count);
  await harness.run(4);
  return harness;
}

describe("uploads", () => {
  test("full objects go at once, and the rest within the interval", async () => {
    const harness = await archived(10);
    expect(harness.ranges()).toEqual(["0-4", "4-8"]);
    expect(harness.status).toMatchObject({ endOffset: 8, pendingBytes: 322 });
    await harness.run(6);
    expect(harness.ranges()).toEqual(["0-4", "4-8", "8-10"]);
    expect(harness.status).toMatchObject({ endOffset: 10, pendingBytes: 0, pendingMs: 0 });
    const { lastIndex } = harness.partition.log;
    await harness.run(30);
    expect(harness.partition.log.lastIndex).toBe(lastIndex);
  });

  test("of records from the future write no name twice, and keep the restore point current", async () => {
    const harness = await archived(0);
    const written = [];
    const put = harness.objects.put.bind(harness.objects);
    harness.objects.put = (name, ...rest) => (written.push(name), put(name, ...rest));
    for (let round = 0; round < 3; round++) {
      harness.append(4, { timestampMs: Date.UTC(2300, 0, 1) });
      await harness.run(12);
    }
    expect(written).toEqual([...new Set(written)]);
    expect(harness.objects.names().filter((name) => name.includes("mark-"))).toHaveLength(1);
    expect((await harness.stored.restorePoint(["cluster"])).ahead).toMatchObject({ endOffset: 12 });
  });

  test("stop at an open transaction, and leave an aborted one out", async () => {
    const harness = await ArchiveHarness.open({ settings: NOTHING_LOCAL });
    harness.append(2);
    harness.append(1, { producer: { id: 2 ** 52, epoch: 0, sequence: 0, isTransactional: true } });
    harness.append(9);
    await harness.run(12);
    expect(harness.ranges()).toEqual(["0-2"]);
    const payload = encodeTransactionEnd({
      producerId: 2 ** 52,
      firstOffset: 2,
      outcome: "aborted",
    });
    harness.partition.raft.propose({ kind: "command", payload, span: 0 });
    await harness.run(5);
    expect(harness.status.localStartOffset).toBe(8);
    expect(await harness.replay(0)).toEqual([0, 1, ...range(3, 12)]);
  });

  test("a store that is down keeps every record on the disk, also from retention", async () => {
    const harness = await ArchiveHarness.open({
      settings: NOTHING_LOCAL,
      config: { retentionBytes: 0 },
    });
    harness.store.set("down");
    harness.isDiskShort = true;
    harness.append(16);
    await harness.run(20);
    expect(harness.status).toMatchObject({ endOffset: 0, localStartOffset: 0 });
    expect(harness.status.pendingMs).toBeGreaterThan(19_000);
    expect(harness.bucket.trouble).toBeDefined();
    harness.store.heal();
    await harness.run(12);
    expect(harness.partition.replica.logStartOffset).toBe(16);
    expect(harness.status.trouble).toBeUndefined();
  });

  test("a store without the cluster's id counts for nothing", async () => {
    const harness = await archived(0);
    harness.objects.objects.clear();
    harness.append(8);
    await harness.run(5);
    expect(harness.status).toMatchObject({ endOffset: 0, localStartOffset: 0 });
    expect(harness.bucket.trouble).toContain("cluster/id");
  });

  test("stop when the store has another future of the partition", async () => {
    const { objects } = await archived(8);
    const harness = await ArchiveHarness.open({ objects });
    expect(harness.status.trouble).toContain("strata cluster recover");
    // The log is now as long as that of the other future.
    harness.append(12, { timestampMs: 99 });
    await harness.run(20);
    expect(harness.status.endOffset).toBe(0);
    expect(harness.ranges()).toEqual(["0-4", "4-8"]);
  });
});

describe("reads", () => {
  test("cross the border from any offset", async () => {
    const harness = await archived(42);
    expect(harness.status.localStartOffset).toBe(40);
    expect(harness.partition.replica.bounds.logStartOffset).toBe(0);
    expect(await harness.replay(0)).toEqual(range(0, 42));
    expect(await harness.replay(23)).toEqual(range(23, 42));
  });

  test("a session gets nothing, and is told when the download has ended", async () => {
    const harness = await archived(12);
    const { replica } = harness.partition;
    const read = () => replica.read({ offset: 5, maxBytes: 1 });
    const results = [];
    replica.onAvailable(() => results.push(read()));
    expect(read()).toMatchObject({ bytes: 0, nextOffset: 5, hasMore: false });
    await harness.settle();
    expect(results).toMatchObject([{ bytes: 161, nextOffset: 6, hasMore: true }]);
  });

  test("a small cache serves every reader, and stays within its size", async () => {
    const harness = await archived(24, { cacheBytes: 700 });
    const { replica } = harness.partition;
    const reads = range(0, 20).map(async (offset) => {
      const read = await replica.fetch({ offset, maxBytes: 1, minBytes: 0, maxWaitMs: 0 });
      expect(harness.bucket.cache.usedBytes).toBeLessThanOrEqual(700);
      return read.nextOffset;
    });
    expect(await harness.awaited(Promise.all(reads))).toEqual(range(1, 21));
  });

  test.each([
    ["missing", (objects, name) => objects.delete(name)],
    ["damaged", (objects, name) => (objects.get(name)[objects.get(name).length - 158] ^= 1)],
  ])("a %s object is an error that resets no reader, until it is deleted", async (_, harm) => {
    const harness = await archived(16);
    const { replica } = harness.partition;
    harm(harness.objects.objects, harness.listed()[1].name);
    await expect(harness.replay(0)).rejects.toMatchObject({
      code: "STORAGE_DAMAGED",
      retriable: true,
    });
    expect(harness.status.trouble).toContain("cannot be read");
    await harness.awaited(replica.deleteRecords({ before: 8, timeoutMs: 9_000 }));
    expect(await harness.replay(8)).toEqual(range(8, 16));
    expect(harness.status.trouble).toBeUndefined();
  });

  test("a new leader that has not applied its log calls no offset out of range", async () => {
    const { replica, raft } = (await archived(12, { config: { retentionBytes: 0 } })).partition;
    raft.becomeFollower({ leader: 2, truncate: false });
    raft.becomeLeader();
    expect(() => replica.read({ offset: 0, maxBytes: 1 })).toThrow(/taken over/);
  });

  test("a search by time finds each record", async () => {
    const harness = await archived(30);
    const { replica } = harness.partition;
    for (const offset of [0, 3, 4, 17, 27, 28, 29]) {
      const found = await harness.awaited(replica.listOffset({ timestampMs: 1 + offset }));
      expect(found.offset).toBe(offset);
    }
    harness.append(1, { timestampMs: 500 });
    harness.append(9, { timestampMs: 7 });
    await harness.run(3);
    expect(harness.status.localStartOffset).toBe(36);
    const newest = await harness.awaited(replica.listOffset("newest"));
    expect(newest).toMatchObject({ offset: 30, timestampMs: 500 });
  });
});

describe("deletion", () => {
  test("keeps the object across the start, and leaves one mark", async () => {
    const harness = await archived(16);
    const { replica } = harness.partition;
    expect(await harness.awaited(replica.deleteRecords({ before: 6, timeoutMs: 9_000 }))).toBe(6);
    await harness.run(2);
    expect(harness.ranges()).toEqual(["4-8", "8-12", "12-16"]);
    expect(harness.objects.names().filter((name) => name.includes("mark-"))).toHaveLength(1);
    expect((await harness.stored.restorePoint(["cluster"])).startOffset).toBe(6);
    await expect(harness.replay(5)).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
    expect(await harness.replay(6)).toEqual(range(6, 16));
  });

  test("retention by size counts the archive, and by age waits its time", async () => {
    const bySize = await archived(40, { config: { retentionBytes: 2_000 } });
    await bySize.run(6);
    expect(bySize.ranges()).toEqual(["28-32", "32-36", "36-40"]);
    const byAge = await archived(8, { config: { retentionMs: 20_000 } });
    await byAge.run(10);
    byAge.append(4);
    expect(byAge.partition.replica.logStartOffset).toBe(0);
    await byAge.run(12);
    expect(byAge.ranges()).toEqual(["8-12"]);
  });

  test("a short disk drops what the topic would keep, but not of a whole topic", async () => {
    for (const [keepsLocalCopy, localStartOffset] of [
      [false, 12],
      [true, 0],
    ]) {
      const harness = await archived(16, { settings: { local: NO_ARCHIVE.local, keepsLocalCopy } });
      expect(harness.status.localStartOffset).toBe(0);
      harness.isDiskShort = true;
      await harness.run(3);
      expect(harness.status.localStartOffset).toBe(localStartOffset);
    }
  });

  test("turning it off empties the folder; metadata that is behind does nothing", async () => {
    const harness = await archived(10);
    harness.update({ isOn: false });
    await harness.run(5);
    expect(await harness.replay(0)).toEqual(range(0, 10));
    harness.update({ generation: 1 });
    await harness.run(5);
    expect(harness.objects.names()).toEqual(["cluster/id"]);
    expect(harness.partition.replica.describe()).toMatchObject({
      logStartOffset: 8,
      archive: undefined,
    });
    harness.update({ isOn: true });
    harness.append(6);
    await harness.run(6);
    expect(harness.status).toMatchObject({ endOffset: 16, localStartOffset: 12 });
    expect(await harness.replay(8)).toEqual(range(8, 16));
  });

  test("a failed upload is no trouble once its records are deleted", async () => {
    const harness = await archived(4);
    harness.store.set("lost-answer");
    harness.append(4);
    await harness.run(2);
    expect(harness.status.trouble).toBeDefined();
    await harness.awaited(harness.partition.replica.deleteRecords({ before: 8, timeoutMs: 9_000 }));
    harness.store.heal();
    await harness.run(10);
    expect(harness.status.trouble).toBeUndefined();
  });

  test("an upload that arrives after its generation's end goes too", async () => {
    const harness = await archived(4, { archiveLimits: { resweepMs: 10_000 } });
    const [{ name }] = harness.listed();
    harness.update({ isOn: false, generation: 1 });
    await harness.run(5);
    await harness.objects.put(name, []);
    await harness.run(12);
    expect(harness.objects.names()).toEqual(["cluster/id"]);
  });
});

test("under a new id it reads the old objects, and deletes them only after a take-over", async () => {
  const snapshots = { store: new MemoryKeyValueStore(), key: "partition/1" };
  const first = await archived(12, { snapshots });
  await first.partition.replica.close();
  const takenOver = [];
  const { objects, time, partition } = first;
  const same = { objects, time, snapshots, log: partition.log };
  const harness = await archived(8, { ...same, clusterId: "second", takenOver });
  expect(harness.ranges()).toEqual(["12-16", "16-20"]);
  expect(await harness.replay(0)).toEqual(range(0, 20));
  const chain = [];
  for await (const one of harness.stored.chain(
    await harness.stored.restorePoint(["second", "cluster"]),
  )) {
    chain.push(one.endOffset);
  }
  expect(chain).toEqual([4, 8, 12, 16, 20]);
  await harness.awaited(harness.partition.replica.deleteRecords({ before: 8, timeoutMs: 9_000 }));
  await harness.run(2);
  expect(harness.ranges("cluster")).toEqual(["0-4", "4-8", "8-12"]);
  takenOver.push("cluster");
  await harness.run(2);
  expect(harness.ranges("cluster")).toEqual(["8-12"]);
});

// The sender forgets the aborted transactions below its log, and no command moves the receiver's
// start.
test.each(["copy", "snapshot"])("a replica drops what the sender of its %s had", async (way) => {
  const sender = (await archived(12)).partition;
  const data = sender.replica.snapshotAt({ index: 0, nextOffset: 0 });
  const snapshots = { store: new MemoryKeyValueStore(), key: "partition/1" };
  if (way === "copy")
    await snapshots.store.write([{ type: "put", key: snapshots.key, value: data }], { sync: true });
  const options = { clusterId: "cluster", topicId: "topic", bucket: undefined };
  const archive = { create: (context) => new ArchivePart(context, options) };
  const { replica, log, raft } = await openReplica({ snapshots }, { archive });
  if (way === "snapshot") await replica.onSnapshot({ index: 0, nextOffset: 0, data });
  log.frames.push(...sender.log.frames);
  raft.commit(sender.log.frames.find(({ baseOffset }) => baseOffset === 3).index);
  expect(log.logStartOffset).toBe(4);
  raft.commit();
  expect(log.logStartOffset).toBe(8);
  expect(replica.logStartOffset).toBe(0);
});

test("a base replaces the objects of a compacted log", async () => {
  const harness = await archived(24, { settings: { keepsLocalCopy: true, isCompacted: true } });
  const { log } = harness.partition;
  expect(harness.part.compactableOffset).toBe(24);
  for (const [at, frame] of log.frames.entries()) {
    if (frame.baseOffset < 21) log.frames[at] = { ...frame, span: 0, byteLength: 0 };
  }
  await harness.run(4);
  expect(harness.ranges()).toEqual([]);
  const offsets = [];
  for await (const object of harness.stored.base(await harness.stored.restorePoint(["cluster"]))) {
    offsets.push((await harness.stored.readAll(object)).read(0).batches.length);
  }
  expect(offsets).toEqual([3]);
  expect(harness.status.sizeBytes).toBeLessThan(1_000);
  // The size decides on the next base, so it must be known after a deletion of this one.
  await harness.awaited(harness.partition.replica.deleteRecords({ before: 24, timeoutMs: 9_000 }));
  await harness.run(2);
  harness.append(4);
  await harness.run(6);
  expect(harness.status.sizeBytes).toBeGreaterThan(640);
});

test("under a new id a compacted log gets one base, which needs no old object", async () => {
  const snapshots = { store: new MemoryKeyValueStore(), key: "partition/1" };
  const settings = { keepsLocalCopy: true, isCompacted: true };
  const { objects, time, partition } = await archived(8, { snapshots, settings });
  await partition.replica.close();
  objects.objects.clear();
  const same = { objects, time, snapshots, settings, log: partition.log };
  const harness = await archived(0, { ...same, clusterId: "second" });
  await harness.run(4);
  const { base } = await harness.stored.restorePoint(["second"]);
  expect(base).toMatchObject({ clusterId: "second", attempt: 0, endOffset: 8 });
});

describe("as a part", () => {
  const command = (fields) => ({ kind: "command", payload: encodeArchiveCommand(fields), span: 0 });
  const begin = {
    type: "begin",
    turn: 0,
    clusterId: "a",
    isWhole: false,
    startOffset: 0,
    nowMs: 1,
  };
  const uploaded = (firstOffset, endOffset) =>
    command({ type: "uploaded", firstOffset, endOffset, totalBytes: endOffset, maxTimestampMs: 1 });
  const options = { clusterId: "c", topicId: "t", bucket: undefined, isDiskShort: () => false };
  const subject = {
    create: (context) => new ArchivePart(context, { ...options, queues: () => [] }),
    history: [
      batchEntry(),
      command(begin),
      batchEntry(),
      uploaded(0, 1),
      batchEntry(),
      uploaded(2, 3),
      logStartEntry(2),
      command({ ...begin, clusterId: "b" }),
      uploaded(1, 3),
    ],
    observe: ({ part }) => part.state,
    propose: ({ part }) => {
      part.update({ ...NO_ARCHIVE, isOn: true });
      part.maintain();
    },
  };
  test.each(Object.entries(PART_CONTRACT))("%s", (_, check) => check(subject));
});
