import { expect, test } from "vitest";
import { sequenceAfter } from "./sequence.ts";

test("sequence numbers wrap after 2^31 - 1", () => {
  expect(sequenceAfter(0, 5)).toBe(5);
  expect(sequenceAfter(2 ** 31 - 1, 0)).toBe(2 ** 31 - 1);
  expect(sequenceAfter(2 ** 31 - 1, 1)).toBe(0);
  expect(sequenceAfter(2 ** 31 - 2, 4)).toBe(2);
});
