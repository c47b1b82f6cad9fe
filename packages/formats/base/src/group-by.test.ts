import { expect, it } from "vitest";
import { groupBy } from "./group-by.ts";

it("keeps the order of the keys and of the items in each group", () => {
  const groups = groupBy(new Set([3, 2, 5, 4, 1]), (number) => number % 2);
  expect([...groups]).toEqual([
    [1, [3, 5, 1]],
    [0, [2, 4]],
  ]);
});

it("compares keys as a Map does, so undefined is a key and 1 differs from '1'", () => {
  const groups = groupBy([1, "1", undefined, 1], (key) => key);
  expect([...groups.values()]).toEqual([[1, 1], ["1"], [undefined]]);
});

it("has no group without items", () => {
  expect(groupBy([], String).size).toBe(0);
});
