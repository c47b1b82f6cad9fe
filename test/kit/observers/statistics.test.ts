import { expect, it } from "vitest";
import { median, percentile } from "./statistics.ts";

it("the median of an odd number of values is the middle one", () => {
  expect(median([100, 9, 20])).toBe(20);
  expect(median([7])).toBe(7);
});

it("the median of an even number of values is the mean of the two in the middle", () => {
  expect(median([30, 10])).toBe(20);
  expect(median([100, 1, 4, 2])).toBe(3);
});

it("no values have no median", () => {
  expect(median([])).toBeNaN();
});

it("a percentile is the value that its share of all values is below", () => {
  const shares = [0, 0.5, 0.99, 1];
  expect(shares.map((share) => percentile([1, 2, 3, 4], share))).toEqual([1, 3, 4, 4]);
  expect(percentile([], 0.5)).toBeNaN();
});
