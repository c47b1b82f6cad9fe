import { expect, test } from "vitest";
import { StoreFixture } from "../testing/store-fixture.ts";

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
