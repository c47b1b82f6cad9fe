import { deflateSync } from "node:zlib";
import { type KeyValueStore, SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime, MemoryKeyValueStore } from "@stratalog/base/testing";
import { MemoryFileSystem } from "@stratalog/log-store/testing";
import { describe, expect, test, vi } from "vitest";
import { BALLAST_FILE, DiskBallast } from "./disk-ballast.ts";
import { GuardedKeyValueStore } from "./guarded-key-value-store.ts";

const KIB = 1024;
const MIB = 1024 * KIB;
const RESERVE_BYTES = 800 * KIB;
const BALLAST_BYTES = 100 * KIB;
const DISK_BYTES = 8_000 * KIB;
const DIRECTORY = "/data";

async function opened(
  fileSystem = new MemoryFileSystem(),
  logger = silentLogger,
  reserveBytes = RESERVE_BYTES,
) {
  const time = new ManualTime();
  await fileSystem.makeDirectory(DIRECTORY);
  if (fileSystem.capacityBytes === Number.POSITIVE_INFINITY) fileSystem.capacityBytes = DISK_BYTES;
  const onFull = vi.fn<() => Promise<void>>().mockResolvedValue();
  const ballast = new DiskBallast({
    fileSystem,
    directory: DIRECTORY,
    reserveBytes,
    onFull,
    random: new SeededRandom(1),
    timers: time,
    logger,
  });
  await ballast.open();
  await time.advanceAsync(6_000);
  const isThere = (): Promise<boolean> => fileSystem.exists(`${DIRECTORY}/${BALLAST_FILE}`);
  return { fileSystem, time, ballast, isThere, onFull };
}

/** Another program fills the disk except for this many bytes. */
async function leave(fileSystem: MemoryFileSystem, freeBytes: number): Promise<void> {
  const other = await fileSystem.open("/other", "create");
  const space = await fileSystem.space();
  await other.truncate((await other.sizeBytes()) + space.freeBytes - freeBytes);
  await other.close();
}

const put = (key: string) => ({ type: "put" as const, key, value: new Uint8Array(10) });

describe("the ballast", () => {
  test("is created some seconds after the start, deleted on a full disk, and created again", async () => {
    const { fileSystem, time, isThere } = await opened();
    expect(fileSystem.usedBytes()).toBe(BALLAST_BYTES);
    await leave(fileSystem, 0);
    await time.advanceAsync(1_100);
    expect(await isThere()).toBe(false);
    await leave(fileSystem, RESERVE_BYTES);
    await time.advanceAsync(1_100);
    expect(await isThere()).toBe(false);
    await leave(fileSystem, RESERVE_BYTES + 3 * BALLAST_BYTES);
    await time.advanceAsync(1_100);
    expect(await isThere()).toBe(true);
  });

  test("stays until the log store knows of the full disk", async () => {
    const { fileSystem, time, isThere, onFull } = await opened();
    const refused = Promise.withResolvers<void>();
    onFull.mockReturnValue(refused.promise);
    await leave(fileSystem, 0);
    await time.advanceAsync(1_100);
    expect(await isThere()).toBe(true);
    refused.resolve();
    await time.advanceAsync(0);
    expect(await isThere()).toBe(false);
  });

  test("goes at the start on a disk that is full, before anything else needs room", async () => {
    const { fileSystem, ballast, isThere } = await opened();
    await ballast.stop();
    await leave(fileSystem, 0);
    const again = await opened(fileSystem);
    expect(await isThere()).toBe(false);
    await again.ballast.reserve(10);
  });

  test("takes its size on a disk that compresses and stores equal blocks once", async () => {
    const fileSystem = new MemoryFileSystem();
    fileSystem.capacityBytes = 80 * MIB;
    await fileSystem.makeDirectory(DIRECTORY);
    const path = `${DIRECTORY}/${BALLAST_FILE}`;
    // As earlier versions left it.
    await (await fileSystem.open(path, "create")).truncate(3 * MIB);
    await opened(fileSystem, silentLogger, 24 * MIB);
    const bytes = fileSystem.files().get(path) ?? new Uint8Array();
    expect(bytes).toHaveLength(3 * MIB);
    expect(deflateSync(bytes).length).toBeGreaterThan(0.99 * bytes.length);
    const blocks = new Set<string>();
    for (let position = 0; position < bytes.length; position += 4 * KIB) {
      blocks.add(Buffer.from(bytes.subarray(position, position + 4 * KIB)).toString("latin1"));
    }
    expect(blocks.size).toBe(bytes.length / (4 * KIB));
  });

  test("is refused when the reserve is more than half of the disk", async () => {
    const fileSystem = new MemoryFileSystem();
    fileSystem.capacityBytes = 2 * RESERVE_BYTES - 1;
    await expect(opened(fileSystem)).rejects.toMatchObject({ code: "INVALID_CONFIG" });
  });
});

