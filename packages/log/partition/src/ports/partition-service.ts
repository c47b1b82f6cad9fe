import type { Acks, CodedError, DeletedRecords, TimeRange } from "@stratalog/base";
import type { CompactionStatus, CompressedBatches } from "@stratalog/log-store";
import type { ImportedRange } from "../core/import-plan.ts";
import type { AbortedSpan } from "../core/without-aborted.ts";

/**
 * A partition as the broker's services use it; implemented by `PartitionReplica`. Every rejection
 * is a `CodedError`. The partition owns the batches that it gets: it patches them in place and
 * keeps them.
 */
export interface PartitionService {
  readonly isLeader: boolean;
  /** Raft term of this replica. Clients see it as the leader epoch. */
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  /** First offset of the oldest open transaction; without one, the high watermark. */
  readonly stableOffset: number;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  /** What a read would report now. */
  readonly bounds: PartitionBounds;
  /** Whether appends are blocked for lack of a majority, and not because of this broker's disk. */
  readonly isStuck: boolean;
  produce(request: ProduceRequest): Promise<ProduceResult>;
  /** Appends batches of another log at their own offsets. A failed call may have stored a prefix. */
  importRecords(range: RecordImport): Promise<void>;
  /** Waits up to `maxWaitMs` for `minBytes`, then returns the available batches, if any. */
  fetch(request: FetchRequest): Promise<FetchResult>;
  /**
   * Returns the available batches without waiting; synchronous when all of them are in memory.
   * Fails like `fetch`. It never waits for an object store: the result is empty then, and
   * `onAvailable` tells when to read again.
   */
  read(request: PartitionReadRequest): FetchResult | Promise<FetchResult>;
  /**
   * Calls back, at most once per turn of the event loop, whenever `read` may return something else:
   * the high watermark or the stable offset moved, leadership ended, or the replica closed. Returns
   * a function that unsubscribes.
   */
  onAvailable(callback: () => void): () => void;
  /**
   * Looks up an offset. "earliest" is the log start. "latest" is the high watermark, once a quorum
   * has confirmed this leader, and "stable" the stable offset likewise. A timestamp finds the first
   * record at or after it, and "newest" the record with the largest timestamp. When no record
   * matches, the result is that of "latest". `leaderEpoch` is the epoch that the client takes to be current.
   */
  listOffset(target: OffsetTarget, leaderEpoch?: number): Promise<ListedOffset>;
  /** Deletes records on all replicas. Resolves with the first offset that is left. */
  deleteRecords(deletion: RecordDeletion): Promise<number>;
  /**
   * Where the records of a leader epoch end. Undefined when the epoch is negative or newer than the
   * log's last entry. Fails like `fetch`.
   */
  endOfEpoch(query: EpochQuery): EpochEnd | undefined;
  /** The leader epoch in which an offset was written, also if its record is gone. */
  epochOf(offset: number): number;
  describe(): PartitionStatus;
  /** The producers that the partition remembers. Fails like `fetch`. */
  describeProducers(): readonly ProducerStatus[];
}

export interface ProduceRequest {
  /** One RecordBatch v2, uncompressed or not. */
  readonly batch: Uint8Array;
  readonly acks: Acks;
  /**
   * When the partition or the disk is busy, the call waits up to `timeoutMs` before it fails with
   * THROTTLED. By default it fails at once.
   */
  readonly waitsForRoom?: boolean;
  /**
   * Why the batch's records are not allowed. The call fails with it unless the batch is stored
   * already: the topic's policy may have changed since an earlier attempt.
   */
  readonly refusal?: CodedError;
  /** Throws to refuse a transactional batch, by the id that its coordinator names. */
  readonly checkTransaction?: (transactionalId: string) => void;
  /** A transactional batch adds its partition to the transaction of this id by itself. */
  readonly joinsAs?: string | undefined;
  /** The newest time of the batch's records, when they were read. It corrects the header. */
  readonly maxTimestampMs?: number;
  /** The call fails with WRONG_EXPECTED_OFFSET when the partition does not end at this offset. */
  readonly expectedOffset?: number | undefined;
  /** The client's leader epoch. */
  readonly leaderEpoch?: number | undefined;
  readonly timeoutMs: number;
  readonly guard?: ProposalGuard;
  /**
   * Called after all checks, and may throw to refuse the batch. A command that it proposes is the
   * entry right before the batch, unless Raft refuses the batch.
   */
  readonly beforeProposal?: () => void;
}

