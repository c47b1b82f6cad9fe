import { ManualTime, settle } from "@stratalog/base/testing";
import type { DiskSpace } from "@stratalog/log-store/testing";
import { describe, expect, it } from "vitest";
import { FreeSpace } from "./free-space.ts";

const CHECK_INTERVAL_MS = 5_000;

/** A disk whose answers a test controls. */
function createFixture() {
  const asked: { answer(freeBytes: number): void; fail(): void }[] = [];
  const space = (): Promise<DiskSpace> =>
    new Promise((resolve, reject) => {
      asked.push({
        answer: (freeBytes) => resolve({ totalBytes: 100, freeBytes }),
        fail: () => reject(new Error("no such disk")),
      });
    });
  const time = new ManualTime();
  const free = new FreeSpace({ fileSystem: { space }, directory: "/data", timers: time });
  return { asked, time, free };
}

describe("FreeSpace", () => {
  it("polls at its own interval, independent of reads", async () => {
    const { asked, time, free } = createFixture();
    expect(free.bytes).toBeNaN();
    asked[0]?.answer(70);
    await settle();
    for (let query = 0; query < 10; query++) expect(free.bytes).toBe(70);
    expect(asked).toHaveLength(1);
    time.advance(CHECK_INTERVAL_MS);
    asked[1]?.answer(60);
    await settle();
    expect(free.bytes).toBe(60);
  });

  it("starts no further checks while the disk does not answer, and stops", async () => {
    const { asked, time, free } = createFixture();
    time.advance(10 * CHECK_INTERVAL_MS);
    expect(asked).toHaveLength(1);
    free.stop();
    asked[0]?.answer(70);
    await settle();
    expect(time.pendingCount).toBe(0);
  });

  it("reports NaN instead of an outdated value after a failure", async () => {
    const { asked, time, free } = createFixture();
    asked[0]?.answer(70);
    await settle();
    time.advance(CHECK_INTERVAL_MS);
    asked[1]?.fail();
    await settle();
    expect(free.bytes).toBeNaN();
  });
});
