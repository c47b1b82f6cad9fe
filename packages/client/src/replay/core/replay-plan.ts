/** What a replay reads of one partition: offsets in [start, end), fixed at its start. */
export interface PartitionRange {
  readonly topic: string;
  readonly partition: number;
  readonly start: number;
  readonly end: number;
}

/** One partition: the requested range, and the offsets that it has, in [earliest, latest). */
export interface ReplayPartition {
  readonly topic: string;
  readonly partition: number;
  readonly wantedStart: number;
  readonly wantedEnd: number;
  readonly earliest: number;
  readonly latest: number;
  /** A reader that begins now needs no tombstone below this offset: their records are gone. */
  readonly agreedCleanOffset?: number;
  /** Offset after the last tombstone that compaction has removed. Absent below feature level 12. */
  readonly tombstonesRemovedBelow?: number | undefined;
  /** How far compaction had come when the reader began, perhaps before a restart. */
  readonly compactedTo?: number | undefined;
  /** Whether compaction runs on it. Other holes, such as those of an import, hide no record. */
  readonly isCompacted?: boolean;
}

/** The ranges to read, or the first partition whose requested start is out of range. */
export type ReplayPlan =
  | { readonly ok: true; readonly ranges: readonly PartitionRange[] }
  | { readonly ok: false; readonly outOfRange: ReplayPartition };

/**
 * The range to read of each partition, which may be empty. A start outside the partition is
 * refused, because deleted records and records that are not written yet cannot be replayed. An end
 * beyond the committed end is cut to it: a replay reads the records that existed at its start.
 */
export function planReplay(partitions: readonly ReplayPartition[]): ReplayPlan {
  const outOfRange = partitions.find(
    ({ wantedStart, earliest, latest }) => wantedStart < earliest || wantedStart > latest,
  );
  if (outOfRange !== undefined) return { ok: false, outOfRange };
  const ranges = partitions.map(({ topic, partition, wantedStart, wantedEnd, latest }) => ({
    topic,
    partition,
    start: wantedStart,
    end: Math.max(wantedStart, Math.min(wantedEnd, latest)),
  }));
  return { ok: true, ranges };
}
