// What the other users of a segment do with a compressed one.
import { baseOffsetOf } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { FileSystemError } from "../../ports/file-system.ts";
import { describeFrames, pullFrom } from "../../testing/copy-crash-run.ts";
import { EVENT_GROUP as group, EventLog } from "../../testing/event-log.ts";
import { eagerRequest, readKeyed } from "../../testing/keyed-log.ts";
import { plainSegmentBytes } from "../../testing/plain-segment.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";
import { fillWithBatches } from "../copies/fill-with-batches.ts";
import { inspectLogs } from "../recovery/log-inspector.ts";
import { listSetAside, readSetAside, restoreSetAside } from "../recovery/set-aside-logs.ts";
import { FULL_PACE } from "../segments/new-files.ts";
import { readStoredTable } from "./read-blocks.ts";

const COPIED = { group, kind: "partition", replicaEpoch: 2 } as const;
const original = await (await (await EventLog.open()).compress()).restart();
const open = (options = {}) => original.copy(options);
const isCompressed = (log) => log.segments().map(({ storedBytes }) => storedBytes !== undefined);
const repairerOf = ({ fixture }) => fixture.store.repairers.of(group);
const rangeOf = (from, to) => Array.from({ length: to - from }, (_, at) => from + at);

async function scrub({ log }) {
  const verdicts = [];
  for (const { baseIndex } of log.segments())
    verdicts.push(await log.verifySegment(baseIndex, FULL_PACE));
  return verdicts.filter((verdict) => verdict !== "intact");
}

async function problemsOf({ fixture }) {
  const { problems } = await inspectLogs({ ...fixture.disk(), directory: FIXTURE_DIRECTORY });
  return problems.map(({ message }) => message);
}

async function setAside({ fixture }) {
  await fixture.store.dropGroup(group, { setAside: true });
  return (await listSetAside(fixture.fileSystem, FIXTURE_DIRECTORY))[0];
}

function breakSector(fileSystem, path, position) {
  const openFile = fileSystem.open.bind(fileSystem);
  fileSystem.open = async (name, mode) => {
    const handle = await openFile(name, mode);
    const read = handle.read.bind(handle);
    handle.read = handle.readUncached = (target, start) =>
      name === path && start < position + 4_096 && start + target.length > position
        ? Promise.reject(new FileSystemError("EIO", "read", path))
        : read(target, start);
    return handle;
  };
}

