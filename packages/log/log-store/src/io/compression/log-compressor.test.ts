import { SeededRandom } from "@stratalog/base";
import { blockCodec, splitBatches } from "@stratalog/record-batch";
import { beforeAll, describe, expect, it } from "vitest";
import { compressLog } from "../../testing/compress-log.ts";
import { describeFrames } from "../../testing/copy-crash-run.ts";
import { EVENT_GROUP, EventLog } from "../../testing/event-log.ts";
import { keyedRecords, readKeyed } from "../../testing/keyed-log.ts";
import { plainSegmentBytes } from "../../testing/plain-segment.ts";
import { FULL_PACE } from "../segments/new-files.ts";

const original = await EventLog.open();
const isCompressed = ({ log }) =>
  log.segments().map(({ storedBytes }) => storedBytes !== undefined);
const sweep = ({ fixture }, pace = FULL_PACE) => fixture.store.compressor.sweep(() => pace);
const hex = (bytes) => Buffer.from(bytes).toString("hex");

describe("a compressed log", () => {
  let plain: EventLog;
  let compressed: EventLog;
  beforeAll(async () => {
    plain = await original.copy();
    compressed = await (await (await original.copy()).compress()).restart();
  });

  it("has small files in place of its closed segments, and keeps its plain size", async () => {
    expect(isCompressed(compressed)).toEqual([true, true, true, false]);
    expect(compressed.files).toHaveLength(4);
    const { sizeBytes, storedBytes } = compressed.log;
    expect(sizeBytes).toBe(plain.log.sizeBytes);
    expect(storedBytes).toBe(compressed.files.reduce((sum, { bytes }) => sum + bytes.length, 0));
    for (const [at, { bytes }] of compressed.files.slice(0, 3).entries()) {
      expect(bytes.length).toBeLessThan(plain.files[at].bytes.length / 4);
      const opened = await plainSegmentBytes(bytes);
      expect(Buffer.compare(opened.subarray(64), plain.files[at].bytes.subarray(64))).toBe(0);
    }
  });

  it("gives Raft, reads of records and searches by time what the plain one does", async () => {
    const answers = async ({ log }) => {
      log.buildPieces();
      const offsets = [0, 3, 500, 790, 1_000, 1_176, 1_177, 1_900];
      const inflate = (batch) => Promise.resolve(batch);
      const { records } = await log.readRecords({ offsets, maxBytes: 1e6, inflate });
      const times = offsets.map((timeMs) => log.findByTimestamp(timeMs, log.nextOffset));
      return [await describeFrames(log), records, await Promise.all(times)];
    };
    expect(await answers(compressed)).toEqual(await answers(plain));
  });

  it("gives the same batches for any range, whether or not the reader takes blocks", async () => {
    // Each block is one segment of zstd, whose content size less 256 is in two bytes.
    const zstd = (block) => blockCodec.decompress(block, 256 + block[5] + 256 * block[6]);
    const random = new SeededRandom(3);
    let blockCount = 0;
    const readAll = async ({ log }, request) => {
      const batches = [];
      for (let { fromOffset } = request; ;) {
        const read = await log.readBatches({ ...request, fromOffset });
        const blocks = read.compressed?.blocks ?? [];
        const opened = blocks.map((block) => zstd(block));
        const some = splitBatches([...read.batches, ...opened]);
        if (some.length === 0) return batches;
        expect(read.bytes).toBe(some.reduce((sum, { length }) => sum + length, 0));
        expect(read.nextOffset).toBe(keyedRecords(some.at(-1)).at(-1).offset + 1);
        if (read.bytes > request.maxBytes) expect(blocks.length || some.length).toBe(1);
        if (blocks.length > 0) {
          expect(read.compressed.batchCount).toBe(some.length);
          expect(read.nextOffset).toBeLessThanOrEqual(request.compressedBelow);
        }
        blockCount += blocks.length;
        batches.push(...some.map(hex));
        fromOffset = read.nextOffset;
        read.release?.();
      }
    };
    for (let round = 0; round < 40; round++) {
      const fromOffset = random.below(plain.log.nextOffset);
      const maxBytes = [1, 3_000, 70_000, 1 << 20][round % 4];
      const request = {
        fromOffset,
        endOffset: fromOffset + random.below(maxBytes === 1 ? 50 : 2_000),
        maxBytes,
        mayJoin: random.below(2) === 0,
        readerChecks: random.below(2) === 0,
        compressedBelow: [undefined, Infinity, fromOffset + 600][round % 3],
      };
      expect(await readAll(compressed, request)).toEqual(await readAll(plain, request));
    }
    expect(blockCount).toBeGreaterThan(10);
  });
});

