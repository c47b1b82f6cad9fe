import type { RecordCursor } from "@stratalog/record-batch";
import type { RecordRange } from "./batch-reader.ts";

/** Where the wanted records of a batch are. */
export interface BatchExtent {
  /** Offset of the first record. */
  readonly from: number;
  /** Offset after the last record. */
  readonly end: number;
  /** Less than `end - from` where records were aborted, or removed by compaction. */
  readonly count: number;
}

/** The part of the fetch buffer that some bytes have come out of. */
export interface BufferShare {
  /** Frees bytes that were read or dropped, so that the broker may send more. */
  release(sizeBytes: number, wasInUse?: boolean): void;
  /** Notes that handlers work on the records of these bytes, so that they no longer just wait. */
  use(sizeBytes: number): void;
  /** Notes how many bytes the reader would like to get in one batch. */
  want(sizeBytes: number): void;
}

/**
 * Records that one cursor reads: those of a stored batch, of a part of one, or of several that
 * follow each other. A run with a `count` of 0 is a hole: offsets that have no record.
 */
export interface RecordRun extends BatchExtent, RecordRange {
  readonly count: number;
  readonly share: BufferShare;
  readonly sizeBytes: number;
  /** The memory of its decompressed records, which the fetch buffer does not count. */
  readonly unpackedBytes: number;
  /** The next run of the batch that a reader gets. */
  next: RecordRun | undefined;
}

/** The extent of a compacted batch's records in a range. Leaves the cursor before the first one. */
export function sparseExtent(cursor: RecordCursor, wanted: BatchExtent): BatchExtent {
  let from = wanted.from;
  let end = wanted.from;
  let count = 0;
  while (cursor.next() && cursor.offset < wanted.end) {
    if (cursor.offset < wanted.from) continue;
    if (count === 0) from = cursor.offset;
    end = cursor.offset + 1;
    count++;
  }
  const { isCorrupt } = cursor;
  cursor.rewind();
  // A damaged batch must reach its reader, which reports it.
  return isCorrupt ? wanted : { from, end, count };
}

/**
 * Splits the run of one stored batch after `count` records. The second part keeps its bytes of the
 * fetch buffer. If damage hides that place, the run stays whole. Its reader reports any damage.
 */
export function splitRun(run: RecordRun, count: number): readonly [RecordRun, RecordRun?] {
  const { cursor } = run;
  if (cursor === undefined || run.count <= count) return [run];
  const rest = cursor.fork();
  while (rest.next() && rest.offset < run.from);
  // The reader parses the first part. Here, only the offset of its last record is needed.
  rest.skip(count - 2);
  if (count > 1) rest.next();
  const end = rest.offset + 1;
  const peek = rest.fork();
  if (!peek.next()) return [run];
  return [
    { ...run, end, to: end, count, sizeBytes: 0, unpackedBytes: 0, next: undefined },
    { ...run, cursor: rest, from: peek.offset, count: run.count - count, next: undefined },
  ];
}

/** Frees the fetch buffer of a run, and of those that follow it. */
export function releaseRuns(first: RecordRun | undefined, wereInUse = false): void {
  for (let run = first; run !== undefined; run = run.next) {
    run.share.release(run.sizeBytes, wereInUse);
  }
}