export interface RecordImport extends ImportedRange {
  readonly timeoutMs: number;
}

/** Calls in the turn of a batch's proposal. Neither is made for a retry of a known batch. */
export interface ProposalGuard {
  /** Throws to refuse the batch. Called again when the batch had to wait for room. */
  check(): void;
  onProposed(baseOffset: number): void;
}

export interface ProduceResult {
  readonly baseOffset: number;
  readonly leaderEpoch: number;
  readonly logStartOffset: number;
  /** The batch was already stored; `baseOffset` is its offset. */
  readonly duplicate: boolean;
  /** The time that the broker gave the records; undefined when they keep their own. */
  readonly logAppendTimeMs?: number | undefined;
}

export interface PartitionReadRequest {
  readonly offset: number;
  readonly maxBytes: number;
  readonly leaderEpoch?: number;
  /**
   * Reads up to the high watermark, open and aborted transactions included. By default a read ends
   * at the stable offset, and leaves aborted batches out.
   */
  readonly isUncommitted?: boolean | undefined;
  /** As in log-store's `BatchRange`. */
  readonly readerChecks?: boolean | undefined;
  /** Lets an element of the result's `batches` hold several batches, as in `BatchRange`. */
  readonly mayJoin?: boolean | undefined;
  /** Lets the result have `compressed` in place of `batches`. */
  readonly readsBlocks?: boolean | undefined;
  /**
   * The reader's rack, for `read`. A leader may then name a `readReplica`, and a follower in that
   * rack serves the read while it has a lease.
   */
  readonly rack?: string | undefined;
  /** Lets `read` pass batches without a record in this range. It may still return some. */
  readonly times?: TimeRange | undefined;
}

export interface FetchRequest extends PartitionReadRequest {
  readonly minBytes: number;
  readonly maxWaitMs: number;
  readonly signal?: AbortSignal;
}

/** Where a partition begins and ends for its readers. */
export interface PartitionBounds {
  readonly highWatermark: number;
  readonly stableOffset: number;
  /** The transaction that holds the stable offset below the high watermark. */
  readonly oldestOpen?: OpenTransaction | undefined;
  readonly logStartOffset: number;
  readonly leaderEpoch: number;
  /** Offset after the last tombstone that compaction has removed. */
  readonly tombstonesRemovedBelow?: number | undefined;
  /** No replica has a record that a later one below this offset supersedes. */
  readonly agreedCleanOffset?: number | undefined;
}

/** A transaction that is open in a partition. */
export interface OpenTransaction {
  readonly producerId: number;
  /** These two are known once the leader has asked the coordinator. */
  readonly transactionalId?: string | undefined;
  readonly openedAtMs?: number | undefined;
}

export interface FetchResult {
  /** Whole batches in order. The first one may begin below the requested offset. */
  readonly batches: readonly Uint8Array[];
  /** With these `batches` is empty, and `bytes` is their size after decompression. */
  readonly compressed?: CompressedBatches;
  readonly bytes: number;
  /** Offset after the last batch. Without one: the requested offset, or the end of its hole. */
  readonly nextOffset: number;
  /** Offsets from the requested one to `nextOffset` that were left out because they are aborted. */
  readonly abortedCount: number;
  /** Where those offsets are, for a caller that cuts the result short. Absent without any. */
  readonly abortedSpans?: readonly AbortedSpan[];
  /** Whether a read at `nextOffset` would get further without waiting. */
  readonly hasMore: boolean;
  /** The broker at which the reader should continue. There are no batches then. */
  readonly readReplica?: number;
  /** As of the end of the read. */
  readonly bounds: PartitionBounds;
  /**
   * Returns the memory of the batches to the pool; the batches must not be used afterwards. Calling
   * it is optional. Absent when other readers share the memory.
   */
  readonly release?: () => void;
}

