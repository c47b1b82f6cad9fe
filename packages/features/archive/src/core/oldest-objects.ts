import { skipGap } from "./archive-gaps.ts";
import { type ArchiveState, type ArchiveTip, clusterPrefixAt } from "./archive-state.ts";
import type { SegmentSpan } from "./backlog.ts";
import type { StoredObject } from "./object-name.ts";

/**
 * Retention considers this many of the oldest objects singly, and later ones in groups of this
 * size.
 */
const SINGLE_OBJECTS = 32;

type ObjectSummary = Omit<StoredObject, "name" | "lastCrc" | "firstOffset">;

/**
 * A summary of an archive's oldest objects, from which retention decides what to delete. It is made
 * from one listing, so its size does not depend on the length of the history.
 */
export class OldestObjects {
  readonly startOffset: number;
  /** The total size of the objects below `startOffset`, which have been deleted. */
  readonly deletedBytes: number | undefined;
  readonly #objects: readonly ObjectSummary[];

  /** `listed` has the objects that end above `startOffset`, sorted by their end offsets. */
  constructor(startOffset: number, listed: readonly StoredObject[]) {
    this.startOffset = startOffset;
    this.deletedBytes = listed[0]?.bytesBefore;
    this.#objects = listed
      .filter((_, at) => at < SINGLE_OBJECTS || at % SINGLE_OBJECTS === 0)
      // Drop the name: as a slice of the store's response, it would keep all of that in memory.
      .map(({ endOffset, bytesBefore, sizeBytes, maxTimestampMs, closedMs }) => {
        return { endOffset, bytesBefore, sizeBytes, maxTimestampMs, closedMs };
      });
  }

  /** Whether to list again: the summary has room left, and the archive now extends beyond it. */
  needsNewListing(state: ArchiveState): boolean {
    const { endOffset } = clusterPrefixAt(state, skipGap(state, state.startOffset));
    const last = this.#objects.at(-1)?.endOffset ?? this.startOffset;
    return this.#objects.length < SINGLE_OBJECTS && skipGap(state, last) < endOffset;
  }

  /**
   * Presents the objects as log segments, so that the ordinary retention rules apply to them. The
   * last segment stands for all later records, and so is never deleted.
   */
  segments(
    tip: ArchiveTip,
    pendingBytes: number,
  ): readonly (SegmentSpan & { maxTimestampMs: number })[] {
    let before = { baseOffset: this.startOffset, createdMs: 0 };
    let totalBytes = this.deletedBytes ?? 0;
    const segments = this.#objects.map((object) => {
      const { endOffset: nextOffset, maxTimestampMs, closedMs } = object;
      const sizeBytes = Math.max(0, object.bytesBefore + object.sizeBytes - totalBytes);
      const segment = { nextOffset, sizeBytes, maxTimestampMs, ...before };
      totalBytes += sizeBytes;
      before = { baseOffset: nextOffset, createdMs: closedMs };
      return segment;
    });
    const sizeBytes = Math.max(0, tip.totalBytes - totalBytes) + pendingBytes;
    return [...segments, { ...before, nextOffset: Infinity, sizeBytes, maxTimestampMs: 0 }];
  }
}
