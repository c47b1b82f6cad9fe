import type { PositionRange } from "./piece-table.ts";

/** The frames of a segment from one row of its index to the next. */
export interface IndexInterval<Segment> {
  readonly segment: Segment;
  readonly position: number;
  readonly endPosition: number;
  readonly baseOffset: number;
  readonly endOffset: number;
  /** Raft indexes of the frames. */
  readonly firstIndex: number;
  readonly endIndex: number;
}

/** One scan of a segment, and the ascending offsets that it is for. */
export interface PlannedScan<Segment> {
  readonly segment: Segment;
  position: number;
  endPosition: number;
  /** The size of its first read of the disk. */
  blockBytes: number;
  offsets: number[];
  /** Whether it is for one large interval. */
  readonly isLarge: boolean;
}

/** Reading and verifying this many unwanted bytes costs about as much as another read. */
const GAP_BYTES_MAX = 8 * 1024;
/** A larger interval ends with a large frame, which is not read for the small ones before it. */
const SMALL_INTERVAL_BYTES_MAX = 32 * 1024;
const SMALL_FRAMES_BYTES = 8 * 1024;
const JOINED_BYTES_MAX = 256 * 1024;
/** A plan ends with the read that reaches this size. */
const PLAN_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Plans the reads for ascending or descending offsets, in their order. `intervals` are those of the
 * first offsets. Later offsets are included as long as they lie in the last interval.
 */
export function joinIntervals<Segment>(
  offsets: readonly number[],
  intervals: readonly IndexInterval<Segment>[],
): readonly PlannedScan<Segment>[] {
  const reads: PlannedScan<Segment>[] = [];
  let previous: IndexInterval<Segment> | undefined;
  let plannedBytes = 0;
  let at = 0;
  for (const offset of offsets) {
    const last = reads.at(-1);
    if (last && previous && holds(previous, offset)) {
      last.offsets.push(offset);
      continue;
    }
    while (at < intervals.length && !holds(intervals[at] as IndexInterval<Segment>, offset)) at++;
    const interval = intervals[at];
    if (interval === undefined || plannedBytes >= PLAN_BYTES_MAX) break;
    const { segment, position, endPosition, firstIndex, endIndex } = interval;
    const isOneFrame = endIndex - firstIndex === 1;
    const sizeBytes = endPosition - position;
    if (last && !last.isLarge && canJoin(last, interval)) {
      last.position = Math.min(last.position, position);
      last.endPosition = Math.max(last.endPosition, endPosition);
      last.blockBytes = last.endPosition - last.position;
      last.offsets.push(offset);
    } else {
      const blockBytes = isOneFrame || !isLarge(interval) ? sizeBytes : SMALL_FRAMES_BYTES;
      const read = { segment, position, endPosition, blockBytes, offsets: [offset] };
      reads.push({ ...read, isLarge: isLarge(interval) });
    }
    plannedBytes += sizeBytes;
    previous = interval;
  }
  for (const read of reads) read.offsets.sort((a, b) => a - b);
  return reads;
}

function holds({ baseOffset, endOffset }: IndexInterval<unknown>, offset: number): boolean {
  return baseOffset <= offset && offset < endOffset;
}

/** Whether an interval is worth reading in pieces. */
export function isLarge({ position, endPosition }: PositionRange): boolean {
  return endPosition - position > SMALL_INTERVAL_BYTES_MAX;
}

function canJoin<Segment>(read: PlannedScan<Segment>, interval: IndexInterval<Segment>): boolean {
  if (read.segment !== interval.segment || isLarge(interval)) return false;
  const gapBytes = Math.max(
    interval.position - read.endPosition,
    read.position - interval.endPosition,
  );
  const sizeBytes = Math.max(
    interval.endPosition - read.position,
    read.endPosition - interval.position,
  );
  return gapBytes <= GAP_BYTES_MAX && sizeBytes <= JOINED_BYTES_MAX;
}