describe("damage", () => {
  it.each([
    { where: "a block", segment: 0, position: 9_000, holeCount: 1 },
    { where: "a block's header", segment: 0, position: 64 + 13, holeCount: 1 },
    { where: "a slice of a large batch", segment: 1, position: 14_000, holeCount: 1 },
    { where: "the table", segment: 0, position: -30, holeCount: 0 },
    { where: "the file's header", segment: 2, position: 10, holeCount: 0 },
  ])("in $where is found by the scrub, and one intact replica repairs it", async (damage) => {
    const [replica, peer] = [await open(), await open()];
    expect([await scrub(replica), await problemsOf(replica)]).toEqual([[], []]);
    replica.flip(damage.segment, damage.position);
    expect(await problemsOf(replica)).not.toEqual([]);
    expect(await scrub(replica)).toEqual(["damaged"]);
    expect(repairerOf(replica).holes).toHaveLength(damage.holeCount);
    const source = { name: "a peer", fetch: (request) => repairerOf(peer).lend(request) };
    await repairerOf(replica).repair({ sources: [source], isCompacted: false });
    await replica.restart();
    expect([await scrub(replica), await problemsOf(replica)]).toEqual([[], []]);
    expect(isCompressed(replica.log)).toEqual([true, true, true, false]);
    expect(await describeFrames(replica.log)).toEqual(await describeFrames(peer.log));
  });

  it.each(["flipped bit", "bad sector"])(
    "from a %s costs readers its blocks, and no more",
    async (kind) => {
      const replica = await open({ openFilesMax: 0 });
      const expected = await readKeyed(replica.log);
      await replica.restart();
      const { path } = replica.files[0];
      if (kind === "flipped bit") replica.flip(0, 9_000);
      else {
        breakSector(replica.fixture.fileSystem, path, 8_192);
      }
      const { log } = replica;
      const request = {
        endOffset: log.nextOffset,
        maxBytes: 1e6,
        readerChecks: true,
        compressedBelow: Infinity,
      };
      const { nextOffset } = await log.readBatches({ ...request, fromOffset: 0 });
      expect(nextOffset).toBe(repairerOf(replica).holes[0].fromOffset);
      // After a failed repair, reads do not wait for the next.
      await repairerOf(replica).repair({ sources: [], isCompacted: false });
      const [{ fromOffset, toOffset }] = repairerOf(replica).holes;
      expect(toOffset - fromOffset).toBeLessThan(450);
      await expect(log.readBatches({ ...request, fromOffset })).rejects.toMatchObject({
        code: "STORAGE_DAMAGED",
      });
      log.keptFromIndex = 0;
      log.setLogStart(toOffset);
      expect(await readKeyed(log)).toEqual(expected.slice(toOffset));
    },
  );

  it("in the table alone stops no reader", async () => {
    const replica = await open();
    const expected = await readKeyed(replica.log);
    replica.flip(0, -6);
    expect(await readKeyed((await replica.restart()).log)).toEqual(expected);
  });

  const cutTo = (sizeBytes) => (bytes) => bytes.subarray(0, sizeBytes);
  const flips =
    (...positions) =>
    (bytes) =>
      bytes.map(
        (byte, at) =>
          byte ^ Number(positions.includes(at) || positions.includes(at - bytes.length)),
      );
  const zerosAround = (block) => (bytes, table) =>
    bytes.fill(0, table.filePosition(block) - 2_048, table.filePosition(block) + 2_048);

  /** Changes the first segment's file, and returns the offsets of each of its blocks. */
  async function change(replica, ...changes) {
    const { path, bytes } = replica.files[0];
    const read = (at, sizeBytes) => Promise.resolve(bytes.subarray(at, at + sizeBytes));
    const table = await readStoredTable(
      read,
      { ...replica.log.segments()[0], group },
      bytes.length,
    );
    const changed = changes.reduce((sofar, each) => each(sofar, table), Uint8Array.from(bytes));
    const file = await replica.fixture.fileSystem.open(path, "write");
    await file.write([changed], 0);
    await file.truncate(changed.length);
    await file.dataSync();
    await file.close();
    return table;
  }

  async function exportedOffsets({ fixture }) {
    const offsets = [];
    const onFrame = ({ baseOffset, span }) =>
      offsets.push(...rangeOf(baseOffset, baseOffset + span));
    const report = await inspectLogs({ ...fixture.disk(), directory: FIXTURE_DIRECTORY, onFrame });
    return { offsets, holes: report.groups[0].holes };
  }

  it.each([
    { what: "the table's last byte is gone", changes: [cutTo(-1)] },
    { what: "bytes were added", changes: [(bytes) => Buffer.concat([bytes, bytes])] },
    { what: "the header and the table have a wrong bit", changes: [flips(10, -30)] },
    { what: "the first block and the table have one", changes: [flips(200, -30)], lost: [0, 1] },
    { what: "the file is cut in its second block", changes: [cutTo(9_000)], lost: [1, 4] },
    { what: "the file is empty", changes: [cutTo(0)], lost: [0, 4] },
    {
      what: "the first sector is zeros",
      changes: [(bytes) => bytes.fill(0, 0, 4_096)],
      lost: [0, 1],
    },
    { what: "zeros cross two blocks", changes: [zerosAround(1), cutTo(-1)], lost: [0, 2] },
    { what: "the index is gone too", changes: [flips(9_000, -30)], lost: [1, 2], index: "gone" },
    {
      what: "the index is wrong too",
      changes: [flips(200), cutTo(-1)],
      lost: [0, 1],
      index: "wrong",
    },
  ])(
    "costs a broker and an export only the lost blocks: $what",
    async ({ changes, lost, index }) => {
      const [replica, peer] = [await open(), await open()];
      const table = await change(replica, ...changes);
      expect(table.count).toBe(4);
      const { fileSystem } = replica.fixture;
      const indexPath = replica.files[0].path.replace(".seg", ".idx");
      if (index === "gone") await fileSystem.remove(indexPath);
      if (index === "wrong") fileSystem.damage(indexPath, 40, Uint8Array.of(1, 2, 3));
      const [fromOffset, toOffset] = lost
        ? [table.startOffset(lost[0]), table.endOffset(lost[1] - 1)]
        : [0, 0];
      const holes = lost ? [{ fromOffset, toOffset }] : [];
      const offsets = [...rangeOf(0, fromOffset), ...rangeOf(toOffset, peer.log.nextOffset)];
      expect(await exportedOffsets(replica)).toEqual({ offsets, holes });

      await replica.restart();
      const { log } = replica;
      const { batches } = await log.readBatches({
        fromOffset: toOffset,
        endOffset: Infinity,
        maxBytes: 1,
      });
      expect(baseOffsetOf(batches[0], 0)).toBe(toOffset);
      await scrub(replica);
      expect(repairerOf(replica).holes).toMatchObject(holes);
      const source = { name: "a peer", fetch: (request) => repairerOf(peer).lend(request) };
      await repairerOf(replica).repair({ sources: [source], isCompacted: false });
      await replica.restart();
      expect([await scrub(replica), await problemsOf(replica)]).toEqual([[], []]);
      expect(await describeFrames(replica.log)).toEqual(await describeFrames(peer.log));
    },
  );

  it("by a cut is repaired at the start, before anything reads the file", async () => {
    const replica = await open();
    await change(replica, cutTo(-1));
    await replica.restart();
    await repairerOf(replica).repair({ sources: [], isCompacted: false });
    expect(await problemsOf(await replica.restart())).toEqual([]);
  });

  it("in the table hides no block behind a bad sector", async () => {
    const replica = await open({ openFilesMax: 0 });
    const table = await change(replica, flips(-30));
    await replica.restart();
    breakSector(replica.fixture.fileSystem, replica.files[0].path, 0);
    const fromOffset = table.startOffset(1);
    const { batches } = await replica.log.readBatches({
      fromOffset,
      endOffset: Infinity,
      maxBytes: 1,
    });
    expect(baseOffsetOf(batches[0], 0)).toBe(fromOffset);
  });

  it("by another segment's file ends the replica at its start", async () => {
    const replica = await open();
    await change(replica, () => replica.files[1].bytes);
    const [found] = (await replica.fixture.restart()).store.groups();
    expect(found).toMatchObject({ state: "damaged", reason: expect.stringContaining("another") });
  });

  it.each([
    { what: "a cut table", changes: [cutTo(-1)], problemCount: 0 },
    {
      what: "added bytes",
      changes: [(bytes) => Buffer.concat([bytes, bytes.subarray(0, 99)])],
      problemCount: 0,
    },
    { what: "a wrong header", changes: [flips(10)], problemCount: 1 },
    { what: "a block and the table", changes: [flips(9_000, -30)], lost: [1, 2], problemCount: 1 },
    {
      what: "a first sector",
      changes: [(bytes) => bytes.fill(0, 0, 4_096)],
      lost: [0, 1],
      problemCount: 2,
    },
    { what: "a cut block", changes: [cutTo(9_000)], lost: [1, 4], problemCount: 1 },
  ])("costs a log that was set aside only the lost blocks: $what", async (damage) => {
    const { changes, lost, problemCount } = damage;
    const replica = await open();
    const { nextOffset } = replica.log;
    const table = await change(replica, ...changes);
    const offsets = [];
    const content = await readSetAside(
      replica.fixture.fileSystem,
      await setAside(replica),
      (frames) => {
        for (const { baseOffset, span } of frames)
          offsets.push(...rangeOf(baseOffset, baseOffset + span));
      },
    );
    const [fromOffset, toOffset] = lost
      ? [table.startOffset(lost[0]), table.endOffset(lost[1] - 1)]
      : [0, 0];
    expect(offsets).toEqual([...rangeOf(0, fromOffset), ...rangeOf(toOffset, nextOffset)]);
    expect(content.holes).toEqual(lost ? [{ fromOffset, toOffset }] : []);
    expect(content.problems).toHaveLength(problemCount);
  });
});

