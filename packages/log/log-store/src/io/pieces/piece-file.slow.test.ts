import { groupNumber, present, SeededRandom } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import {
  batchTasks,
  compressBatch,
  patchLogAppendTime,
  sparseBatchesOf,
} from "@stratalog/record-batch";
import { expect, it } from "vitest";
import { createFrame } from "../../core/frame-codec.ts";
import { PIECE_HEADER_BYTES, PieceTable } from "../../core/piece-table.ts";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { FileSystemError } from "../../ports/file-system.ts";
import { nextPlace } from "../../testing/frames.ts";
import {
  EAGER_POLICY,
  eagerRequest,
  keyedFrame,
  keyedRecords,
  readKeyed,
} from "../../testing/keyed-log.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";
import { inspectLogs } from "../recovery/log-inspector.ts";

const group = groupNumber(1);
const OPTIONS = { walFileBytes: 2 ** 20, segmentBytes: 250_000 };
/** Records of a large batch, which has about 100 KB. */
const LARGE = 1_000;
const EVENT_BYTES_MAX = 10 * 1024;
const inflate = (batch: Uint8Array) => batchTasks.recode(batch, Infinity);

/** A log that is only on the disk, and that counts the bytes read from it. */
class ColdLog {
  fixture: StoreFixture;
  readBytes = 0;

  private constructor(fixture: StoreFixture) {
    this.fixture = fixture;
  }

  /** Each batch is a number of records, or the form of a large one. */
  static async of(...batches: (number | string)[]): Promise<ColdLog> {
    const cold = new ColdLog(await StoreFixture.open(OPTIONS));
    await cold.fixture.group(group);
    for (const batch of batches) await cold.append(batch);
    return cold.restart();
  }

  get log() {
    return this.fixture.store.view(group);
  }

  async append(batch: number | string, term = 1): Promise<void> {
    const place = nextPlace(this.log, term);
    const random = new SeededRandom(place.index + term);
    const span = typeof batch === "number" ? batch : LARGE;
    const updates = Array.from({ length: span }, (_, at) => {
      const offset = place.baseOffset + at;
      const value = Array.from({ length: 8 }, () => random.below(2 ** 32)).join();
      const isHuge = batch === "huge" && at % 400 === 1;
      // Compaction removes single records, and the first and last ones of a batch.
      const isHot = at % 3 === 0 || at < 50 || at > 900;
      return [isHot ? "hot" : `k${offset}`, isHuge ? value.repeat(300) : value] as const;
    });
    let { payload } = keyedFrame(place, updates);
    if (batch === "stamped") patchLogAppendTime(payload, 1_700_000_000_000);
    if (batch === "gzip") payload = await compressBatch(payload, batch);
    const frames = [createFrame({ kind: "data", ...place, span, payload })];
    await this.fixture.write([{ group, frames, hardState: { term, vote: 0, commit: 0 } }]);
  }

  async restart(): Promise<ColdLog> {
    const hardState = { ...this.log.hardState, commit: this.log.lastIndex };
    await this.fixture.write([{ group, frames: [], hardState }]);
    await this.fixture.store.close();
    const disk = this.fixture.disk();
    const open = disk.fileSystem.open.bind(disk.fileSystem);
    disk.fileSystem.open = async (...call) => {
      const file = await open(...call);
      const read = file.read.bind(file);
      file.read = (target, position) => {
        this.readBytes += target.length;
        return read(target, position);
      };
      return file;
    };
    this.fixture = await StoreFixture.open(OPTIONS, disk);
    this.log.appliedIndex = this.log.lastIndex;
    await this.fixture.store.checkpoint();
    return this;
  }

  /** Returns the bytes that the build has read. The disk in memory needs no turn of the event loop. */
  async build(): Promise<number> {
    this.readBytes = 0;
    this.log.buildPieces();
    await new Promise(setImmediate);
    return this.readBytes;
  }

  files(ending: string): [path: string, bytes: Uint8Array][] {
    const all = [...this.fixture.fileSystem.files()];
    return all.filter(([path]) => path.endsWith(ending)).toSorted(([a], [b]) => (a < b ? -1 : 1));
  }

  flip([path, bytes]: [string, Uint8Array], position: number): void {
    this.fixture.fileSystem.damage(path, position, Uint8Array.of(bytes[position] ^ 1));
  }

  async read(offsets: readonly number[]) {
    const records = [];
    for (let count = 0; count < offsets.length;) {
      const rest = offsets.slice(count);
      const read = await this.log.readRecords({ offsets: rest, maxBytes: Infinity, inflate });
      records.push(...read.records);
      count += read.count;
    }
    return records.flatMap((record) => sparseBatchesOf([record]).flatMap(keyedRecords));
  }

  /** The most bytes that a read of one record takes, among records all over the log. */
  async eventBytes(): Promise<number> {
    let most = 0;
    for (let offset = this.log.logStartOffset; offset < this.log.nextOffset; offset += 331) {
      this.readBytes = 0;
      await this.read([offset]);
      most = Math.max(most, this.readBytes);
    }
    return most;
  }

