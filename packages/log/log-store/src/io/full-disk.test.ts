// A full disk refuses only producers. Acknowledged records stay, reads work, and votes,
// truncations, retention and checkpoints use the reserve. Writes resume when there is space.
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CodedError, groupNumber, silentLogger } from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore, until } from "@stratalog/base/testing";
import { describe, expect, test } from "vitest";
import { dataFrame, nextPlace } from "../testing/frames.ts";
import { StoreFixture } from "../testing/store-fixture.ts";
import { LogStore } from "./log-store.ts";
import { NodeFileSystem } from "./files/node-file-system.ts";

const RESERVE_BYTES = 96 * 1024;

/** A store with about 20 segments, whose disk has `freeBytes` left. */
async function nearlyFull(freeBytes: number) {
  const fixture = await StoreFixture.open({
    diskReserveBytes: RESERVE_BYTES,
    segmentBytes: 4 * 1024,
    flushBytes: 512,
  });
  const group = await fixture.group(1);
  await fixture.appendData(group, 60, 1000);
  await fixture.time.advanceAsync(1500);
  await fixture.store.checkpoint();
  const { fileSystem } = fixture;
  fileSystem.capacityBytes = fileSystem.usedBytes() + freeBytes;
  await fixture.time.advanceAsync(1500);
  return { fixture, group, fileSystem };
}

describe("below the disk reserve", () => {
  test("producers are refused, votes and truncations are stored, and reads work", async () => {
    const { fixture, group } = await nearlyFull(RESERVE_BYTES - 1);
    expect(fixture.store.stats().isDiskFull).toBe(true);
    expect(fixture.store.isOverloaded).toBe(true);
    const log = fixture.store.view(group);
    await fixture.write([{ group, frames: [], hardState: { term: 7, vote: 2, commit: 30 } }]);
    await fixture.write([{ group, truncateFrom: 50, frames: [] }]);
    const read = await log.readBatches({ fromOffset: 0, endOffset: 10, maxBytes: 100_000 });
    expect(read).toMatchObject({ kind: "batches", nextOffset: 10 });
    const restarted = await fixture.restart({ diskReserveBytes: RESERVE_BYTES });
    expect(restarted.store.view(group).hardState).toEqual({ term: 7, vote: 2, commit: 30 });
    expect(restarted.store.view(group).lastIndex).toBe(49);
  });

  test("retention frees space, and writes go on without a restart", async () => {
    const { fixture, group } = await nearlyFull(RESERVE_BYTES - 1);
    expect(fixture.store.isOverloaded).toBe(true);
    const log = fixture.store.view(group);
    log.dropPrefix(55);
    // Far less than the interval of checkpoints.
    await fixture.time.advanceAsync(1500);
    expect(fixture.store.isOverloaded).toBe(false);
    await fixture.appendData(group, 2, 1000);
    expect(log.lastIndex).toBe(62);
    expect(fixture.fatal).toEqual([]);
  });
});

test.each([
  ["go at once from a low disk", 1.5 * RESERVE_BYTES, true],
  ["wait for the next checkpoint on a roomy one", 3 * RESERVE_BYTES, false],
])("the files of dropped segments %s", async (_name, freeBytes, areRemoved) => {
  const { fixture, group, fileSystem } = await nearlyFull(freeBytes);
  const usedBytes = fileSystem.usedBytes();
  fixture.store.view(group).dropPrefix(55);
  await fixture.time.advanceAsync(500);
  expect(fileSystem.usedBytes() < usedBytes).toBe(areRemoved);
});

test("an idle store with exactly its reserve free does not slow producers down", async () => {
  const { fixture } = await nearlyFull(RESERVE_BYTES);
  expect(fixture.store.stats()).toMatchObject({ isDiskFull: false, isOverloaded: false });
});

test("WAL files that grew for large batches are not recycled", async () => {
  const fixture = await StoreFixture.open();
  const group = await fixture.group(1);
  const { fileSystem } = fixture;
  const walBytes = async (): Promise<number> => {
    let bytes = 0;
    for (const name of await fileSystem.list("/data/wal")) {
      const handle = await fileSystem.open(`/data/wal/${name}`, "read");
      bytes += await handle.sizeBytes();
      await handle.close();
    }
    return bytes;
  };
  for (let round = 0; round < 6; round++) {
    await fixture.appendData(group, 1, 60_000);
    await fixture.store.checkpoint();
  }
  await fixture.appendData(group, 1, 10);
  await fixture.store.checkpoint();
  // The current file, the next one, and the mark.
  expect(await walBytes()).toBeLessThan(3 * 16 * 1024);
});