describe("a key-value store on a full disk", () => {
  function guarded(ballast: DiskBallast, inner: KeyValueStore) {
    const failures: unknown[] = [];
    const guard = {
      reserve: (bytes: number) => ballast.reserve(bytes),
      onFailed: (error: unknown) => failures.push(error),
    };
    return { store: new GuardedKeyValueStore(inner, guard), failures };
  }

  test("gets the ballast's room, then waits for more, and writes in order", async () => {
    const { fileSystem, time, ballast, isThere } = await opened();
    const inner = new MemoryKeyValueStore();
    const { store } = guarded(ballast, inner);
    await leave(fileSystem, 0);
    await store.write([put("a")], { sync: true });
    expect(await isThere()).toBe(false);
    await leave(fileSystem, 0);
    const waiting = [put("b"), put("c")].map((change) => store.write([change], { sync: true }));
    await time.advanceAsync(3_000);
    expect(await inner.get("b")).toBeUndefined();
    await leave(fileSystem, 1000 * KIB);
    await time.advanceAsync(1_100);
    await Promise.all(waiting);
    expect(await inner.get("c")).toEqual(new Uint8Array(10));
  });

  test("writes the checkpoint that frees space though a large state before it has no room", async () => {
    const { fileSystem, time, ballast } = await opened();
    const inner = new MemoryKeyValueStore();
    const { store } = guarded(ballast, inner);
    await leave(fileSystem, 0);
    const state = { ...put("state"), value: new Uint8Array(BALLAST_BYTES) };
    const large = store.write([state], { sync: false });
    await time.advanceAsync(0);
    await store.write([put("checkpoint")], { sync: true });
    await leave(fileSystem, 2 * BALLAST_BYTES);
    await time.advanceAsync(1_100);
    await large;
    expect(await inner.get("state")).toHaveLength(BALLAST_BYTES);
  });

  test("is not promised the same room twice", async () => {
    const { fileSystem, time, ballast } = await opened();
    await leave(fileSystem, 0);
    await ballast.reserve(10);
    const inner = new MemoryKeyValueStore();
    const { store } = guarded(ballast, inner);
    const disk = Promise.withResolvers<void>();
    const write = vi.spyOn(inner, "write").mockReturnValueOnce(disk.promise);
    await leave(fileSystem, BALLAST_BYTES);
    const state = { ...put("state"), value: new Uint8Array(BALLAST_BYTES / 2) };
    const both = [1, 2].map(() => store.write([state], { sync: true }));
    await time.advanceAsync(3_000);
    expect(write).toHaveBeenCalledTimes(1);
    disk.resolve();
    await time.advanceAsync(1_100);
    await Promise.all(both);
  });

  test("logs once that writes wait, and refuses them when the broker stops", async () => {
    const error = vi.fn<typeof silentLogger.error>();
    const { fileSystem, time, ballast } = await opened(undefined, { ...silentLogger, error });
    const { store } = guarded(ballast, new MemoryKeyValueStore());
    await leave(fileSystem, 0);
    await ballast.reserve(10);
    await leave(fileSystem, 0);
    const waiting = [put("a"), put("b")].map((change) => store.write([change], { sync: true }));
    await time.advanceAsync(0);
    const outcomes = Promise.allSettled(waiting);
    expect(error).toHaveBeenCalledTimes(1);
    await ballast.stop();
    const refused = { status: "rejected", reason: { code: "CLOSED" } };
    expect(await outcomes).toMatchObject([refused, refused]);
    await store.close();
  });

  test("writes what it was given before it closes", async () => {
    const { ballast } = await opened();
    const inner = new MemoryKeyValueStore();
    const { store, failures } = guarded(ballast, inner);
    const writing = store.write([put("a")], { sync: true });
    await store.close();
    await writing;
    expect(failures).toEqual([]);
  });

  test("that still fails to write reports it, because the broker must end", async () => {
    const { ballast } = await opened();
    const inner = new MemoryKeyValueStore();
    const { store, failures } = guarded(ballast, inner);
    inner.failNextSync = true;
    await expect(store.write([put("a")], { sync: true })).rejects.toThrow("EIO");
    expect(failures).toHaveLength(1);
  });
});
