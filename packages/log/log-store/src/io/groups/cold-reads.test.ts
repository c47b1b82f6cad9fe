// Results that were read from disk use pooled memory until the reader releases it.
import { assert } from "@stratalog/base";
import { baseOffsetOf } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { StoreFixture } from "../../testing/store-fixture.ts";
import type { GroupLog } from "./group-log.ts";
import type { BatchRead } from "./batch-collector.ts";

async function coldLog(frameCount: number, valueBytes: number): Promise<GroupLog> {
  const before = await StoreFixture.open();
  const group = await before.group(1);
  await before.appendData(group, frameCount, valueBytes);
  await before.store.close();
  const { store } = await StoreFixture.open({}, before.disk());
  return store.view(group);
}

async function read(
  log: GroupLog,
  fromOffset: number,
  maxBytes = 1024 * 1024,
): Promise<BatchRead & { kind: "batches" }> {
  const request = { fromOffset, endOffset: log.nextOffset, maxBytes };
  const answer = await log.readBatches(request);
  assert(answer.kind === "batches", "the offset is there");
  return answer;
}

test("a result does not change until it is released, and then its memory is reused", async () => {
  const log = await coldLog(10, 100);
  const first = await read(log, 0);
  const second = await read(log, 10);
  const [memory] = first.batches;
  expect(second.batches[0]?.buffer).not.toBe(memory?.buffer);
  expect(first.batches.map((batch) => baseOffsetOf(batch, 0))).toEqual([
    0, 2, 4, 6, 8, 10, 12, 14, 16, 18,
  ]);
  first.release?.();
  first.release?.();
  const third = await read(log, 4);
  expect(third.batches[0]?.buffer).toBe(memory?.buffer);
  // Released twice, the buffer is still lent only once.
  expect((await read(log, 4)).batches[0]?.buffer).not.toBe(memory?.buffer);
});

test("one read returns one block of half a MiB, and the next one continues after it", async () => {
  const log = await coldLog(14, 100_000);
  const offsets: number[] = [];
  for (let offset = 0; offset < log.nextOffset;) {
    const answer = await read(log, offset);
    expect(answer.batches.length).toBeLessThanOrEqual(5);
    offsets.push(...answer.batches.map((batch) => baseOffsetOf(batch, 0)));
    offset = answer.nextOffset;
    answer.release?.();
  }

  expect(offsets).toEqual(Array.from({ length: 14 }, (_, at) => at * 2));
});

test("a batch that is larger than a block is read completely", async () => {
  const log = await coldLog(3, 700_000);
  const answer = await read(log, 2);
  expect(answer.batches.map((batch) => baseOffsetOf(batch, 0))).toEqual([2]);
  expect(answer.nextOffset).toBe(4);
});

test("a read that waits while its group is dropped leaves no file open", async () => {
  const before = await StoreFixture.open();
  const group = await before.group(1);
  await before.appendData(group, 3);
  await before.store.close();
  const { store, fileSystem } = await StoreFixture.open({}, before.disk());
  const log = store.view(group);
  const reads: Promise<unknown>[] = [];
  fileSystem.observer = ({ operation }) => {
    if (operation === "exists" && reads.length === 0) reads.push(read(log, 0));
  };
  await store.dropGroup(group);
  expect(reads).toHaveLength(1);
  await Promise.allSettled(reads);
  expect(store.stats().openFiles).toBe(0);
});

/** A log on the disk with a batch of two records for each size. Its index is loaded. */
async function lookupLog(valueSizes: readonly number[], threadCount = 16) {
  const before = await StoreFixture.open();
  const group = await before.group(1);
  for (const valueBytes of valueSizes) await before.appendData(group, 1, valueBytes);
  await before.store.close();
  const disk = before.disk();
  Object.assign(disk.fileSystem, { threadCount });
  const { store, fileSystem } = await StoreFixture.open({}, disk);
  const log = store.view(group);
  await read(log, 0);
  const lookUp = async (fromOffset: number) => (await read(log, fromOffset, 1)).batches[0];
  return { log, fileSystem, lookUp };
}

test("a lookup takes one read, or two for a large batch behind a small one", async () => {
  const { fileSystem, lookUp } = await lookupLog([50_000, 100, 50_000, 50_000]);
  const counts: number[] = [];
  for (const offset of [0, 2, 4, 6]) {
    const { callCount } = fileSystem;
    expect(baseOffsetOf(await lookUp(offset + 1), 0)).toBe(offset);
    counts.push(fileSystem.callCount - callCount);
  }
  expect(counts).toEqual([1, 1, 2, 1]);
});

test("a lookup verifies the checksum of its batch", async () => {
  const { fileSystem, lookUp } = await lookupLog([50_000, 50_000]);
  const path = [...fileSystem.files().keys()].find((name) => name.endsWith(".seg")) ?? "";
  fileSystem.damage(path, 190_000, Uint8Array.of(0xff));
  await expect(lookUp(2)).rejects.toMatchObject({ code: "STORAGE_DAMAGED" });
});

test.each([
  [16, 4],
  [4, 1],
])("of %i threads, lookups take %i and scans one", async (threadCount, lookupCount) => {
  const { log, fileSystem, lookUp } = await lookupLog(Array(8).fill(100), threadCount);
  const stalled: (() => void)[] = [];
  fileSystem.observer = () => new Promise((resolve) => stalled.push(resolve));
  const reads = [0, 2, 4, 6, 8, 10].flatMap((offset) => [read(log, offset), lookUp(offset)]);
  await new Promise(setImmediate);
  expect(stalled).toHaveLength(lookupCount + 1);
  fileSystem.observer = undefined;
  for (const resume of stalled) resume();
  await Promise.all(reads);
});
