import { firstWhere } from "@stratalog/base";

/** A producer's transactional batches from `firstOffset` to before `endOffset` are aborted. */
export type AbortedRange = readonly [producerId: number, firstOffset: number, endOffset: number];

/** Whether an offset lies in one of a producer's ranges, which ascend and do not overlap. */
export function isInRanges(ranges: readonly AbortedRange[], offset: number): boolean {
  return firstOffsetInRanges(ranges, offset) === offset;
}

/**
 * The lowest offset from `offset` on that lies in a range; Infinity when there is none. The starts
 * of the ranges must ascend, and so must their ends.
 */
export function firstOffsetInRanges(ranges: readonly AbortedRange[], offset: number): number {
  const next = firstWhere(0, ranges.length, (at) => (ranges[at] as AbortedRange)[2] > offset);
  return Math.max(offset, ranges[next]?.[1] ?? Infinity);
}
