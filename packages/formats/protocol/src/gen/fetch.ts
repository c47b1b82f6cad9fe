// Generated from proto/stratalog/v1/fetch.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { BidiMethod, UnaryMethod } from "../method.ts";
import type { PartitionArchive } from "./archive.ts";
import type { WireError } from "./error.ts";
import type { WireRecord } from "./record.ts";

/**
 * Reads committed records of partitions. Only the broker that leads a partition answers, except as
 * ConsumePartition.rack describes. Another broker relays a unary call for one partition there if it
 * can, and otherwise returns NOT_LEADER. By default a read ends at the stable offset, where the
 * oldest open transaction begins, and leaves out the records of aborted transactions.
 */
export interface FetchService {
  /**
   * The streaming API: the client names partitions and offsets and grants credit in bytes; the
   * broker pushes whole RecordBatch v2 batches when they are committed. A failure of one partition
   * ends only that subscription.
   */
  readonly consume: BidiMethod<ConsumeRequest, ConsumeResponse>;
  /** The unary API: records of one partition, decoded, with an optional long poll. */
  readonly fetch: UnaryMethod<FetchRequest, FetchResponse>;
  /** Finds offsets: the earliest, the latest, or the first at or after a time. */
  readonly listOffsets: UnaryMethod<ListOffsetsRequest, ListOffsetsResponse>;
}

/**
 * One command of the consumer; they take effect in order. A malformed one ends the stream with
 * INVALID_REQUEST.
 */
export interface ConsumeRequest {
  /** Which of the fields of this choice is set; absent: none. */
  readonly command?:
    | "open"
    | "subscribe"
    | "seek"
    | "pause"
    | "resume"
    | "unsubscribe"
    | "credit";
  /** Options of the stream. Optional, and only as the first message. */
  readonly open?: ConsumeOpen;
  /** Adds partitions. */
  readonly subscribe?: ConsumeSubscribe;
  /** Moves a subscription to another offset. */
  readonly seek?: ConsumeSeek;
  /** Stops pushes of some subscriptions until they are resumed. */
  readonly pause?: ConsumePause;
  /** Resumes pushes of paused subscriptions. */
  readonly resume?: ConsumeResume;
  /** Removes subscriptions; batches already on their way may still arrive. */
  readonly unsubscribe?: ConsumeUnsubscribe;
  /** Grants bytes. */
  readonly credit?: ConsumeCredit;
}

/** Options of a consume stream. */
export interface ConsumeOpen {
  /** Name of the client for the broker's log. At most 255 bytes. Default empty. */
  readonly clientId: string;
  /**
   * Soft limit on the bytes of batches in one message from the broker: a single larger batch is
   * sent whole. 0: the default of 524,288. 1,024 to 8,388,608.
   */
  readonly maxMessageBytes: number;
  /**
   * Soft limit on the bytes of one partition's batches in one message. 0: the default of 524,288.
   * 1,024 to 8,388,608.
   */
  readonly maxPartitionBytes: number;
  /**
   * Codecs that the client reads. A batch in another one arrives uncompressed, or in gzip when it is
   * large. None and gzip are always sent; empty: also zstd, and no other.
   */
  readonly codecs: readonly Codec[];
  /**
   * Whether the client reads batches with fewer records than offsets, which compaction leaves.
   * Default false: such a batch arrives as one batch for each run of consecutive offsets.
   */
  readonly sparseBatches: boolean;
  /** Also reads the records of open and aborted transactions. Default false. */
  readonly uncommitted: boolean;
  /**
   * Whether an element of ConsumePush.batches may hold several whole batches, one after the other.
   * That is faster for a log of small batches. Each batch has its length in its header. Default
   * false.
   */
  readonly joinedBatches: boolean;
}

/** Codecs of record batches, by their numbers in the batch's attributes. */
export type Codec =
  | "CODEC_NONE"
  | "CODEC_GZIP"
  | "CODEC_SNAPPY"
  | "CODEC_LZ4"
  | "CODEC_ZSTD";

/** Adds partitions to the stream. */
export interface ConsumeSubscribe {
  /** 1 to 1,000; at most 50,000 subscriptions per stream. */
  readonly partitions: readonly ConsumePartition[];
}

