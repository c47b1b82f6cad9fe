import { CodedError, SeededRandom, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { FileSystemError } from "@stratalog/log-store";
import { compressBatch } from "@stratalog/record-batch";
import { describe, expect, it, vi } from "vitest";
import { BlockCursor } from "../core/run-blocks.ts";
import { eventBatch, INDEX_DIRECTORY, IndexHarness } from "../testing/index-harness.ts";

const a = { key: "a" };
const others = (count: number) => Array.from({ length: count }, (_, at) => ({ key: `k${at}` }));
const conflict = (actualRevision: unknown) => ({
  code: "WRONG_EXPECTED_REVISION",
  details: { actualRevision },
});
const reopen = ({ partition: { log, time }, fileSystem }: IndexHarness, options = {}) =>
  IndexHarness.open({ log, time, fileSystem: fileSystem.afterKill(), ...options });

describe("reading a key", () => {
  it("gives what a list of all records has, through merges, deletions and restarts", async () => {
    const seed = testSeed();
    const random = new SeededRandom(seed);
    const model: { key: string; isTombstone: boolean }[] = [];
    let index = await IndexHarness.open();
    for (let step = 0; step < 150; step++) {
      const events = Array.from({ length: 1 + random.below(9) }, () => ({
        key: `k${random.below(12)}`,
        value: random.below(10) === 0 ? null : "v",
      }));
      await index.append(events);
      model.push(...events.map(({ key, value }) => ({ key, isTombstone: value === null })));
      const { replica, log } = index.partition;
      if (random.below(30) === 0) replica.proposeLogStart(random.below(model.length));
      await index.commit();
      index.keys.maintain();
      if (random.below(20) === 0) index = await reopen(index);

      const key = `k${random.below(12)}`;
      const all = [...model.keys()].filter(
        (at) => model[at].key === key && at >= log.logStartOffset,
      );
      const fromOffset = random.below(model.length);
      const maxRecords = 1 + random.below(20);
      const direction = random.below(2) === 0 ? "forwards" : "backwards";
      const wanted =
        direction === "forwards"
          ? all.filter((at) => at >= fromOffset)
          : all.filter((at) => at <= fromOffset).toReversed();
      expect(
        await index.read(key, { direction, fromOffset, maxRecords }),
        `seed ${seed}`,
      ).toMatchObject({
        offsets: wanted.slice(0, maxRecords),
        nextOffset: wanted[maxRecords],
        revision: (model[all.at(-1)]?.isTombstone ?? true) ? "none" : all.at(-1),
      });
    }
    expect(index.fileSystem.files().size).toBeLessThan(10);
  });

  it("follows one key over many blocks, among many others", async () => {
    const index = await IndexHarness.open({ tableRows: 4_000 });
    for (let round = 0; round < 9; round++) {
      await index.append(others(2_000).flatMap((other) => [other, a]));
    }
    expect((await index.read("a")).offsets).toEqual(
      Array.from({ length: 18_000 }, (_, at) => 2 * at + 1),
    );
    for (let at = 0; at < 2_000; at += 97) {
      const read = await index.read(`k${at}`, { direction: "backwards", maxRecords: 9 });
      expect([read.keys, read.offsets.at(-1)]).toEqual([[`k${at}`], 2 * at]);
    }
    expect(await index.read("unknown")).toMatchObject({ offsets: [], revision: "none" });
  });

  it("names the newest deletion that lies beyond a page, in a run or in memory", async () => {
    const index = await IndexHarness.open();
    const liveOffset = async (request: object) =>
      (await index.read("a", { findsDeletion: true, maxRecords: 1, ...request })).liveOffset;
    await index.append([a, a, ...others(10)]);
    expect(await liveOffset({})).toBe(0);
    await index.append([{ key: "a", value: null }, a, ...others(10)]);
    await index.append([a, ...others(10)]);
    expect(await liveOffset({})).toBe(13);
    expect(await liveOffset({ direction: "backwards", fromOffset: 1 })).toBe(13);
    await index.append([{ key: "a", value: null }, a]);
    expect(await liveOffset({})).toBe(36);
    expect(await liveOffset({ findsDeletion: false })).toBeUndefined();
  });

  it("reads about as much of the index for a page of a long history as for one of a shorter", async () => {
    const decodedBlocks = async (eventCount: number) => {
      const index = await IndexHarness.open({ tableRows: eventCount });
      const batch = Array.from({ length: 10_000 }, () => a);
      for (let count = 0; count < eventCount; count += batch.length) await index.append(batch);
      const page = { maxRecords: 100, findsDeletion: true, fromOffset: eventCount / 2 };
      await index.read("a", page);
      const opened = vi.spyOn(BlockCursor.prototype, "nextOf");
      const fromOffset = page.fromOffset + 100;
      const { offsets, nextOffset } = await index.read("a", { ...page, fromOffset });
      expect([offsets[0], offsets.length, nextOffset]).toEqual([fromOffset, 100, fromOffset + 100]);
      const back = await index.read("a", { ...page, direction: "backwards" });
      expect([back.offsets[0], back.nextOffset]).toEqual([page.fromOffset, page.fromOffset - 100]);
      const count = opened.mock.calls.length;
      opened.mockRestore();
      return count;
    };
    expect(await decodedBlocks(100_000)).toBeLessThan(2 * (await decodedBlocks(10_000)));
  });

  it("begins at the newest tombstone if it is asked to, however long the history is", async () => {
    for (const [deadCount, liveCount] of [
      [3, 2],
      [300, 2],
      [300, 0],
      [2, 300],
      [300, 300],
    ]) {
      const index = await IndexHarness.open();
      const events = (length: number) => Array.from({ length }, () => a);
      await index.append([...events(deadCount), ...others(8)]);
      await index.read("a", { skipsDeleted: true });
      await index.append([{ ...a, value: null }, ...events(liveCount)]);
      const live = Array.from({ length: liveCount + 1 }, (_, at) => deadCount + 8 + at);
      for (const fromOffset of [0, 1, deadCount + 9]) {
        const { offsets } = await index.read("a", { skipsDeleted: true, fromOffset });
        expect(offsets).toEqual(live.filter((offset) => offset >= fromOffset));
      }
    }
  });

  it("works on few long reads at a time, lets shorter ones pass, and drops cancelled ones", async () => {
    const index = await IndexHarness.open();
    const batch = [...Array.from({ length: 100 }, () => a), ...Array(10).fill({ key: "b" })];
    for (let count = 0; count < 3; count++) await index.append([...batch, { key: "c" }]);
    const { log } = index.partition;
    const readRecords = log.readRecords.bind(log);
    const stalled: (() => void)[] = [];
    log.readRecords = async (request) => {
      if (request.offsets.length >= 100) await new Promise<void>((go) => stalled.push(go));
      return await readRecords(request);
    };
    let isCancelled = false;
    let endedCount = 0;
    const long = Array.from({ length: 30 }, () =>
      index.read("a", { isCancelled: () => isCancelled }).finally(() => endedCount++),
    );
    await index.settle();
    expect(stalled).toHaveLength(4);
    expect((await index.read("c")).offsets).toHaveLength(3);

    let shorter: unknown;
    void index.read("b").then(({ offsets }) => (shorter = offsets));
    for (let round = 0; round < 4; round++) {
      await index.settle();
      stalled.shift()?.();
    }
    await index.settle();
    expect(shorter).toHaveLength(30);
    expect(endedCount).toBe(0);

    isCancelled = true;
    for (const go of stalled.splice(0)) go();
    const pages = await Promise.all(long);
    expect(stalled).toHaveLength(0);
    expect(pages.every(({ nextOffset = 0 }) => nextOffset > 0)).toBe(true);
  });

  it("fails while the log is damaged, and indexes every record once it is repaired", async () => {
    const index = await IndexHarness.open({ settings: { keys: "off" } });
    for (let count = 0; count < 4; count++) await index.append([a, ...others(8)]);
    const { log, time } = index.partition;
    const readBatches = log.readBatches.bind(log);
    let isDamaged = true;
    log.readBatches = async (range) => {
      if (isDamaged && range.fromOffset === 18)
        throw new CodedError("STORAGE_DAMAGED", "bad frame");
      return await readBatches({ ...range, maxBytes: 1 });
    };
    index.keys.update({ keys: "building", build: 1, partitionCount: 1, idWindowMs: 0 });
    for (let second = 0; second < 3; second++) {
      await index.settle();
      await time.advanceAsync(1_000);
    }
    await index.settle();
    expect([index.keys.status?.indexedOffset, index.keys.buildOutcome]).toEqual([18, undefined]);
    await expect(index.read("a")).rejects.toMatchObject({ code: "INDEX_NOT_READY" });
    isDamaged = false;
    await time.advanceAsync(1_000);
    await index.settle();
    expect(index.keys.buildOutcome).toBe("complete");

    isDamaged = true;
    await expect(index.read("a")).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
    isDamaged = false;
    expect((await index.read("a")).offsets).toEqual([0, 9, 18, 27]);
  });

  it("opens compressed batches, and ends at its size", async () => {
    const index = await IndexHarness.open();
    const batch = await compressBatch(
      eventBatch([{ key: "b", value: "x".repeat(999) }, a]),
      "gzip",
    );
    const sent = [index.send(batch), index.send([a])];
    await expect.poll(() => index.partition.log.nextOffset).toBe(3);
    await index.commit();
    expect(await Promise.all(sent)).toEqual([0, 2]);
    expect(await index.read("a", { maxBytes: 1 })).toMatchObject({ offsets: [1], nextOffset: 2 });
  });

  it("reads a batch with many records of the key about once", async () => {
    const index = await IndexHarness.open();
    const mixed = Array.from({ length: 40 }, (_none, at) => (at % 2 === 0 ? a : { key: "b" }));
    for (let batch = 0; batch < 20; batch++) await index.append(mixed);
    const { log } = index.partition;
    const readBatches = log.readBatches.bind(log);
    let readCount = 0;
    log.readBatches = (range) => {
      readCount++;
      return Promise.resolve(readBatches(range));
    };
    expect((await index.read("a")).offsets).toHaveLength(400);
    expect(readCount).toBeLessThan(40);
  });

  it("reads each run once, all at the same time, and few at a time for many readers", async () => {
    const index = await IndexHarness.open();
    for (let run = 0; run < 3; run++) await index.append([a, ...others(10)]);
    const stalled: (() => void)[] = [];
    index.fileSystem.observer = async ({ operation }) => {
      if (operation === "read") await new Promise<void>((resolve) => stalled.push(resolve));
    };
    const reading = index.read("a");
    await index.settle();
    expect(stalled).toHaveLength(3);
    for (const resume of stalled.splice(0)) resume();
    expect(await reading).toMatchObject({ offsets: [0, 11, 22], revision: 22 });
    for (const { key } of others(10)) void index.read(key);
    await index.settle();
    expect(stalled).toHaveLength(4);
  });

  it("has nothing that is only proposed, nor what was lost with a leadership", async () => {
    const index = await IndexHarness.open();
    const { raft } = index.partition;
    await index.append([a]);
    void index.send([a, ...others(20)]);
    await index.settle();
    expect(await index.read("a")).toMatchObject({ offsets: [0], revision: 0 });
    raft.becomeFollower({ leader: 2, truncate: true });
    raft.receive({ kind: "data", payload: placed([{ key: "b" }], 1), span: 1 });
    raft.becomeLeader();
    await index.commit();
    expect([(await index.read("a")).offsets, (await index.read("b")).offsets]).toEqual([[0], [1]]);
    expect(await index.append([a], { expected: 0 })).toBe(2);
  });
});

describe("a conditional append", () => {
  it("is stored only at the expected revision", async () => {
    const index = await IndexHarness.open();
    expect(await index.append([a], { expected: "some" })).toMatchObject(conflict("none"));
    expect(await index.append([a, a], { expected: "none" })).toBe(0);
    expect(await index.append([a], { expected: 0 })).toMatchObject(conflict(1));
    expect(await index.append([{ ...a, value: null }], { expected: "some" })).toBe(2);
    expect(await index.append([a], { expected: 2 })).toMatchObject(conflict("none"));
    expect(await index.append([a], { expected: "none" })).toBe(3);
    index.partition.replica.proposeLogStart(4);
    await index.commit();
    expect(await index.read("a")).toMatchObject({ offsets: [], revision: "none" });
    expect(await index.append([a], { expected: 3 })).toMatchObject(conflict("none"));
    expect(await index.append([a, {}], { expected: "none" })).toMatchObject({
      code: "INVALID_REQUEST",
    });
  });

  it("wins once among those that read the head from the disk together", async () => {
    const index = await IndexHarness.open();
    await index.append([a, ...others(20)]);
    expect(index.keys.status?.rowCount).toBe(0);
    const sent = [1, 2, 3].map(() => index.send([a], { expected: 0 }));
    await index.commit();
    expect(await Promise.all(sent)).toMatchObject([21, conflict(21), conflict(21)]);
  });

  it("is not refused for a record that is lost afterwards, or without a quorum", async () => {
    const index = await IndexHarness.open();
    const { raft } = index.partition;
    const [, second] = [1, 2].map(() => index.send([a], { expected: "none" }));
    await index.settle();
    raft.becomeFollower({ leader: 2, truncate: true });
    expect(await second).toMatchObject({ code: "NOT_LEADER" });
    raft.becomeLeader();
    raft.commit();
    raft.quorum = "denies";
    expect(await index.append([a], { expected: 5 })).toMatchObject({
      code: "LEADER_NOT_AVAILABLE",
    });
  });

  it("is recognised by its sequence before its condition", async () => {
    const index = await IndexHarness.open();
    const batch = () => eventBatch([a], { producerId: 1, producerEpoch: 0, baseSequence: 0 });
    for (const _ of [1, 2]) expect(await index.append(batch(), { expected: "none" })).toBe(0);
  });
});

describe("message ids", () => {
  const settings = { keys: "off", idWindowMs: 60_000 } as const;
  const checksIds = true;
  const known = (...offsets: [number, number][]) => ({ offsets: new Map(offsets) });

  it("are known through restarts, keep their records, and end with their window", async () => {
    let index = await IndexHarness.open({ settings });
    await index.append(
      others(20).map(({ key }) => ({ id: key })),
      { checksIds },
    );
    await index.append([{ id: "last" }], { checksIds });
    index = await reopen(index, { settings });
    const again = [{ id: "new" }, { id: "k3" }, {}, { id: "last" }];
    const { time, replica } = index.partition;
    // The run has a fresh time mark, so the record after it gets its own a second later.
    await time.advanceAsync(1_000);
    index.keys.maintain();
    await time.advanceAsync(58_000);
    index.keys.maintain();
    expect(await index.append(again, { checksIds })).toMatchObject(known([1, 3], [3, 20]));
    expect(replica.proposeLogStart(1)).toBe(false);
    await time.advanceAsync(2_000);
    index.keys.maintain();
    expect(await index.append(again, { checksIds })).toBe(21);
    expect(replica.proposeLogStart(21)).toBe(true);
  });

  it("release their records in a quiet log that restarts more often than the window", async () => {
    let index = await IndexHarness.open({ settings });
    for (const id of ["first", "last"]) {
      await index.append([{ id }], { checksIds });
      index.keys.maintain();
    }
    const needed = [];
    for (let count = 0; count < 2; count++) {
      await index.keys.close("stop");
      index = await reopen(index, { settings });
      await index.partition.time.advanceAsync(40_000);
      index.keys.maintain();
      needed.push(index.keys.firstNeededOffset);
    }
    expect(needed).toEqual([0, 2]);
  });

  it("of a repeated batch are found with few reads, wherever they lie in the runs", async () => {
    const index = await IndexHarness.open({ settings, tableRows: 4_000 });
    const ids = others(30_000).map(({ key }) => ({ id: key }));
    for (let at = 0; at < ids.length; at += 3_000) await index.append(ids.slice(at, at + 3_000));
    for (const step of [10, 7_001]) {
      const offsets = ids.map((_id, offset) => offset).filter((offset) => offset % step === 0);
      const again = offsets.flatMap((offset) => [{ id: `k${offset}` }, { id: `new-${offset}` }]);
      const before = index.fileSystem.callCount;
      const refusal = await index.append(again, { checksIds });
      expect(index.fileSystem.callCount - before).toBeLessThan(30);
      expect([...refusal.offsets]).toEqual(offsets.map((offset, at) => [2 * at, offset]));
    }
  });

  it("of a batch that is not checked count, with their first offset", async () => {
    const index = await IndexHarness.open({ settings });
    expect([await index.append([{ id: "x" }]), await index.append([{ id: "x" }])]).toEqual([0, 1]);
    expect(await index.append([{ id: "x" }], { checksIds })).toMatchObject(known([0, 0]));
    expect(await index.append([{ id: "y" }, { id: "y" }], { checksIds })).toMatchObject({
      code: "MESSAGE_ID_CONFLICT",
    });
  });

  it.each([
    ["aborting", 1],
    ["committing", known([0, 0])],
  ])("of a transaction wait for its end: %s", async (phase, result) => {
    const status = { transactionalId: "t", phase: "open", epoch: 0, number: 1, isListed: true };
    const index = await IndexHarness.open({
      settings,
      askCoordinator: async () => ({ ...status }),
    });
    const producerId = TRANSACTIONAL_PRODUCER_ID_MIN;
    const producer = { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true };
    expect(await index.append(eventBatch([{ id: "x" }], producer), { checksIds })).toBe(0);
    expect(await index.append([{ id: "x" }], { checksIds })).toMatchObject({
      code: "CONCURRENT_TRANSACTIONS",
    });
    status.phase = phase;
    void index.partition.replica.endTransaction(producerId);
    await index.commit();
    expect({ result: await index.append([{ id: "x" }], { checksIds }) }).toMatchObject({ result });
  });
});

describe("an index", () => {
  it("stops at a misplaced key while it is built, and refuses new ones", async () => {
    const index = await IndexHarness.open({ settings: { keys: "off" } });
    await index.append(others(10));
    index.keys.update({ keys: "building", build: 1, partitionCount: 1_000, idWindowMs: 0 });
    await index.settle();
    expect(index.keys.buildOutcome).toMatchObject({ offset: 0 });
    expect(await index.append([a])).toMatchObject({ code: "WRONG_PARTITION" });
    await expect(index.read("a")).rejects.toMatchObject({ code: "INDEX_NOT_READY" });
  });

  it("is the same after a power cut before any call of the file system", async () => {
    const index = await IndexHarness.open();
    const random = new SeededRandom(1);
    const disks = [];
    index.fileSystem.observer = ({ operation }) => {
      if (operation !== "read") disks.push(index.fileSystem.afterPowerCut({ random, keep: 0.5 }));
    };
    for (let round = 0; round < 5; round++) await index.append([a, ...others(8)]);
    index.fileSystem.observer = undefined;
    expect(disks.length).toBeGreaterThan(50);
    for (const fileSystem of disks) {
      const reopened = await reopen(index, { fileSystem });
      expect((await reopened.read("a")).offsets).toEqual([0, 9, 18, 27, 36]);
    }
  });

  it("gives no wrong answer with any bit flipped, and is made again", async () => {
    const index = await IndexHarness.open();
    for (let round = 0; round < 2; round++) await index.append([a, ...others(8)]);
    for (const [path, bytes] of index.fileSystem.files()) {
      for (let at = 0; at < bytes.length; at += at < 200 || at > 4_090 ? 7 : 900) {
        const fileSystem = index.fileSystem.afterKill();
        fileSystem.damage(path, at, Uint8Array.of(bytes[at] ^ (1 << (at % 8))));
        const reopened = await reopen(index, { fileSystem });
        const first = await reopened.read("a").then(
          ({ offsets }) => offsets,
          ({ code }) => code,
        );
        expect([[0, 9], "INDEX_NOT_READY"]).toContainEqual(first);
        reopened.keys.maintain();
        await reopened.settle();
        expect((await reopened.read("a")).offsets).toEqual([0, 9]);
      }
    }
  });

  it("has any flipped bit found by a verification, and is made again", async () => {
    const pace = { admit: async () => {} };
    const index = await IndexHarness.open();
    for (let round = 0; round < 2; round++) await index.append([a, ...others(8)]);
    expect(await index.keys.verify(pace)).toBe("intact");
    for (const [path, bytes] of index.fileSystem.files()) {
      for (let at = 0; at < bytes.length; at += at > 4_090 ? 11 : 1_363) {
        const reopened = await reopen(index);
        reopened.fileSystem.damage(path, at, Uint8Array.of(bytes[at] ^ (1 << (at % 8))));
        expect(await reopened.keys.verify(pace), `${path} at ${at}`).toBe("damaged");
        reopened.keys.maintain();
        await reopened.settle();
        expect(await reopened.keys.verify(pace)).toBe("intact");
        expect((await reopened.read("a")).offsets).toEqual([0, 9]);
      }
    }
  });

  it("does not take a run that was merged during a verification for a damaged one", async () => {
    const index = await IndexHarness.open();
    for (let round = 0; round < 2; round++) await index.append([a, ...others(8)]);
    const before = [...index.fileSystem.files().keys()];
    let rounds = 8;
    const admit = async (): Promise<void> => {
      while (rounds-- > 0) await index.append([a, ...others(8)]);
    };
    expect(await index.keys.verify({ admit })).toBe("intact");
    expect(index.fileSystem.files().has(before[1])).toBe(false);
  });

  it("does not bring a key back when the run with its compacted tombstone is lost", async () => {
    const index = await IndexHarness.open();
    await index.append([a, ...others(8)]);
    await index.append([{ key: "a", value: null }, ...others(8)]);
    await index.append(others(8));
    const { fileSystem, partition } = index;
    const readBatches = partition.log.readBatches.bind(partition.log);
    Object.assign(partition.log, {
      agreedCleanOffset: 18,
      readBatches: (range: Parameters<typeof readBatches>[0]) =>
        readBatches({ ...range, fromOffset: Math.max(18, range.fromOffset) }),
    });
    const names = (await fileSystem.list(INDEX_DIRECTORY)).toSorted();
    await fileSystem.remove(`${INDEX_DIRECTORY}/${names[1]}`);
    expect(await (await reopen(index)).read("a")).toMatchObject({ revision: "none", offsets: [] });
  });

  it("answers no read that began before it was made again", async () => {
    const index = await IndexHarness.open();
    await index.append([a]);
    const { log } = index.partition;
    const readBatches = log.readBatches.bind(log);
    log.readBatches = async (range) => {
      log.readBatches = readBatches;
      index.keys.update({ keys: "on", build: 1, partitionCount: 1, idWindowMs: 0 });
      await index.settle();
      return await readBatches(range);
    };
    await expect(index.read("a")).rejects.toMatchObject({ code: "INDEX_NOT_READY" });
    expect((await index.read("a")).offsets).toEqual([0]);
  });

  it("writes no run of records that are only proposed", async () => {
    const index = await IndexHarness.open();
    const { raft } = index.partition;
    void index.send([{ key: "b" }]);
    raft.commit();
    void index.send([a, ...others(20)]);
    await index.settle();
    index.keys.maintain();
    await index.settle();
    raft.becomeFollower({ leader: 2, truncate: true });
    raft.becomeLeader();
    await index.commit();
    expect(await index.append([a], { expected: "none" })).toBe(1);
  });

  it("is not taken for that of another log", async () => {
    const index = await IndexHarness.open();
    await index.append([a, ...others(8)]);
    const other = await IndexHarness.open({ settings: { keys: "off" } });
    other.partition.raft.becomeLeader();
    await other.commit();
    await other.append([...others(8), a]);
    const mixed = await reopen(other, { fileSystem: index.fileSystem });
    expect((await mixed.read("a")).offsets).toEqual([8]);
  });

  it("stays within its memory on a full disk, and catches up afterwards", async () => {
    const index = await IndexHarness.open();
    index.fileSystem.observer = ({ operation, path }) => {
      if (operation === "write") throw new FileSystemError("ENOSPC", operation, path);
    };
    for (let round = 0; round < 20; round++) expect(await index.append(others(8))).toBe(8 * round);
    expect(index.keys.status?.rowCount).toBeLessThanOrEqual(32);
    expect(await index.append([a], { expected: "none" })).toMatchObject({
      code: "INDEX_NOT_READY",
    });
    index.fileSystem.observer = undefined;
    await index.partition.time.advanceAsync(1_000);
    await index.settle();
    expect((await index.read("k0")).offsets).toHaveLength(20);
  });

  it("refuses a misplaced key while it cannot be opened, and takes other records", async () => {
    const index = await IndexHarness.open({ settings: { keys: "off" } });
    index.fileSystem.observer = ({ operation, path }) => {
      throw new FileSystemError("EIO", operation, path);
    };
    index.keys.update({ keys: "on", build: 0, partitionCount: 1_000, idWindowMs: 0 });
    expect(await index.append([a])).toMatchObject({ code: "WRONG_PARTITION" });
    expect(await index.append([{}])).toBe(0);
    expect(index.keys.status).toBeUndefined();
  });

  it("leaves no file when it is turned off", async () => {
    const index = await IndexHarness.open();
    await index.append(others(20));
    expect(await index.fileSystem.exists(INDEX_DIRECTORY)).toBe(true);
    index.keys.update({ keys: "off", build: 0, partitionCount: 1, idWindowMs: 0 });
    await index.settle();
    expect(await index.fileSystem.exists(INDEX_DIRECTORY)).toBe(false);
  });
});

function placed(events, baseOffset: number): Uint8Array {
  const batch = eventBatch(events);
  new DataView(batch.buffer, batch.byteOffset).setUint32(4, baseOffset);
  return batch;
}
