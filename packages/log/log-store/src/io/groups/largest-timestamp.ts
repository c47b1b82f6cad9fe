import type { Frame } from "../../core/frame.ts";
import type { GroupState } from "../../core/group-state.ts";
import { newestRecordMs, newestTimeOf, timesOf } from "../segments/record-times.ts";
import type { Segment } from "../segments/segment.ts";
import type { SegmentSet } from "../segments/segment-set.ts";

const SCAN_BLOCK_BYTES = 512 * 1024;

/**
 * The largest timestamp of the records from the log start to `endOffset`; −1 when none has one. A
 * segment is read only when one of these bounds is inside it and it may have the largest timestamp.
 * Newer segments come first: they usually spare the older ones a reading for their times.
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
    else largestMs = Math.max(largestMs, newestTimeOf(frame));
  };
  // The log's valid frames above `flushedIndex` are all in `tail`, in memory.
  const firstInMemory = Math.max(tail.firstIndex, flushedIndex + 1);
  for (let index = firstInMemory; index <= shape.lastIndex; index++) {
    const frame = tail.at(index);
    if (frame !== undefined) visit(frame);
  }
  const segments = log.segments.list.slice();
  const partial: (readonly [Segment, maxTimestampMs: number])[] = [];
  for (const [at, segment] of [...segments.entries()].toReversed()) {
    const { baseOffset } = segment.info;
    if (segment.isEmpty || segment.info.nextOffset <= logStartOffset || baseOffset >= endOffset)
      continue;
    const { maxTimestampMs } = await timesOf(segment, segments[at + 1], largestMs);
    // A segment's own maximum is usable only if all its frames count. They must lie within both
    // bounds, and not above `flushedIndex`: a file's frames there are left over from a truncation.
    const { nextOffset, lastIndex } = segment.info;
    const isWhole =
      baseOffset >= logStartOffset && nextOffset <= endOffset && lastIndex <= flushedIndex;
    if (isWhole) largestMs = Math.max(largestMs, maxTimestampMs);
    else partial.push([segment, maxTimestampMs]);
  }
  for (const [segment, maxTimestampMs] of partial) {
    if (maxTimestampMs <= largestMs) continue;
    const key = { by: "offset", offset: logStartOffset } as const;
    await segment.scanFrom(key, { blockBytes: SCAN_BLOCK_BYTES }, (frame) => {
      if (frame.index <= flushedIndex) visit(frame);
      // The scan goes on while valid frames remain and the segment's maximum is not reached.
      return frame.index < flushedIndex && largestMs < maxTimestampMs;
    });
  }
  if (splitBatch === undefined) return largestMs;
  return Math.max(largestMs, newestRecordMs(splitBatch, logStartOffset));
}
