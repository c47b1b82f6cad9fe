import * as fc from "fast-check";
import { expect, it } from "vitest";
import { AbortedRanges } from "./aborted-ranges.ts";

/** Three producers take turns, and each aborts the first two of its three offsets. */
function filled(count: number): AbortedRanges {
  const ranges = new AbortedRanges();
  for (let at = 0; at < count; at++) ranges.add([at % 3, 3 * at, 3 * at + 2]);
  return ranges;
}

const offsetsOf = (ranges: AbortedRanges, producerId: number, endOffset: number) =>
  Array.from({ length: endOffset }, (_, offset) => offset).filter((offset) =>
    ranges.has(producerId, offset),
  );

it("hides a producer's offsets within its ranges, and no other's", () => {
  expect(offsetsOf(filled(6), 1, 20)).toEqual([3, 4, 12, 13]);
  expect(offsetsOf(filled(6), 7, 20)).toEqual([]);
});

it("is restored from pages in any order, and encodes only the changed one again", () => {
  const saved = filled(2_500).save();
  const restored = new AbortedRanges();
  restored.restore(saved.toReversed());
  expect(restored.all()).toEqual(filled(2_500).all());
  restored.add([0, 9_000, 9_001]);
  const isKept = restored.save().map(([, page], at) => page === saved[at]?.[1]);
  expect(isKept).toEqual([true, true, false]);
});

it("forgets whole pages, and nothing at or above the offset", () => {
  const ranges = filled(2_500);
  const before = offsetsOf(ranges, 2, 7_500);
  ranges.forgetBelow(4_000);
  expect([ranges.count, ranges.forgottenBelow]).toEqual([2_500 - 1_024, 3_071]);
  expect(offsetsOf(ranges, 2, 7_500)).toEqual(before.filter((offset) => offset >= 3_071));
  ranges.forgetBelow(7_500);
  expect([ranges.count, ranges.save()]).toEqual([0, []]);
});

it("moves each remaining range at most once when it forgets many", () => {
  const ranges = filled(10_000);
  const { shift, splice } = Array.prototype;
  let movedCount = 0;
  const counting = (remove: (...given: never[]) => unknown) =>
    function (this: unknown[], ...given: never[]) {
      const removed = remove.apply(this, given);
      movedCount += this.length;
      return removed;
    };
  Object.assign(Array.prototype, { shift: counting(shift), splice: counting(splice) });
  try {
    ranges.forgetBelow(15_000);
  } finally {
    Object.assign(Array.prototype, { shift, splice });
  }
  expect(ranges.count).toBe(10_000 - 4 * 1_024);
  expect(movedCount).toBeLessThan(10_000);
});

it("finds the first aborted offset among overlapping ranges, also after forgetting and a restore", async () => {
  const shape = fc.record({ step: fc.nat(9), length: fc.integer({ min: 1, max: 12 }) });
  const shapes = fc.array(shape, { minLength: 1, maxLength: 12 });
  const property = fc.property(shapes, fc.nat(6_000), (pattern, forgotten) => {
    const ranges = new AbortedRanges();
    for (let at = 0, end = 12; at < 1_100; at++) {
      const { step, length } = pattern[at % pattern.length];
      end += step;
      ranges.add([at, end - length, end]);
    }
    ranges.forgetBelow(forgotten);
    const restored = filled(5);
    restored.restore(ranges.save());
    const all = ranges.all();
    const offsets = [0, ranges.forgottenBelow - 12, (all.at(-1)?.[2] ?? 0) - 20].flatMap((start) =>
      Array.from({ length: 24 }, (_, at) => start + at),
    );
    const expected = offsets.map((from) =>
      Math.min(...all.map(([, first, end]) => (end > from ? Math.max(first, from) : Infinity))),
    );
    for (const each of [ranges, restored]) {
      expect(offsets.map((from) => each.firstOffsetFrom(from))).toEqual(expected);
    }
  });
  await fc.assert(property, { numRuns: 20 });
});
