import { groupNumber, present, SeededRandom } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { FRAME_HEADER_BYTES } from "../../core/frame.ts";
import { encodeFrame } from "../../core/frame-codec.ts";
import { FileSystemError } from "../../ports/file-system.ts";
import type { RangeSource } from "../../ports/range-source.ts";
import { nextPlace } from "../../testing/frames.ts";
import {
  EAGER_POLICY,
  eagerRequest,
  FullLog,
  keyedFrame,
  readKeyed,
} from "../../testing/keyed-log.ts";
import { FIXTURE_DIRECTORY, StoreFixture } from "../../testing/store-fixture.ts";
import { inspectLogs } from "../recovery/log-inspector.ts";

const group = groupNumber(1);
const OPTIONS = { segmentBytes: 2_000, indexIntervalBytes: 256 };
const COUNT = 40;
const ALL = Array.from({ length: COUNT }, (_, offset) => offset);
const frameAt = (offset: number, keyCount = COUNT) =>
  keyedFrame({ term: 1, index: offset + 1, baseOffset: offset }, [
    [`k${offset % keyCount}`, `value ${offset};`],
  ]);

/** One replica of a log with one record in each frame, all of them only on the disk. */
class Replica {
  fixture: StoreFixture;
  readonly full = new FullLog();

  private constructor(fixture: StoreFixture) {
    this.fixture = fixture;
  }

  static async open(keyCount = COUNT, options = {}): Promise<Replica> {
    const replica = new Replica(await StoreFixture.open(OPTIONS));
    await replica.fixture.group(group);
    for (const offset of ALL) {
      const frame = frameAt(offset, keyCount);
      replica.full.add(frame);
      const hardState = { term: 1, vote: 0, commit: frame.index };
      await replica.fixture.write([{ group, frames: [frame], hardState }]);
    }
    await replica.fixture.store.close();
    return replica.restart(options);
  }

  async restart(options = {}, disk = this.fixture.disk()): Promise<Replica> {
    this.fixture = await StoreFixture.open({ ...OPTIONS, ...options }, disk);
    this.log.appliedIndex = COUNT;
    return this;
  }

  get log() {
    return this.fixture.store.view(group);
  }

  get repairer() {
    return present(this.fixture.store.repairers.of(group), "repairer");
  }

  get holes() {
    return this.repairer.holes.map(({ fromOffset, toOffset }) => [fromOffset, toOffset]);
  }

  get state() {
    return this.fixture.store.groups()[0]?.state;
  }

  get source(): RangeSource {
    return { name: "a peer", fetch: (request) => this.repairer.lend(request) };
  }

  /** The file and position of the frame that has an offset. */
  placeOf(offset: number) {
    const [header] = encodeFrame(group, frameAt(offset));
    for (const [path, bytes] of this.fixture.fileSystem.files()) {
      const at = path.endsWith(".seg") ? Buffer.from(bytes).indexOf(header.subarray(16)) : -1;
      if (at !== -1) return { path, position: at - 16, bytes };
    }
    throw new Error(`no frame has offset ${offset}`);
  }

  flip(offset: number, byte = FRAME_HEADER_BYTES + 70): void {
    const { path, position, bytes } = this.placeOf(offset);
    const flipped = Uint8Array.of((bytes[position + byte] ?? 0) ^ 1);
    this.fixture.fileSystem.damage(path, position + byte, flipped);
  }

  async scrub() {
    const verdicts = [];
    for (const { baseIndex } of this.log.segments()) {
      verdicts.push(await this.log.verifySegment(baseIndex, { admit: () => Promise.resolve() }));
    }
    return verdicts.filter((verdict) => verdict !== "intact");
  }

  repair(...peers: Replica[]) {
    return this.repairer.repair({ sources: peers.map(({ source }) => source), isCompacted: true });
  }

