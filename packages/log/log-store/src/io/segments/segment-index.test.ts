// The work of look-ups is measured by the bytes that they read.
import { silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, test } from "vitest";
import { decodeIndexFile, encodeIndexBlock } from "../../core/index-file.ts";
import { type SearchKey, SparseIndex } from "../../core/sparse-index.ts";
import { FileSystemError } from "../../ports/file-system.ts";
import { dataFrame } from "../../testing/frames.ts";
import { MemoryFileSystem } from "../../testing/memory-file-system.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";
import { Segment } from "./segment.ts";
import { createStoreDependencies } from "../store-dependencies.ts";

const FRAME_COUNT = 3000;
/** Frame n has the index n + 1, the offsets 2n and 2n + 1, and the time n. */
const FRAMES = Array.from({ length: FRAME_COUNT }, (_, n) =>
  dataFrame({ term: 1, index: n + 1, baseOffset: 2 * n }, Uint8Array.of(1), [n, n]),
);
const FRAME_BYTES = FRAMES[0].byteLength;
/** A page of 256 rows, with the headers of the blocks in it. */
const PAGE_BYTES_MAX = 6500;

/** The dependencies of a store that has just started. Every second frame gets a row. */
function start(fileSystem: MemoryFileSystem, options = {}) {
  const time = new ManualTime();
  const read = { idx: 0, seg: 0, calls: 0 };
  const open = fileSystem.open.bind(fileSystem);
  fileSystem.open = async (path, mode) => {
    const handle = await open(path, mode);
    const readBytes = handle.read.bind(handle);
    handle.read = (target, position) => {
      read[path.slice(-3)] += target.length;
      read.calls++;
      return readBytes(target, position);
    };
    return handle;
  };
  const ports = { fileSystem, clock: time, logger: silentLogger };
  const sizes = { indexIntervalBytes: FRAME_BYTES + 1, indexLagBytes: 1000, ...options };
  const { resources } = createStoreDependencies({ ...ports, ...sizes });
  const context = { ...resources, group: 1, replicaEpoch: 1, directory: "/log" };
  const measure = async (work: () => Promise<unknown>) => {
    Object.assign(read, { idx: 0, seg: 0, calls: 0 });
    await work();
    return { ...read };
  };
  return { fileSystem, time, context, measure, cache: resources.indexes };
}

/** A segment whose index file has a block for each 500 frames. */
async function write(isSealed: boolean) {
  const fileSystem = new MemoryFileSystem();
  await fileSystem.makeDirectory("/log");
  const store = start(fileSystem);
  const segment = await Segment.create(store.context, { index: 1, offset: 0, createdMs: 0 });
  for (let at = 0; at < FRAME_COUNT; at += 500) {
    await segment.stage(FRAMES.slice(at, at + 500), "cached");
    segment.extend(FRAMES.slice(at, at + 500));
    await segment.persistIndex();
  }
  if (isSealed) await segment.seal();
  return withSegment(store, segment);
}

function withSegment(store: ReturnType<typeof start>, segment: Segment) {
  const { fileSystem } = store;
  const file = () => fileSystem.files().get(segment.indexPath) ?? new Uint8Array(0);
  /** The number of the frame at which a scan begins. */
  const firstFrame = async (key: SearchKey, of = segment) => {
    let found = -1;
    await of.scanFrom(key, { blockBytes: 1024, isLookup: true }, (frame) => {
      found = frame.index - 1;
      return false;
    });
    return found;
  };
  return {
    ...store,
    segment,
    file,
    firstFrame,
    rows: () => decodeIndexFile(segment.info, file()).rows,
    lookUp: (n: number, of = segment) =>
      store.measure(async () => {
        expect(await firstFrame({ by: "offset", offset: 2 * n }, of)).toBe(n - (n % 2));
      }),
    flip: (at: number) => fileSystem.damage(segment.indexPath, at, Uint8Array.of(file()[at] ^ 4)),
    restart: (options = {}) => {
      const next = start(fileSystem.afterKill(), options);
      return withSegment(next, new Segment(next.context, segment.info));
    },
  };
}

type Written = ReturnType<typeof withSegment>;

const [SEALED, OPEN] = [await write(true), await write(false)];

describe("a look-up in a sealed segment", () => {
  test("reads the index file once, then one page, and nothing for a recent page", async () => {
    const { lookUp, file } = SEALED.restart();
    expect((await lookUp(10)).idx).toBeLessThan(file().length + PAGE_BYTES_MAX);
    const other = await lookUp(2000);
    expect(other.idx).toBeLessThan(PAGE_BYTES_MAX);
    expect(other).toMatchObject({ calls: 2, seg: 2 * FRAME_BYTES });
    expect(await lookUp(2002)).toMatchObject({ calls: 1, idx: 0 });
  });

  test("shares the first reading with concurrent ones", async () => {
    const { measure, firstFrame, file } = SEALED.restart();
    const { idx } = await measure(() =>
      Promise.all([1, 1000, 2000].map((index) => firstFrame({ by: "index", index }))),
    );
    expect(idx).toBeLessThan(file().length + 3 * PAGE_BYTES_MAX);
  });

  test("finds its row by index and time, also at the ends of pages", async () => {
    const { firstFrame } = SEALED.restart();
    for (const n of [0, 511, 512, 513, 1024, FRAME_COUNT - 1]) {
      expect(await firstFrame({ by: "index", index: n + 1 })).toBe(n - (n % 2));
      expect(await firstFrame({ by: "timestamp", timestampMs: n })).toBe(n - (n % 2));
    }
  });

  test("ends a long read between two frames, also in another page", async () => {
    const { segment, measure } = SEALED.restart();
    const reading = { blockBytes: 600 * FRAME_BYTES + 7 };
    const { seg } = await measure(() =>
      segment.scanFrom({ by: "index", index: 501 }, reading, () => false),
    );
    expect(seg).toBe(600 * FRAME_BYTES);
  });
});

