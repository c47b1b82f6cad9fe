import { expect, test } from "vitest";
import { StoreFixture } from "../../testing/store-fixture.ts";

const KIB = 1024;

/** Counts calls on segment files from now on. */
function countCalls(fixture: StoreFixture, operation: "write" | "dataSync"): () => number {
  const paths: string[] = [];
  fixture.fileSystem.observer = (call) => {
    if (call.operation === operation && call.path.endsWith(".seg")) paths.push(call.path);
    return Promise.resolve();
  };
  return () => paths.splice(0).length;
}

test("groups that change together are flushed one after the other", async () => {
  const fixture = await StoreFixture.open({ flushMs: 1_000 });
  for (let group = 1; group <= 12; group++) await fixture.appendData(await fixture.group(group), 1);
  // The first write creates the file.
  await fixture.time.advanceAsync(1_000);
  const writeCount = countCalls(fixture, "write");
  for (const { group } of fixture.store.groups()) await fixture.appendData(group, 1);
  const counts: number[] = [];
  for (let elapsedMs = 0; elapsedMs < 1_000; elapsedMs += 125) {
    await fixture.time.advanceAsync(125);
    counts.push(writeCount());
  }

  expect(counts.slice(0, 3)).toEqual([0, 0, 0]);
  expect(counts.reduce((sum, count) => sum + count)).toBe(12);
  expect(Math.max(...counts)).toBeLessThanOrEqual(4);
});

test("short memory flushes the oldest groups, and the others gather more", async () => {
  const fixture = await StoreFixture.open({
    flushMs: 60_000,
    flushBytes: 64 * KIB,
    tailCacheBytes: 200 * KIB,
    walFileBytes: KIB * KIB,
  });
  for (let group = 1; group <= 12; group++) {
    await fixture.appendData(await fixture.group(group), 10, KIB);
    await fixture.time.advanceAsync(1);
  }
  const { pinnedBytes } = fixture.store.stats();
  expect(pinnedBytes).toBeLessThanOrEqual(100 * KIB);
  expect(pinnedBytes).toBeGreaterThan(70 * KIB);
});

test("hundreds of due groups take turns until all are flushed", async () => {
  const fixture = await StoreFixture.open({ flushMs: 1_000, walFileBytes: KIB * KIB });
  for (let group = 1; group <= 200; group++)
    await fixture.appendData(await fixture.group(group), 1);
  await fixture.time.advanceAsync(1_000);
  expect(fixture.store.stats().pinnedBytes).toBeGreaterThan(0);
  await fixture.time.advanceAsync(1_000);
  expect(fixture.store.stats().pinnedBytes).toBe(0);
});

test("an index file is written once it saves a scan, and frames beyond it are found", async () => {
  const fixture = await StoreFixture.open({ indexLagBytes: 40 * KIB, walFileBytes: KIB * KIB });
  const group = await fixture.group(1);
  const sizes: number[] = [];
  for (let round = 0; round < 3; round++) {
    await fixture.appendData(group, 3, 5 * KIB);
    await fixture.store.checkpoint();
    const file = [...fixture.fileSystem.files()].find(([path]) => path.endsWith(".idx"));
    sizes.push(file?.[1].length ?? 0);
  }
  expect(sizes).toEqual([0, 180, 180]);
  const { store } = await fixture.restart();
  expect(await store.view(group).fetchFrames(9, 10, KIB)).toMatchObject([{ index: 9 }]);
});

test("a segment is synced before the checkpoint once that is worth a call", async () => {
  const fixture = await StoreFixture.open({
    flushMs: 1_000,
    walFileBytes: 16 * KIB * KIB,
    walBypassBytes: 0,
  });
  const group = await fixture.group(1);
  const syncCount = countCalls(fixture, "dataSync");
  await fixture.appendData(group, 9, 100 * KIB);
  await fixture.time.advanceAsync(1_000);
  expect(syncCount()).toBe(0);
  await fixture.appendData(group, 2, 100 * KIB);
  await fixture.time.advanceAsync(1_000);
  expect(syncCount()).toBe(1);
});
