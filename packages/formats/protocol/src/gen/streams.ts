// Generated from proto/stratalog/v1/streams.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { UnaryMethod } from "../method.ts";
import type { ExpectedRevision } from "./produce.ts";
import type { WireHeader, WireRecord } from "./record.ts";

/**
 * The records of one key, in a topic with index.keys=true. The broker finds the key's partition.
 * Only its leader answers. Another broker relays the call there if it can, and otherwise returns
 * NOT_LEADER with a hint. While the index is being built, calls fail with INDEX_NOT_READY.
 * If a partition's first records are gone, reads and conditional appends fail with
 * OFFSET_OUT_OF_RANGE, unless the topic has its own retention or compaction, or its
 * accepted.start.offsets cover the loss. A forward read from an offset that is left still works,
 * without find_deletion and skip_deleted.
 */
export interface StreamService {
  /** Reads a key's records. The response has everything that was acknowledged before the call. */
  readonly read: UnaryMethod<ReadStreamRequest, ReadStreamResponse>;
  /**
   * Appends events to a key: all of them or none. A retry after REQUEST_TIMED_OUT or OUTCOME_UNKNOWN
   * may store them twice, unless it has an expected revision or message ids. Without `expected` it
   * also works on a topic without a key index.
   */
  readonly append: UnaryMethod<AppendStreamRequest, AppendStreamResponse>;
  /**
   * Appends events to several keys of a topic with one partition: all of them or none. If
   * conditions do not hold, it fails with WRONG_EXPECTED_REVISION. The detail failedStreams then
   * lists their places in `streams`, such as "0,2", and key and actualRevision describe the first.
   * Retries are as for Append.
   */
  readonly appendMany: UnaryMethod<AppendManyStreamRequest, AppendManyStreamResponse>;
  /**
   * Lists the keys that have events and are not deleted, one partition after the other. Repeat the
   * call with each next_cursor, until that is empty. The leader of the cursor's partition answers.
   * Compacted topics are refused.
   */
  readonly list: UnaryMethod<ListStreamRequest, ListStreamResponse>;
}

/** Which records of a key to read. */
export interface ReadStreamRequest {
  /** Name of the topic. */
  readonly topic: string;
  /** The key, at most 64 KiB. */
  readonly key: Uint8Array;
  /** Reads the newest records first. Default false. */
  readonly backwards: boolean;
  /**
   * The first offset to look at, in the direction of the read. Absent: the oldest or the newest.
   */
  readonly fromOffset?: number;
  /** Most records in the response. 0: the default of 500. At most 10,000. */
  readonly maxRecords: number;
  /**
   * No further batch is read once the response has this many bytes. 0: the default of 1 MiB. At
   * most 8 MiB. A response with `records` stays below 4 MiB, or below this limit if it is higher,
   * unless its only record is larger.
   */
  readonly maxBytes: number;
  /** Answers with `batches` in place of `records`. Default false. */
  readonly wholeBatches: boolean;
  /** As in BatchAppend. */
  readonly topicId: string;
  /**
   * Asks for `live_offset`, so that a reader of pages can leave deleted events out. Default false.
   */
  readonly findDeletion: boolean;
  /**
   * Begins a forward read at the key's newest tombstone, if that is after from_offset. Default
   * false.
   */
  readonly skipDeleted: boolean;
}

/** Records of one key. A record without a value is a tombstone: the key was deleted there. */
export interface ReadStreamResponse {
  /** Number of the key's partition. */
  readonly partition: number;
  /** The records, in the direction of the read. */
  readonly records: readonly WireRecord[];
  /**
   * Uncompressed RecordBatch v2 batches with only the key's records, so their offsets have gaps.
   * The batches are in the direction of the read; the records in each ascend.
   */
  readonly batches: readonly Uint8Array[];
  /**
   * Offset of the key's newest record, whichever records were read. Absent when it has none, or the
   * newest is a tombstone.
   */
  readonly revision?: number;
  /**
   * The from_offset of the next call. Absent when the key has no further record. A response can end
   * before its limits: with whole_batches, a broker waits and reads for at most half of the call's timeout.
   */
  readonly nextOffset?: number;
  /** End of the partition as this read saw it. */
  readonly endOffset: number;
  /**
   * With find_deletion: the records of this response below this offset are tombstones, or are
   * followed by one, which may lie outside the response.
   */
  readonly liveOffset?: number;
}

