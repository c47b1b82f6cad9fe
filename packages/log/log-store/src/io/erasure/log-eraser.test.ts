import { groupNumber, present, SeededRandom } from "@stratalog/base";
import { crc32c, writeInt32 } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { nextPlace } from "../../testing/frames.ts";
import {
  EAGER_POLICY,
  eagerRequest,
  keyedFrame,
  readKeyed,
  type Update,
} from "../../testing/keyed-log.ts";
import { StoreFixture } from "../../testing/store-fixture.ts";

const group = groupNumber(1);
const OPTIONS = { segmentBytes: 2_000, indexIntervalBytes: 256 };
const NOTHING = { random: new SeededRandom(1), keep: 0 };
const SECRET = "the secret of ann";
const mark = (key: string): Update => [key, null, "erase"];
const FILLER: Update[][] = Array.from({ length: 12 }, (_, at) => [[`k${at}`, "v".repeat(200)]]);
/** Ann's first event shares a batch, and her key is used again after the mark. */
const HISTORY: Update[][] = [
  [
    ["bob", "opened"],
    ["ann", SECRET],
    [null, "no key"],
  ],
  ...FILLER,
  [["ann", SECRET]],
  [["bob", null]],
  [["ann", SECRET], mark("ann"), ["ann", "a new person"]],
];

class Replica {
  fixture: StoreFixture;

  private constructor(fixture: StoreFixture) {
    this.fixture = fixture;
  }

  static async open(batches = HISTORY): Promise<Replica> {
    const replica = new Replica(await StoreFixture.open(OPTIONS));
    await replica.fixture.group(group);
    await replica.append(batches);
    return replica;
  }

  get log() {
    return this.fixture.store.view(group);
  }

  async append(batches: readonly Update[][], change?: (batch: Uint8Array) => void): Promise<void> {
    for (const updates of batches) {
      const frame = keyedFrame(nextPlace(this.log, 1), updates);
      change?.(frame.payload);
      const hardState = { term: 1, vote: 0, commit: frame.index };
      await this.fixture.write([{ group, frames: [frame], hardState }]);
    }
    this.log.appliedIndex = this.log.lastIndex;
  }

  async restart(disk = this.fixture.disk()): Promise<void> {
    this.fixture = await StoreFixture.open(OPTIONS, disk);
    this.log.appliedIndex = this.log.lastIndex;
  }

  /** All steps of a pass. */
  async erase({ keyBytes = 4_096, stableOffset = this.log.nextOffset } = {}): Promise<void> {
    const { store, fileSystem } = this.fixture;
    const eraser = store.openEraser(group);
    await eraser.seal(Infinity);
    await eraser.filter(eagerRequest(fileSystem, stableOffset, keyBytes), eraser.erasedOffset);
    const { filteredOffset } = eraser;
    if (await store.leftovers.purgeWal()) await eraser.confirm(filteredOffset);
    await store.checkpoint();
  }

  /** Damages the batch with Ann's first event, and takes it from another replica. */
  async repairFrom(peer: Replica): Promise<void> {
    const { fileSystem, store } = this.fixture;
    for (const [path, bytes] of fileSystem.files()) {
      const at = path.endsWith(".seg") ? Buffer.from(bytes).indexOf("opened") : -1;
      if (at !== -1) fileSystem.damage(path, at, Uint8Array.of(0));
    }
    await this.log.verifySegment(1, { admit: () => Promise.resolve() });
    expect(store.openEraser(group).isDamaged).toBe(true);
    const lender = present(peer.fixture.store.repairers.of(group), "lender");
    const sources = [{ name: "a peer", fetch: (request) => lender.lend(request) }];
    await store.repairers.of(group)?.repair({ sources, isCompacted: false });
  }

  /** The kinds of file that have a text, now or after a power cut that undoes all it can. */
  filesWith(text: string): string[] {
    const { fileSystem } = this.fixture;
    const files = [fileSystem, fileSystem.afterPowerCut(NOTHING)].flatMap((one) => [
      ...one.files(),
    ]);
    const found = files.filter(([, bytes]) => Buffer.from(bytes).includes(text));
    return [...new Set(found.map(([path]) => path.slice(-3)))].toSorted();
  }
}

