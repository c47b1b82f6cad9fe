import { groupNumber, present } from "@stratalog/base";
import { crc32c, recordCountOf, writeInt32 } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { FileSystemError } from "../../ports/file-system.ts";
import { pullFrom } from "../../testing/copy-crash-run.ts";
import { nextPlace } from "../../testing/frames.ts";
import {
  EAGER_POLICY,
  eagerRequest,
  FullLog,
  keyedFrame,
  readKeyed,
  type Update,
} from "../../testing/keyed-log.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";
import { inspectLogs } from "../recovery/log-inspector.ts";
import type { CleaningRequest } from "./log-cleaner.ts";

const group = groupNumber(1);
const FOLDER = `${FIXTURE_DIRECTORY}/groups/1-1`;
const LARGE_BLOCKS = { blockBytes: 10_000, stepBytes: 10_000, syncBytes: 10_000 };

/** `logOf` stores this batch with a wrong offset in its record. */
const MALFORMED: readonly Update[] = [["a", "1"]];

function breakRecords(batch: Uint8Array): void {
  batch[64] = 2;
  writeInt32(batch, 17, crc32c(batch, 21));
}

/** 60 batches of one to three records that update `keyCount` keys in turn; 120 offsets. */
function cycle(keyCount: number): readonly (readonly Update[])[] {
  let count = 0;
  const update = (): Update => [`k${count++ % keyCount}`, "v".repeat(40)];
  return Array.from({ length: 60 }, (_, at) => Array.from({ length: 1 + (at % 3) }, update));
}

/** A log of committed batches in sealed segments. */
async function logOf(batches: readonly (readonly Update[])[], commit = batches.length) {
  const fixture = await StoreFixture.open({ segmentBytes: 2_000, indexIntervalBytes: 256 });
  const log = fixture.store.view(await fixture.group(group));
  const cleaner = fixture.store.openCleaner(group);
  const full = new FullLog();
  for (const updates of batches) {
    const frame = keyedFrame(nextPlace(log, 1), updates);
    if (updates === MALFORMED) breakRecords(frame.payload);
    full.add(frame);
    await fixture.write([{ group, frames: [frame], hardState: { term: 1, vote: 0, commit } }]);
  }
  await fixture.store.checkpoint();
  await fixture.store.checkpoint();
  await cleaner.sealOverdue(EAGER_POLICY);
  const clean = async (request: Partial<CleaningRequest> = {}): Promise<boolean> => {
    const isCleaned = await cleaner.clean({
      ...eagerRequest(fixture.fileSystem, log.nextOffset),
      ...request,
    });
    await cleaner.persist();
    return isCleaned;
  };
  const offsets = async () => (await readKeyed(log)).map(({ offset }) => offset);
  return { fixture, log, cleaner, full, clean, offsets };
}

