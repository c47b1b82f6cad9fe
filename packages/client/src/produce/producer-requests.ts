import type { RecordWaiter } from "./core/batch-waiters.ts";
import type { AppendCondition } from "./core/produce-batch.ts";
import type { ProducerRecord, RecordContent } from "./producer-record.ts";

/** The argument of `sendBatch`: records for one topic. */
export interface SendBatch<Key, Value> {
  /** The name of the topic. */
  readonly topic: string;
  /** The partition for records that do not set their own. Default: chosen for each record. */
  readonly partition?: number;
  /** The records, in the order in which to send them. They may go to different partitions. */
  readonly records: readonly Omit<ProducerRecord<Key, Value>, "topic">[];
}

/** The argument of `append`: records to store atomically at an expected offset. */
export interface AppendRequest<Key, Value> {
  /** The name of the topic. */
  readonly topic: string;
  /** The partition to append to. */
  readonly partition: number;
  /** The records. If they do not fit into one batch, the call fails with MESSAGE_TOO_LARGE. */
  readonly records: readonly RecordContent<Key, Value>[];
  /**
   * The offset that the first record must get. If the partition ends elsewhere, the call fails with
   * WRONG_EXPECTED_OFFSET.
   */
  readonly expectedOffset: bigint | number;
}

/** Records that are stored in one batch, all or none. */
export interface AtomicAppend<Key, Value> {
  readonly topic: string;
  /** Absent: that of the records' key, which is the same for all unless the condition has `keys`. */
  readonly partition?: number;
  readonly records: readonly RecordContent<Key, Value>[];
  readonly condition: AppendCondition;
  /** The origin of the expected revisions. In a topic with another, the condition fails. */
  readonly origin?: string | undefined;
  /** The append is only a query and is meant to be refused, so it goes alone and untraced. */
  readonly isProbe?: boolean;
  /** The append has an erasure mark. It goes alone, because it needs a permission of its own. */
  readonly erases?: boolean;
}

/** The options of a call that can be aborted. */
export interface WaitOptions {
  /**
   * Aborting this signal makes the call reject with ABORTED. If the call writes records, those that
   * are already in a batch are still sent.
   */
  readonly signal?: AbortSignal | undefined;
}

/** The options of {@link Producer.enqueue}. */
export interface EnqueueOptions extends WaitOptions {
  /**
   * @internal Gets the outcome of the record once it is taken: cheaper than a promise for each of
   * millions of records.
   */
  readonly waiter?: RecordWaiter;
  /**
   * @internal Keeps the record out of a batch with another timestamp, so that loaded history keeps
   * its time order. The caller must limit the records in flight, because each can be a batch.
   */
  readonly batchPerTimestamp?: boolean;
}