describe("An erasure", () => {
  it("removes a key's earlier records from all files, and changes no other record", async () => {
    const replica = await Replica.open();
    await replica.fixture.store.checkpoint();
    const before = await readKeyed(replica.log);
    expect(replica.filesWith(SECRET)).toEqual(["seg", "wal"]);
    await replica.erase();
    expect(replica.filesWith(SECRET)).toEqual([]);
    await replica.restart();
    expect(await readKeyed(replica.log)).toEqual(before.filter(({ value }) => value !== SECRET));
    expect(replica.log.erasedOffset).toBe(replica.log.nextOffset);
    expect([replica.log.agreedCleanOffset, replica.log.tombstonesRemovedBelow]).toEqual([0, 0]);
  });

  it("reaches the reused files of the write-ahead log", async () => {
    const replica = await Replica.open([]);
    for (let round = 0; round < 6; round++) {
      await replica.append(Array.from({ length: 30 }, () => [["ann", SECRET]]));
      await replica.fixture.store.checkpoint();
    }
    await replica.append([[mark("ann")]]);
    await replica.erase();
    expect([replica.filesWith(SECRET), replica.log.erasedOffset]).toEqual([[], 181]);
  });

  it("takes further rounds for more marks than fit into memory", async () => {
    const keys = Array.from({ length: 60 }, (_, at) => `customer-${at}`);
    const events = keys.map((key): Update[] => [[key, SECRET]]);
    const replica = await Replica.open([...events, ...keys.map((key) => [mark(key)])]);
    await replica.erase({ keyBytes: 200 });
    expect([replica.filesWith(SECRET), replica.log.erasedOffset]).toEqual([[], 120]);
    expect(await readKeyed(replica.log)).toHaveLength(60);
  });

  it("keeps the earlier marks of a key, also through compaction", async () => {
    const replica = await Replica.open([[mark("ann")], [["ann", "1"]], [mark("ann")], ...FILLER]);
    await replica.erase();
    const cleaner = replica.fixture.store.openCleaner(group);
    const clean = () => cleaner.clean(eagerRequest(replica.fixture.fileSystem, 15));
    expect(await clean()).toBe(true);
    cleaner.agree(15, EAGER_POLICY);
    await clean();
    const ofAnn = (await readKeyed(replica.log)).filter(({ key }) => key === "ann");
    expect(ofAnn.map(({ offset }) => offset)).toEqual([0, 2]);
  });

  it("claims nothing beyond the stable offset", async () => {
    const replica = await Replica.open();
    await replica.erase({ stableOffset: replica.log.nextOffset - 1 });
    expect(replica.log.erasedOffset).toBeLessThanOrEqual(replica.log.nextOffset - 3);
  });

  it("makes no progress past a batch that it cannot read", async () => {
    const replica = await Replica.open([]);
    await replica.append([[["ann", SECRET]]], (batch) => {
      batch[64] = 2;
      writeInt32(batch, 17, crc32c(batch, 21));
    });
    await replica.append([[mark("ann")]]);
    await expect(replica.erase()).rejects.toMatchObject({ code: "CORRUPT_BATCH" });
    expect(replica.log.erasedOffset).toBe(0);
  });

  it("is not confirmed while a replaced segment exists", async () => {
    const replica = await Replica.open();
    const eraser = replica.fixture.store.openEraser(group);
    await eraser.seal(Infinity);
    const { fileSystem, store } = replica.fixture;
    const replaced = [...fileSystem.files().keys()].find((path) => path.endsWith(".seg"));
    await eraser.filter(eagerRequest(fileSystem, replica.log.nextOffset), 0);
    await store.checkpoint();
    // A checkpoint on a full disk would have left the file.
    await fileSystem.open(replaced, "exclusive");
    await eraser.confirm(eraser.filteredOffset);
    expect([eraser.filteredOffset, eraser.erasedOffset]).toEqual([replica.log.nextOffset, 0]);
  });

  it("is taken back durably by a repair from a replica that is behind, and repeated", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    await replica.erase();
    await replica.restart();
    await replica.repairFrom(peer);
    await replica.restart();
    expect([replica.filesWith(SECRET), replica.log.erasedOffset]).toEqual([["seg"], 0]);
    await replica.erase();
    expect(replica.filesWith(SECRET)).toEqual([]);
  });

  it("is taken back on the disk before a repair writes any record", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    await replica.erase();
    let disk: ReturnType<StoreFixture["disk"]> | undefined;
    replica.fixture.fileSystem.observer = ({ operation, path }) => {
      if (operation === "write" && path.endsWith(".seg")) disk ??= replica.fixture.disk();
    };
    await replica.repairFrom(peer);
    await replica.restart(present(disk, "a write"));
    expect(replica.log.erasedOffset).toBe(0);
  });

  it("is not confirmed after a repair that came between its steps", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    const { store, fileSystem } = replica.fixture;
    const eraser = store.openEraser(group);
    await eraser.seal(Infinity);
    await eraser.filter(eagerRequest(fileSystem, replica.log.nextOffset), 0);
    const { filteredOffset } = eraser;
    await store.leftovers.purgeWal();
    await replica.repairFrom(peer);
    await eraser.confirm(filteredOffset);
    expect([replica.filesWith(SECRET), replica.log.erasedOffset]).toEqual([["seg"], 0]);
  });
});

describe("Leftovers", () => {
  it("are the files of a replica that was set aside, and the write-ahead log", async () => {
    const replica = await Replica.open();
    const { store } = replica.fixture;
    const { leftovers } = store;
    expect(leftovers.mayBeInWal(2)).toBe(true);
    await leftovers.purgeWal();
    expect(await leftovers.pathsOf(group, replica.log.descriptor)).toEqual([]);
    await replica.append([[["ann", SECRET]]]);
    await store.dropGroup(group, { setAside: true });
    expect([leftovers.mayBeInWal(group), leftovers.mayBeInWal(2)]).toEqual([true, false]);
    expect(await leftovers.pathsOf(group, undefined)).toEqual([expect.stringMatching(/aside/)]);
    await store.purgeSetAside(() => true);
    expect(await leftovers.pathsOf(group, undefined)).toEqual([]);
    expect(replica.filesWith(SECRET)).toEqual(["wal"]);
    expect([await leftovers.purgeWal(), leftovers.mayBeInWal(group)]).toEqual([true, false]);
    expect(replica.filesWith(SECRET)).toEqual([]);
  });
});
