import { expect, test } from "vitest";
import { TimeSearch } from "./time-search.ts";

/** Position of the found batch among batches with these newest timestamps, at wall time 100. */
function search(timestampMs: number, ...timesMs: readonly number[]): number | undefined {
  const found = new TimeSearch<number>({ timestampMs, nowMs: 100 });
  for (const [place, timeMs] of timesMs.entries()) if (found.visit(timeMs, () => place)) break;
  return found.result;
}

test("finds the first batch of a time or later", () => {
  expect(search(30, 10, 20, 30, 40)).toBe(2);
  expect(search(30, 10, 40, 20, 30)).toBe(1);
  expect(search(30, 10, 20)).toBeUndefined();
});

test("skips a batch from the future that older ones follow", () => {
  expect(search(30, 10, 99_999, 20, 40)).toBe(3);
  expect(search(50, 99_999, 40)).toBeUndefined();
});

test("does not skip a batch from the future that may have been written since", () => {
  expect(search(30, 10, 101, 102, 40)).toBe(1);
  expect(search(30, 10, 101)).toBe(1);
});

test("uses timestamps unchanged in a search for a time in the future", () => {
  expect(search(200, 10, 150, 250, 90)).toBe(2);
});
