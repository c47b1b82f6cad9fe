import { type Clock, slowestWallMs } from "@stratalog/base";
import type { SegmentInfo } from "@stratalog/log-store";

/** The fields of a segment that retention depends on. */
export type RetentionSegment = Pick<
  SegmentInfo,
  "baseOffset" | "nextOffset" | "sizeBytes" | "maxTimestampMs" | "createdMs"
>;

export interface RetentionPolicy {
  /** −1 keeps records for ever. */
  readonly retentionMs: number;
  /** −1 sets no limit. */
  readonly retentionBytes: number;
}

/** The time by which the age of `segments` is measured, so that no wrong clock expires them. */
export function retentionTimeMs(
  clock: Clock,
  segments: readonly RetentionSegment[],
  { retentionMs }: RetentionPolicy,
): number {
  // The creation of the first segment ends no other, and an archive does not know it.
  const earliestMs = segments
    .slice(1)
    .reduce((min, { createdMs }) => Math.min(min, createdMs), Infinity);
  return slowestWallMs(clock, retentionMs, "counted", earliestMs);
}

/**
 * The offset below which records may be deleted, or undefined when all stay. Only whole segments
 * are deleted, oldest first, never the one that is being written and nothing above the high
 * watermark.
 *
 * A segment's age counts from the later of two times: its newest record timestamp, and the creation
 * of the next segment, after which nothing was written to it. So imported history is kept for the
 * whole retention time after its import. A record timestamp ahead of the broker's clock is ignored:
 * one such record would otherwise keep all later records for ever. For the same reason, a segment
 * that the broker's own clock has dated ahead goes together with the next one that is old.
 *
 * Retention by size deletes as much as possible while at least `retentionBytes` stay.
 */
export function retentionStart(
  segments: readonly RetentionSegment[],
  policy: RetentionPolicy,
  now: { readonly wallMs: number; readonly highWatermark: number },
): number | undefined {
  let sizeBytes = segments.reduce((sum, segment) => sum + segment.sizeBytes, 0);
  let start: number | undefined;
  for (const [at, segment] of segments.entries()) {
    const next = segments[at + 1];
    if (next === undefined) break;
    // A segment was written until the next one began, unless the clock was set back meanwhile.
    const writtenMs = Math.max(segment.createdMs, next.createdMs);
    const isFuture = segment.maxTimestampMs > now.wallMs;
    const bornMs = isFuture ? writtenMs : Math.max(segment.maxTimestampMs, writtenMs);
    const isOld = policy.retentionMs >= 0 && now.wallMs - bornMs > policy.retentionMs;
    sizeBytes -= segment.sizeBytes;
    const isSurplus = policy.retentionBytes >= 0 && sizeBytes >= policy.retentionBytes;
    const hasYoungRecord = !isFuture && now.wallMs - segment.maxTimestampMs <= policy.retentionMs;
    if (!isSurplus && writtenMs > now.wallMs && !hasYoungRecord) continue;
    if (!(isOld || isSurplus) || segment.nextOffset > now.highWatermark) break;
    start = segment.nextOffset;
  }
  return start;
}
