import { silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { MemoryFileSystem } from "../../testing/memory-file-system.ts";
import { WalFiles } from "./wal-files.ts";

const MIB = 1024 * 1024;
const FILE_BYTES = 8 * MIB;

/** Calls of the file system in memory take no time, so all possible work is done after this. */
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function withNextBegun(roomBytes = Number.POSITIVE_INFINITY) {
  const fileSystem = new MemoryFileSystem();
  await fileSystem.makeDirectory("/wal");
  const files = new WalFiles({
    fileSystem,
    directory: "/wal",
    fileBytes: FILE_BYTES,
    sparesMax: 4,
    reserve: { hasRoom: (_, bytes) => bytes <= roomBytes, claim: (bytes) => (roomBytes -= bytes) },
    timers: new ManualTime(),
    logger: silentLogger,
    nextFileNumber: 1,
  });
  const first = await files.take();
  files.prepareNext();
  await settled();
  const nextBytes = (): number => fileSystem.files().get(files.pathOf(2))?.length ?? 0;
  return { files, first, nextBytes };
}

test("the next file is filled twice as fast as this one is used up", async () => {
  const { files, nextBytes } = await withNextBegun();
  expect(nextBytes()).toBe(MIB);
  for (const [share, expectedBytes] of [
    [0.1, 2 * MIB],
    [0.25, 5 * MIB],
    [0.5, FILE_BYTES],
    [0.9, FILE_BYTES],
  ] as const) {
    files.used(share);
    await settled();
    expect(nextBytes()).toBe(expectedBytes);
  }

  expect((await files.take()).capacityBytes).toBe(FILE_BYTES);
});

test("a caller that needs the next file earlier gets the whole file", async () => {
  const { files, nextBytes } = await withNextBegun();
  const next = await files.take();
  expect([next.fileNumber, next.capacityBytes, nextBytes()]).toEqual([2, FILE_BYTES, FILE_BYTES]);
});

test("a file ends where the disk has no room for records", async () => {
  // The first file takes 4 MiB.
  const { files } = await withNextBegun(7 * MIB);
  expect((await files.take()).capacityBytes).toBe(3 * MIB);
});

test("a file is small on a disk that takes no record at all", async () => {
  const { first } = await withNextBegun(-1);
  expect(first.capacityBytes).toBe(MIB / 4);
});

test("a close does not wait for the next file's zeros", async () => {
  const { files, first, nextBytes } = await withNextBegun();
  await files.close();
  await first.handle.close();
  expect(nextBytes()).toBe(MIB);
});
