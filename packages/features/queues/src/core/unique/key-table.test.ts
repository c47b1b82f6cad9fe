import { encodeUtf8 } from "@stratalog/base";
import { testRandom } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { KeyTable } from "./key-table.ts";

const keyOf = (offset: number) => encodeUtf8(`${offset}`.repeat(offset % 40));

test.for([
  { cacheBytesMax: 1 << 20, keepsAll: true },
  { cacheBytesMax: 2_000, keepsAll: false },
])(
  "a table with $cacheBytesMax bytes for keys grows and shrinks",
  ({ cacheBytesMax, keepsAll }) => {
    const below = (end: number) => Math.floor(testRandom.fraction() * end);
    const table = new KeyTable(cacheBytesMax);
    const jobs: { hash: number; offset: number }[] = [];
    let evictedCount = 0;
    for (let step = 0; step < 2_000 || jobs.length > 0; step++) {
      if (jobs.length === 0 || (step < 2_000 && below(4) > 0)) {
        const [hash, offset] = [1 + below(400) ** 3, 2 ** 40 + step];
        jobs.push({ hash, offset });
        table.add(hash, offset);
        table.cacheKey(hash, offset, keyOf(offset));
        continue;
      }
      const [{ hash, offset }] = jobs.splice(below(jobs.length), 1);
      const key = table.cachedKey(hash, offset);
      if (key === undefined) evictedCount++;
      expect(Buffer.compare(key ?? keyOf(offset), keyOf(offset))).toBe(0);
      table.remove(hash, offset);
      const others = jobs.filter((job) => job.hash === hash).map((job) => job.offset);
      expect(table.offsetsOf(hash).toSorted((a, b) => a - b)).toEqual(others);
    }
    expect(evictedCount === 0).toBe(keepsAll);
  },
);
