import type { SegmentInfo } from "./checkpoint-format.ts";
import { SEGMENT_BYTES_MAX } from "./segment-format.ts";

/** Limits of one segment. Topic configuration may change them at any time. */
export interface SegmentLimits {
  /** Default 1 GiB. */
  readonly segmentBytes: number;
  /** A smaller segment is not closed for its share of the log. Default 1 MiB. */
  readonly segmentBytesMin: number;
  /** Age by the broker's clock at which the segment is closed; undefined for no limit. */
  readonly segmentMs: number | undefined;
  /** Maximum number of index rows, which bounds the memory of an open segment. Default 262,144. */
  readonly indexRowsMax: number;
}

/** The segment that is being written. */
export interface OpenSegmentInfo {
  readonly sizeBytes: number;
  readonly baseIndex: number;
  readonly baseOffset: number;
  readonly createdMs: number;
  readonly indexRows: number;
  readonly isEmpty: boolean;
}

/** The frame that is written next. */
export interface NextFrameInfo {
  readonly index: number;
  readonly endOffset: number;
  readonly byteLength: number;
}

export type RollReason = "size" | "age" | "index-full" | "range";

/** An index row stores indexes and offsets in 32 bits, relative to the segment's base. */
export const RELATIVE_MAX = 0xffff_ffff;

/**
 * Why the next frame must begin a new segment, or undefined when it fits. An empty segment accepts
 * any frame.
 */
export function rollReason(
  segment: OpenSegmentInfo,
  next: NextFrameInfo,
  limits: Omit<SegmentLimits, "segmentBytesMin"> & { readonly nowMs: number },
): RollReason | undefined {
  if (segment.isEmpty) return undefined;
  const sizeLimit = Math.min(limits.segmentBytes, SEGMENT_BYTES_MAX);
  if (segment.sizeBytes + next.byteLength > sizeLimit) return "size";
  if (segment.indexRows >= limits.indexRowsMax) return "index-full";
  const isFar =
    next.index - segment.baseIndex > RELATIVE_MAX ||
    next.endOffset - segment.baseOffset > RELATIVE_MAX;
  if (isFar) return "range";
  // The command that deletes a quiet log's last records would otherwise leave it a second segment.
  if (next.endOffset === segment.baseOffset) return undefined;
  const { segmentMs } = limits;
  const isOld = segmentMs !== undefined && limits.nowMs - segment.createdMs >= segmentMs;
  return isOld ? "age" : undefined;
}

/** A log then exceeds `retention.bytes` by about a third at most, and has 44 files at 1 GiB. */
const OPEN_SHARE_MAX = 1 / 8;

/**
 * Whether to close an open segment without waiting for the next append. Retention deletes only
 * closed segments, so it could otherwise neither keep a small log small, nor empty a quiet one.
 */
export function isDueToClose(
  { baseOffset, nextOffset, sizeBytes, createdMs }: SegmentInfo,
  { segmentMs = Infinity, segmentBytesMin }: SegmentLimits,
  now: { readonly wallMs: number; readonly logBytes: number },
): boolean {
  // Closing a segment that has only commands would make a new file in each period of an idle log.
  if (nextOffset === baseOffset) return false;
  const isLarge = sizeBytes >= Math.max(segmentBytesMin, OPEN_SHARE_MAX * now.logBytes);
  return isLarge || now.wallMs - createdMs >= segmentMs;
}

/** 1 MiB by default. A queue that deletes each finished job must not begin a segment each time. */
const WORTH_FREEING_SHARE = 1 / 1024;

/**
 * Whether to seal an open segment early because most of its records are deleted, so that its file
 * can go with the last of them. Not all need to be: producers go on writing during a deletion.
 */
export function isMostlyDeleted(
  { baseOffset, nextOffset, sizeBytes }: SegmentInfo,
  logStartOffset: number,
  { segmentBytes }: SegmentLimits,
): boolean {
  const isMost = logStartOffset - baseOffset > nextOffset - logStartOffset;
  return isMost && sizeBytes >= WORTH_FREEING_SHARE * segmentBytes;
}
