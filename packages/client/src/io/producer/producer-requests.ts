import type { RecordWaiter } from "../../core/batch-waiters.ts";
import type { AppendCondition } from "../../core/produce-batch.ts";
import type { ProducerRecord, RecordContent } from "./producer-record.ts";

/** Records of one topic. */
export interface SendBatch<Key, Value> {
  /** Name of the topic. */
  readonly topic: string;
  /** The partition of the records that name none. Default: chosen for each record. */
  readonly partition?: number;
  /** Sent in this order, each to its own partition. */
  readonly records: readonly Omit<ProducerRecord<Key, Value>, "topic">[];
}

/** A conditional append: all records, in one batch, or none. */
export interface AppendRequest<Key, Value> {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition whose end is checked. */
  readonly partition: number;
  /** MESSAGE_TOO_LARGE when they do not fit into one batch. */
  readonly records: readonly RecordContent<Key, Value>[];
  /** The offset that the first record must get; WRONG_EXPECTED_OFFSET otherwise. */
  readonly expectedOffset: bigint | number;
}

/** Records that are stored as one batch, all or none. */
export interface AtomicAppend<Key, Value> {
  readonly topic: string;
  /** Absent: that of the records' key, which is the same for all. */
  readonly partition?: number;
  readonly records: readonly RecordContent<Key, Value>[];
  readonly condition: AppendCondition;
}

/** How a wait may be aborted. */
export interface WaitOptions {
  /** Ends the wait with ABORTED; records that are already in a batch are still sent. */
  readonly signal?: AbortSignal;
}

/** Options of `Producer.enqueue`. */
export interface EnqueueOptions extends WaitOptions {
  /**
   * @internal Gets the outcome of the record once it is taken: cheaper than a promise for each of
   * millions of records.
   */
  readonly waiter?: RecordWaiter;
}
