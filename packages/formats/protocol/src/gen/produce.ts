// Generated from proto/stratalog/v1/produce.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { BidiMethod, UnaryMethod } from "../method.ts";
import type { WireError } from "./error.ts";
import type { WireRecord } from "./record.ts";

/**
 * Appends records to partitions. Only the broker that leads a partition stores them. Another broker
 * relays a unary call there if it can, and otherwise returns NOT_LEADER with a hint.
 */
export interface ProduceService {
  /**
   * The streaming API: whole RecordBatch v2 batches, as many in flight as the client likes. Every
   * append gets exactly one result, matched by correlation, in any order across partitions and in
   * order within one. When the broker's memory for batches in flight is full, it stops reading the
   * stream, and writes wait in HTTP/2 flow control. When the client ends its side, appends in
   * flight still finish. When it cancels the stream, they may still be stored, but get no
   * responses.
   */
  readonly produceStream: BidiMethod<ProduceStreamRequest, ProduceStreamResponse>;
  /**
   * The unary API: structured records to one partition, as one uncompressed batch: all of them or
   * none are appended. Not idempotent: a retry after REQUEST_TIMED_OUT or OUTCOME_UNKNOWN may store
   * the records twice, unless expected_offset is given.
   */
  readonly produce: UnaryMethod<ProduceRequest, ProduceResponse>;
  /**
   * Appends batches of another log at their own offsets, to a topic with the setting import.source.
   * Answers once all is committed. A call that fails may have stored its beginning.
   */
  readonly importBatches: UnaryMethod<ImportBatchesRequest, ImportBatchesResponse>;
}

/** When an append counts as done. */
export type Acks =
  | "ACKS_UNSPECIFIED"
  | "ACKS_ALL"
  | "ACKS_LEADER"
  | "ACKS_NONE";

/**
 * Batches to append. For throughput, combine the ready batches of all partitions of the broker into
 * messages of 64 to 512 KiB.
 */
export interface ProduceStreamRequest {
  /**
   * The batches, in the order in which they are to be appended. 1 to 1,024; the message at most 16
   * MiB.
   */
  readonly appends: readonly BatchAppend[];
}

/** One batch for one partition. */
export interface BatchAppend {
  /**
   * Number chosen by the client, unique among its appends in flight on this stream; the result
   * returns it. Up to 2^53-1.
   */
  readonly correlation: number;
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /**
   * Exactly one RecordBatch v2, big-endian, as in Kafka: magic 2, CRC-32C over what follows it,
   * count equal to lastOffsetDelta + 1, not a control batch. Compression none, gzip, snappy, lz4 or
   * zstd. Base offset and leader epoch are overwritten by the broker. At most the topic's
   * max.message.bytes (default 1 MiB). With the transactional bit it needs an open transaction that
   * lists the partition (TransactionService), else INVALID_TRANSACTION_STATE.
   */
  readonly batch: Uint8Array;
  /** When the append counts as done. Default ACKS_ALL. */
  readonly acks: Acks;
  /**
   * Append only if the partition ends exactly here (its first record takes this offset), else
   * WRONG_EXPECTED_OFFSET with the actual end. Absent: append wherever the partition ends.
   */
  readonly expectedOffset?: number;
  /**
   * Leader epoch that the client knows; FENCED_LEADER_EPOCH when it is older than the broker's,
   * UNKNOWN_LEADER_EPOCH when it is newer. Absent: not checked.
   */
  readonly leaderEpoch?: number;
  /**
   * Milliseconds until the broker answers REQUEST_TIMED_OUT (the record may still be stored). 0:
   * the default of 30,000. At most 300,000.
   */
  readonly timeoutMs: number;
  /**
   * Identity of the topic, a UUID string; a topic that was deleted and created again has another
   * one, and the append fails with UNKNOWN_TOPIC_OR_PARTITION. Empty: not checked.
   */
  readonly topicId: string;
  /** For records of one key in a topic with a key index. */
  readonly expectedRevision: ExpectedRevision | null;
  /**
   * Refuses the batch with MESSAGE_ID_CONFLICT when the header `message.id` of one of its records
   * is in the topic's window under the same key, or in the batch twice under one key. Without it the
   * ids only count for later batches.
   */
  readonly checkMessageIds: boolean;
  /**
   * The batch is stored only if all of these hold. At most 10,000, each for another key of this
   * partition, which need not have a record in the batch. They need the permission to read the
   * topic, and `listed` in expected_revision.
   */
  readonly conditions: readonly KeyCondition[];
  /**
   * Required with check_message_ids. It says that the client takes the same id under another key for
   * another message.
   */
  readonly idsByKey: boolean;
  /**
   * One for each write to several keys whose ids stand for the whole write. Together they have at
   * most 10,000 records and 10,000 keys.
   */
  readonly idScopes: readonly IdScope[];
}

