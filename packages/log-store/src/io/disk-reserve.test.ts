import { silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, test, vi } from "vitest";
import { MemoryFileSystem } from "../testing/memory-file-system.ts";
import { DiskReserve } from "./disk-reserve.ts";

async function start(freeBytes: number) {
  const [timers, fileSystem] = [new ManualTime(), new MemoryFileSystem()];
  const space = vi.spyOn(fileSystem, "space").mockResolvedValue({ freeBytes, totalBytes: 2e6 });
  const options = { fileSystem, timers, directory: "/", logger: silentLogger };
  const reserve = new DiskReserve({ ...options, diskReserveBytes: 1_000 });
  await reserve.start();
  return { timers, space, reserve };
}

test("the first write after a rest finds a disk that was filled meanwhile", async () => {
  const { timers, space, reserve } = await start(1_000_000);
  await timers.advanceAsync(2_100);
  space.mockResolvedValue({ freeBytes: 0, totalBytes: 2e6 });
  reserve.wrote(1);
  await timers.advanceAsync(0);
  expect([reserve.isReached, timers.pendingCount]).toEqual([true, 1]);
});

test.each([
  ["an idle store with much room", 1_000_000, 0, 4],
  ["a store that writes", 1_000_000, 1, 16],
  ["an idle store near its reserve", 4_000, 0, 16],
])("%s checks its free space in time", async (_name, freeBytes, bytesPerMs, checkCount) => {
  const { timers, space, reserve } = await start(freeBytes);
  for (let elapsedMs = 50; elapsedMs <= 6_000; elapsedMs += 50) {
    if (bytesPerMs > 0) reserve.wrote(elapsedMs * bytesPerMs);
    await timers.advanceAsync(50);
    if (elapsedMs === 2_000) space.mockClear();
  }
  reserve.stop();
  expect(space).toHaveBeenCalledTimes(checkCount);
});