test("below half of the reserve followers refuse records too, until there is space", async () => {
  const { fixture, fileSystem } = await nearlyFull(RESERVE_BYTES - 1);
  expect(fixture.store.takesRecords()).toBe(true);
  fileSystem.capacityBytes = fileSystem.usedBytes() + RESERVE_BYTES / 2 - 1;
  await fixture.time.advanceAsync(1500);
  expect([fixture.store.takesRecords(), fixture.store.takesRecords("awaited")]).toEqual([
    false,
    true,
  ]);
  fileSystem.capacityBytes = fileSystem.usedBytes() + RESERVE_BYTES / 8 - 1;
  await fixture.time.advanceAsync(1500);
  expect(fixture.store.takesRecords("awaited")).toBe(false);
  fileSystem.capacityBytes = Number.POSITIVE_INFINITY;
  await fixture.time.advanceAsync(1500);
  expect(fixture.store.takesRecords()).toBe(true);
});

test("a disk that another program has filled refuses records once it is checked", async () => {
  const { fixture, fileSystem } = await nearlyFull(3 * RESERVE_BYTES);
  fileSystem.capacityBytes = fileSystem.usedBytes();
  expect(fixture.store.takesRecords()).toBe(true);
  await fixture.store.checkFreeSpace();
  expect([fixture.store.takesRecords("awaited"), fixture.store.isOverloaded]).toEqual([
    false,
    true,
  ]);
});

test("a burst that may reach into the reserve is noticed before a second is over", async () => {
  const fixture = await StoreFixture.open({ diskReserveBytes: RESERVE_BYTES, flushMs: 10 });
  const group = await fixture.group(1);
  const { fileSystem } = fixture;
  fileSystem.capacityBytes = fileSystem.usedBytes() + RESERVE_BYTES + 64 * 1024;
  await fixture.time.advanceAsync(1500);
  expect(fixture.store.isOverloaded).toBe(false);
  let writes = 0;
  for (; writes < 30 && !fixture.store.stats().isDiskFull; writes++) {
    await fixture.write([fixture.dataWrite(group, 8_000)]);
    await fixture.time.advanceAsync(20);
  }
  // The store checks only when the writes may have used the space, so it notices a little later.
  expect(writes).toBeLessThan(30);
  expect((await fileSystem.space()).freeBytes).toBeGreaterThan(RESERVE_BYTES / 2);
});

test.each([
  ["new", RESERVE_BYTES / 2],
  ["awaited", RESERVE_BYTES / 8],
] as const)("%s records are refused before any of them is on the disk", async (urgency, kept) => {
  const { fixture, group, fileSystem } = await nearlyFull(2 * RESERVE_BYTES);
  const writes: Promise<void>[] = [];
  while (writes.length < 1_000 && fixture.store.takesRecords(urgency, 1_200)) {
    writes.push(fixture.write([fixture.dataWrite(group, 500)]));
  }
  expect([fixture.store.isOverloaded, fixture.store.stats().isDiskFull]).toEqual([true, false]);
  expect(writes.length).toBeGreaterThan(50);
  expect(writes.length).toBeLessThan(100);
  await Promise.all(writes);
  await fixture.time.advanceAsync(1500);
  // The next WAL file begins with a block that no record has claimed.
  expect((await fileSystem.space()).freeBytes).toBeGreaterThan(kept / 2);
});