/** One partition to read. */
export interface ConsumePartition {
  /**
   * Number chosen by the client, unique among the subscriptions of the stream; pushes carry it
   * instead of names.
   */
  readonly subscription: number;
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /**
   * Offset of the first record to read, from 0. Use ListOffsets to resolve "earliest", "latest" or
   * a time. The first batch may begin below it: skip its first records. Outside the partition:
   * OFFSET_OUT_OF_RANGE with the valid range.
   */
  readonly offset: number;
  /**
   * Leader epoch that the client knows; FENCED_LEADER_EPOCH or UNKNOWN_LEADER_EPOCH when it
   * differs. Absent: not checked.
   */
  readonly leaderEpoch?: number;
  /**
   * Identity of the topic, a UUID string; UNKNOWN_TOPIC_OR_PARTITION when it differs. Empty: not
   * checked.
   */
  readonly topicId: string;
  /**
   * The client verifies the checksum of each batch, so the broker may send what it reads from disk
   * unverified. When one is wrong, the client must subscribe again at that offset without this: the
   * broker then finds the damage, and another replica takes over. Default false.
   */
  readonly readerChecks: boolean;
  /**
   * The client's rack, of at most 255 characters. The leader may then end the subscription with
   * ConsumePush.read_replica. Subscribe at that broker with the same rack, and return to the leader
   * after any error there. Empty: the leader serves the subscription.
   */
  readonly rack: string;
  /**
   * Credit of this subscription alone, which keeps it from using up that of the stream. Its pushes
   * then need both, and spend both: see ConsumeCredit. 0: it needs only the stream's credit.
   */
  readonly creditBytes: number;
  /**
   * The client reads ConsumePush.blocks, so the broker may send compressed history as it is stored.
   * This has no effect unless ConsumeOpen names all codecs and sets sparse_batches. Default false.
   */
  readonly readsBlocks: boolean;
  /**
   * The client wants only records with these timestamps. The broker may then pass batches that have
   * none, as it passes aborted ones. It still sends some, so the client must check each record.
   */
  readonly times: TimeRange | null;
}

/** Timestamps, in milliseconds since 1970. */
export interface TimeRange {
  /** The first one; -1 includes records without a timestamp. */
  readonly fromMs: number;
  /** The one after the last. */
  readonly toMs: number;
}

/** Moves one subscription. */
export interface ConsumeSeek {
  /** The subscription; an unknown one (it may have just failed) is ignored. */
  readonly subscription: number;
  /** Offset of the next record to read, from 0. */
  readonly offset: number;
  /**
   * Number that later pushes carry, so that the client can drop earlier ones. It is 0 after
   * subscribe.
   */
  readonly generation: number;
}

/** Stops pushes of some subscriptions. */
export interface ConsumePause {
  /** The subscriptions; unknown ones are ignored. At most 10,000. */
  readonly subscriptions: readonly number[];
}

/** Lets pushes go on. */
export interface ConsumeResume {
  /** The subscriptions; unknown ones are ignored. At most 10,000. */
  readonly subscriptions: readonly number[];
}

/** Removes subscriptions. */
export interface ConsumeUnsubscribe {
  /** The subscriptions; unknown ones are ignored. At most 10,000. */
  readonly subscriptions: readonly number[];
}

/**
 * Grants credit, which is how a consumer applies backpressure. A stream starts without credit, so
 * no batches are pushed before the first grant.
 */
export interface ConsumeCredit {
  /**
   * Bytes of batches that the broker may push in addition to earlier credit. A push spends the
   * bytes of its batches and may overdraw by one batch or block, so that one larger than the grant
   * still passes. Unspent credit is at most 67,108,864.
   */
  readonly bytes: number;
  /** Changes to the credit of subscriptions that have their own. At most 10,000. */
  readonly subscriptions: readonly SubscriptionCredit[];
}

/** A change to the credit of one subscription. */
export interface SubscriptionCredit {
  /** The subscription. An unknown one, or one without credit of its own, is ignored. */
  readonly subscription: number;
  /** Bytes to add. A negative number takes credit back. */
  readonly bytes: number;
}

/** Pushes of one or more subscriptions. */
export interface ConsumeResponse {
  /**
   * At most one push per subscription. During a pause for the user's quota, a message without
   * pushes comes twice a second.
   */
  readonly pushes: readonly ConsumePush[];
  /**
   * True in a message without pushes that comes every second while a follower serves one of the
   * subscriptions. Return to the leader when no message arrives for several seconds.
   */
  readonly heartbeat: boolean;
}