/** Events for one key. */
export interface AppendStreamRequest {
  /** Name of the topic. */
  readonly topic: string;
  /** The key, at most 64 KiB. */
  readonly key: Uint8Array;
  /** The events, 1 to 10,000; as a batch at most the topic's max.message.bytes (default 1 MiB). */
  readonly events: readonly StreamEvent[];
  /** Absent: appends at any revision. */
  readonly expected: ExpectedRevision | null;
  /** As in ProduceRequest. */
  readonly timeoutMs: number;
}

/** One event to append. */
export interface StreamEvent {
  /**
   * Value; absent deletes the key. With the header "stratalog.erase" that also erases its earlier
   * records, which needs erasure.ms on the topic and the permission to delete records.
   */
  readonly value?: Uint8Array;
  /** Headers in order. At most 63. */
  readonly headers: readonly WireHeader[];
  /**
   * Message id, at most 1,024 bytes; it needs message.id.window.ms on the topic. When the key has all
   * ids of an append, nothing is stored; when it has only some, it fails with MESSAGE_ID_CONFLICT.
   */
  readonly id: string;
  /** As in Record. */
  readonly timestampMs?: number;
}

/** Where the events are. */
export interface AppendStreamResponse {
  /** Number of the key's partition. */
  readonly partition: number;
  /**
   * Offset of the last event, which the next append can expect as the revision. If that event is a
   * tombstone, the key has no revision, and the next append must expect `none` instead.
   */
  readonly revision: number;
  /**
   * True when the message ids were known. Nothing was stored, and the revision is the original's.
   */
  readonly duplicate: boolean;
}

/** Events and conditions for several keys. */
export interface AppendManyStreamRequest {
  /** Name of the topic. It needs a key index and exactly one partition. */
  readonly topic: string;
  /**
   * 1 to 250, each for another key. Together they have 1 to 10,000 events, which are stored in this
   * order, as a batch of at most the topic's max.message.bytes (default 1 MiB).
   */
  readonly streams: readonly StreamWrite[];
  /** As in ProduceRequest. */
  readonly timeoutMs: number;
}

/** One key's part of AppendMany. It needs events, a condition, or both. */
export interface StreamWrite {
  /** The key, at most 64 KiB. */
  readonly key: Uint8Array;
  /**
   * The events. One message id that any of the call's keys has makes the whole call a duplicate.
   */
  readonly events: readonly StreamEvent[];
  /** Absent: appends at any revision. A condition needs the permission to read the topic. */
  readonly expected: ExpectedRevision | null;
}

/** Where the events are, in partition 0. */
export interface AppendManyStreamResponse {
  /**
   * For each of `streams`, the offset of its last event, or -1 if it has none. Empty for a duplicate.
   */
  readonly revisions: readonly number[];
  /** Offset of the last event. For a duplicate, the highest offset of a known message id. */
  readonly offset: number;
  /** True when a message id was known. Nothing was stored. */
  readonly duplicate: boolean;
}

/** Which entities to list. */
export interface ListStreamRequest {
  /** Name of the topic. */
  readonly topic: string;
  /**
   * Lists only the keys that begin with these bytes. Send it with every page. Default: all keys.
   */
  readonly prefix: Uint8Array;
  /** Most entities in the response. 0: the default of 1,000. At most 10,000. */
  readonly maxEntities: number;
  /** The next_cursor of the previous response. Empty: the first page. */
  readonly cursor: string;
}

/** Entities of one partition, as they were when the listing reached that partition. */
export interface ListStreamResponse {
  /** Number of the partition. */
  readonly partition: number;
  /**
   * The entity with the highest revision comes first. A call does a limited amount of work, for at
   * most half of its timeout, so the list can be short or empty although more entities follow.
   */
  readonly entities: readonly StreamEntity[];
  /**
   * The cursor of the next call. Empty after the last page. It stays valid when leaders change, but
   * not after the topic was restored or created again.
   */
  readonly nextCursor: string;
}

/** A key that has events. */
export interface StreamEntity {
  /** The key. */
  readonly key: Uint8Array;
  /** Offset of its newest event. */
  readonly revision: number;
  /** Timestamp of that event, in milliseconds since 1970. */
  readonly timestampMs: number;
}