describe("a disk without a free byte", () => {
  test("loses nothing and reports no fatal error, whatever was in progress", async () => {
    const { fixture, group, fileSystem } = await nearlyFull(0);
    // More than the WAL's files hold, so that batches, heads, segments and indexes all fail on the
    // full disk.
    const writes = Array.from({ length: 40 }, () => fixture.write([fixture.dataWrite(group, 900)]));
    await fixture.time.advanceAsync(3000);
    expect(fixture.fatal).toEqual([]);
    expect(fixture.store.isOverloaded).toBe(true);
    fileSystem.capacityBytes = Number.POSITIVE_INFINITY;
    await fixture.time.advanceAsync(5000);
    await Promise.all(writes);
    await fixture.store.checkpoint();
    expect(fixture.store.isOverloaded).toBe(false);
    const restarted = await fixture.restart();
    expect(restarted.store.view(group).lastIndex).toBe(100);
  });

  test("does not stay full when a checkpoint stores what a flush could not", async () => {
    const fixture = await StoreFixture.open({ diskReserveBytes: 0 });
    const { fileSystem, store, time } = fixture;
    await fixture.appendData(await fixture.group(1), 1);
    let checkpoint: Promise<void> | undefined;
    fileSystem.observer = ({ operation, path }) => {
      if (operation !== "write" || !path.endsWith(".seg")) return;
      const isFull = checkpoint === undefined;
      fileSystem.capacityBytes = isFull ? fileSystem.usedBytes() : Number.POSITIVE_INFINITY;
      checkpoint ??= store.checkpoint();
    };
    await time.advanceAsync(5000);
    await checkpoint;
    expect([store.takesRecords(), store.isOverloaded]).toEqual([true, false]);
  });

  test("gets its next WAL file as soon as there is room for a small one", async () => {
    const { fixture, group, fileSystem } = await nearlyFull(0);
    const writes = Array.from({ length: 40 }, () => fixture.write([fixture.dataWrite(group, 900)]));
    await fixture.time.advanceAsync(3000);
    fileSystem.capacityBytes = fileSystem.usedBytes() + 90 * 1024;
    await fixture.time.advanceAsync(3000);
    await Promise.all(writes);
    expect(fixture.fatal).toEqual([]);
  });

  test("does not keep a batch larger than its file from being tried again", async () => {
    const { fixture, group, fileSystem } = await nearlyFull(0);
    let isDurable = false;
    const writing = fixture.write([fixture.dataWrite(group, 60_000)]).then(() => {
      isDurable = true;
    });
    await fixture.time.advanceAsync(3000);
    expect(isDurable).toBe(false);
    expect(fixture.fatal).toEqual([]);
    fileSystem.capacityBytes = Number.POSITIVE_INFINITY;
    await fixture.time.advanceAsync(3000);
    await writing;
    expect((await fixture.restart()).store.view(group).lastIndex).toBe(61);
  });
});

test("a partly flushed entry is removed once a new leader replaced it", async () => {
  const fixture = await StoreFixture.open({ segmentBytes: 4 * 1024, walFileBytes: 256 * 1024 });
  const group = await fixture.group(1);
  const { fileSystem } = fixture;
  const frames = (term: number, from: number, to: number) =>
    Array.from({ length: to - from }, (_, at) => {
      const place = { term, index: from + at, baseOffset: from + at - 1 };
      return dataFrame(place, new Uint8Array(900).fill(term), [from + at]);
    });
  const committed = { term: 1, vote: 0, commit: 2 };
  await fixture.write([{ group, frames: frames(1, 1, 3), hardState: committed }]);
  await fixture.time.advanceAsync(2000);
  fileSystem.capacityBytes = fileSystem.usedBytes() + 5_000;
  await fixture.write([{ group, frames: frames(1, 3, 15) }]);
  await fixture.time.advanceAsync(2000);
  expect(fixture.store.stats().isDiskFull).toBe(true);
  const hardState = { term: 2, vote: 0, commit: 14 };
  await fixture.write([{ group, truncateFrom: 5, frames: frames(2, 5, 15), hardState }]);
  fileSystem.capacityBytes = Number.POSITIVE_INFINITY;
  await fixture.time.advanceAsync(3000);
  await fixture.store.checkpoint();
  const { store } = await fixture.restart();
  const terms: number[] = [];
  for (let index = 1; index <= 14; index++) {
    const read = await store.view(group).fetchFrames(index, index + 1, 1);
    if (read !== "compacted") terms.push(...read.map((frame) => frame.term));
  }

  expect(terms).toEqual([1, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2]);
});

