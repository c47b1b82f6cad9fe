import { groupNumber, present } from "@stratalog/base";
import { settle } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { FileSystemError } from "../../ports/file-system.ts";
import { crashCopyEverywhere, describeFrames, pullFrom } from "../../testing/copy-crash-run.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";
import type { GroupLog } from "../groups/group-log.ts";
import { inspectLogs } from "../recovery/log-inspector.ts";

const group = groupNumber(1);
const COPIED = { group, kind: "partition", replicaEpoch: 2 } as const;
const FIRST_SEGMENT = "/data/groups/1-2/00000000000000000001.seg";
const density = { killEvery: 40, failedSyncEvery: 6, nestedEvery: 40 };

/** A source with three segments of ten frames, a minute apart, and an empty target. */
async function setUp() {
  const source = await StoreFixture.open({ segmentBytes: 3_300 });
  const log = source.store.view(await source.group(group));
  for (let segment = 0; segment < 3; segment++) {
    await source.time.advanceAsync(60_000);
    await source.appendData(group, 10);
    await source.store.checkpoint();
  }
  const target = await StoreFixture.open({ copyCommitBytes: 1_000, diskReserveBytes: 1_000 });
  return { source, log, target };
}

async function copyAll(log: GroupLog, { store }: StoreFixture): Promise<GroupLog> {
  await store.copies.fill(COPIED, async (copy) => {
    await pullFrom(log, copy);
    await copy.adopt({ logStartOffset: log.logStartOffset, alongWith: [] });
  });
  return store.view(group);
}

function copyHalf(log: GroupLog, { store }: StoreFixture): Promise<void> {
  return store.copies.fill(COPIED, (copy) => pullFrom(log, copy, () => copy.nextIndex < 15));
}

test("a crash at any call leaves a copy that resumes, or the whole log (seed 1)", async () => {
  const { failures, points, tally } = await crashCopyEverywhere({ seed: 1, steps: 20, density });
  expect(failures).toEqual([]);
  expect(points).toBeGreaterThan(80);
  for (const [kind, count] of Object.entries(tally)) expect(count, kind).toBeGreaterThan(0);
});

test("the same holds for a source with compressed segments (seed 1)", async () => {
  const run = { seed: 1, steps: 50, density, isCompressed: true };
  expect((await crashCopyEverywhere(run)).failures).toEqual([]);
});

test.each(["dataSync", "syncDirectory"] as const)("a copy without %s is noticed", async (call) => {
  const sabotage = ({ ignored }: StoreFixture["fileSystem"]) => ignored.add(call);
  const { failures } = await crashCopyEverywhere({ seed: 1, steps: 8, density, sabotage });
  expect(failures).not.toEqual([]);
});

test("a copy has the segments of its source with their age, takes no byte of the WAL, and goes on", async () => {
  const { log, target } = await setUp();
  log.setLogStart(25);
  const { walBytes } = target.store.stats();
  const copied = await copyAll(log, target);
  expect(target.store.stats().walBytes).toBe(walBytes);
  const identity = expect.any(Number);
  expect(copied.segments()).toEqual(log.segments().map((info) => ({ ...info, identity })));
  await target.appendData(group, 1);
  const after = await target.restart();
  expect(after.store.view(group)).toMatchObject({
    firstIndex: 11,
    lastIndex: 31,
    logStartOffset: 25,
  });
  await after.store.close();
  const { problems } = await inspectLogs({ ...after.disk(), directory: FIXTURE_DIRECTORY });
  expect(problems).toEqual([]);
});

test("frames that are not committed or not applied stay at the source", async () => {
  const { source, log, target } = await setUp();
  await source.write([{ group, frames: source.dataWrite(group).frames }]);
  await source.store.checkpoint();
  expect((await copyAll(log, target)).lastIndex).toBe(30);
  log.appliedIndex = 24;
  expect((await copyAll(log, await StoreFixture.open())).lastIndex).toBe(24);
});

test("a segment that begins inside one of the source does not make earlier records look older", async () => {
  const { log } = await setUp();
  const { extents } = await log.copySource.offer(15);
  expect(extents[0]?.createdMs).toBe(log.segments()[2]?.createdMs);
});