/** Records whose message ids also count as known if they are stored under other keys. */
export interface IdScope {
  /**
   * Their places in the batch, from 0. Once a batch has 16,384 pairs of an id and a key, its
   * further ids are looked for only under their own keys.
   */
  readonly recordIndexes: readonly number[];
  /** The keys. */
  readonly keys: readonly Uint8Array[];
}

/** The revision that one key must have before a batch. */
export interface KeyCondition {
  /** The key. */
  readonly key: Uint8Array;
  /** Its revision. Required. */
  readonly expected: ExpectedRevision | null;
}

/**
 * The condition of an append, for optimistic concurrency. A key's revision is the offset of its
 * newest record. If the condition is false, the append fails with WRONG_EXPECTED_REVISION, and the
 * detail actualRevision has a number or "none".
 */
export interface ExpectedRevision {
  /** Which of the fields of this choice is set; absent: none. */
  readonly condition?:
    | "revision"
    | "none"
    | "some"
    | "listed";
  /** The key is at this revision. */
  readonly revision?: number;
  /** True: the key has no record, or its newest is a tombstone. */
  readonly none?: boolean;
  /** True: the key has a revision. */
  readonly some?: boolean;
  /** True: BatchAppend.conditions has the conditions. Not allowed anywhere else. */
  readonly listed?: boolean;
}

/** Results that became available at the same time. */
export interface ProduceStreamResponse {
  /** The results, at least one. */
  readonly results: readonly AppendResult[];
  /**
   * The user is over its quota, and the broker does not read this stream for this many
   * milliseconds. A client should hold its next batches back meanwhile. 0: no wait. During a pause
   * and at its end, a message without results reports the remaining time.
   */
  readonly throttleMs: number;
}

/** Result of one append. */
export interface AppendResult {
  /** The append's number. */
  readonly correlation: number;
  /** Offset of the batch's first record; -1 when there is an error. */
  readonly baseOffset: number;
  /** Leader epoch in which the batch was appended; 0 when there is an error. */
  readonly leaderEpoch: number;
  /** Offset of the earliest remaining record. */
  readonly logStartOffset: number;
  /**
   * True when an idempotent producer sent this batch before. Nothing was appended, and base_offset
   * is that of the original.
   */
  readonly duplicate: boolean;
  /** Present when the append failed. */
  readonly error: WireError | null;
  /** With MESSAGE_ID_CONFLICT: the records whose ids are stored already. */
  readonly knownIds: readonly KnownId[];
  /**
   * With WRONG_EXPECTED_REVISION or known_ids: all of the batch's `conditions` that do not hold.
   * A single expected revision counts as the first.
   */
  readonly failedConditions: readonly FailedCondition[];
  /**
   * Always true with known_ids: each of those ids is stored under its record's key, or in its scope.
   */
  readonly keysCompared: boolean;
}

/** A condition of a refused batch that does not hold. */
export interface FailedCondition {
  /** Its place in `conditions`, from 0. */
  readonly conditionIndex: number;
  /** The key's revision. Absent when it has none. */
  readonly actualRevision?: number;
}

