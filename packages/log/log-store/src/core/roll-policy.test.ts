import { expect, test } from "vitest";
import { isDueToClose, rollReason } from "./roll-policy.ts";

const segment = {
  sizeBytes: 900,
  baseIndex: 10,
  baseOffset: 20,
  createdMs: 1_000,
  indexRows: 3,
  isEmpty: false,
};
const next = { index: 15, endOffset: 40, byteLength: 100 };
const limits = {
  segmentBytes: 1_000,
  segmentBytesMin: 900,
  segmentMs: 500,
  smallSegmentMs: 0,
  indexRowsMax: 4,
};

test("a frame that just fits does not roll, and each limit does when it is passed", () => {
  expect(rollReason(segment, next, limits, 1_499)).toBeUndefined();
  expect(rollReason(segment, { ...next, byteLength: 101 }, limits, 1_499)).toBe("size");
  expect(rollReason({ ...segment, indexRows: 4 }, next, limits, 1_499)).toBe("index-full");
  expect(rollReason(segment, next, limits, 1_500)).toBe("age");
  const never = { ...limits, segmentMs: undefined };
  expect(rollReason(segment, next, never, 1e12)).toBeUndefined();
});

test("a segment of commands ends by its age only when a record follows", () => {
  expect(rollReason(segment, { ...next, endOffset: 20 }, limits, 1_500)).toBeUndefined();
  expect(rollReason(segment, { ...next, endOffset: 21 }, limits, 1_500)).toBe("age");
});

test("an index or offset beyond the index's range begins a new segment", () => {
  const far = 0xffff_ffff;
  const wide = { ...limits, segmentBytes: 2 ** 40 };
  expect(rollReason(segment, { ...next, index: 10 + far }, wide, 1_499)).toBeUndefined();
  expect(rollReason(segment, { ...next, index: 11 + far }, wide, 1_499)).toBe("range");
  expect(rollReason(segment, { ...next, endOffset: 20 + far }, wide, 1_499)).toBeUndefined();
  expect(rollReason(segment, { ...next, endOffset: 21 + far }, wide, 1_499)).toBe("range");
  expect(rollReason({ ...segment, sizeBytes: far }, next, wide, 1_499)).toBe("size");
});

test("an empty segment takes any frame", () => {
  const huge = { index: 2 ** 50, endOffset: 2 ** 50, byteLength: 2 ** 40 };
  expect(rollReason({ ...segment, isEmpty: true }, huge, limits, 1_499)).toBeUndefined();
});

test("a segment with a record closes at an eighth of its log, or at its age", () => {
  const isDue = (changes: object, logBytes: number, wallMs = 1_499) =>
    isDueToClose({ ...segment, nextOffset: 21, ...changes }, limits, {
      wallMs,
      logBytes,
      logStartOffset: 0,
    });
  expect([isDue({}, 7_200), isDue({}, 7_201)]).toEqual([true, false]);
  expect(isDue({ sizeBytes: 899 }, 899)).toBe(false);
  expect(isDue({ sizeBytes: 1 }, 7_200, 1_500)).toBe(true);
  expect(isDue({ nextOffset: 20 }, 900, 1_500)).toBe(false);
});

test("a small segment stays open for longer, unless it has deleted records", () => {
  const patient = { ...limits, smallSegmentMs: 2_000 };
  const small = { ...segment, nextOffset: 30, sizeBytes: 899 };
  expect([2_999, 3_000].map((nowMs) => rollReason(small, next, patient, nowMs))).toEqual([
    undefined,
    "age",
  ]);
  expect(rollReason(segment, next, patient, 1_500)).toBe("age");
  const isDue = (wallMs: number, logStartOffset: number) =>
    isDueToClose(small, patient, { wallMs, logBytes: 899, logStartOffset });
  expect([isDue(2_999, 20), isDue(3_000, 20)]).toEqual([false, true]);
  expect([isDue(1_499, 21), isDue(1_500, 21)]).toEqual([false, true]);
});
