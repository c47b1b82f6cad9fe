import { expect, test } from "vitest";
import { ComparedPositions } from "./compared-positions.ts";

const ALL = [...Array(200).keys()];

test("all positions are compared until one has been moved", () => {
  const compared = new ComparedPositions(ALL);
  compared.onApplied(new Set());
  expect(compared.choose(new Set([7]))).toEqual(ALL);
});

test("then only the first, the moving and the last moved ones are, in the order of their locks", () => {
  const compared = new ComparedPositions(ALL);
  for (const moved of [[90], [80, 70], [60], [90], [50]]) compared.onApplied(new Set(moved));
  expect(compared.choose(new Set([199, 7]))).toEqual([0, 7, 50, 60, 70, 90, 199]);
});
