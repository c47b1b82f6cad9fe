import { randomBytes } from "node:crypto";
import { blockTasks, readUint32 } from "@stratalog/record-batch";
import { expect, test, vi } from "vitest";
import { ArchiveHarness } from "../testing/archive-harness.ts";

const range = (from, end) => Array.from({ length: end - from }, (_, at) => from + at);
/** An object takes 40 batches. Compressed, it is smaller than one of its two blocks was. */
const WHOLE = { objectBytes: 6_400, blockBytes: 3_200, readBytes: 1_700 };
/** These objects are larger than a block even when they are compressed. */
const BY_BLOCKS = { objectBytes: 6_400, blockBytes: 640, readBytes: 700 };

async function archived(count, { settings, ...options } = {}) {
  const local = { retentionMs: -1, retentionBytes: 0 };
  const harness = await ArchiveHarness.open({
    archiveLimits: WHOLE,
    ...options,
    settings: { local, allowsCompression: true, ...settings },
  });
  await upload(harness, count);
  return harness;
}

async function upload(harness, count, batch) {
  harness.append(count, batch);
  await harness.run(3);
}

const objectsOf = (harness) =>
  harness.listed().map(({ name }) => harness.objects.objects.get(name));
const versionsOf = (harness) => objectsOf(harness).map((bytes) => readUint32(bytes, 8));
const sizeOf = (harness) => objectsOf(harness).reduce((sum, { length }) => sum + length, 0);
const fetchAt = ({ partition }, offset) =>
  partition.replica.fetch({ offset, maxBytes: 1, minBytes: 0, maxWaitMs: 0 });

test.each([
  ["whole", WHOLE],
  ["block by block", BY_BLOCKS],
])("the setting decides, and both kinds are read %s", async (_, archiveLimits) => {
  const harness = await archived(40, { archiveLimits });
  harness.update({ allowsCompression: false });
  await upload(harness, 40);
  harness.update({ allowsCompression: true });
  await upload(harness, 40);
  harness.update({ allowsCompression: false });
  await upload(harness, 40);
  expect(versionsOf(harness)).toEqual([2, 1, 2, 1]);
  expect(harness.status).toMatchObject({ localStartOffset: 156, sizeBytes: sizeOf(harness) });
  expect(await harness.replay(70)).toEqual(range(70, 160));
  const search = harness.partition.replica.listOffset({ timestampMs: 1 + 27 });
  expect((await harness.awaited(search)).offset).toBe(27);
  const step = await harness.awaited(harness.part.verify({ fromOffset: 0, isDeep: true }));
  expect(step).toMatchObject({ objectCount: 4, sizeBytes: sizeOf(harness), faults: [] });
});

test("blocks that barely shrink stay plain, also beside compressed ones", async () => {
  const harness = await archived(0);
  const noise = () => ({ values: [randomBytes(2_400).toString("base64")] });
  harness.append(1, noise());
  await upload(harness, 1, noise());
  harness.append(1, noise());
  await upload(harness, 20);
  expect(versionsOf(harness)).toEqual([1, 2]);
  const mixed = await harness.stored.download(harness.listed()[1]);
  expect(mixed.blocks.map(({ plainBytes }) => plainBytes)).toEqual([undefined, 3_220]);
  const { frames } = harness.partition.log;
  const written = frames.filter(({ kind }) => kind === "data").slice(-20);
  const read = (await mixed.open()).read(3).batches;
  expect(Buffer.concat(read)).toEqual(Buffer.concat(written.map(({ payload }) => payload)));
});

test("uploads, reads and checks leave the work to the broker's tasks", async () => {
  const tasks = { compress: vi.fn(blockTasks.compress), decompress: vi.fn(blockTasks.decompress) };
  const harness = await archived(40, { blockTasks: tasks });
  expect(tasks.compress).toHaveBeenCalledTimes(2);
  await harness.awaited(fetchAt(harness, 0));
  expect(tasks.decompress).toHaveBeenCalledTimes(2);
  expect(harness.bucket.counts.downloadedBytes).toBe(sizeOf(harness));
  await harness.awaited(harness.part.verify({ fromOffset: 0, isDeep: true }));
  expect(tasks.decompress).toHaveBeenCalledTimes(4);
});

test.each([
  [1e6, 6_440],
  [7_000, 6_440],
  [4_000, 3_220],
])("a cache of %i bytes counts opened blocks, and serves every reader", async (cacheBytes, one) => {
  const harness = await archived(160, { cacheBytes });
  const { cache } = harness.bucket;
  await harness.awaited(fetchAt(harness, 0));
  expect(cache.usedBytes).toBe(one);
  const offsets = range(0, 15).map((at) => 10 * at);
  const reads = offsets.map(async (offset) => {
    const { nextOffset } = await fetchAt(harness, offset);
    expect(cache.usedBytes).toBeLessThanOrEqual(cacheBytes);
    return nextOffset - 1;
  });
  // A partly read block keeps its room for a second.
  await harness.run(30);
  expect(await Promise.all(reads)).toEqual(offsets);
});

test("a reader goes on when a deposed leader replaces an object with its plain form", async () => {
  const options = { archiveLimits: BY_BLOCKS };
  const harness = await archived(40, options);
  const deposed = await archived(40, { ...options, settings: { allowsCompression: false } });
  await harness.awaited(fetchAt(harness, 0));
  harness.objects.objects.set(harness.listed()[0].name, objectsOf(deposed)[0]);
  expect(await harness.replay(30)).toEqual(range(30, 40));
});

test("retention.bytes counts the objects as they are stored, for every leader", async () => {
  const harness = await archived(400, { config: { retentionBytes: 4_000 } });
  await harness.run(6);
  const { raft, replica } = harness.partition;
  const { logStartOffset } = replica;
  expect(logStartOffset).toBeGreaterThan(0);
  expect(sizeOf(harness)).toBeGreaterThanOrEqual(4_000);
  expect(sizeOf(harness) - objectsOf(harness)[0].length).toBeLessThan(4_000);
  raft.becomeFollower({ leader: 2, truncate: false });
  harness.update({ allowsCompression: false });
  raft.becomeLeader();
  await harness.run(8);
  expect(replica.logStartOffset).toBe(logStartOffset);
  expect(harness.status.sizeBytes).toBe(sizeOf(harness));
});

test("a compacted log gets one base when the archive's plain size is twice its own", async () => {
  const harness = await archived(120, { settings: { keepsLocalCopy: true, isCompacted: true } });
  const { log } = harness.partition;
  expect(harness.part.state.base).toBeUndefined();
  for (const [at, frame] of log.frames.entries()) {
    if (frame.baseOffset < 100) log.frames[at] = { ...frame, span: 0, byteLength: 0 };
  }
  await harness.run(8);
  expect(harness.ranges()).toEqual([]);
  expect(harness.part.state.base).toMatchObject({ attempt: 0, endOffset: 120 });
  expect(harness.status.sizeBytes).toBeLessThan(1_000);
  for await (const object of harness.stored.base(harness.part.state)) {
    expect((await harness.stored.readAll(object)).read(0).batches).toHaveLength(20);
  }
});
