import { CodedError } from "@stratalog/base";
import { compressionTypeOf, decodeBatch, loadCodec } from "@stratalog/record-batch";
import type { Frame } from "../core/frame.ts";
import type { GroupState } from "../core/group-state.ts";
import type { Segment } from "./segment.ts";
import { frameTimestamp } from "./segment-scan.ts";
import type { SegmentSet } from "./segment-set.ts";

const SCAN_BLOCK_BYTES = 512 * 1024;

/**
 * The largest timestamp of the records from the log start to `endOffset`; −1 when none has one. A
 * segment is read only when one of these bounds is inside it and it may have the largest timestamp.
 * Called by `GroupReader`.
 */
export async function largestTimestamp(
  log: { readonly state: GroupState; readonly segments: SegmentSet },
  endOffset: number,
): Promise<number> {
  const { flushedIndex, shape, tail, logStartOffset } = log.state;
  let largestMs = -1;
  let splitBatch: Uint8Array | undefined;
  const visit = (frame: Frame): void => {
    const frameEnd = frame.baseOffset + frame.span;
    if (frame.kind !== "data" || frameEnd <= logStartOffset || frameEnd > endOffset) return;
    // The log start is inside this batch, so its header may describe a deleted record. The scan
    // reuses its memory, so the payload must be copied.
    if (frame.baseOffset < logStartOffset) splitBatch = new Uint8Array(frame.payload);
    else largestMs = Math.max(largestMs, frameTimestamp(frame));
  };
  const partial: Segment[] = [];
  for (const segment of log.segments.list) {
    const { baseOffset, nextOffset, lastIndex, maxTimestampMs } = segment.facts;
    if (segment.isEmpty || nextOffset <= logStartOffset || baseOffset >= endOffset) continue;
    // A segment's own maximum is usable only if all its frames count. They must lie within both
    // bounds, and not above `flushedIndex`: a file's frames there are left over from a truncation.
    const isWhole =
      baseOffset >= logStartOffset && nextOffset <= endOffset && lastIndex <= flushedIndex;
    if (isWhole) largestMs = Math.max(largestMs, maxTimestampMs);
    else partial.push(segment);
  }
  // The log's valid frames above `flushedIndex` are all in `tail`, in memory.
  const firstInMemory = Math.max(tail.firstIndex, flushedIndex + 1);
  for (let index = firstInMemory; index <= shape.lastIndex; index++) {
    const frame = tail.at(index);
    if (frame !== undefined) visit(frame);
  }
  for (const segment of partial) {
    const { maxTimestampMs } = segment.facts;
    if (maxTimestampMs <= largestMs) continue;
    const key = { by: "offset", offset: logStartOffset } as const;
    await segment.scanFrom(key, { blockBytes: SCAN_BLOCK_BYTES }, (frame) => {
      if (frame.index <= flushedIndex) visit(frame);
      // The scan goes on while valid frames remain and the segment's maximum is not reached.
      return frame.index < flushedIndex && largestMs < maxTimestampMs;
    });
  }
  if (splitBatch === undefined) return largestMs;
  return Math.max(largestMs, await timestampFrom(splitBatch, logStartOffset));
}

/** The largest timestamp of a batch's records at or after an offset. */
async function timestampFrom(batch: Uint8Array, offset: number): Promise<number> {
  const compression = compressionTypeOf(batch, 0);
  if (compression !== undefined) await loadCodec(compression);
  let largestMs = -1;
  try {
    for (const record of decodeBatch(batch)) {
      if (record.offset >= offset) largestMs = Math.max(largestMs, record.timestampMs);
    }
  } catch (error) {
    // Malformed records have no timestamps.
    if (!CodedError.is(error)) throw error;
  }
  return largestMs;
}