export type OffsetTarget = "earliest" | "latest" | "stable" | "newest" | TimeTarget;

export interface TimeTarget {
  readonly timestampMs: number;
  /** Also stops at a record that is dated in the future, which a search for a position passes. */
  readonly missesNone?: boolean;
}

/** The answer for "earliest" also tells of the deleted records. */
export interface ListedOffset
  extends Partial<DeletedRecords>,
    Pick<PartitionBounds, "tombstonesRemovedBelow" | "agreedCleanOffset"> {
  readonly offset: number;
  readonly timestampMs?: number;
  readonly stableOffset: number;
  /** The partition's current leader epoch. */
  readonly leaderEpoch: number;
  /** The leader epoch of the record at `offset`; at the log's end, that of the last entry. */
  readonly recordEpoch: number;
}

/** Deletes the records below an offset; "end": all that are committed. */
export interface RecordDeletion {
  readonly before: number | "end";
  readonly timeoutMs: number;
  /** Awaited once the deletion is known to be allowed, and before any record goes. */
  readonly prepare?: (before: number) => Promise<unknown>;
}

/** Asks where the records of an epoch end. */
export interface EpochQuery {
  readonly epoch: number;
  /** The client's current leader epoch. */
  readonly leaderEpoch?: number;
}

/** Where the queried epoch ends. If the log lacks it, where the closest earlier epoch ends. */
export interface EpochEnd {
  readonly epoch: number;
  readonly endOffset: number;
}

/** A producer's last batch in a partition. */
export interface ProducerStatus {
  readonly producerId: number;
  readonly epoch: number;
  readonly lastSequence: number;
  /** First offset of its last batch, if that is still known. */
  readonly lastOffset: number | undefined;
  readonly seenWallMs: number;
  /** First offset of its open transaction. */
  readonly openOffset: number | undefined;
}

export interface PartitionStatus {
  readonly isLeader: boolean;
  readonly leaderEpoch: number;
  readonly logStartOffset: number;
  readonly highWatermark: number;
  readonly logEndOffset: number;
  /** Compressed segments count with their plain size. */
  readonly sizeBytes: number;
  /** What the log takes on this broker's disk. */
  readonly storedBytes: number;
  /** Plain bytes of the closed segments that wait for compression. */
  readonly compressionBacklogBytes: number;
  readonly producerCount: number;
  readonly stableOffset: number;
  readonly openTransactionCount: number;
  /** Aborted transactions that the replica has in memory. */
  readonly abortedTransactionCount: number;
  readonly pendingAppendCount: number;
  readonly pendingAppendBytes: number;
  readonly fetchWaiterCount: number;
  /** Absent unless the topic is compacted. */
  readonly compaction?: CompactionStatus | undefined;
  /** Absent unless the topic is archived. */
  readonly archive?: ArchiveStatus | undefined;
}

/** How far a partition is in the object store, as one replica sees it. */
export interface ArchiveStatus {
  /** The records from the log start to here are in the store. */
  readonly endOffset: number;
  /** The first offset on this replica's disk. */
  readonly localStartOffset: number;
  /** Bytes in the store. Only a leader knows them, once it has listed its objects. */
  readonly sizeBytes: number | undefined;
  /** About so many committed bytes are not in the store yet. */
  readonly pendingBytes: number;
  /** For how long the oldest of them has waited; 0 without any. */
  readonly pendingMs: number;
  /** That is well beyond the topic's interval, and uploads are not paused. */
  readonly isOverdue: boolean;
  /** What overdue uploads wait for. */
  readonly overdueReason?: string | undefined;
  readonly isPaused: boolean;
  /** The disks keep all records too. */
  readonly isWhole: boolean;
  /** Why the leader cannot upload, delete or read, as a sentence. */
  readonly trouble: string | undefined;
}