describe("a store that is closed on a disk without a free byte", () => {
  test("closes at once, and never acknowledges the writes that it gives up", async () => {
    const { fixture, group, fileSystem } = await nearlyFull(0);
    const durable: number[] = [];
    for (let write = 0; write < 40; write++) {
      const index = fixture.store.view(group).lastIndex + 1;
      fixture.store.write([fixture.dataWrite(group, 900)], () => durable.push(index));
    }
    await fixture.time.advanceAsync(3000);
    // The clock does not move from here on.
    await fixture.store.drain();
    await fixture.store.close();
    expect(fixture.fatal).toEqual([]);
    expect(durable.length).toBeLessThan(40);
    fileSystem.capacityBytes = Number.POSITIVE_INFINITY;
    const restarted = await fixture.restart();
    const { lastIndex } = restarted.store.view(group);
    expect(lastIndex).toBeGreaterThanOrEqual(Math.max(60, ...durable));
    await fixture.time.advanceAsync(5000);
    expect(durable.length).toBeLessThan(40);
  });

  test("also closes without `drain` while a group is being dropped", async () => {
    const { fixture, group } = await nearlyFull(0);
    const writes = Array.from({ length: 40 }, () => fixture.dataWrite(group, 900));
    for (const write of writes) fixture.store.write([{ ...write, frames: [] }], () => {});
    fixture.store.write([fixture.dataWrite(group, 60_000)], () => {});
    await fixture.time.advanceAsync(3000);
    const dropping = fixture.store.dropGroup(group);
    const outcome = expect(dropping).rejects.toMatchObject({ code: "CLOSED" });
    await fixture.store.close();
    await outcome;
    expect(fixture.fatal).toEqual([]);
  });

  test.each(["before", "while"])(
    "fails not over a checkpoint refused %s it closes",
    async (when) => {
      const { fixture, group } = await nearlyFull(RESERVE_BYTES);
      await fixture.appendData(group, 3);
      const { keyValue, store, time } = fixture;
      const write = keyValue.write.bind(keyValue);
      const refusal = new CodedError("CLOSED", "the broker stops, and its disk is full");
      keyValue.write = () => Promise.reject(refusal);
      if (when === "before") {
        await time.advanceAsync(31_000);
        // A smaller write would fit, but must not count without the refused one.
        keyValue.write = write;
      }
      await store.close();
      expect(fixture.fatal).toEqual([]);
      const restarted = await fixture.restart();
      expect(restarted.store.groups()).toMatchObject([{ group, state: "ready" }]);
      expect(restarted.store.view(group).lastIndex).toBe(63);
    },
  );

  test("with space stores and seals everything", async () => {
    const { fixture, group, fileSystem } = await nearlyFull(0);
    let isDurable = false;
    fixture.store.write([fixture.dataWrite(group, 60_000)], () => {
      isDurable = true;
    });
    await fixture.time.advanceAsync(3000);
    expect(isDurable).toBe(false);
    fileSystem.capacityBytes = Number.POSITIVE_INFINITY;
    await fixture.store.drain();
    expect(isDurable).toBe(true);
    await fixture.store.close();
    expect((await fixture.restart()).store.view(group).lastIndex).toBe(61);
  });
});

/** A tmpfs of a few MiB, or why it cannot be mounted. */
async function mountSmall(): Promise<{ readonly path: string } | { readonly reason: string }> {
  const path = await mkdtemp(join(tmpdir(), "full-disk-"));
  try {
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=6m", "tmpfs", path], { stdio: "pipe" });
    return { path };
  } catch {
    // Without the permission to mount, the test reports that it is skipped.
    await rm(path, { recursive: true });
    return { reason: "a file system can only be mounted by root" };
  }
}

test("a real small disk is filled, refuses, and takes writes again", async (context) => {
  const mounted = await mountSmall();
  if ("reason" in mounted) {
    context.skip(mounted.reason);
    return;
  }
  const time = new ManualTime();
  const fatal: Error[] = [];
  const directory = `${mounted.path}/data`;
  mkdirSync(directory);
  try {
    const store = await LogStore.open({
      fileSystem: new NodeFileSystem(),
      keyValue: new MemoryKeyValueStore(),
      clock: time,
      timers: time,
      logger: silentLogger,
      directory,
      walFileBytes: 256 * 1024,
      segmentBytes: 256 * 1024,
      diskReserveBytes: 3 * 1024 * 1024,
      onFatal: (error) => fatal.push(error),
    });
    const fixture = { group: await createGroup(store), store };
    const untilFull = (isFull: boolean): Promise<void> =>
      until(() => {
        time.advance(1100);
        return store.stats().isDiskFull === isFull;
      });
    await append(fixture, 10);
    writeFileSync(`${mounted.path}/ballast`, new Uint8Array(3 * 1024 * 1024));
    await untilFull(true);
    await append(fixture, 10);
    await store.checkpoint();
    rmSync(`${mounted.path}/ballast`);
    await untilFull(false);
    await append(fixture, 10);
    expect(fatal).toEqual([]);
    expect(store.view(fixture.group).lastIndex).toBe(30);
    await store.close();
  } finally {
    execFileSync("umount", [mounted.path]);
    await rm(mounted.path, { recursive: true });
  }
});

async function createGroup(store: LogStore) {
  const { group } = (
    await store.createGroup({ group: groupNumber(1), kind: "partition", replicaEpoch: 1 })
  ).descriptor;
  return group;
}

async function append(
  { store, group }: { store: LogStore; group: Awaited<ReturnType<typeof createGroup>> },
  count: number,
): Promise<void> {
  for (let made = 0; made < count; made++) {
    const place = nextPlace(store.view(group), 1);
    const frames = [dataFrame(place, new Uint8Array(2000), [made])];
    await new Promise<void>((resolve) => store.write([{ group, frames }], resolve));
  }
}
