// Results that were read from disk use pooled memory until the reader releases it.
import { assert } from "@stratalog/base";
import { baseOffsetOf } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { StoreFixture } from "../testing/store-fixture.ts";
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

async function read(log: GroupLog, fromOffset: number): Promise<BatchRead & { kind: "batches" }> {
  const request = { fromOffset, endOffset: log.nextOffset, maxBytes: 1024 * 1024 };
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
  for (let offset = 0; offset < log.nextOffset; ) {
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
