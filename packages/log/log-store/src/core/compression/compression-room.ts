// A compressed file is written while the plain one still exists. So compression needs free space
// before it frees any, and a disk that records have filled could never shrink again.
import type { SegmentInfo } from "../checkpoint-format.ts";
import { awaitsCompression, SAVED_SHARE_MIN } from "./compression-rule.ts";

/** This share of the reserve stays free for votes, checkpoints and retention. Records stop earlier. */
const UNTOUCHED_SHARE = 1 / 16;
/** A low disk closes an open segment of this share of the reserve: 32 MiB by default. */
const CLOSING_SHARE = 1 / 8;
/** Just before producers are refused, room matters more than the number of files: 1 MiB. */
const LAST_CLOSING = { share: 1 / 256, freeReserves: 3 / 2 };
/** A partition without a leader applies nothing, and must not hold up the records of the others. */
const UNAPPLIED_MS_MAX = 10_000;
/** After a failure a segment waits this long, so that its work is not repeated at every sweep. */
const RETRY_MS = 600_000;

export interface DiskSpace {
  /** What is free once all accepted writes are on the disk. */
  readonly freeBytes: number;
  readonly reserveBytes: number;
}

/** Why a segment cannot be compressed at present. */
export type CompressionPause = "disk-full" | "damaged" | "failed";

/** An attempt to compress a segment that has failed. */
export interface FailedAttempt {
  readonly atMs: number;
  /** If it ran out of room: what it had needed by then. With more room it is repeated at once. */
  readonly neededBytes: number | undefined;
}

/** A plain segment of a log that is to be compressed. */
export interface PlainSegment {
  readonly info: SegmentInfo;
  readonly isDamaged: boolean;
  /** The last attempt, while `recentFailure` keeps it. */
  readonly failure: FailedAttempt | undefined;
  /** How long it has been closed with entries that are not applied; undefined once all are. */
  readonly unappliedMs: number | undefined;
}

/** The free space that compression may use. */
export function roomBytesOf({ freeBytes, reserveBytes }: DiskSpace): number {
  return freeBytes - UNTOUCHED_SHARE * reserveBytes;
}

export function recentFailure(
  failure: FailedAttempt | undefined,
  nowMs: number,
): FailedAttempt | undefined {
  return failure !== undefined && nowMs - failure.atMs < RETRY_MS ? failure : undefined;
}

/**
 * Each failure in a row asks for more room. A file takes more of a disk than its size, and a disk
 * without inodes refuses it whatever is free, so the same attempt could otherwise repeat for ever.
 */
export function failureAfter(
  earlier: FailedAttempt | undefined,
  failure: FailedAttempt,
): FailedAttempt {
  const earlierBytes = recentFailure(earlier, failure.atMs)?.neededBytes;
  const { neededBytes } = failure;
  if (earlierBytes === undefined || neededBytes === undefined) return failure;
  return neededBytes > earlierBytes ? failure : { ...failure, neededBytes: 2 * earlierBytes + 1 };
}

export function pauseOf(segment: PlainSegment, space: DiskSpace): CompressionPause | undefined {
  const { isDamaged, failure } = segment;
  if (isDamaged) return "damaged";
  if (failure !== undefined && failure.neededBytes === undefined) return "failed";
  return (failure?.neededBytes ?? 0) >= roomBytesOf(space) ? "disk-full" : undefined;
}

/** Whether a low disk takes a segment without its delay. It closes an open one for that. */
export function isTakenEarly(segment: PlainSegment, space: DiskSpace): boolean {
  const { info } = segment;
  const { freeBytes, reserveBytes } = space;
  if (pauseOf(segment, space) !== undefined) return false;
  if (info.isSealed) return true;
  const isLast = freeBytes < LAST_CLOSING.freeReserves * reserveBytes;
  const sizeBytesMin = (isLast ? LAST_CLOSING.share : CLOSING_SHARE) * reserveBytes;
  return info.sizeBytes >= sizeBytesMin && awaitsCompression({ ...info, isSealed: true });
}

/**
 * The space that records must leave for the compressed file of a segment. It is 0 unless a low disk
 * would compress the segment, because records would otherwise wait for room that never comes.
 */
export function keptBytesOf(segment: PlainSegment, space: DiskSpace): number {
  const isStuck = (segment.unappliedMs ?? 0) >= UNAPPLIED_MS_MAX;
  if (isStuck || !isTakenEarly(segment, space)) return 0;
  return Math.ceil((1 - SAVED_SHARE_MIN) * segment.info.sizeBytes);
}
