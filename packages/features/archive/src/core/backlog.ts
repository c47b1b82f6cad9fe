/** What the archive needs to know of a log's segment. */
export interface SegmentSpan {
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly sizeBytes: number;
  readonly createdMs: number;
}

const CHECKPOINTS_MAX = 32;

/** Tracks how long this replica has seen the records that are not archived yet. */
export class UploadBacklog {
  /** The records below this offset are due at once, however young they seem. */
  urgentOffset = 0;
  /** The records between the previous checkpoint and `endOffset` were first seen at `sinceMs`. */
  #checkpoints: { endOffset: number; readonly sinceMs: number }[] = [];

  /** Called once a second. */
  observe(archivedOffset: number, highWatermark: number, nowMs: number): void {
    const checkpoints = this.#checkpoints.filter(({ endOffset }) => endOffset > archivedOffset);
    this.#checkpoints = checkpoints;
    const last = checkpoints.at(-1);
    if (highWatermark <= (last?.endOffset ?? archivedOffset)) return;
    if (last === undefined || checkpoints.length < CHECKPOINTS_MAX) {
      checkpoints.push({ endOffset: highWatermark, sinceMs: nowMs });
      return;
    }
    // The list is full, so merge neighbours. A record may then count as older, but never as
    // younger.
    last.endOffset = highWatermark;
    this.#checkpoints = checkpoints.flatMap((checkpoint, at) => {
      return at % 2 === 0
        ? [Object.assign(checkpoint, { endOffset: (checkpoints[at + 1] ?? checkpoint).endOffset })]
        : [];
    });
  }

  /** Returns how long the record at `offset` has waited, or 0 if it has not been observed. */
  waitedMs(offset: number, nowMs: number): number {
    return (
      nowMs - (this.#checkpoints.find(({ endOffset }) => endOffset > offset)?.sinceMs ?? nowMs)
    );
  }
}

/** Estimates how many bytes of a log lie between two offsets. */
export function bytesBetween(segments: readonly SegmentSpan[], from: number, end: number): number {
  let bytes = 0;
  for (const { baseOffset, nextOffset, sizeBytes } of segments) {
    const count = Math.min(end, nextOffset) - Math.max(from, baseOffset);
    if (count > 0) bytes += (sizeBytes * count) / (nextOffset - baseOffset);
  }
  return Math.round(bytes);
}

/**
 * Estimates how many bytes between two offsets still have to be uploaded. The result is 0 only when
 * no record does. `logBytes` is the log's whole size, including records that are in no segment yet.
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

/** Returns a time by which all records below `end` were written: when the next segment began. */
export function writtenByMs(segments: readonly SegmentSpan[], end: number, nowMs: number): number {
  return Math.min(nowMs, segments.find(({ baseOffset }) => baseOffset >= end)?.createdMs ?? nowMs);
}

/**
 * Returns the new start of a log whose disk is nearly full. It drops the older half of the segments
 * that lie below `droppableOffset`.
 */
export function shortDiskStart(segments: readonly SegmentSpan[], droppableOffset: number): number {
  const starts = segments.slice(1).filter(({ baseOffset }) => baseOffset <= droppableOffset);
  return starts[Math.ceil(starts.length / 2) - 1]?.baseOffset ?? 0;
}
