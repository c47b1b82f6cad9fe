import { expect, test } from "vitest";
import { StoreFixture } from "../../testing/store-fixture.ts";
import { BufferPool } from "./buffer-pool.ts";

test("memory is reused, but never lent twice at the same time", async () => {
  const buffers = new BufferPool(2);
  const seen: ArrayBufferLike[] = [];
  const use = async (buffer: Uint8Array): Promise<number> => {
    seen.push(buffer.buffer);
    await Promise.resolve();
    return buffer.length;
  };
  expect(await Promise.all([buffers.lend(10, use), buffers.lend(20, use)])).toEqual([10, 20]);
  expect(new Set(seen).size).toBe(2);
  for (let reads = 0; reads < 5; reads++) await buffers.lend(30, use);
  expect(new Set(seen).size).toBe(2);
});

test("a buffer grows with its use, and no more are kept than the limit, nor larger ones than 4 MiB", () => {
  const buffers = new BufferPool(1);
  const small = buffers.take(10);
  buffers.giveBack(small);
  expect(buffers.take(10)).toBe(small);
  buffers.giveBack(small);
  const large = buffers.take(small.length + 1);
  expect(large.length).toBeGreaterThan(small.length);
  buffers.giveBack(large);
  buffers.giveBack(small);
  expect(buffers.take(10)).toBe(large);
  buffers.giveBack(buffers.take(4 * 1024 * 1024 + 1));
  expect(buffers.take(10).length).toBeLessThan(large.length);
});

test("free buffers go when none was taken between two sweeps", () => {
  const buffers = new BufferPool(1);
  const buffer = buffers.take(10);
  const isKeptAfter = (sweepCount: number): boolean => {
    buffers.giveBack(buffer);
    for (let sweep = 0; sweep < sweepCount; sweep++) buffers.evictUnused();
    return buffers.take(10) === buffer;
  };
  expect([1, 1, 2].map(isKeptAfter)).toEqual([true, true, false]);
});

test("memory comes back from work that fails", async () => {
  const buffers = new BufferPool(1);
  const seen: ArrayBufferLike[] = [];
  const fail = (buffer: Uint8Array): Promise<never> => {
    seen.push(buffer.buffer);
    return Promise.reject(new Error("no"));
  };
  await expect(buffers.lend(10, fail)).rejects.toThrow("no");
  await expect(buffers.lend(10, fail)).rejects.toThrow("no");
  expect(seen[0]).toBe(seen[1]);
});

test("the result of a search by time does not use pooled memory", async () => {
  const before = await StoreFixture.open();
  const group = await before.group(1);
  await before.appendData(group, 5);
  await before.store.close();
  const { store } = await StoreFixture.open({}, before.disk());
  const found = await store.view(group).findByTimestamp(31, 10);
  expect(found).toEqual({ offset: 5, timestampMs: 31 });
});

test("in tests, a buffer is overwritten when it returns to its pool", async () => {
  const kept = await new BufferPool(1).lend(4, (buffer) => Promise.resolve(buffer.fill(1)));
  expect([...kept]).not.toContain(1);
});
