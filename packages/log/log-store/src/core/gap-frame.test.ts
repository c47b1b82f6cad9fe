import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Frame, LogFrame } from "./frame.ts";
import { entriesOf, gapFrom, gapsFor } from "./gap-frame.ts";

function entries(spans: readonly number[], termLength = Infinity): readonly Frame[] {
  let nextOffset = 0;
  return spans.map((span, index) => {
    const place = { term: 1 + Math.floor(index / termLength), index, baseOffset: nextOffset };
    nextOffset += span;
    return new LogFrame({ kind: "gap", ...place, span, payload: new Uint8Array(0) });
  });
}

test("gaps give back the term and the offsets of each entry, however they are merged and cut", async () => {
  const spans = fc.array(fc.constantFrom(1, 1, 1, 64, 50_000, 2 ** 30), { minLength: 20 });
  const property = fc.property(spans, fc.nat(19), fc.nat(19), (drawn, split, from) => {
    const all = entries(drawn, 13);
    const gaps = gapsFor([...gapsFor(all.slice(0, split)), ...gapsFor(all.slice(split))]);
    for (const each of [gaps, gaps.map((gap) => gapFrom(gap, from))]) {
      expect(each.flatMap((gap) => [...entriesOf(gap, from)])).toEqual(all.slice(from));
    }
  });
  await fc.assert(property);
});

test("the stored form of a gap stays as it is", () => {
  const [gap] = gapsFor(entries([1, 1, 1, 2, 100]));
  expect(gap).toMatchObject({ span: 105, payload: Uint8Array.of(0, 0, 0, 5, 3, 3, 4, 200, 1) });
});
