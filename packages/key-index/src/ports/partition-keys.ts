import type { ProduceRequest, ProduceResult } from "@stratalog/partition";

/** The offset of a key's newest record; "none" without one, and after a tombstone. */
export type KeyRevision = number | "none";

/** A batch for a topic with a key index or a window of message ids. */
export interface KeyedRequest extends ProduceRequest {
  /** All records have one key. Fails with WRONG_EXPECTED_REVISION unless it is at this revision. */
  readonly expected?: KeyRevision | "some" | undefined;
  /**
   * Fails with `KnownMessageIds` if the window has an id of the batch. Otherwise its ids are only
   * indexed.
   */
  readonly checksIds?: boolean | undefined;
}

export interface KeyReadRequest {
  readonly key: Uint8Array;
  readonly direction: "forwards" | "backwards";
  /** The first offset to look at, in that direction. Default: the oldest or the newest. */
  readonly fromOffset?: number | undefined;
  readonly maxRecords: number;
  /** No further batch is read once the result has this size. */
  readonly maxBytes: number;
  /** Asks for `liveOffset`, which costs a search through all of the key's later postings. */
  readonly findsDeletion?: boolean | undefined;
}

export interface KeyReadResult {
  /**
   * Uncompressed batches with only the key's records, tombstones included. The batches are in the
   * read's direction; the records in each ascend.
   */
  readonly batches: readonly Uint8Array[];
  readonly revision: KeyRevision;
  /** The read has all that was stored below it. */
  readonly endOffset: number;
  /** Where the next read begins; undefined when the key has no further record. */
  readonly nextOffset: number | undefined;
  /** The result's records below this offset are tombstones, or have a later one. */
  readonly liveOffset?: number | undefined;
}

export interface IndexStatus {
  /** Records below it are indexed. */
  readonly indexedOffset: number;
  readonly highWatermark: number;
  readonly diskBytes: number;
  readonly memoryBytes: number;
  /** Postings that are in no run yet. */
  readonly rowCount: number;
}

/**
 * The keys and message ids of a partition, as services use them. Every rejection is a `CodedError`,
 * and INDEX_NOT_READY while the index is behind. A refusal tells only of committed records.
 */
export interface PartitionKeys {
  /** Takes the place of the partition's `produce`. Batches keep the order of the calls. */
  produce(request: KeyedRequest): Promise<ProduceResult>;
  /** Has everything that was acknowledged before the call. */
  read(request: KeyReadRequest): Promise<KeyReadResult>;
  /** Undefined while the topic has no index, or it is not open. */
  readonly status: IndexStatus | undefined;
  /** Whether committed records wait to be indexed. */
  readonly isCatchingUp: boolean;
}
