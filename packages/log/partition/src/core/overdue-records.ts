import type { RetentionPolicy, RetentionSegment } from "./retention.ts";

/**
 * A segment that was followed by another this shortly before the migration counts as the newest
 * too. Otherwise a broker whose clock is behind would date its next segment before the migration.
 */
const CLOCK_MARGIN_MS = 60_000;

/**
 * Whether the log still has a segment that was its newest at the migration, and then held records
 * beyond their retention. Earlier releases never deleted the newest segment, so users may rely on
 * such records without knowing it. Older segments expired as they do today.
 */
export function hasOverdueRecords(
  log: { readonly segments: readonly RetentionSegment[]; readonly startOffset: number },
  { retentionMs, retentionBytes }: RetentionPolicy,
  migratedMs: number,
): boolean {
  const filled = log.segments.filter(
    ({ baseOffset, nextOffset }) => nextOffset > Math.max(baseOffset, log.startOffset),
  );
  return filled.some((segment, at) => {
    const { baseOffset, nextOffset, createdMs, maxTimestampMs, sizeBytes } = segment;
    const followedMs = filled[at + 1]?.createdMs ?? Infinity;
    if (createdMs > migratedMs || followedMs < migratedMs - CLOCK_MARGIN_MS) return false;
    // A replica that was rebuilt has segments that are younger than their records.
    const ageMs =
      migratedMs - (maxTimestampMs < 0 ? createdMs : Math.min(createdMs, maxTimestampMs));
    const isOld = retentionMs >= 0 && ageMs > retentionMs;
    const keptShare = Math.min(1, (nextOffset - log.startOffset) / (nextOffset - baseOffset));
    return isOld || (retentionBytes >= 0 && sizeBytes * keptShare > retentionBytes);
  });
}
