import { expect, it } from "vitest";
import { SortedRows } from "./sorted-rows.ts";

type Hash = readonly [number, number, number];

const WORDS = [2 ** 32 - 1, 0, 2 ** 31, 2 ** 11, 1, 2 ** 22];
const ALL = WORDS.flatMap((a) => WORDS.flatMap((b) => WORDS.map((c): Hash => [a, b, c])));

it.each([
  ["no rows", []],
  ["a few rows", [...ALL.slice(0, 9), ...ALL.slice(0, 9)]],
  ["many rows", [...ALL, ...ALL]],
  ["thousands of rows of two hashes", ALL.flatMap(() => WORDS.flatMap(() => ALL.slice(35, 37)))],
])("orders %s by every bit of the hash, and those of one hash newest first", (_, hashes) => {
  const rows = hashes.map((hash, row) => [...hash, 2 * row] as const);
  const cursor = new SortedRows({
    hashes: Uint32Array.from(rows.flatMap((row) => row.slice(0, 3))),
    postings: Float64Array.from(rows, (row) => row[3]),
  });
  const found = [];
  while (cursor.next()) {
    const { hash, postings, start, end } = cursor;
    for (const posting of postings.subarray(start, end)) found.push([...hash, posting]);
  }
  expect(found).toEqual(
    rows.toSorted((a, b) => a[0] - b[0] || a[1] - b[1] || a[2] - b[2] || b[3] - a[3]),
  );
});