/** Batches or an error of one subscription. */
export interface ConsumePush {
  /** The subscription's number. */
  readonly subscription: number;
  /** The generation of its last seek, 0 before the first. */
  readonly generation: number;
  /**
   * Whole RecordBatch v2 batches in order of offset: one in each element, or one or more with
   * ConsumeOpen.joined_batches. Empty once after a subscribe or seek without records to send, so
   * that the client learns the partition's end, and with an error. In a compacted topic, and where
   * a transaction was aborted, offsets are missing, and a push without batches may advance
   * next_offset. Also empty when only open_transaction or partition_count is new.
   */
  readonly batches: readonly Uint8Array[];
  /** Offset at which the next push continues; also set without batches. */
  readonly nextOffset: number;
  /**
   * End of the committed records: the offset that the next one takes. Lag is stable_offset -
   * next_offset, or this - next_offset for a reader of uncommitted records.
   */
  readonly highWatermark: number;
  /** Offset of the earliest remaining record. */
  readonly logStartOffset: number;
  /** Leader epoch of the serving leader. */
  readonly leaderEpoch: number;
  /**
   * Present when the subscription failed. The subscription is removed; subscribe again with another
   * number, at the broker that the error names.
   */
  readonly error: WireError | null;
  /**
   * Offset after the last tombstone that compaction has removed; 0 for none. A client that reads
   * below it may miss the deletion of a record that it read earlier: see agreed_clean_offset.
   */
  readonly tombstonesRemovedBelow: number;
  /** First offset of the oldest open transaction; without one, high_watermark. */
  readonly stableOffset?: number;
  /** Offsets between the last push and next_offset that were left out because they are aborted. */
  readonly abortedCount: number;
  /**
   * Present while stable_offset is below high_watermark. A subscription that waits at stable_offset
   * gets a push whenever this changes.
   */
  readonly openTransaction: OpenTransaction | null;
  /**
   * Number of a broker in the subscription's rack at which to continue at next_offset; 0 for none.
   * The push has no batches then, and the subscription is removed.
   */
  readonly readReplica: number;
  /**
   * Number of partitions of the topic, in the first push after a subscribe or seek, and in a push
   * that follows when partitions are added. Otherwise 0.
   */
  readonly partitionCount: number;
  /**
   * In place of batches, and only with ConsumePartition.reads_blocks: compressed batches in order
   * of offset. Each block is one Zstandard frame that states its content size, and has whole
   * batches of at most 65,536 bytes together. If one cannot be opened, subscribe again without
   * reads_blocks.
   */
  readonly blocks: readonly Uint8Array[];
  /**
   * Size of the batches in blocks after decompression, in bytes. Credit, quotas and the limits of
   * ConsumeOpen count this size. 0 without blocks.
   */
  readonly plainBytes: number;
  /**
   * With blocks: the CRC-32C of all their bytes, in order. Unlike the checksum of a batch, it also
   * covers the offsets. A reader that verifies it need not verify the batches.
   */
  readonly blocksCrc?: number;
  /**
   * As in OffsetAnswer. Absent below feature level 12, where brokers may keep tombstones for only
   * a day, so that a reader which stopped at missed ones would not survive a weekend.
   */
  readonly agreedCleanOffset?: number;
}

/** The oldest open transaction of a partition, which readers wait for. */
export interface OpenTransaction {
  /** Id of its producer. */
  readonly producerId: number;
  /**
   * When it was opened, in milliseconds since 1970. Absent until a new leader has asked its
   * coordinator.
   */
  readonly openedAtMs?: number;
  /** Empty in that case too, and for a user who may not describe it. */
  readonly transactionalId: string;
}

/** A read of one partition. */
export interface FetchRequest {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /**
   * Offset of the first record to read, from 0. Outside the partition: OFFSET_OUT_OF_RANGE with the
   * valid range.
   */
  readonly offset: number;
  /** The most records to return. 0: the default of 500. At most 10,000. */
  readonly maxRecords: number;
  /**
   * Soft limit on the bytes of batches to read: at least one batch is read. 0: the default of
   * 1,048,576. At most 8,388,608.
   * A response with `records` stays below 4 MiB, or below this limit if it is higher, unless its
   * only record is larger.
   */
  readonly maxBytes: number;
  /** The wait ends once this many bytes are available. 0: the default of 1. At most 8,388,608. */
  readonly minBytes: number;
  /**
   * Milliseconds to wait for min_bytes. Default 0: answer immediately. At most 300,000; an earlier
   * deadline of the call takes precedence.
   */
  readonly maxWaitMs: number;
  /** Leader epoch that the client knows; absent: not checked. */
  readonly leaderEpoch?: number;
  /**
   * Answers with the stored batches, in any codec, instead of records; max_records does not apply.
   * Default false.
   */
  readonly wholeBatches: boolean;
  /** Also reads the records of open and aborted transactions. Default false. */
  readonly uncommitted: boolean;
}

/** Some records. */
export interface FetchResponse {
  /** The records in order of offset; may be empty. */
  readonly records: readonly WireRecord[];
  /** Offset for the next request. It passes aborted records, so it may advance without records. */
  readonly nextOffset: number;
  /** End of the committed records: the offset that the next one takes. */
  readonly highWatermark: number;
  /** Offset of the earliest remaining record. */
  readonly logStartOffset: number;
  /** Leader epoch of the serving leader. */
  readonly leaderEpoch: number;
  /** With whole_batches: RecordBatch v2 batches in order. The first may begin below the offset. */
  readonly batches: readonly Uint8Array[];
  /** As in ConsumePush. */
  readonly stableOffset?: number;
  /** Offsets from the requested one to next_offset that were left out because they are aborted. */
  readonly abortedCount: number;
  /** Present while stable_offset is below high_watermark. */
  readonly openTransaction: OpenTransaction | null;
}

