import { silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, test, vi } from "vitest";
import { MemoryFileSystem } from "../../testing/memory-file-system.ts";
import { DiskReserve } from "./disk-reserve.ts";

async function start(freeBytes: number, unwrittenBytes = () => 0, compressionBytes = () => 0) {
  const [timers, fileSystem] = [new ManualTime(), new MemoryFileSystem()];
  const space = vi.spyOn(fileSystem, "space").mockResolvedValue({ freeBytes, totalBytes: 2e6 });
  const options = { fileSystem, timers, directory: "/", logger: silentLogger, onLow() {} };
  const reserve = new DiskReserve({
    ...options,
    diskReserveBytes: 1_000,
    unwrittenBytes,
    compressionBytes,
  });
  await reserve.start();
  return { timers, space, reserve };
}

test("the first write after a rest finds a disk that was filled meanwhile", async () => {
  const { timers, space, reserve } = await start(1_000_000);
  await timers.advanceAsync(2_100);
  space.mockResolvedValue({ freeBytes: 0, totalBytes: 2e6 });
  reserve.claim(1);
  await timers.advanceAsync(0);
  expect([reserve.isReached, timers.pendingCount]).toEqual([true, 1]);
});

test("a claim counts until its bytes are written, however often the disk is checked", async () => {
  let unwrittenBytes = 0;
  const { timers, reserve } = await start(2_000, () => unwrittenBytes);
  const state = () => [reserve.isClaimed, reserve.hasRoom("new", 0), reserve.hasRoom("awaited", 0)];
  reserve.claim((unwrittenBytes = 1_600));
  expect(state()).toEqual([true, false, true]);
  await timers.advanceAsync(2_000);
  expect([...state(), reserve.isReached]).toEqual([true, false, true, false]);
  unwrittenBytes = 0;
  await timers.advanceAsync(250);
  expect(state()).toEqual([false, true, true]);
});

test("a claim during a check is not forgotten with its answer", async () => {
  const { timers, space, reserve } = await start(2_000);
  const answer = Promise.withResolvers<{ freeBytes: number; totalBytes: number }>();
  space.mockReturnValue(answer.promise);
  await timers.advanceAsync(250);
  reserve.claim(1_600);
  answer.resolve({ freeBytes: 2_000, totalBytes: 2e6 });
  await timers.advanceAsync(0);
  expect(reserve.hasRoom("new", 0)).toBe(false);
});

test("claims refuse nothing while the free space is not known", async () => {
  const { timers, space, reserve } = await start(2_000);
  space.mockRejectedValue(new Error("not supported"));
  reserve.claim(5_000);
  await timers.advanceAsync(0);
  expect([reserve.isClaimed, reserve.hasRoom("new", 0)]).toEqual([false, true]);
});

test.each([
  ["an idle store with much room", 1_000_000, 0, 4],
  ["a store that writes", 1_000_000, 1, 16],
  ["an idle store near its reserve", 4_000, 0, 16],
])("%s checks its free space in time", async (_name, freeBytes, bytesPerMs, checkCount) => {
  const { timers, space, reserve } = await start(freeBytes);
  for (let elapsedMs = 50; elapsedMs <= 6_000; elapsedMs += 50) {
    if (bytesPerMs > 0) reserve.claim(50 * bytesPerMs);
    await timers.advanceAsync(50);
    if (elapsedMs === 2_000) space.mockClear();
  }
  reserve.stop();
  expect(space).toHaveBeenCalledTimes(checkCount);
});

test.each([
  { freeBytes: 2_500, compressionBytes: 400, taken: ["missed", "new", "awaited"] },
  { freeBytes: 2_300, compressionBytes: 400, taken: ["new", "awaited"] },
  { freeBytes: 600, compressionBytes: 0, taken: ["missed", "new", "awaited"] },
  { freeBytes: 800, compressionBytes: 400, taken: ["awaited"] },
  { freeBytes: 2_300, compressionBytes: 2_200, taken: [] },
])("records leave compression its room, and missed ones wait first: %j", async (row) => {
  const { reserve } = await start(row.freeBytes, undefined, () => row.compressionBytes);
  const urgencies = ["missed", "new", "awaited"] as const;
  expect(urgencies.filter((urgency) => reserve.hasRoom(urgency, 0))).toEqual(row.taken);
});