describe("the cache", () => {
  test("stays below its limit, and keeps 300 directories while pages come and go", async () => {
    const indexCacheBytes = 400_000;
    const { segment, context, cache, lookUp } = SEALED.restart({ indexCacheBytes });
    const segments = Array.from({ length: 300 }, () => new Segment(context, segment.info));
    for (const each of segments) await lookUp(0, each);
    for (const each of segments) expect((await lookUp(0, each)).idx).toBeLessThan(PAGE_BYTES_MAX);
    for (const _ of segments) await lookUp(0, new Segment(context, segment.info));
    expect(cache.usedBytes).toBeLessThanOrEqual(indexCacheBytes);
    expect(cache.usedBytes).toBeGreaterThan(indexCacheBytes * 0.9);
  });

  test("gives up unused pages soon, and directories after a day", async () => {
    const { time, cache, lookUp } = SEALED.restart();
    await lookUp(0);
    await lookUp(2000);
    time.advance(10_000);
    await lookUp(2000);
    time.advance(10_000);
    cache.evictUnused(15_000);
    expect((await lookUp(2000)).idx).toBe(0);
    expect((await lookUp(0)).idx).toSatisfy((bytes) => bytes > 0 && bytes < PAGE_BYTES_MAX);
    time.advance(24 * 3_600_000);
    cache.evictUnused(15_000);
    expect(cache.usedBytes).toBe(0);
  });

  test("is swept by the store", async () => {
    const before = await StoreFixture.open({ segmentBytes: 1000 });
    const group = await before.group(1);
    await before.appendData(group, 6);
    await before.store.close();
    const { store, fileSystem, time } = await before.restart();
    const callsOfRead = async () => {
      const { callCount } = fileSystem;
      await store.view(group).fetchFrames(1, 2, 1);
      return fileSystem.callCount - callCount;
    };
    await callsOfRead();
    expect(await callsOfRead()).toBe(1);
    await time.advanceAsync(30_000);
    expect(await callsOfRead()).toBe(2);
  });
});

const FAULTS: [string, (written: Written) => unknown][] = [
  ["is missing", ({ fileSystem, segment }) => fileSystem.remove(segment.indexPath)],
  ["has a bad first header", ({ flip }) => flip(7)],
  ["has a bad row", ({ flip }) => flip(36 + 24 * 5 + 7)],
  ["has a bad last row", ({ flip, file }) => flip(file().length - 1)],
  ["ends in a block", (written) => truncate(written, 10_000)],
  ["ends behind a block", (written) => truncate(written, 36 + 250 * 24)],
];

function truncate({ context, segment }: Written, sizeBytes: number): Promise<void> {
  return context.handles.write(segment.indexPath, (handle) => handle.truncate(sizeBytes));
}

