import type { BatchRange, BatchRead, RecordRead, RecordRequest } from "@stratalog/log-store";
import type { RetentionSegment } from "../core/retention.ts";

/**
 * The log of a partition; implemented by log-store's `GroupLog`. `PartitionReplica` reads and trims
 * the log through this port; appends go through Raft. Indexes count Raft entries, offsets count
 * records, and end offsets are exclusive. An epoch is a leader epoch: the Raft term in which an
 * entry was written.
 */
export interface ReplicaLog {
  /** Index of the first entry in the log. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly hardState: { readonly commit: number };
  /** Offset of the next record, including uncommitted entries. */
  readonly nextOffset: number;
  readonly logStartOffset: number;
  /** Offset after the last tombstone that compaction has removed for its age. */
  readonly tombstonesRemovedBelow?: number;
  /** Below this offset no replica has a superseded record. At least `tombstonesRemovedBelow`. */
  readonly agreedCleanOffset?: number;
  /** Below this offset every replica has settled its transactions, and their ends have expired. */
  readonly endsRemovedBelow?: number;
  /** The log has no record that an erasure mark below this offset removes. */
  readonly erasedOffset?: number;
  /** Grows before a repair brings back records that were erased. */
  readonly erasureSetbacks?: number;
  /** Set by the replica: the last applied index. The log keeps all entries above it. */
  appliedIndex: number;
  /** Set by the replica: entries from this index on stay, even below the log start. */
  keptFromIndex: number;
  /** The last index of a segment whose records are deleted. It goes once a snapshot covers this. */
  readonly deletedThroughIndex?: number;
  /** The last index of the newest closed segment. */
  readonly closedThroughIndex?: number;
  /** Bytes on disk and in memory. Compressed segments count with their plain size. */
  readonly sizeBytes: number;
  /** The same, but compressed segments count with the size of their files. */
  readonly storedBytes?: number;
  /** Plain bytes of the closed segments that wait for compression. */
  readonly compressionBacklogBytes?: number;
  /** Why that backlog cannot shrink at present, if it cannot. */
  readonly compressionPause?: string | undefined;
  /** Gives up the segments that only a lower `keptFromIndex` has kept. */
  removeDroppable?(): void;
  /**
   * Deletes the records below an offset; whole segments are removed later. A lower offset than
   * `logStartOffset` is ignored.
   */
  setLogStart(offset: number): void;
  /**
   * Whole batches below `endOffset`, beginning with the one that contains `fromOffset`. Together
   * they have at most `maxBytes`, but a larger first batch is returned alone. Synchronous when all
   * of them are in memory.
   */
  readBatches(range: BatchRange): BatchRead | Promise<BatchRead>;
  /** Copies of the records at the first of some offsets. The result says how many it covers. */
  readRecords(request: RecordRequest): Promise<RecordRead>;
  /** Prepares large batches for `readRecords` in the background. Call it periodically. */
  buildPieces?(): void;
  /**
   * The first record below `endOffset` whose timestamp is at or after `timestampMs`.
   *
   * One batch dated after `nowMs`, the broker's clock, would match every search for a past time.
   * So such a batch does not match when a batch older than `timestampMs` comes before the next match.
   */
  findByTimestamp(
    timestampMs: number,
    endOffset: number,
    nowMs: number,
  ): Promise<{ readonly offset: number; readonly timestampMs: number } | undefined>;
  /**
   * The record with the largest timestamp below `endOffset`, which need not be the last record. The
   * lowest offset wins a tie. Undefined when no record has a timestamp.
   */
  findNewest(
    endOffset: number,
  ): Promise<{ readonly offset: number; readonly timestampMs: number } | undefined>;
  /** The epoch of the record at `offset`. From `nextOffset` on: the epoch of the last entry. */
  epochOf(offset: number): number;
  /**
   * The largest epoch in the log that is at most `epoch`, and the offset after its records. Clients
   * detect truncation with it (Kafka's OffsetForLeaderEpoch). An epoch older than the whole log
   * ends where the first entry begins. Undefined when `epoch` is newer than the last entry's.
   */
  endOfEpoch(epoch: number): { readonly epoch: number; readonly endOffset: number } | undefined;
  /** The log's segments, oldest first. Appends go to the newest, unless it is sealed. */
  segments(): readonly (RetentionSegment & {
    readonly isSealed?: boolean;
    readonly hasAllTimes?: boolean | undefined;
    readonly lastIndex?: number;
  })[];
  /** Closes the newest segment in the background if it is large or old. */
  closeIfDue?(): void;
}