/** A record of a refused batch whose message id is stored. */
export interface KnownId {
  /** Its place in the batch, from 0. */
  readonly recordIndex: number;
  /** Offset of the first record with that id. */
  readonly offset: number;
  /** Never true. */
  readonly hasOtherKey: boolean;
}

/** Records for one partition. */
export interface ProduceRequest {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition for `records`, from 0. */
  readonly partition: number;
  /**
   * The records, 1 to 10,000; as a batch at most the topic's max.message.bytes (default 1 MiB).
   * They are stored in `partition`, regardless of their keys.
   */
  readonly records: readonly WireRecord[];
  /** When the append counts as done. Default ACKS_ALL. */
  readonly acks: Acks;
  /** As in BatchAppend. */
  readonly expectedOffset?: number;
  /**
   * Milliseconds until the broker answers REQUEST_TIMED_OUT. 0: the default of 30,000, at most
   * 300,000. An earlier deadline of the call takes precedence.
   */
  readonly timeoutMs: number;
  /**
   * In place of `partition` and `records`: records that all have the same key. The broker chooses
   * the partition as the SDK does: (murmur2(key) & 0x7fffffff) % partition count.
   */
  readonly keyedRecords: readonly WireRecord[];
  /** In place of `records`: one batch as in BatchAppend, which may belong to a transaction. */
  readonly batch: Uint8Array;
}

/** Location of the appended records. */
export interface ProduceResponse {
  /** Offset of the first record; the others follow it without gaps. */
  readonly baseOffset: number;
  /** Number of records appended. */
  readonly recordCount: number;
  /** Leader epoch in which they were appended. */
  readonly leaderEpoch: number;
  /** Offset of the earliest remaining record. */
  readonly logStartOffset: number;
  /** Number of the partition. */
  readonly partition?: number;
}

/** A range of offsets of one partition. Offsets without a record become offset gaps. */
export interface ImportBatchesRequest {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** Where the partition must end; otherwise WRONG_EXPECTED_OFFSET with the actual end. */
  readonly expectedOffset: number;
  /**
   * Whole RecordBatch v2 batches by ascending offsets, each with a record and without a producer
   * id. They may be compressed or compacted, and keep their times. At most 100,000.
   */
  readonly batches: readonly Uint8Array[];
  /** Where the partition ends afterwards. */
  readonly nextOffset: number;
  /**
   * Queues of the topic that begin again with these jobs, once the range is stored. Needs the
   * permission to manage the queues.
   */
  readonly queues: readonly ImportedQueue[];
}

/** The jobs of a queue in one partition. They replace all that it has. */
export interface ImportedQueue {
  /** Name of the queue. */
  readonly queue: string;
  /** Every record from here on is a job. One below it is finished, unless `jobs` has it. */
  readonly scannedTo: number;
  /** By ascending offsets, without overlap. At most 30,000. */
  readonly jobs: readonly ImportedJobs[];
}

/** Jobs at consecutive offsets. They run with fresh attempts, unless they are dead. */
export interface ImportedJobs {
  /** Offset of the first job. */
  readonly offset: number;
  /** Number of jobs. */
  readonly count: number;
  /** Present if they are dead. */
  readonly death: ImportedDeath | null;
}

/** What a queue keeps of dead jobs. */
export interface ImportedDeath {
  /** When they died, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** Code of the last failure. */
  readonly code: string;
  /** Number of failed attempts. */
  readonly failedCount: number;
  /** Their priority, as the queue stores it. */
  readonly priority: number;
  /** Hash of their key, as the queue stores it. */
  readonly keyHash: number;
  /** True if a newer job has taken their key. */
  readonly isSuperseded: boolean;
  /** Their own number of attempts. */
  readonly attempts?: number;
  /** Their own back-off, in milliseconds. */
  readonly backoffMs?: number;
}

/** The range is stored. */
export interface ImportBatchesResponse {
}