describe.each([
  ["a sealed", true],
  ["an open", false],
])("the index file of %s segment", (_, isSealed) => {
  test.each(FAULTS)("that %s is written again by a look-up", async (_fault, damage) => {
    const written = (isSealed ? SEALED : OPEN).restart();
    const rows = written.rows();
    await damage(written);
    const second = written.restart();
    await second.lookUp(2500);
    expect(second.rows()).toEqual(rows);
    expect((await second.restart().lookUp(2500)).seg).toBe(2 * FRAME_BYTES);
  });

  test.each(FAULTS)("that %s is written again by a check", async (_fault, damage) => {
    for (const isInUse of [true, false]) {
      const written = (isSealed ? SEALED : OPEN).restart();
      const rows = written.rows();
      if (isInUse) await written.lookUp(0);
      await damage(written);
      await written.segment.checkIndexFile();
      expect(written.rows()).toEqual(rows);
      await written.lookUp(2500);
    }
  });

  test("that is intact is only read by look-ups and checks, which keep nothing", async () => {
    const { fileSystem, segment, cache, lookUp, measure, file } = (
      isSealed ? SEALED : OPEN
    ).restart();
    const operations = new Set<string>();
    fileSystem.observer = ({ operation }) => void operations.add(operation);
    const check = () => measure(() => segment.checkIndexFile());
    expect(await check()).toMatchObject({ idx: file().length, seg: 0 });
    expect([cache.usedBytes, segment.isIndexLoaded]).toEqual([0, false]);
    await lookUp(0);
    await check();
    expect(operations).not.toContain("write");
  });

  test("with a valid checksum but a wrong row is replaced", async () => {
    const written = (isSealed ? SEALED : OPEN).restart();
    const { info, indexPath } = written.segment;
    const rows = written.rows();
    const wrong = new SparseIndex(1, 0);
    wrong.addFrame({ index: 1, baseOffset: 0 }, 64 + FRAME_BYTES, -1);
    await truncate(written, 0);
    const covered = { fromRow: 0, coveredBytes: info.sizeBytes, maxTimestamp: 0 };
    await written.context.handles.write(indexPath, (handle) =>
      handle.write([encodeIndexBlock(info, wrong, covered)], 0),
    );
    const second = written.restart();
    await second.lookUp(100);
    expect(second.rows()).toEqual(rows);
  });

  test.each(["ENOSPC", "EIO"])("that cannot be written (%s) needs one scan", async (code) => {
    const written = (isSealed ? SEALED : OPEN).restart();
    await written.fileSystem.remove(written.segment.indexPath);
    const { fileSystem, lookUp, time, cache, segment, rows } = written.restart();
    fileSystem.observer = ({ operation, path }) => {
      if (operation === "write") throw new FileSystemError(code, operation, path);
    };
    await lookUp(0);
    time.advance(60_000);
    cache.evictUnused(15_000);
    expect((await lookUp(2000)).seg).toBe(2 * FRAME_BYTES);
    fileSystem.observer = undefined;
    await segment.checkIndexFile();
    expect(rows()).toHaveLength(FRAME_COUNT / 2);
  });
});

test("damage that appears after the first use is noticed in the page", async () => {
  const { lookUp, flip, rows, firstFrame } = SEALED.restart();
  await lookUp(0);
  // The frames cannot tell that the time of a row is wrong. This one belongs to frame 2,000.
  flip(36 * 5 + 24 * 1000 + 22);
  expect(await firstFrame({ by: "timestamp", timestampMs: 2000 })).toBe(2000);
  expect(rows()).toHaveLength(FRAME_COUNT / 2);
});

test("an index file that the disk cannot read is written again", async () => {
  const { fileSystem, lookUp, segment, restart } = SEALED.restart();
  fileSystem.observer = ({ operation, path }) => {
    if (path !== segment.indexPath) return;
    if (operation === "read") throw new FileSystemError("EIO", operation, path);
    if (operation === "truncate") fileSystem.observer = undefined;
  };
  await lookUp(2000);
  expect(fileSystem.observer).toBeUndefined();
  expect((await restart().lookUp(2000)).seg).toBe(2 * FRAME_BYTES);
});

test("a segment that is removed while its index is rebuilt leaves no file", async () => {
  for (let callCount = 1, isDone = false; !isDone; callCount++) {
    const written = SEALED.restart();
    await written.fileSystem.remove(written.segment.indexPath);
    const { fileSystem, segment, context } = written.restart();
    let removal: Promise<void> | undefined;
    let calls = 0;
    fileSystem.observer = async () => {
      if (++calls !== callCount) return;
      removal = segment.remove();
      await new Promise(setImmediate);
    };
    await Promise.allSettled([segment.checkIndexFile()]);
    await removal;
    isDone = removal === undefined;
    if (!isDone) expect([fileSystem.files().size, context.handles.openCount]).toEqual([0, 0]);
  }
});

test("a cut replaces the pages and the file", async () => {
  const { segment, lookUp, rows, restart } = SEALED.restart();
  await lookUp(1000);
  await segment.cut(1002, segment.info.sizeBytes);
  const [range] = await segment.rangesOf([2000]);
  expect(range).toMatchObject({ endPosition: segment.info.sizeBytes, endOffset: 2002 });
  // Before the file is written again, its blocks below the cut still count.
  expect((await restart().lookUp(0)).seg).toBe(3 * FRAME_BYTES);
  await segment.persistIndex();
  expect(rows()).toHaveLength(501);
  expect(segment.isIndexLoaded).toBe(false);
});

describe("the ranges of ascending offsets", () => {
  const rangeOf = (n: number) => ({
    position: 64 + n * FRAME_BYTES,
    endPosition: 64 + (n + 2) * FRAME_BYTES,
    firstIndex: n + 1,
    endIndex: n + 3,
    baseOffset: 2 * n,
    endOffset: 2 * n + 4,
  });

  test.each([true, false])("go from row to row, once each (sealed: %s)", async (isSealed) => {
    const { segment } = (isSealed ? SEALED : OPEN).restart();
    const ranges = await segment.rangesOf([-1, 0, 3, 4, 1023, 1024, 5999, 6000]);
    expect(ranges).toEqual([0, 2, 510, 512, 2998].map(rangeOf));
  });

  test("take one read for adjacent pages, and none for the pages between others", async () => {
    const { segment, measure, lookUp } = SEALED.restart();
    await lookUp(0);
    const { calls, idx } = await measure(() => segment.rangesOf([1100, 1200, 2100, 3100, 5500]));
    expect(calls).toBe(2);
    expect(idx).toBeLessThan(4 * PAGE_BYTES_MAX);
  });
});