it("an erasure removes records from blocks, and leaves the segments compressed", async () => {
  const replica = await open();
  const found = async () => {
    const opened = await Promise.all(replica.files.map(({ bytes }) => plainSegmentBytes(bytes)));
    return opened.filter((bytes) => Buffer.from(bytes).includes("event 123;")).length;
  };
  expect(await found()).toBe(1);
  const before = await readKeyed(replica.log);
  await replica.append([[["k123", null, "erase"]]]);
  const { store, fileSystem } = replica.fixture;
  const [eraser, { nextOffset }] = [store.openEraser(group), replica.log];
  await eraser.seal(nextOffset);
  const request = {
    ...eagerRequest(fileSystem, nextOffset),
    pace: FULL_PACE,
    policy: { mergeSpanMs: 0 },
  };
  expect(await eraser.filter(request, nextOffset - 1)).toBe(true);
  await eraser.confirm(eraser.filteredOffset);
  expect([eraser.erasedOffset, await found()]).toEqual([nextOffset, 0]);
  await replica.restart();
  expect(isCompressed(replica.log).slice(0, 3)).toEqual([true, true, true]);
  const left = before.filter(({ key }) => key !== "k123");
  expect((await readKeyed(replica.log)).slice(0, -1)).toEqual(left);
  expect([await scrub(replica), await problemsOf(replica)]).toEqual([[], []]);
});

