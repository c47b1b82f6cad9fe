import { baseOffsetOf, isSparse, type RecordCursor } from "@stratalog/record-batch";

/** Where the wanted records of a batch are. */
export interface BatchExtent {
  /** Offset of the first record. */
  readonly from: number;
  /** Offset after the last record. */
  readonly end: number;
  /** Less than `end - from` where compaction has removed records. */
  readonly count: number;
}

/** The extent of a batch's records in [from, end). Leaves the cursor before the first record. */
export function batchExtent(
  batch: Uint8Array,
  cursor: RecordCursor,
  wanted: Omit<BatchExtent, "count">,
): BatchExtent {
  const first = Math.max(wanted.from, baseOffsetOf(batch, 0));
  const dense = { from: first, end: wanted.end, count: Math.max(0, wanted.end - first) };
  if (!isSparse(batch, 0)) return dense;
  let [from, end, count] = [first, first, 0];
  while (cursor.next() && cursor.offset < wanted.end) {
    if (cursor.offset < first) continue;
    if (count === 0) from = cursor.offset;
    end = cursor.offset + 1;
    count++;
  }
  const { isCorrupt } = cursor;
  cursor.rewind();
  // A damaged batch must reach its reader, which reports it.
  return isCorrupt ? dense : { from, end, count };
}
