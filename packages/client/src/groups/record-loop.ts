import { CodedError } from "@stratalog/base";
import { ConsumedBatch } from "../fetch/core/consumed-batch.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { BatchSize } from "../fetch/core/batch-size.ts";
import { abortedError } from "../runtime/scope.ts";
import { attemptInContext } from "./attempt-context.ts";
import type { BatchSource, OwnedBatch } from "./batch-source.ts";
import type { CurrentDelivery } from "./current-delivery.ts";
import type { PartitionTable } from "./partition-table.ts";

/** What a loop needs of its consumer. */
export interface RecordLoopOptions<Key, Value> {
  readonly source: BatchSource<Key, Value>;
  readonly table: PartitionTable;
  readonly delivery: CurrentDelivery;
  readonly signal: AbortSignal | undefined;
  /** Whether the consumer is closing, so that no more records are delivered. */
  readonly isClosing: () => boolean;
  /** Whether the signal has closed the consumer, so that a loop ends with ABORTED. */
  readonly isReleased: () => boolean;
  /** Whether records are committed before they are delivered, so that none is delivered twice. */
  readonly commitsAhead: boolean;
  /** Throws when `Consumer.run` already reads the consumer. */
  readonly check: () => void;
}

/**
 * Serves a consumer's `for await` loops, one loop at a time. A delivery is the record or batch that
 * the loop was given last; requesting the next one marks it as done. If a loop ends by `break` or
 * an exception, the delivery is suspended instead, and the next loop begins with it.
 */
export class RecordLoop<Key, Value> {
  readonly #options: RecordLoopOptions<Key, Value>;
  readonly #delivery: CurrentDelivery;
  #current: OwnedBatch<Key, Value> | undefined;

  constructor(options: RecordLoopOptions<Key, Value>) {
    this.#options = options;
    this.#delivery = options.delivery;
  }

  records(): AsyncIterator<ConsumedRecord<Key, Value>> {
    return {
      next: () => this.#nextRecord(),
      // Leaving the loop does not close the consumer. The current record is not done.
      return: () => {
        this.#delivery.suspend();
        return Promise.resolve({ done: true, value: undefined });
      },
    };
  }

  async *batches(size: BatchSize): AsyncGenerator<ConsumedBatch<Key, Value>, void, void> {
    try {
      this.#completePrevious();
      this.#refetchRest();
      for (;;) {
        if (!this.#takeBatch(size) && !(await this.#nextBatch(size))) return;
        const taken = this.#readable;
        if (taken === undefined) continue;
        const { batch, position } = taken;
        const { from, end, count } = batch;
        position.deliver(end - 1);
        this.#delivery.begin(position, end);
        const { topic, partition, highWatermark } = batch.feed;
        const reading = this.#delivery.read(batch);
        if (size.isWhole) reading.keepTo(end);
        const next = (): ConsumedRecord<Key, Value> | undefined => reading.next();
        const beginPass = (): typeof next => reading.beginPass(attemptInContext());
        yield new ConsumedBatch({
          topic,
          partition,
          from,
          end,
          count,
          highWatermark,
          next,
          beginPass,
          extent: reading,
        });
        this.#completePrevious();
      }
    } finally {
      this.#delivery.suspend();
      // The whole batch was delivered, so a later loop over records must not read it.
      this.release();
    }
  }

  /** Releases the current batch, which frees its share of the fetch buffer. */
  release(): void {
    this.#current?.batch.release();
    this.#current = undefined;
  }

  /** Marks the last delivery as done, or delivers it again if the previous loop was left. */
  #completePrevious(): void {
    const delivery = this.#delivery;
    if (!delivery.isSuspended || this.#options.commitsAhead) {
      delivery.complete();
      return;
    }
    // After `clear`, `complete` marks nothing as done. It only notes that a loop reads again.
    delivery.clear();
    delivery.complete();
    this.#options.table.rewind("delivered");
  }

  /** Fetches the remaining records of a partly read batch again, to deliver them as a batch. */
  #refetchRest(): void {
    const current = this.#current;
    if (current?.batch.isCurrent() === true) this.#options.table.refetch(current.position);
  }

  #nextRecord(): Promise<IteratorResult<ConsumedRecord<Key, Value>>> {
    this.#completePrevious();
    const current = this.#readable;
    if (current === undefined || this.#options.source.yielder.isDue) return this.#nextRecordSlow();
    try {
      const value = this.#read(current) ?? this.#readNextBatch();
      if (value !== undefined) return Promise.resolve({ done: false, value });
    } catch (error) {
      this.#delivery.suspend();
      return Promise.reject(CodedError.from(error));
    }
    return this.#nextRecordSlow();
  }

  /** The path that waits: for the next batch, or to let timers and sockets run. */
  async #nextRecordSlow(): Promise<IteratorResult<ConsumedRecord<Key, Value>>> {
    const { yielder } = this.#options.source;
    try {
      if (this.#readable !== undefined && yielder.isDue) await yielder.yield();
      for (;;) {
        const current = this.#readable;
        const value = current === undefined ? undefined : this.#read(current);
        if (value !== undefined) return { done: false, value };
        if (!(await this.#nextBatch())) return { done: true, value: undefined };
      }
    } catch (error) {
      // `for await` does not call `return` after an error.
      this.#delivery.suspend();
      throw error;
    }
  }

  /**
   * The current batch, unless a revocation, seek or close has ended it. Any of these can happen
   * during an `await`, so the result must not be kept across one.
   */
  get #readable(): OwnedBatch<Key, Value> | undefined {
    const { isClosing, signal } = this.#options;
    const isEnding = isClosing() || signal?.aborted === true;
    return this.#current?.batch.isCurrent() === true && !isEnding ? this.#current : undefined;
  }

  #read(current: OwnedBatch<Key, Value>): ConsumedRecord<Key, Value> | undefined {
    const record = current.batch.reader.next();
    if (record === undefined) return undefined;
    current.position.deliver(record.position);
    this.#delivery.begin(current.position, record.position + 1);
    return record;
  }

  #readNextBatch(): ConsumedRecord<Key, Value> | undefined {
    return this.#takeBatch() && this.#current ? this.#read(this.#current) : undefined;
  }

  /** Moves to the next batch, if that has arrived. */
  #takeBatch(size?: BatchSize): boolean {
    const { source, signal, check } = this.#options;
    check();
    do {
      this.release();
      this.#current = source.take(signal, size);
    } while (this.#passHole());
    if (size?.isWhole !== true) this.#current?.batch.lend();
    return this.#current !== undefined;
  }

  /** Waits for the next batch; false when the consumer has closed. */
  async #nextBatch(size?: BatchSize): Promise<boolean> {
    const { source, signal, check, isReleased } = this.#options;
    check();
    do {
      this.release();
      this.#current = await source.next(signal, size);
      if (isReleased()) throw abortedError(signal);
    } while (this.#passHole());
    if (size?.isWhole !== true) this.#current?.batch.lend();
    return this.#current !== undefined;
  }

  /** Whether the current batch is a hole. That is done as soon as all records before it are. */
  #passHole(): boolean {
    if (this.#current?.batch.count !== 0) return false;
    const hole = this.#readable;
    hole?.position.passAtLeast(hole.batch.end);
    return true;
  }
}