  async clean(policy = EAGER_POLICY): Promise<boolean> {
    const cleaner = this.fixture.store.openCleaner(group);
    await cleaner.sealOverdue(policy);
    return cleaner.clean({ ...eagerRequest(this.fixture.fileSystem, COUNT), policy });
  }

  async offsets() {
    return (await readKeyed(this.log)).map(({ offset }) => offset);
  }

  async expectIntact(cleanOffset = 0): Promise<void> {
    await this.restart();
    expect([await this.scrub(), this.repairer.isNeeded, this.state]).toEqual([[], false, "ready"]);
    await this.full.check(this.log, cleanOffset);
    await this.fixture.store.close();
    const report = await inspectLogs({ ...this.fixture.disk(), directory: FIXTURE_DIRECTORY });
    expect(report.problems).toEqual([]);
  }
}

describe("A damaged range", () => {
  it("costs one frame, whichever byte of it is wrong", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    for (const offset of [0, 5, COUNT - 1]) {
      for (let byte = 0; byte < frameAt(offset).byteLength; byte += 7) {
        replica.flip(offset, byte);
        expect([await replica.scrub(), replica.holes]).toEqual([
          ["damaged"],
          [[offset, offset + 1]],
        ]);
        expect((await replica.repair(peer)).patches).toMatchObject([{ fromOffset: offset }]);
      }
    }
    await replica.expectIntact();
  });

  it("is repaired while a reader waits", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    replica.fixture.store.repairers.watch(() => void replica.repair(peer));
    replica.flip(5);
    replica.flip(30, 3);
    expect(await replica.offsets()).toEqual(ALL);
  });

  it("is put together from sources that lack other parts of it", async () => {
    const [a, b, c] = [await Replica.open(), await Replica.open(), await Replica.open()];
    for (const offset of [4, 5, 6]) a.flip(offset, 1);
    for (const offset of [4, 6]) b.flip(offset);
    c.flip(5);
    await a.scrub();
    expect(a.holes).toEqual([[4, 7]]);
    expect((await a.repair(b, c)).patches.map(({ fromOffset }) => fromOffset)).toEqual([4, 5, 6]);
    await a.expectIntact();
  });

  it("stops readers at its offsets without a good copy, also after a restart", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    for (const offset of [4, 5, 6]) replica.flip(offset);
    peer.flip(5);
    await replica.scrub();
    await replica.repair(peer);
    await replica.restart();
    expect(replica.repairer.isNeeded).toBe(true);
    expect((await replica.repair(peer)).problems).toEqual(new Set(["a peer has no intact copy"]));
    const read = (fromOffset: number) =>
      replica.log.readBatches({ fromOffset, endOffset: COUNT, maxBytes: 100_000 });
    expect(await read(0)).toMatchObject({ nextOffset: 5 });
    await expect(read(5)).rejects.toThrow(/^offset 5 is damaged in /);
    await expect(replica.log.findByTimestamp(6, COUNT)).rejects.toThrow("offset 5 is damaged");
    expect(await read(6)).toMatchObject({ kind: "batches" });
    await replica.fixture.appendData(group, 1);
    expect([replica.state, await replica.clean()]).toEqual(["ready", false]);
  });

  it("takes in a block that was written to the wrong place", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    const { path, position } = replica.placeOf(7);
    replica.fixture.fileSystem.damage(
      path,
      position,
      Buffer.concat(encodeFrame(group, frameAt(2))),
    );
    await replica.scrub();
    expect(replica.holes).toEqual([[7, 8]]);
    await replica.repair(peer);
    await replica.expectIntact();
  });

  it("covers a file that the disk cannot read", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    const bad = replica.placeOf(0).path;
    replica.fixture.fileSystem.observer = ({ operation, path }) => {
      if (operation === "read" && path === bad) throw new FileSystemError("EIO", operation, path);
    };
    replica.fixture.store.repairers.watch(() => void replica.repair(peer));
    expect(await replica.offsets()).toEqual(ALL);
  });

  it("needs no source when only the segment's header is wrong", async () => {
    const replica = await Replica.open();
    replica.fixture.fileSystem.damage(replica.placeOf(0).path, 30, Uint8Array.of(9));
    expect([await replica.scrub(), replica.holes]).toEqual([["damaged"], []]);
    await replica.repair();
    await replica.expectIntact();
  });

  it("ends the replica when it is not applied", async () => {
    const replica = await Replica.open();
    replica.log.appliedIndex = 5;
    const { path, position } = replica.placeOf(5);
    replica.flip(5);
    const read = replica.offsets();
    await expect(read).rejects.toThrow("the replica has to be replaced");
    await expect(read).rejects.toThrow(`${path} at byte ${position}`);
    expect(replica.state).toBe("damaged");
  });

  it("is filled only with entries that the source has applied", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    peer.log.appliedIndex = 5;
    for (const offset of [4, 5]) replica.flip(offset);
    await replica.scrub();
    const { problems } = await replica.repair(peer);
    expect(replica.holes).toEqual([[5, 6]]);
    expect([...problems]).toEqual(["a peer cannot help: it has not applied these entries yet"]);
  });

  it("is not filled with the entries of another term", async () => {
    const replica = await Replica.open();
    replica.flip(0);
    await replica.scrub();
    const frames = [keyedFrame({ ...nextPlace({ lastIndex: 0, nextOffset: 0 }, 2) }, [["a", "1"]])];
    const lent = { frames, cleanOffset: 0, tombstonesRemovedBelow: 0, endsRemovedBelow: 0 };
    const sources = [{ name: "a peer", fetch: () => Promise.resolve(lent) }];
    const { problems } = await replica.repairer.repair({ sources, isCompacted: false });
    expect(problems).toEqual(new Set(["a peer has other entries there"]));
  });

  it("is whole or as it was after a power cut at any step of its repair", async () => {
    const [replica, peer] = [await Replica.open(), await Replica.open()];
    replica.flip(5);
    await replica.scrub();
    const { fileSystem, keyValue } = replica.fixture;
    const disks: ReturnType<StoreFixture["disk"]>[] = [];
    fileSystem.observer = ({ operation }) => {
      if (operation === "read") return;
      const survival = { random: new SeededRandom(disks.length), keep: 0.5 };
      disks.push({ fileSystem: fileSystem.afterPowerCut(survival), keyValue: keyValue.image() });
    };
    await replica.repair(peer);
    expect(disks.length).toBeGreaterThan(8);
    for (const disk of disks.slice()) {
      await (await replica.restart({}, disk)).scrub();
      await replica.repair(peer);
      await replica.expectIntact();
    }
  });
});

