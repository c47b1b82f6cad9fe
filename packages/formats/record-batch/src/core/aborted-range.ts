/** A producer's transactional batches from `firstOffset` to before `endOffset` are aborted. */
export type AbortedRange = readonly [producerId: number, firstOffset: number, endOffset: number];

/** Whether an offset lies in one of a producer's ranges, which ascend and do not overlap. */
export function isInRanges(ranges: readonly AbortedRange[], offset: number): boolean {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ranges[middle] as AbortedRange)[2] <= offset) low = middle + 1;
    else high = middle;
  }
  return (ranges[low]?.[1] ?? Infinity) <= offset;
}
