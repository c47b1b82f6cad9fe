import type { SegmentInfo } from "./checkpoint-format.ts";
import { SEGMENT_BYTES_MAX } from "./segment-format.ts";

/** The default of `segmentBytesMin`. */
export const SEGMENT_BYTES_MIN = 1024 * 1024;

/** Limits of one segment. Topic configuration may change them at any time. */
export interface SegmentLimits {
  /** Default 1 GiB. */
  readonly segmentBytes: number;
  /** A segment below this size is small: it is not worth a file of its own. Default 1 MiB. */
  readonly segmentBytesMin: number;
  /** Age by the broker's clock at which the segment is closed; undefined for no limit. */
  readonly segmentMs: number | undefined;
  /** A small segment stays open beyond `segmentMs` until it has this age. Default 0. */
  readonly smallSegmentMs: number;
  /** Maximum number of index rows, which bounds the memory of an open segment. Default 262,144. */
  readonly indexRowsMax: number;
}

/** The limits that decide at which age a segment closes. */
export type AgeLimits = Pick<SegmentLimits, "segmentBytesMin" | "segmentMs" | "smallSegmentMs">;

type AgingSegment = Pick<SegmentInfo, "sizeBytes" | "createdMs">;

/** Whether a segment has reached the age at which one of its size closes. */
export function isOld(
  { sizeBytes, createdMs }: AgingSegment,
  { segmentMs = Infinity, smallSegmentMs, segmentBytesMin }: AgeLimits,
  nowMs: number,
): boolean {
  const ageMs = nowMs - createdMs;
  return ageMs >= segmentMs && (sizeBytes >= segmentBytesMin || ageMs >= smallSegmentMs);
}

/**
 * Whether a segment is past `segmentMs`, and stays open only because it is small. Work that needs
 * it closed must then close it, because its age may never do so.
 */
export function isKeptOpen(segment: AgingSegment, limits: AgeLimits, nowMs: number): boolean {
  const { segmentMs = Infinity } = limits;
  return nowMs - segment.createdMs >= segmentMs && !isOld(segment, limits, nowMs);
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
  limits: SegmentLimits,
  nowMs: number,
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
  return isOld(segment, limits, nowMs) ? "age" : undefined;
}

/** A log then exceeds `retention.bytes` by about a third at most, and has 44 files at 1 GiB. */
const OPEN_SHARE_MAX = 1 / 8;

/**
 * Whether to close an open segment without waiting for the next append. Retention and compaction
 * take only closed segments, so they could otherwise neither keep a small log small, nor empty a
 * quiet one.
 */
export function isDueToClose(
  segment: SegmentInfo,
  limits: SegmentLimits,
  now: { readonly wallMs: number; readonly logBytes: number; readonly logStartOffset: number },
): boolean {
  const { baseOffset, nextOffset, sizeBytes } = segment;
  // Closing a segment that has only commands would make a new file in each period of an idle log.
  if (nextOffset === baseOffset) return false;
  const isLarge = sizeBytes >= Math.max(limits.segmentBytesMin, OPEN_SHARE_MAX * now.logBytes);
  return isLarge || isOld(segment, limits, now.wallMs) || keepsDeleted(segment, limits, now);
}

/** Whether a segment that is kept open has deleted records, whose file could otherwise never go. */
export function keepsDeleted(
  segment: SegmentInfo,
  limits: AgeLimits,
  now: { readonly wallMs: number; readonly logStartOffset: number },
): boolean {
  return segment.baseOffset < now.logStartOffset && isKeptOpen(segment, limits, now.wallMs);
}

/** A segment that was kept open ends with the batch that takes it beyond `segmentBytesMin`. */
const SPLIT_SIZE_FACTOR = 4;

/**
 * Whether to split a closed segment at the log start, because it may have been kept open. Its
 * deleted records can then be far older than the ones that stay.
 */
export function isDueToSplit(
  { isSealed, baseOffset, nextOffset, sizeBytes, createdMs }: SegmentInfo,
  { segmentMs = Infinity, smallSegmentMs, segmentBytesMin }: AgeLimits,
  now: { readonly wallMs: number; readonly logStartOffset: number },
): boolean {
  const isPartlyDeleted = baseOffset < now.logStartOffset && now.logStartOffset < nextOffset;
  const mayHaveBeenKept = smallSegmentMs > segmentMs && now.wallMs - createdMs >= segmentMs;
  return (
    isSealed &&
    isPartlyDeleted &&
    mayHaveBeenKept &&
    sizeBytes <= SPLIT_SIZE_FACTOR * segmentBytesMin
  );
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