test("frames that do not continue the copy are refused", async () => {
  const { log, target } = await setUp();
  const { origin, extents } = await log.copySource.offer(2);
  const extent = present(extents[0], "extent");
  const filling = target.store.copies.fill(COPIED, async (copy) => {
    await copy.begin(origin);
    await copy.receive(extent)(await log.copySource.read(extent))(1);
  });
  await expect(filling).rejects.toMatchObject({ code: "CORRUPT_BATCH" });
});

test("a partial copy with a damaged file begins anew", async () => {
  const { log, target } = await setUp();
  await copyHalf(log, target);
  target.fileSystem.damage(FIRST_SEGMENT, 0, new Uint8Array(4));
  await copyAll(log, target);
  const after = await target.restart();
  expect(await describeFrames(after.store.view(group))).toEqual(await describeFrames(log));
});

test("a group that is created gets nothing of its partial copy", async () => {
  const { log, target } = await setUp();
  await copyHalf(log, target);
  await target.store.createGroup(COPIED);
  const { store } = await target.restart();
  expect([store.view(group).sizeBytes, store.copies.list()]).toEqual([0, []]);
});

test("a disk that is full at any write stops the copy and nothing else", async () => {
  const { log } = await setUp();
  for (let writes = 0, wasFull = true; wasFull; writes++) {
    const target = await StoreFixture.open({ copyCommitBytes: 1_000 });
    let left = writes;
    target.fileSystem.observer = ({ operation, path }) => {
      if (operation !== "write" || !path.includes("/groups/") || left-- > 0) return;
      throw new FileSystemError("ENOSPC", operation, path);
    };
    const copied = await copyAll(log, target).catch((error: unknown) => {
      expect(error).toMatchObject({ code: "STORAGE_FULL" });
      target.fileSystem.observer = undefined;
      return copyAll(log, target);
    });
    wasFull = left < 0;
    expect(await describeFrames(copied)).toEqual(await describeFrames(log));
    expect(target.fatal).toEqual([]);
  }
});

test("of two copies that fit only one by one the later is refused", async () => {
  const { store, fileSystem } = (await setUp()).target;
  await settle();
  fileSystem.capacityBytes = fileSystem.usedBytes() + 20_000;
  await store.copies.fill(COPIED, async (first) => {
    await first.expect(10_000);
    await store.copies.fill({ ...COPIED, group: groupNumber(2) }, async (second) => {
      const refusal = { code: "STORAGE_FULL", details: { neededBytes: 24_000 } };
      await expect(second.expect(10_000)).rejects.toMatchObject(refusal);
      await first.expect(10_000);
    });
  });
});

test("a copy whose room is taken meanwhile ends before it has used a small reserve", async () => {
  const { log } = await setUp();
  const { store, fileSystem } = await StoreFixture.open({ diskReserveBytes: 8_000 });
  const copying = store.copies.fill(COPIED, async (copy) => {
    await pullFrom(log, copy, () => copy.nextIndex < 5);
    fileSystem.capacityBytes = fileSystem.usedBytes() + 8_000;
    await pullFrom(log, copy);
  });
  await expect(copying).rejects.toThrow("no room for the copy");
  expect((await fileSystem.space()).freeBytes).toBeGreaterThan(4_000);
});

test("a failed sync of a copy fails the store", async () => {
  const { log, target } = await setUp();
  target.fileSystem.observer = ({ operation, path }) => {
    if (operation !== "dataSync" || path !== FIRST_SEGMENT) return;
    throw new FileSystemError("EIO", operation, path);
  };
  await expect(copyAll(log, target)).rejects.toThrow("EIO");
  expect([target.fatal.length, target.store.groups()]).toEqual([1, []]);
});

test("a copy's sync waits for that of a producer, and a producer's never for that of a copy", async () => {
  const { log, target } = await setUp();
  const other = await target.group(2);
  const [walSync, copySync] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let copySyncs = 0;
  target.fileSystem.observer = ({ operation, path }) => {
    if (operation !== "dataSync") return undefined;
    if (path !== FIRST_SEGMENT) return walSync.promise;
    copySyncs++;
    return copySync.promise;
  };
  const producing = target.appendData(other, 3);
  const copying = copyAll(log, target);
  await settle();
  expect(copySyncs).toBe(0);
  walSync.resolve();
  await producing;
  expect(copySyncs).toBe(1);
  copySync.resolve();
  await copying;
});