describe("A damaged range of a compacted log", () => {
  it("is filled by a source that has compacted further", async () => {
    const [replica, peer] = [await Replica.open(3), await Replica.open(3)];
    await peer.clean();
    replica.flip(5);
    expect([await replica.clean(), replica.holes]).toEqual([false, [[5, 6]]]);
    await replica.repair(peer);
    expect(await replica.offsets()).toEqual(ALL.filter((offset) => offset !== 5));
    await replica.expectIntact();
  });

  it("makes a source compact that has not come as far", async () => {
    const [replica, peer] = [await Replica.open(3), await Replica.open(3)];
    const lazy = { ...EAGER_POLICY, maxLagMs: Infinity, minDirtyRatio: 2 };
    await replica.clean();
    const [path = ""] = [...replica.fixture.fileSystem.files().keys()].filter((name) =>
      /01-\d+\.seg$/.test(name),
    );
    replica.fixture.fileSystem.damage(path, 70, Uint8Array.of(255));
    expect([await replica.scrub(), await peer.clean(lazy)]).toEqual([["damaged"], false]);
    const { problems } = await replica.repair(peer);
    expect(problems).toEqual(new Set(["a peer has to compact its log first"]));
    expect(await peer.clean(lazy)).toBe(true);
    await replica.repair(peer);
    await replica.expectIntact(COUNT);
  });
});
