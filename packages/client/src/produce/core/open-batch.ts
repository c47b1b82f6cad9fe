import { BATCH_RECORDS_MAX, BatchBuilder, type RecordInput } from "@stratalog/record-batch";
import type { BatchBuffers } from "./batch-buffers.ts";
import { BatchWaiters, type RecordWaiter } from "./batch-waiters.ts";
import type { KeyAppend } from "./key-append.ts";
import { NamedRecords } from "./named-records.ts";
import type { AppendCondition, ProduceBatch, ProducerIdentity } from "./produce-batch.ts";
import type { BatchSequencer } from "./batch-sequencer.ts";

/** Bounds and times of batches. */
interface OpenBatchOptions {
  readonly maxBytes: number;
  /** First size of a batch's buffer: about what the last one of this partition took. */
  readonly expectedBytes: number;
  readonly nowMs: number;
  /** Pool of buffers of earlier batches. */
  readonly buffers: BatchBuffers;
  readonly isTransactional?: boolean | undefined;
}

/** A record's waiter, or a function that makes the one waiter of all such records of a batch. */
export type Recipient = RecordWaiter | (() => RecordWaiter) | undefined;

/**
 * The batch that collects records for one partition. Each record is encoded once, into the batch.
 */
export class OpenBatch {
  readonly createdMs: number;
  readonly #builder: BatchBuilder;
  /** The size at which it is full. */
  maxBytes: number;
  readonly #waiters = new BatchWaiters();
  /** Made by the first recipient that is a function. */
  sharedWaiter: RecordWaiter | undefined;
  /** Called when the batch is stored or given up. */
  readonly settledListeners: (() => void)[] = [];
  /** Whether a record has a message id. */
  hasIds = false;
  #named: NamedRecords | undefined;
  firstTimestampMs: number | undefined;
  /** Set in a batch that consists of appends to keys. */
  readonly appends: readonly KeyAppend[] | undefined;

  constructor(options: OpenBatchOptions) {
    this.createdMs = options.nowMs;
    this.maxBytes = options.maxBytes;
    const initialBytes = options.expectedBytes;
    const { buffers: pool, isTransactional = false } = options;
    const buffer = pool.take(initialBytes);
    this.#builder = new BatchBuilder({ initialBytes, buffer, pool, isTransactional });
  }

  get sizeBytes(): number {
    return this.#builder.sizeBytes;
  }

  get recordCount(): number {
    return this.#builder.recordCount;
  }

  /**
   * Adds a record, whose outcome goes to `recipient`; false when the batch is full. An empty batch
   * accepts a record of any size.
   */
  tryAppend(record: RecordInput, recipient?: Recipient, tag?: number): boolean {
    const { recordCount } = this.#builder;
    if (recordCount >= BATCH_RECORDS_MAX) return false;
    const maxBytes = recordCount === 0 ? Number.MAX_SAFE_INTEGER : this.maxBytes;
    if (!this.#builder.tryAppend(record, maxBytes)) return false;
    if (recordCount === 0) this.firstTimestampMs = record.timestampMs;
    const waiter =
      typeof recipient === "function" ? (this.sharedWaiter ??= recipient()) : recipient;
    this.#waiters.add(waiter, tag ?? waiter?.tag ?? 0);
    return true;
  }

  /** Notes that the caller has named the partition of the record that was added last. */
  noteNamed(): void {
    (this.#named ??= new NamedRecords()).add(this.recordCount - 1);
  }

  /**
   * Seals the batch with the next sequence number of `sequencer`, and adds it there.
   */
  close(sequencer: BatchSequencer, condition?: AppendCondition): ProduceBatch {
    const sequence = sequencer.takeSequence(this.#builder.recordCount);
    const batch = this.seal({ sequence, identity: sequencer.identity, condition });
    sequencer.add(batch);
    return batch;
  }

  /** Builds the finished batch without queueing it. Its sequence number may change later. */
  seal(place: {
    readonly sequence: number;
    readonly identity: ProducerIdentity | undefined;
    readonly condition?: AppendCondition | undefined;
  }): ProduceBatch {
    const { sequence, identity, condition } = place;
    const { recordCount, sizeBytes } = this.#builder;
    return {
      bytes: this.#builder.build({
        producerId: identity?.producerId,
        producerEpoch: identity?.producerEpoch,
        baseSequence: identity === undefined ? undefined : sequence,
      }),
      recordCount,
      bufferedBytes: sizeBytes,
      createdMs: this.createdMs,
      condition,
      appends: this.appends,
      hasIds: this.hasIds,
      named: this.#named,
      waiters: this.#waiters,
      settledListeners: this.settledListeners,
      sequence,
      phase: "ready",
      mayBeStored: false,
      hasStray: false,
      attempts: 0,
      sentMs: 0,
      lastError: undefined,
    };
  }
}
