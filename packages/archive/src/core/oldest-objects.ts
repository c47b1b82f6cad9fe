import type { ArchiveTip } from "./archive-state.ts";
import type { SegmentSpan } from "./backlog.ts";
import type { StoredObject } from "./object-name.ts";

/** So many of the oldest objects are judged one by one, and later ones in groups of as many. */
const SINGLE_OBJECTS = 32;

type Judged = Omit<StoredObject, "name" | "lastCrc" | "firstOffset">;

/** The beginning of an archive, from one listing, in a size that does not depend on the history. */
export class OldestObjects {
  readonly startOffset: number;
  /** Size of the objects below the start, which are deleted. */
  readonly deletedBytes: number | undefined;
  readonly #objects: readonly Judged[];

  /** `listed` has the objects that end above `startOffset`, by their ends. */
  constructor(startOffset: number, listed: readonly StoredObject[]) {
    this.startOffset = startOffset;
    this.deletedBytes = listed[0]?.bytesBefore;
    this.#objects = listed
      .filter((_, at) => at < SINGLE_OBJECTS || at % SINGLE_OBJECTS === 0)
      // A name may be a slice that keeps the whole answer of the store in memory.
      .map(({ endOffset, bytesBefore, sizeBytes, maxTimestampMs, closedMs }) => {
        return { endOffset, bytesBefore, sizeBytes, maxTimestampMs, closedMs };
      });
  }

  /** Whether another listing would show more that matters. */
  lacks(endOffset: number): boolean {
    const last = this.#objects.at(-1)?.endOffset ?? this.startOffset;
    return this.#objects.length < SINGLE_OBJECTS && last < endOffset;
  }

  /**
   * The objects as retention sees segments. The last one stands for all later records, and so is
   * never deleted.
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
