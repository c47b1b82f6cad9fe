import { expect, it } from "vitest";
import { keyedFrame } from "../../testing/keyed-log.ts";
import { framesOfBatches } from "./frames-of-batches.ts";

const RUNS = [
  { term: 1, startIndex: 1, startOffset: 0 },
  { term: 2, startIndex: 8, startOffset: 6 },
  { term: 4, startIndex: 9, startOffset: 6 },
];
const RANGE = { fromIndex: 5, toIndex: 7, fromOffset: 4, toOffset: 6 };

const frameAt = (baseOffset: number, term = 1) =>
  keyedFrame({ term, index: baseOffset + 1, baseOffset }, [["key", "value"]]);
const batchAt = (offset: number, term = 1) => frameAt(offset, term).payload;

it("restores a range exactly if each of its entries is a batch", () => {
  expect(framesOfBatches(RANGE, [batchAt(4), batchAt(5)], RUNS)).toEqual([frameAt(4), frameAt(5)]);
});

it("puts each term's lost entries before its batches, and gaps for missing offsets", () => {
  const range = { ...RANGE, toIndex: 13, toOffset: 9 };
  const frames = framesOfBatches(range, [batchAt(4), batchAt(5), batchAt(8, 4)], RUNS);
  expect(frames?.map((one) => [one.index, one.term, one.kind, one.baseOffset, one.span])).toEqual([
    [5, 1, "lost", 4, 0],
    [6, 1, "data", 4, 1],
    [7, 1, "data", 5, 1],
    [8, 2, "lost", 6, 0],
    [9, 4, "lost", 6, 0],
    [10, 4, "lost", 6, 0],
    [11, 4, "gap", 6, 2],
    [12, 4, "data", 8, 1],
  ]);
});

it.each([
  ["out of order", RANGE, [batchAt(5), batchAt(4)]],
  ["of another term", RANGE, [batchAt(4), batchAt(5, 3)]],
  ["outside the range", RANGE, [batchAt(5), batchAt(6)]],
  ["more than its entries", { ...RANGE, toIndex: 6 }, [batchAt(4), batchAt(5)]],
])("refuses batches that are %s", (_, range, batches) => {
  expect(framesOfBatches(range, batches, RUNS)).toBeUndefined();
});
