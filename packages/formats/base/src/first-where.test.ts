import { expect, it } from "vitest";
import { firstWhere } from "./first-where.ts";

it.each([0, 3, 2 ** 52])("finds every boundary of the ranges that begin at %d", (from) => {
  for (let end = from; end < from + 9; end++) {
    for (let first = from; first <= end; first++) {
      const found = firstWhere(from, end, (at) => {
        expect(at >= from && at < end).toBe(true);
        return at >= first;
      });
      expect(found).toBe(first);
    }
  }
});