describe("a closed segment", () => {
  it("waits for the delay, and for ever without one", async () => {
    const replica = await original.copy();
    const { log, fixture } = replica;
    expect([await sweep(replica), log.compressionBacklogBytes]).toEqual([false, 0]);
    log.compressionDelayMs = 600_000;
    const closedBytes = log.sizeBytes - log.segments().at(-1).sizeBytes;
    expect([await sweep(replica), log.compressionBacklogBytes]).toEqual([false, closedBytes]);
    await fixture.time.advanceAsync(600_000);
    while (await sweep(replica));
    expect(log.compressionBacklogBytes).toBe(0);
    expect(fixture.store.compressor.counts).toMatchObject({ plainBytes: closedBytes, failures: 0 });
  });

  it("waits until all its entries are applied", async () => {
    const replica = await original.copy();
    replica.log.appliedIndex = replica.log.segments()[1].lastIndex - 1;
    expect(isCompressed(await replica.compress())).toEqual([true, false, false, false]);
  });

  it("stays plain if it barely shrinks, and is not tried again after a restart", async () => {
    const replica = await EventLog.open({ segmentBytes: 20_000 }, 0);
    const random = new SeededRandom(1);
    const noise = () =>
      String.fromCharCode(...Array.from({ length: 3_000 }, () => random.below(128)));
    await replica.append(Array.from({ length: 8 }, () => [["key", noise()]]));
    await (await (await replica.restart()).compress()).restart();
    replica.log.compressionDelayMs = 0;
    expect(isCompressed(replica)).toEqual([false, false]);
    expect([replica.files.length, replica.log.compressionBacklogBytes]).toEqual([2, 0]);
  });

  it("makes way for an erasure or a repair, and leaves no file", async () => {
    const replica = await original.copy();
    const repairer = replica.fixture.store.repairers.of(EVENT_GROUP);
    let repairing: Promise<unknown> | undefined;
    const admit = async () => void (repairing ??= repairer.repair({ sources: [] }));
    await compressLog(replica.fixture.store, replica.log, { ...FULL_PACE, admit });
    await repairing;
    expect([isCompressed(replica), replica.files.length]).toEqual([Array(4).fill(false), 4]);
    expect(isCompressed(await replica.compress())).toEqual([true, true, true, false]);
  });

  it("stays plain while it is damaged, and its damage is reported", async () => {
    const replica = await original.copy();
    replica.flip(1, 5_000);
    expect(isCompressed(await replica.compress())).toEqual([true, false, true, false]);
    expect(replica.fixture.store.repairers.of(EVENT_GROUP).holes).toHaveLength(1);
    expect(replica.log.compressionPause).toBe("damaged");
  });

  it("stays plain if the new file does not read back", async () => {
    const replica = await original.copy();
    const { fileSystem, store } = replica.fixture;
    fileSystem.observer = ({ operation, path }) => {
      if (operation !== "open" || !/-\d+\.idx$/.test(path)) return;
      fileSystem.damage(path.replace(/idx$/, "seg"), 500, Uint8Array.of(1, 2, 3));
    };
    expect(isCompressed(await replica.compress())).not.toContain(true);
    expect([store.compressor.counts.failures, replica.files.length]).toEqual([3, 4]);
    expect(replica.log.compressionPause).toBe("failed");
  });

  it("can be read while it is replaced", async () => {
    const replica = await original.copy();
    const expected = await readKeyed(replica.log);
    const [records] = await Promise.all([readKeyed(replica.log), replica.compress()]);
    expect(records).toEqual(expected);
  });
});

