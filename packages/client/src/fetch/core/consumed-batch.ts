import { CodedError } from "@stratalog/base";
import type { BatchExtent } from "./record-run.ts";
import type { ConsumedRecord } from "../../core/consumed-record.ts";
import { showAs } from "../../core/inspect.ts";
import { toPublicOffset } from "../../core/public-offset.ts";

/** What a batch of records is made of. */
export interface ConsumedBatchSource<Key, Value> extends BatchExtent {
  readonly topic: string;
  readonly partition: number;
  readonly highWatermark: number;
  /** The next record; undefined at the end, or when the partition was taken away. */
  next(): ConsumedRecord<Key, Value> | undefined;
  /** Starts an iteration, and returns the function that it uses in place of `next`. */
  beginPass?(): () => ConsumedRecord<Key, Value> | undefined;
  /** The present extent of a batch that can end early. */
  readonly extent?: BatchExtent;
}

const READ_AGAIN =
  "a batch was iterated again after its end, and has no records left: " +
  "to retry your work, copy the batch once with const records = [...batch] and reuse the array";

/**
 * Consecutive records of one partition. Iterating over a batch is synchronous, which
 * makes it the fastest way to read.
 *
 * A second iteration continues where the first one stopped. The exception is that records which a
 * failed transaction has read are delivered again. Iterating again after the end throws
 * INVALID_REQUEST, so to retry other work, copy the batch into an array first.
 *
 * A rebalance, pause or seek ends a consumer's batch early, unless you ask for `whole` batches.
 * So does a transfer of a record's buffer, also in a replay. `endOffset` and `count` then shrink to
 * the records that the iteration has delivered.
 */
export class ConsumedBatch<Key = Uint8Array, Value = Uint8Array, Null extends null = null>
  implements Iterable<ConsumedRecord<Key, Value, Null>>
{
  readonly #source: ConsumedBatchSource<Key, Value>;
  readonly #extent: BatchExtent;
  #hasDelivered = false;
  #hasEnded = false;

  /** Batches are created by consumers and replays. Do not call this yourself. */
  constructor(source: ConsumedBatchSource<Key, Value>) {
    this.#source = source;
    this.#extent = source.extent ?? source;
  }

  /** The name of the batch's topic. */
  get topic(): string {
    return this.#source.topic;
  }

  /** The number of the batch's partition. */
  get partition(): number {
    return this.#source.partition;
  }

  /** The offset of the first record. */
  get firstOffset(): bigint {
    return toPublicOffset(this.#source.from);
  }

  /**
   * The offset after the last record, which you commit or store when the batch is done. Read it
   * after your loop over the batch, because it shrinks if the batch ends early.
   */
  get endOffset(): bigint {
    return toPublicOffset(this.#extent.end);
  }

  /** The end offset of the partition at the time when the batch was fetched. */
  get highWatermark(): bigint {
    return toPublicOffset(Math.max(0, this.#source.highWatermark));
  }

  /** The number of records. In a compacted topic, their offsets may have gaps. */
  get count(): number {
    return this.#extent.count;
  }

  static {
    showAs(ConsumedBatch, ({ topic, partition, firstOffset, endOffset, count }) => {
      return { topic, partition, firstOffset, endOffset, count };
    });
  }

  /** Iterates over the records that have not been read yet. */
  [Symbol.iterator](): Iterator<ConsumedRecord<Key, Value, Null>> {
    const source = this.#source;
    const read = source.beginPass?.() ?? (() => source.next());
    let isFirst = true;
    return {
      next: (): IteratorResult<ConsumedRecord<Key, Value, Null>> => {
        const value = read() as ConsumedRecord<Key, Value, Null> | undefined;
        if (isFirst) {
          isFirst = false;
          if (value !== undefined) this.#hasDelivered = true;
          // A retry that gets no records would succeed without doing its work.
          else if (this.#hasEnded) throw new CodedError("INVALID_REQUEST", READ_AGAIN);
        }
        if (value === undefined) this.#hasEnded = this.#hasDelivered;
        // V8 can leave out the allocation of a result that is made in one place.
        const result = { done: value === undefined, value };
        return result as IteratorResult<ConsumedRecord<Key, Value, Null>>;
      },
    };
  }
}