  async expectReplay(steps = [1, 97, 433]): Promise<void> {
    const all = await readKeyed(this.log);
    for (const step of steps) {
      const length = Math.ceil(this.log.nextOffset / step);
      const offsets = Array.from({ length }, (_, at) => at * step);
      const wanted = JSON.stringify(all.filter(({ offset }) => offset % step === 0));
      expect(JSON.stringify(await this.read(offsets))).toBe(wanted);
      expect(JSON.stringify((await this.read(offsets.toReversed())).toReversed())).toBe(wanted);
    }
  }

  async problems() {
    const options = { ...this.fixture.disk(), directory: FIXTURE_DIRECTORY };
    return (await inspectLogs(options)).problems;
  }
}

it("reads at most 10 KiB for a small event of a large batch, also after a restart", async () => {
  const cold = await ColdLog.of(LARGE, 3, LARGE, "stamped", 2 * LARGE, 10 * LARGE);
  expect(await cold.eventBytes()).toBeGreaterThan(900_000);
  await cold.build();
  await cold.restart();
  expect(await cold.eventBytes()).toBeLessThanOrEqual(EVENT_BYTES_MAX);
  cold.readBytes = 0;
  expect(await cold.read([5_100, 9_000, 14_000])).toHaveLength(3);
  expect(cold.readBytes).toBeLessThanOrEqual(3 * EVENT_BYTES_MAX);
  // Only the headers are read again.
  expect(await cold.build()).toBeLessThan(100);
});

it("does not read a huge record for the small one before it", async () => {
  const cold = await ColdLog.of("huge");
  await cold.build();
  cold.readBytes = 0;
  await cold.read([400]);
  expect(cold.readBytes).toBeLessThanOrEqual(EVENT_BYTES_MAX);
});

it("gives what a filtered replay has, before and after compaction", async () => {
  const cold = await ColdLog.of(3, LARGE, 2, 1, "stamped", "gzip", "huge", 4, LARGE, 1);
  await cold.build();
  await cold.expectReplay();
  const before = cold.files(".pcs").map(([path]) => path);
  const cleaner = cold.fixture.store.openCleaner(group);
  await cleaner.sealOverdue(EAGER_POLICY);
  await cleaner.clean(eagerRequest(cold.fixture.fileSystem, cold.log.nextOffset, 2 ** 20));
  await cleaner.persist();
  expect(cold.log.rewriteCount).toBeGreaterThan(0);
  expect(cold.files(".pcs").filter(([path]) => before.includes(path))).toEqual([]);
  await cold.expectReplay([97]);
  await cold.build();
  await cold.expectReplay();
  cold.readBytes = 0;
  expect(await cold.read([500, 1_002, 1_506])).toHaveLength(2);
  expect(cold.readBytes).toBeLessThanOrEqual(3 * EVENT_BYTES_MAX);
  expect(await cold.problems()).toEqual([]);
});

it("gives the same records with damaged, cut, foreign and missing tables, and builds them again", async () => {
  const random = new SeededRandom(testSeed());
  const cold = await ColdLog.of(LARGE, "stamped", LARGE, LARGE);
  await cold.build();
  const [[path, intact], [, foreign]] = cold.files(".pcs");
  const { fileSystem } = cold.fixture;
  const flip = () => cold.flip([path, intact], intact.length - 1 - random.below(300));
  const harms: (() => unknown)[] = [
    ...Array.from({ length: 10 }, () => flip),
    () => fileSystem.damage(path, 0, foreign),
    () => fileSystem.damage(path, 0, new Uint8Array(intact.length)),
    async () => (await fileSystem.open(path, "write")).truncate(intact.length - 1),
  ];
  for (const harm of harms) {
    await harm();
    await cold.expectReplay([433]);
    await cold.build();
    expect(await cold.eventBytes()).toBeLessThanOrEqual(EVENT_BYTES_MAX);
  }
  await fileSystem.remove(path);
  await cold.restart();
  await cold.expectReplay([433]);
  await cold.build();
  expect(cold.files(".pcs")[0]).toEqual([path, intact]);
});

it("goes on when the tables can be neither read nor written", async () => {
  const cold = await ColdLog.of(LARGE);
  cold.fixture.fileSystem.observer = ({ operation, path }) => {
    if (path.endsWith(".pcs")) throw new FileSystemError("EIO", operation, path);
  };
  await cold.build();
  await cold.expectReplay([433]);
  expect(cold.fixture.fatal).toEqual([]);
  cold.fixture.fileSystem.observer = undefined;
  await cold.build();
  expect(await cold.eventBytes()).toBeLessThanOrEqual(EVENT_BYTES_MAX);
});

