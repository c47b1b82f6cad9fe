import { expect, test } from "vitest";
import { readUpTo } from "./read-up-to.ts";

test.each([
  { name: "the limit", sizes: [40, 40, 40], returned: 2, read: 2 },
  { name: "the end of the log", sizes: [10, 10, 10], returned: 3, read: 3 },
  { name: "a batch that does not fit", sizes: [40, 70], returned: 1, read: 2 },
  { name: "an error", sizes: [10, undefined], returned: 1, read: 1 },
])("blocks are read until $name, and each is released once", async ({ sizes, returned, read }) => {
  let releasedCount = 0;
  const replica = {
    read({ offset }: { readonly offset: number }) {
      const bytes = sizes[offset];
      if (bytes === undefined) return Promise.reject(new Error("damaged"));
      const bounds = { highWatermark: sizes.length, logStartOffset: 0, leaderEpoch: 1 };
      const block = { batches: [new Uint8Array(bytes)], bytes, nextOffset: offset + 1 };
      return Promise.resolve({
        ...block,
        bounds,
        abortedCount: 0,
        hasMore: offset + 1 < sizes.length,
        release: () => {
          releasedCount++;
        },
      });
    },
  };
  const result = await readUpTo(replica, { offset: 0, maxBytes: 100 });
  expect(result.batches.map(({ length }) => length)).toEqual(sizes.slice(0, returned));
  expect(result.nextOffset).toBe(returned);
  result.release?.();
  expect(releasedCount).toBe(read);
});

test.each([
  { name: "are passed and counted", blockCount: 3, nextOffset: 4, bytes: 10 },
  { name: "are not read without end", blockCount: 1_000, nextOffset: 17, bytes: 0 },
])("aborted blocks $name", async ({ blockCount, nextOffset, bytes }) => {
  const replica = {
    async read({ offset }: { readonly offset: number }) {
      const batches = offset < blockCount ? [] : [new Uint8Array(10)];
      const block = { batches, bytes: 10 * batches.length, abortedCount: 1 - batches.length };
      return { ...block, nextOffset: offset + 1, hasMore: offset < blockCount };
    },
  };
  const abortedCount = Math.min(blockCount, nextOffset);
  const result = await readUpTo(replica, { offset: 0, maxBytes: 100 });
  expect(result).toMatchObject({ nextOffset, bytes, abortedCount });
});
