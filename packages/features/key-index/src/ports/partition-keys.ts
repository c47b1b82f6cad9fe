import type { ProduceRequest, ProduceResult } from "@stratalog/partition";

/** The offset of a key's newest record, or "none" if it has no record or that is a tombstone. */
export type KeyRevision = number | "none";

/** The revision that a key must have before a batch. */
export interface KeyCondition {
  readonly key: Uint8Array;
  readonly expected: KeyRevision | "some";
}

/** Records whose message ids also count as known if they are stored under one of these keys. */
export interface IdScope {
  readonly recordIndexes: readonly number[];
  readonly keys: readonly Uint8Array[];
}

/** A batch for a topic with a key index or a deduplication window. */
export interface KeyedRequest extends ProduceRequest {
  /**
   * The revision that the batch's key must have, or the append fails with WRONG_EXPECTED_REVISION.
   * All records must have the same key.
   */
  readonly expected?: KeyRevision | "some" | undefined;
  /**
   * Replaces `expected` in a batch of any keys. Unless all hold, the append fails with
   * `FailedConditions`. Each is for another key, which need not have a record in the batch.
   */
  readonly conditions?: readonly KeyCondition[] | undefined;
  /**
   * If true, the append fails with `KnownMessageIds` when the window has any of the batch's ids
   * under the same key. Otherwise the ids are only indexed.
   */
  readonly checksIds?: boolean | undefined;
  /** One for each write to several keys. */
  readonly idScopes?: readonly IdScope[] | undefined;
  /**
   * Called if the batch has an erasure mark, and throws to refuse it. Without this function every
   * mark is refused, so that no path into a partition can forget the permission.
   */
  readonly checkErasure?: (() => void) | undefined;
  /** Called at the moment when the conditions are checked, and throws to refuse the batch. */
  readonly checkHistory?: (() => void) | undefined;
}

export interface KeyReadRequest {
  readonly key: Uint8Array;
  readonly direction: "forwards" | "backwards";
  /** The first offset to look at, in that direction. Default: the oldest or the newest. */
  readonly fromOffset?: number | undefined;
  readonly maxRecords: number;
  /** No further batch is read once the result has this size. */
  readonly maxBytes: number;
  /** The result ends early once the read has waited and worked this long. Default: no limit. */
  readonly maxReadMs?: number | undefined;
  /** The result also ends early once this returns true. */
  readonly isCancelled?: (() => boolean) | undefined;
  /** Asks for `liveOffset`, which costs a search through all of the key's later postings. */
  readonly findsDeletion?: boolean | undefined;
  /** Makes a forward read leave out the records before the key's newest tombstone. */
  readonly skipsDeleted?: boolean | undefined;
}

export interface KeyReadResult {
  /**
   * Uncompressed batches with only the key's records, tombstones included. The batches are in the
   * read's direction; the records in each ascend.
   */
  readonly batches: readonly Uint8Array[];
  readonly revision: KeyRevision;
  /** The read saw every record below this offset. */
  readonly endOffset: number;
  /** Where the next read begins; undefined when the key has no further record. */
  readonly nextOffset: number | undefined;
  /** Records of the result below this offset are deleted: they are tombstones or precede one. */
  readonly liveOffset?: number | undefined;
}

/** A place in the listing of one partition. It means the same on every replica. */
export interface ListingPosition {
  /** The listing shows the keys as they were when the partition ended here. */
  readonly endOffset: number;
  /** The keys with lower revisions are still to come. */
  readonly beforeOffset: number;
}

export interface KeyListRequest extends Pick<KeyReadRequest, "isCancelled"> {
  /** Only keys that begin with these bytes are returned. */
  readonly prefix: Uint8Array;
  readonly maxKeys: number;
  /** The result ends early, and may be empty, once the call has waited and worked this long. */
  readonly maxReadMs: number;
  /** Default: a new listing of all that was acknowledged before the call. */
  readonly from?: ListingPosition | undefined;
}

/** A key that is not deleted, with the offset and the time of its newest record. */
export interface ListedKey {
  readonly key: Uint8Array;
  readonly revision: number;
  readonly timestampMs: number;
}

export interface KeyListResult {
  /** The highest revision comes first. */
  readonly keys: readonly ListedKey[];
  /** The size of the records that were read, whether or not their keys have the prefix. */
  readonly readBytes: number;
  /** Undefined when the partition has no further key. */
  readonly next: ListingPosition | undefined;
}

export interface IndexStatus {
  /** Records below this offset are indexed. */
  readonly indexedOffset: number;
  readonly highWatermark: number;
  readonly diskBytes: number;
  readonly memoryBytes: number;
  /** Where the window of message ids begins, if there is one. */
  readonly firstNeededOffset: number | undefined;
  /** Postings that are in no run yet. */
  readonly rowCount: number;
}

/** Slows a verification down. */
export interface VerifyPace {
  /** Resolves when so many bytes may be read. A rejection ends the verification. */
  admit(sizeBytes: number): Promise<void>;
}

/**
 * The keys and message ids of a partition, as the services use them. Every rejection is a
 * `CodedError`, with INDEX_NOT_READY while the index is catching up. A refusal is only ever based
 * on committed records.
 */
export interface PartitionKeys {
  /** Replaces the partition's `produce`. Batches are appended in the order of the calls. */
  produce(request: KeyedRequest): Promise<ProduceResult>;
  /** Reads a key's records, including all that were acknowledged before the call. */
  read(request: KeyReadRequest): Promise<KeyReadResult>;
  /** Returns a page of the keys. It does a limited amount of work, so the page may be short. */
  list(request: KeyListRequest): Promise<KeyListResult>;
  /** Checks the index's files on the disk. A damaged index is then rebuilt from the log. */
  verify(pace: VerifyPace): Promise<"intact" | "damaged">;
  /** Undefined while the topic has no index, or it is not open. */
  readonly status: IndexStatus | undefined;
  /** Whether committed records wait to be indexed. */
  readonly isCatchingUp: boolean;
}
