import { expect, it } from "vitest";
import { matchesAny } from "./selection.ts";

it.each([
  ["orders", "orders", true],
  ["orders", "orders-eu", false],
  ["orders*", "orders", true],
  ["*-eu", "orders-eu", true],
  ["o*s*u", "orders-eu", true],
  ["ab*ba", "aba", false],
  ["a.b", "axb", false],
])("%s matches %s: %s", (pattern, name, isMatch) => {
  expect(matchesAny([pattern], name)).toBe(isMatch);
});
