import { expect, it } from "vitest";
import { SortedRows } from "./sorted-rows.ts";

it("orders by every bit of the hash, and the postings of one hash newest first", () => {
  const words = [2 ** 32 - 1, 0, 2 ** 31, 2 ** 11, 1, 2 ** 22];
  const hashes = words.flatMap((a) => words.flatMap((b) => words.map((c) => [a, b, c] as const)));
  const rows = [...hashes, ...hashes].map((hash, row) => [...hash, 2 * row] as const);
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
