/** What the archive needs to know of a log's segment. */
export interface SegmentSpan {
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly sizeBytes: number;
  readonly createdMs: number;
}

const MARKS_MAX = 32;

/** Remembers since when the records that are not archived have waited. */
export class UploadBacklog {
  /** The records below `endOffset`, and above the mark before, were first seen at `sinceMs`. */
  #marks: { endOffset: number; readonly sinceMs: number }[] = [];

  /** For every second. */
  observe(archivedOffset: number, highWatermark: number, nowMs: number): void {
    const marks = this.#marks.filter(({ endOffset }) => endOffset > archivedOffset);
    this.#marks = marks;
    const last = marks.at(-1);
    if (highWatermark <= (last?.endOffset ?? archivedOffset)) return;
    if (last === undefined || marks.length < MARKS_MAX) {
      marks.push({ endOffset: highWatermark, sinceMs: nowMs });
      return;
    }
    // A record then counts as older than it is, never as younger.
    last.endOffset = highWatermark;
    this.#marks = marks.flatMap((mark, at) => {
      return at % 2 === 0
        ? [Object.assign(mark, { endOffset: (marks[at + 1] ?? mark).endOffset })]
        : [];
    });
  }

  /** For how long the record at an offset has waited; 0 when it was not seen. */
  waitedMs(offset: number, nowMs: number): number {
    return nowMs - (this.#marks.find(({ endOffset }) => endOffset > offset)?.sinceMs ?? nowMs);
  }
}

/** About how many bytes of a log lie between two offsets. */
export function bytesBetween(segments: readonly SegmentSpan[], from: number, end: number): number {
  let bytes = 0;
  for (const { baseOffset, nextOffset, sizeBytes } of segments) {
    const count = Math.min(end, nextOffset) - Math.max(from, baseOffset);
    if (count > 0) bytes += (sizeBytes * count) / (nextOffset - baseOffset);
  }
  return Math.round(bytes);
}

/**
 * About how many bytes between two offsets wait for the store; 0 only when no record does. The
 * newest records of a log of `logBytes` may be in no segment yet.
 */
export function waitingBytes(
  segments: readonly SegmentSpan[],
  logBytes: number,
  from: number,
  end: number,
): number {
  if (from >= end) return 0;
  const unwrittenBytes = segments.reduce((left, { sizeBytes }) => left - sizeBytes, logBytes);
  const isWritten = end <= (segments.at(-1)?.nextOffset ?? 0);
  return Math.max(1, bytesBetween(segments, from, end) + (isWritten ? 0 : unwrittenBytes));
}

/** A time by which the records below an offset were written: when the next segment began. */
export function writtenByMs(segments: readonly SegmentSpan[], end: number, nowMs: number): number {
  return Math.min(nowMs, segments.find(({ baseOffset }) => baseOffset >= end)?.createdMs ?? nowMs);
}

/** Where a log begins on a disk that runs short: without the older half of what may go. */
export function shortDiskStart(segments: readonly SegmentSpan[], droppableOffset: number): number {
  const starts = segments.slice(1).filter(({ baseOffset }) => baseOffset <= droppableOffset);
  return starts[Math.ceil(starts.length / 2) - 1]?.baseOffset ?? 0;
}