describe("Compaction", () => {
  it("leaves the last record of each key in one file, which passes the inspection", async () => {
    const { fixture, log, cleaner, full, clean, offsets } = await logOf(cycle(2));
    const { sizeBytes } = log;
    expect(cleaner.status()).toMatchObject({ cleanOffset: 0, dirtyBytes: sizeBytes });
    expect([await clean(), await clean()]).toEqual([true, false]);
    expect(await offsets()).toEqual([118, 119]);
    const removedBytes = sizeBytes - log.sizeBytes;
    expect(cleaner.status()).toMatchObject({ cleanOffset: 120, dirtyBytes: 0, removedBytes });
    await full.check(log, 120);
    expect(await log.findByTimestamp(5, 120)).toEqual({ offset: 118, timestampMs: 118 });
    expect(await log.findNewest(120)).toEqual({ offset: 119, timestampMs: 119 });
    await fixture.store.close();
    expect(await fixture.fileSystem.list(FOLDER)).toHaveLength(3);
    const { problems } = await inspectLogs({ ...fixture.disk(), directory: FIXTURE_DIRECTORY });
    expect(problems).toEqual([]);
  });

  it("needs several rounds for more keys than fit, and resumes them after a restart", async () => {
    const { fixture, full, clean } = await logOf(cycle(50));
    await clean(eagerRequest(fixture.fileSystem, 120, 200));
    const { store, fileSystem } = await fixture.restart();
    const cleaner = store.openCleaner(group);
    expect(cleaner.isInPass).toBe(true);
    while (await cleaner.clean(eagerRequest(fileSystem, 120, 200)));
    await full.check(store.view(group), 120);
  });

  it("lets no uncommitted record remove a committed one", async () => {
    const { clean, offsets } = await logOf([[["a", "1"]], [["a", "2"]]], 1);
    await clean();
    expect(await offsets()).toEqual([0, 1]);
  });

  it("removes records without a key, unless one ends the log", async () => {
    const keyless: Update = [null, "1"];
    const { clean, offsets } = await logOf([
      [keyless, ["", "1"], [null, null]],
      [keyless],
      [keyless, keyless],
    ]);
    await clean();
    expect(await offsets()).toEqual([1, 5]);
  });

  it("removes a tombstone a retention after the agreement, unless it ends the log", async () => {
    const updates: Update[] = [
      ["z", "1"],
      ["a", "1"],
      ["a", null],
      ["", ""],
      ["b", null],
    ];
    const { fixture, log, cleaner, clean, offsets } = await logOf([updates]);
    const policy = { ...EAGER_POLICY, deleteRetentionMs: 100 };
    const after = async (waitMs: number): Promise<readonly number[]> => {
      fixture.time.advance(waitMs);
      await clean({ policy });
      return offsets();
    };
    await after(0);
    expect(await after(500)).toEqual([0, 2, 3, 4]);
    cleaner.agree(5, policy);
    expect(await after(99)).toEqual([0, 2, 3, 4]);
    expect(await after(1)).toEqual([0, 3, 4]);
    expect([log.tombstonesRemovedBelow, await clean({ policy })]).toEqual([3, false]);
  });

  it("does not vouch for offsets after an unreadable batch until that is deleted", async () => {
    const { fixture, log, cleaner, clean } = await logOf([[["z", "1"]], MALFORMED, [["a", null]]]);
    await clean();
    expect((await fixture.restart()).store.openCleaner(group).durableCleanOffset).toBe(1);
    log.setLogStart(2);
    await fixture.store.checkpoint();
    expect(cleaner.durableCleanOffset).toBe(3);
  });

  it("merges nothing into the last segment while retention applies", async () => {
    const { log, clean } = await logOf(cycle(2));
    await clean({ policy: { ...EAGER_POLICY, mergeSpanMs: 1_000 } });
    expect(log.segments()).toHaveLength(2);
  });

  it("splits no segment at the cost of the disk's reserve", async () => {
    const { fixture, log, clean } = await logOf(cycle(120));
    const before = log.segments().slice(0, -1);
    log.segmentBytes = 600;
    fixture.fileSystem.capacityBytes = fixture.fileSystem.usedBytes() + 256 * 1024 * 1024;
    expect(await clean()).toBe(true);
    expect(log.segments().slice(0, -1)).toEqual(before);
  });

  it("uses the reserve for all parts of a segment while producers are refused", async () => {
    const { fixture, log, clean, offsets } = await logOf(cycle(60));
    log.segmentBytes = 600;
    fixture.fileSystem.capacityBytes = fixture.fileSystem.usedBytes() + 200 * 1024 * 1024;
    await fixture.time.advanceAsync(1_000);
    expect(await clean()).toBe(true);
    expect(await offsets()).toHaveLength(60);
    expect(Math.max(...log.segments().map(({ sizeBytes }) => sizeBytes))).toBeLessThan(1_000);
  });

  it("keeps the header of a pinned batch for Raft, and hides it from readers", async () => {
    const { log, clean } = await logOf(cycle(1));
    await clean({ pinnedOffsets: () => [1] });
    const [frame] = await log.fetchFrames(2, 3, 1_000);
    expect(frame).toMatchObject({ kind: "data", span: 2, byteLength: 101 });
    const read = await log.readBatches({ fromOffset: 0, endOffset: 120, maxBytes: 1 });
    expect(read.kind === "batches" && read.batches.map((b) => recordCountOf(b, 0))).toEqual([1]);
  });

  it("does not rewrite segments that lose nothing", async () => {
    const { log, clean } = await logOf(cycle(120));
    const before = log.segments();
    expect(await clean()).toBe(true);
    expect(log.segments()).toEqual(before);
  });

  it("lets a copy go on in the middle of a gap, after its old offer was refused", async () => {
    const { log, full, clean } = await logOf(cycle(2));
    const { store } = await StoreFixture.open();
    await store.copies.fill(log.descriptor, async (copy) => {
      await pullFrom(log, copy, () => false);
      const extent = present((await log.copySource.offer(1)).extents[0], "extent");
      await clean({ pace: { admit: () => Promise.resolve(), sizes: () => LARGE_BLOCKS } });
      const stale = log.copySource.read({ ...extent, endPosition: 100 });
      await expect(stale).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
      await pullFrom(log, copy);
      await copy.adopt({ logStartOffset: 0, alongWith: [] });
    });
    expect(store.view(group).lastIndex).toBe(60);
    await full.check(store.view(group), 0);
  });

  it("leaves no file and claims no progress on a full disk", async () => {
    const { fixture, cleaner, clean } = await logOf(cycle(2));
    const before = await fixture.fileSystem.list(FOLDER);
    fixture.fileSystem.observer = ({ operation, path }) => {
      if (operation === "write" && path.endsWith("-1.idx")) {
        throw new FileSystemError("ENOSPC", operation, path);
      }
    };
    await expect(clean()).rejects.toMatchObject({ code: "STORAGE_FULL" });
    expect(await fixture.fileSystem.list(FOLDER)).toEqual(before);
    expect([cleaner.status().cleanOffset, fixture.fatal]).toEqual([0, []]);
  });

  it("seals a segment whose index file finds no free descriptor, and the store goes on", async () => {
    const fixture = await StoreFixture.open();
    await fixture.appendData(await fixture.group(group), 2);
    await fixture.time.advanceAsync(2_000);
    fixture.fileSystem.observer = ({ operation, path }) => {
      if (path.endsWith(".idx")) throw new FileSystemError("EMFILE", operation, path);
    };
    await fixture.store.openCleaner(group).sealOverdue(EAGER_POLICY);
    await fixture.store.checkpoint();
    expect(fixture.store.view(group).segments()).toMatchObject([{ isSealed: true }]);
  });

  it("keeps the old files when a sync of the directory has failed before", async () => {
    const { fixture, cleaner } = await logOf(cycle(2));
    await cleaner.clean(eagerRequest(fixture.fileSystem, 120));
    fixture.fileSystem.observer = ({ operation, path }) => {
      if (operation === "syncDirectory") throw new FileSystemError("EIO", operation, path);
    };
    await expect(fixture.store.checkpoint()).rejects.toMatchObject({ code: "EIO" });
    fixture.fileSystem.observer = undefined;
    cleaner.agree(1, EAGER_POLICY);
    await expect(fixture.store.checkpoint()).rejects.toMatchObject({ code: "EIO" });
  });

  it.each(["changed", "missing"])("reports a %s segment as damage", async (fault) => {
    const { fixture, clean } = await logOf(cycle(2));
    const path = `${FOLDER}/${"1".padStart(20, "0")}.seg`;
    if (fault === "missing") await fixture.fileSystem.remove(path);
    else await (await fixture.fileSystem.open(path, "write")).write([Uint8Array.of(0)], 190);
    await expect(clean()).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
    expect(fixture.store.groups()).toMatchObject([{ state: "damaged" }]);
  });
});