/** Offsets to find. */
export interface ListOffsetsRequest {
  /** The queries, 1 to 1,000. */
  readonly queries: readonly OffsetQuery[];
}

/** A query for one offset of one partition. */
export interface OffsetQuery {
  /** Which of the fields of this choice is set; absent: none. */
  readonly at?:
    | "earliest"
    | "latest"
    | "timestampMs"
    | "stable";
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** The first record that the partition still has. */
  readonly earliest?: Earliest;
  /**
   * The end of the committed records, confirmed by a quorum of replicas: a deposed leader cannot
   * answer.
   */
  readonly latest?: Latest;
  /**
   * The first record whose timestamp is at or after this, in milliseconds since 1970; the end
   * when there is none. The record may belong to an open or aborted transaction.
   */
  readonly timestampMs?: number;
  /** The stable offset, confirmed like `latest`. */
  readonly stable?: Stable;
  /**
   * With timestamp_ms: no record before the answer has that time or a later one. By default, the
   * search passes records that are dated in the future if older ones follow them.
   */
  readonly missesNone: boolean;
}

/** Selects the first offset. */
export interface Earliest {
}

/** Selects the end offset. */
export interface Latest {
}

/** Selects the first offset of the oldest open transaction; without one, the end offset. */
export interface Stable {
}

/** The responses. */
export interface ListOffsetsResponse {
  /** One per query, in the same order. */
  readonly answers: readonly OffsetAnswer[];
}

/** The response about one partition. */
export interface OffsetAnswer {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition. */
  readonly partition: number;
  /** The offset; -1 when there is an error. */
  readonly offset: number;
  /**
   * Timestamp of the record found by time, in milliseconds since 1970. Absent for earliest and
   * latest, and when there is no such record.
   */
  readonly timestampMs?: number;
  /** Leader epoch of the answering leader; 0 when there is an error. */
  readonly leaderEpoch: number;
  /** Present when the query failed. */
  readonly error: WireError | null;
  /**
   * Every replica has compacted its log up to this offset; 0 without compaction. A client that
   * begins to read now needs no tombstone below it.
   */
  readonly agreedCleanOffset: number;
  /** Present when the topic is compacted. */
  readonly compaction: Compaction | null;
  /** As in ConsumePush. */
  readonly stableOffset?: number;
  /** Present while a transaction is open in the partition. */
  readonly openTransaction: OpenTransaction | null;
  /**
   * Aborted transactions that may still have records in the partition. With 0, offsets lack a record
   * only after compaction, or below the end of the archive, which keeps no aborted records.
   */
  readonly abortedTransactionCount: number;
  /** Present when the topic has a key index or a window of message ids. */
  readonly index: IndexStatus | null;
  /** Present when the topic is archived. */
  readonly archive: PartitionArchive | null;
  /** As in the query. */
  readonly missesNone: boolean;
  /**
   * For earliest: ranges that contain the timestamps of deleted records. Each is a pair of its first
   * millisecond and the one after its last.
   */
  readonly deletedTimes: readonly number[];
  /** For earliest: deleted_times covers all offsets below the answer. */
  readonly knowsDeletedTimes: boolean;
  /** As in ConsumePush. Absent below feature level 12. */
  readonly tombstonesRemovedBelow?: number;
}

/** The index of keys and message ids at the leader of a partition. */
export interface IndexStatus {
  /** Records below this offset are indexed. */
  readonly indexedOffset: number;
  /** End of the committed records. */
  readonly highWatermark: number;
  /** Size of its files, in bytes. */
  readonly diskBytes: number;
  /** Bytes of memory that it takes. */
  readonly memoryBytes: number;
  /**
   * Records from this offset on are within message.id.window.ms, and cannot be deleted. Absent
   * without a window.
   */
  readonly firstNeededOffset?: number;
}

/** How far the leader's replica of a partition is compacted. */
export interface Compaction {
  /** Below this offset each key occurs once. */
  readonly cleanOffset: number;
  /** Size of the replica, in bytes. */
  readonly sizeBytes: number;
  /** Bytes from clean_offset on, which wait for compaction. */
  readonly dirtyBytes: number;
  /** Bytes that compaction has removed so far. */
  readonly removedBytes: number;
  /** From 0 to 100 while a compaction runs; otherwise absent. */
  readonly progressPercent?: number;
  /** End of the last compaction, in milliseconds since 1970; absent before the first. */
  readonly lastCleanedMs?: number;
}
