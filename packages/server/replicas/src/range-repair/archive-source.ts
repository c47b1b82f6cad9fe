import {
  type EntryRange,
  framesOfBatches,
  type LogRepairer,
  type RangeSource,
} from "@stratalog/log-store";
import type { ArchiveChecks } from "@stratalog/partition";
import { baseOffsetOf } from "@stratalog/record-batch";

/** The archive's batches only make frames all at once. */
const ARCHIVED_BYTES_MAX = 64 * 1024 * 1024;
/** The archive does not say how far it is compacted or erased, so the log assumes the least. */
const UNCLEANED = {
  cleanOffset: 0,
  erasedOffset: 0,
  tombstonesRemovedBelow: 0,
  endsRemovedBelow: 0,
};

/** The replica that an archive's batches are to repair. */
export interface ArchivedReplica {
  readonly archive: Pick<ArchiveChecks, "read">;
  readonly repairer: Pick<LogRepairer, "termRuns">;
  /** The partition's records below this offset are deleted. */
  readonly startOffset: number;
  /** Below this offset, a record from the archive could revive a key whose tombstone is gone. */
  readonly compactedOffset: number;
  /** Why the replica may not give entries up as lost now. */
  obstacleToLoss(): string | undefined;
}

/** A partition's archive. It has the record batches, but neither their indexes nor other entries. */
export function archiveSource(replica: ArchivedReplica): RangeSource {
  return {
    name: "the archive",
    async fetch(range) {
      const batches = await batchesOf(range, replica);
      if (typeof batches === "string") return batches;
      const frames = framesOfBatches(range, batches, replica.repairer.termRuns);
      if (frames === undefined) return "the archive has other records there";
      const obstacle = frames.some(({ kind }) => kind === "lost") && replica.obstacleToLoss();
      if (typeof obstacle !== "string") return { frames, ...UNCLEANED };
      return `the archive has the records but not the internal entries among them, and ${obstacle}`;
    },
  };
}

/** All batches that readers get in a range. A string says why the archive cannot tell them. */
async function batchesOf(
  range: EntryRange,
  { archive, startOffset, compactedOffset }: ArchivedReplica,
): Promise<readonly Uint8Array[] | string> {
  const endOffset = range.toOffset;
  if (range.fromOffset < compactedOffset) return "the archive cannot repair compacted records";
  if (range.fromOffset < startOffset && endOffset <= startOffset) {
    return "the archive has no deleted records";
  }
  const batches: Uint8Array[] = [];
  let [fromOffset, maxBytes] = [Math.max(range.fromOffset, startOffset), ARCHIVED_BYTES_MAX];
  while (fromOffset < endOffset) {
    if (maxBytes <= 0) return "the range is too large for a repair from the archive";
    const read = await archive.read({ fromOffset, endOffset, maxBytes });
    // Offsets that were not read must not become a gap, which would hide the loss of their records.
    if (read?.kind !== "batches" || read.nextOffset <= fromOffset) {
      return `the archive does not have offset ${fromOffset}`;
    }
    // The batches are views of the archive's cache, and go on to the end of a block.
    for (const batch of read.batches) {
      if (baseOffsetOf(batch, 0) < endOffset) batches.push(new Uint8Array(batch));
    }
    read.release?.();
    [fromOffset, maxBytes] = [read.nextOffset, maxBytes - read.bytes];
  }
  return batches;
}
