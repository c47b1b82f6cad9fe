import { describe, expect, test } from "vitest";
import { StoreFixture } from "../../testing/store-fixture.ts";
import type { GroupLog } from "./group-log.ts";
import type { LogStoreOptions } from "../store-options.ts";

const SWEEP_MS = 2_000;
const ALL_BYTES = 1024 * 1024;

/** A log of ten frames with two records each. */
async function filledLog(options: Partial<LogStoreOptions> = {}) {
  const settings = { cacheSweepMs: SWEEP_MS, tailCacheBytes: 16 * 1024, ...options };
  const fixture = await StoreFixture.open(settings);
  const group = await fixture.group(1);
  await fixture.appendData(group, 10);
  const heldBytes = () => fixture.store.stats().tailCacheBytes;
  const frameBytes = heldBytes() / 10;
  /** Returns the number of frames that stay in memory. */
  const sweep = async (): Promise<number> => {
    await fixture.time.advanceAsync(SWEEP_MS);
    return heldBytes() / frameBytes;
  };
  const append = (count: number) => fixture.appendData(group, count);
  return { log: fixture.store.view(group), sweep, append };
}

async function readFrom(log: GroupLog, fromOffset: number) {
  return await log.readBatches({ fromOffset, endOffset: log.nextOffset, maxBytes: ALL_BYTES });
}

describe("a sweep of the tail cache", () => {
  test("evicts the frames that were unused for a whole interval, which stay readable", async () => {
    const { log, sweep, append } = await filledLog();
    expect(await sweep()).toBe(10);
    await append(3);
    expect([await sweep(), await sweep()]).toEqual([3, 0]);
    expect(await readFrom(log, 0)).toMatchObject({ batches: { length: 13 }, nextOffset: 26 });
  });

  test.each([
    ["consumer", (log: GroupLog) => readFrom(log, 12)],
    ["follower", (log: GroupLog) => log.fetchFrames(7, 8, ALL_BYTES)],
  ])("keeps the frames from the position of a %s on", async (_reader, read) => {
    const { log, sweep } = await filledLog();
    await sweep();
    await read(log);
    expect([await sweep(), await sweep()]).toEqual([4, 0]);
  });

  test("keeps all frames for a consumer that is still reading from disk", async () => {
    const { log, sweep, append } = await filledLog();
    await sweep();
    await append(3);
    await sweep();
    await readFrom(log, 0);
    expect(await sweep()).toBe(3);
  });

  test("keeps nothing for a consumer that waits at the end", async () => {
    const { log, sweep } = await filledLog();
    await sweep();
    await readFrom(log, 20);
    expect(await sweep()).toBe(0);
  });

  test.each([
    ["frames that are in no segment yet", { flushMs: 100 * SWEEP_MS }],
    ["a cache that is nearly empty", { tailCacheBytes: ALL_BYTES }],
  ])("keeps %s", async (_what, options) => {
    const { sweep } = await filledLog(options);
    expect([await sweep(), await sweep(), await sweep()]).toEqual([10, 10, 10]);
  });
});