it("writes a damaged table again after a scrub, without a reader", async () => {
  const cold = await ColdLog.of(LARGE, LARGE);
  await cold.build();
  const [file] = cold.files(".pcs");
  const intact = Uint8Array.from(file[1]);
  cold.flip(file, 400);
  expect(await cold.problems()).toEqual([]);
  expect(await cold.log.verifySegment(1, { admit: () => Promise.resolve() })).toBe("intact");
  await cold.build();
  const tablesOf = (bytes: Uint8Array) => bytes.subarray(PIECE_HEADER_BYTES);
  expect(tablesOf(cold.files(".pcs")[0][1])).toEqual(tablesOf(intact));
});

it.each(["before", "after"])(
  "finds damage from %s the build, and follows its repair",
  async (when) => {
    const [cold, peer] = [await ColdLog.of(LARGE, LARGE), await ColdLog.of(LARGE, LARGE)];
    if (when === "after") await cold.build();
    cold.flip(cold.files(".seg")[0], 1_000);
    await cold.build();
    const [repairer, lender] = [cold, peer].map(({ fixture }) => fixture.store.repairers.of(group));
    expect(repairer.holes).toEqual([]);
    const reading = cold.read([0, 1_500]);
    await new Promise(setImmediate);
    expect(repairer.holes).toMatchObject([{ fromOffset: 0, toOffset: LARGE }]);
    const source = { name: "a peer", fetch: (request) => lender.lend(request) };
    await repairer.repair({ sources: [source], isCompacted: false });
    expect(await reading).toEqual(await peer.read([0, 1_500]));
    await cold.fixture.store.checkpoint();
    await cold.build();
    expect(cold.files(".pcs").map(([path]) => path.slice(-6))).toEqual(["-1.pcs"]);
    expect(await cold.eventBytes()).toBeLessThanOrEqual(EVENT_BYTES_MAX);
  },
);

it("waits for a checkpoint, and follows truncation and retention", async () => {
  const cold = await ColdLog.of();
  for (let count = 0; count < 4; count++) await cold.append(LARGE);
  await cold.fixture.time.advanceAsync(2_000);
  await cold.build();
  expect(cold.files(".pcs")).toEqual([]);
  await cold.fixture.store.checkpoint();
  await cold.build();
  expect(cold.files(".pcs")).toHaveLength(2);
  await cold.fixture.write([{ group, frames: [], truncateFrom: 2 }]);
  for (let count = 0; count < 3; count++) await cold.append(LARGE, 2);
  await cold.fixture.store.checkpoint();
  expect(cold.files(".pcs")).toHaveLength(1);
  await cold.restart();
  await cold.expectReplay([433]);
  await cold.build();
  await cold.expectReplay([433]);
  expect(await cold.eventBytes()).toBeLessThanOrEqual(EVENT_BYTES_MAX);
  cold.log.setLogStart(3 * LARGE);
  await cold.fixture.store.checkpoint();
  await cold.fixture.store.checkpoint();
  expect(cold.files(".pcs")).toHaveLength(1);
});

it("removes at a start the tables of a segment that an earlier release has deleted", async () => {
  const cold = await ColdLog.of(LARGE);
  await cold.build();
  const [[path]] = cold.files(".pcs");
  await cold.fixture.fileSystem.open(path.replace(".pcs", "-7.pcs"), "create");
  await cold.restart();
  expect(cold.files(".pcs").map(([own]) => own)).toEqual([path]);
});

it("reads no small batches for a build, and writes nothing unasked or on a full disk", async () => {
  const small = await ColdLog.of(...Array.from({ length: 40 }, () => 20));
  expect(await small.build()).toBeLessThan(2_000);
  expect(small.files(".pcs")).toEqual([]);
  const large = await ColdLog.of(LARGE);
  await large.expectReplay([433]);
  await large.fixture.time.advanceAsync(60_000);
  expect(large.files(".pcs")).toEqual([]);
  large.fixture.fileSystem.capacityBytes = 2 ** 27;
  await large.fixture.time.advanceAsync(60_000);
  expect(large.fixture.store.stats().isDiskFull).toBe(true);
  await large.build();
  expect(large.files(".pcs")).toEqual([]);
});

it("has a table that is intact but wrong reported by an inspection", async () => {
  const cold = await ColdLog.of(LARGE);
  await cold.build();
  const [frame] = await cold.log.fetchFrames(1, 2, Infinity);
  const payload = Uint8Array.from(frame.payload);
  patchLogAppendTime(payload, 5);
  const other = createFrame({
    kind: "data",
    term: 1,
    index: 1,
    baseOffset: 0,
    span: LARGE,
    payload,
  });
  const { identity } = present(cold.log.segments()[0], "a segment");
  const { bytes, filePosition } = PieceTable.of(identity, other, SEGMENT_HEADER_BYTES);
  const [[path]] = cold.files(".pcs");
  cold.fixture.fileSystem.damage(path, filePosition, bytes);
  expect(await cold.problems()).toMatchObject([{ path, position: filePosition }]);
});