describe("a copy", () => {
  const adopt = (copy) => copy.adopt({ logStartOffset: 0, alongWith: [] });

  it("takes compressed segments as they are, and needs room only for them", async () => {
    const { log } = await open();
    const { leftBytes } = await log.copySource.offer(0);
    expect(leftBytes).toBe(log.storedBytes - 4 * 64);
    const target = await StoreFixture.open();
    await target.store.copies.fill(COPIED, (copy) => pullFrom(log, copy).then(() => adopt(copy)));
    const copied = (await target.restart()).store.view(group);
    const sameFile = (info) => ({ ...info, identity: 0, generation: 0 });
    expect(copied.segments().map(sameFile)).toEqual(log.segments().map(sameFile));
    expect(await describeFrames(copied)).toEqual(await describeFrames(log));
    expect(await copied.findByTimestamp(900, 1e9)).toEqual({ offset: 900, timestampMs: 900 });
  });

  it.each([9_000, -30])(
    "refuses a file that is damaged at %i, and goes on with frames",
    async (position) => {
      const [damaged, intact] = [await open(), await open()];
      damaged.flip(2, position);
      const target = await StoreFixture.open();
      await target.store.copies.fill(COPIED, async (copy) => {
        await expect(pullFrom(damaged.log, copy)).rejects.toMatchObject({ code: "CORRUPT_BATCH" });
        expect(copy.nextIndex).toBe(intact.log.segments()[2].baseIndex);
        await pullFrom(intact.log, copy, undefined, true);
        await adopt(copy);
      });
      const copied = target.store.view(group);
      expect(isCompressed(copied)).toEqual([true, true, false, false]);
      expect(await describeFrames(copied)).toEqual(await describeFrames(intact.log));
      expect(
        [...target.fileSystem.files().keys()].filter((path) => path.endsWith(".seg")),
      ).toHaveLength(4);
    },
  );
});

it("a restore from batches fits on a disk that is too small for the plain log", async () => {
  const { log } = await EventLog.open();
  const target = await StoreFixture.open({ diskReserveBytes: 1_000 });
  target.fileSystem.capacityBytes = log.sizeBytes / 2 + 3 * 16_384;
  async function* runs() {
    for (let fromOffset = 0; fromOffset < log.nextOffset;) {
      const read = await log.readBatches({ fromOffset, endOffset: Infinity, maxBytes: 20_000 });
      yield { batches: read.batches, closedMs: 1 };
      fromOffset = read.nextOffset;
    }
  }
  const source = {
    startOffset: 0,
    endOffset: log.nextOffset,
    sizeBytes: log.sizeBytes,
    runs: runs(),
    segment: { segmentBytes: 50_000, segmentMs: Infinity, smallSegmentMs: 0 },
    isCompressed: true,
    tombstonesRemovedBelow: 0,
    stateAt: () => ({ type: "put", key: "state", value: Uint8Array.of(1) }),
  };
  await target.store.copies.fill(COPIED, (copy) => fillWithBatches(copy, source));
  const restored = (await target.restart()).store.view(group);
  expect(await readKeyed(restored)).toEqual(await readKeyed(log));
  expect(isCompressed(restored)).not.toContain(false);
});

describe("a log that was set aside", () => {
  it.each([false, true])("is restored in compressed form (quiet: %s)", async (isQuiet) => {
    const replica = await open();
    if (isQuiet) {
      replica.log.segmentMs = 0;
      replica.log.closeIfDue();
      await replica.fixture.store.checkpoint();
      await replica.compress();
    }
    const frames = await describeFrames(replica.log);
    const found = await setAside(replica);
    const { store, fileSystem } = replica.fixture;
    await store.copies.fill(COPIED, (copy) => restoreSetAside(fileSystem, found, copy));
    await replica.restart();
    expect(isCompressed(replica.log)).toEqual([true, true, true, isQuiet]);
    expect(await describeFrames(replica.log)).toEqual(frames);
  });

  it("is complete although a segment was being compressed", async () => {
    const replica = await EventLog.open();
    const { store, fileSystem } = replica.fixture;
    const { lastIndex } = replica.log;
    let [stepCount, found] = [0, undefined];
    const admit = async () => {
      if (++stepCount === 2) found = await setAside(replica);
    };
    replica.log.compressionDelayMs = 0;
    const sizes = () => ({ blockBytes: 70_000, syncBytes: 1 });
    await store.compressor.sweep(() => ({ sizes, admit }));
    expect(replica.files).toHaveLength(5);
    expect(await readSetAside(fileSystem, found)).toMatchObject({ lastIndex, problems: [] });
  });

  it.each([9_000, -2_000])("names a segment that is damaged at %i", async (position) => {
    const replica = await open();
    const found = await setAside(replica);
    replica.flip(0, position);
    const { problems } = await readSetAside(replica.fixture.fileSystem, found);
    expect(problems[0].path).toBe(replica.files[0].path);
  });
});