describe("a low disk", () => {
  const RESERVE_BYTES = 1_600_000;
  const UNTOUCHED_BYTES = RESERVE_BYTES / 16;

  async function open(options = {}) {
    const replica = await EventLog.open({ diskReserveBytes: RESERVE_BYTES, ...options });
    replica.log.compressionDelayMs = 600_000;
    return replica;
  }

  async function leaveFree({ fixture: { fileSystem, store } }: EventLog, freeBytes: number) {
    fileSystem.capacityBytes = 1e9;
    fileSystem.capacityBytes += freeBytes - (await fileSystem.space("/data")).freeBytes;
    await store.checkFreeSpace();
  }

  it("is compressed without the delay and from the reserve, except where that is off", async () => {
    const replica = await open();
    await leaveFree(replica, UNTOUCHED_BYTES + 55_000);
    replica.log.compressionDelayMs = undefined;
    expect(await sweep(replica)).toBe(false);
    replica.log.compressionDelayMs = 600_000;
    while (await sweep(replica));
    expect(isCompressed(replica)).toEqual([true, true, true, true]);
    expect(replica.files).toHaveLength(4);
  });

  it("removes the plain files before their compressed ones have used up the room", async () => {
    const replica = await open();
    await leaveFree(replica, UNTOUCHED_BYTES + 55_000);
    while (await sweep(replica));
    expect(replica.fixture.store.compressor.counts.failures).toBe(0);
  });

  it("keeps a small segment open until producers are about to be refused", async () => {
    const replica = await open();
    await leaveFree(replica, 1.6 * RESERVE_BYTES);
    while (await sweep(replica));
    expect(isCompressed(replica)).toEqual([true, true, true, false]);
  });

  it("leaves votes and checkpoints their room, and goes on as soon as it has more", async () => {
    const replica = await open({ segmentBytes: 1e6 });
    const { log, fixture } = replica;
    await leaveFree(replica, UNTOUCHED_BYTES + 20_000);
    while (await sweep(replica));
    expect([isCompressed(replica), log.compressionPause]).toEqual([[false], "disk-full"]);
    expect([fixture.store.compressor.counts.failures, replica.files.length]).toEqual([1, 1]);
    await leaveFree(replica, UNTOUCHED_BYTES + 200_000);
    while (await sweep(replica));
    expect([isCompressed(replica), log.compressionPause]).toEqual([[true], undefined]);
  });

  it("holds producers back while a large segment still has room to be compressed", async () => {
    const replica = await open({ segmentBytes: 1e6 });
    const { store } = replica.fixture;
    await leaveFree(replica, RESERVE_BYTES + 300_000);
    expect([store.isOverloaded, store.stats().isDiskFull]).toEqual([true, false]);
    while (await sweep(replica));
    await store.checkFreeSpace();
    expect(store.isOverloaded).toBe(false);
  });

  it.each([
    ["the topic stays plain", ({ log }) => (log.compressionDelayMs = undefined)],
    ["the replica is damaged", ({ log }) => log.markDamaged("a test")],
    ["nothing gets applied", ({ log }) => (log.appliedIndex = 0)],
  ])("holds no records back for compression when %s", async (_, change) => {
    const replica = await open({ segmentBytes: 1e6 });
    const { store, time } = replica.fixture;
    await leaveFree(replica, RESERVE_BYTES + 300_000);
    expect(store.takesRecords("missed")).toBe(false);
    change(replica);
    while (await sweep(replica));
    await time.advanceAsync(10_000);
    await store.checkFreeSpace();
    expect([store.takesRecords("missed"), store.isOverloaded]).toEqual([true, false]);
  });
});
