import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { SendResult } from "../core/send-result.ts";
import { takeOptions } from "../core/options/option-check.ts";
import type { ProducerOptions } from "../produce/producer-options.ts";
import type { ProducerRecord } from "../produce/producer-record.ts";
import type {
  AppendRequest,
  EnqueueOptions,
  SendBatch,
  WaitOptions,
} from "../produce/producer-requests.ts";
import type { RecordProducer } from "../produce/record-producer.ts";
import { endAfter } from "../tracing/end-after.ts";
import { newProducer } from "../tracing/traced-producer.ts";
import { Tracer } from "../tracing/tracer.ts";
import { Transaction } from "../transactions/transaction.ts";
import {
  INIT_TRANSACTIONS_OPTIONS,
  type InitTransactionsOptions,
  TRANSACTION_OPTIONS,
  type TransactionOptions,
} from "../transactions/transaction-options.ts";
import { TransactionRunner } from "../transactions/transaction-runner.ts";

/**
 * Sends records to topics. Created by {@link Stratalog.producer}.
 *
 * By default, a producer is idempotent and waits until a majority of the replicas has each record
 * on disk. Its retries never duplicate records or change their order within a partition.
 */
export class Producer<Key = unknown, Value = unknown> implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #options: ProducerOptions;
  readonly #records: RecordProducer<Key, Value>;
  #transactions: TransactionRunner | undefined;

  /** @internal Use `Stratalog.producer`. */
  constructor(cluster: Cluster, options: ProducerOptions<Key, Value>) {
    this.#cluster = cluster;
    // `transaction` has the types of the serdes.
    this.#options = options as ProducerOptions;
    this.#records = newProducer(cluster, options);
    // The client holds this object weakly, and must still find it while records are unsent.
    this.#records.holder = this;
  }

  /** Resolves when the producer has closed, for any reason. */
  get closed(): Promise<void> {
    return this.#records.scope.closed;
  }

  /** @internal The client leaves a closed producer alone when it closes. */
  get isClosed(): boolean {
    return this.#records.scope.isClosed;
  }

  /** The size of the records that have not been acknowledged yet, in bytes. */
  get bufferedBytes(): number {
    return this.#records.bufferedBytes;
  }

  /**
   * Sends a record, and resolves with its partition and offset once it is stored.
   *
   * @example
   * ```ts
   * // Records with the same key go to the same partition, and stay in order.
   * const { partition, offset } = await producer.send({
   *   topic: "orders",
   *   key: order.id,
   *   value: order, // An object is sent as JSON.
   * });
   * ```
   */
  send(record: ProducerRecord<Key, Value>, options?: WaitOptions): Promise<SendResult> {
    return this.#records.send(record, options);
  }

  /**
   * Buffers a record without waiting until it is stored, which is faster than `send`. Call `flush`
   * afterwards to wait for the records and to learn of failures.
   *
   * Returns undefined if the buffer has room. Otherwise it returns a promise that resolves once the
   * record is buffered, so await the result to get backpressure. If you do not await it, `flush`
   * also reports a failure to buffer the record.
   */
  enqueue(record: ProducerRecord<Key, Value>, options?: EnqueueOptions): void | Promise<void> {
    return this.#records.enqueue(record, options);
  }

  /**
   * Sends records to one topic, and resolves with their results, in order, once all are stored.
   *
   * The call is not atomic. If it fails after some records were sent, it rejects with a
   * {@link PartialBatchError} that has the outcome of each.
   *
   * @example
   * ```ts
   * // In a topic with deduplication, the ids make it safe to repeat the call after a failure.
   * await producer.sendBatch({
   *   topic: "orders",
   *   records: orders.map((order) => ({ key: order.id, value: order, id: `placed:${order.id}` })),
   * });
   * ```
   */
  sendBatch(
    batch: SendBatch<Key, Value>,
    options: WaitOptions = {},
  ): Promise<readonly SendResult[]> {
    return this.#records.sendBatch(batch, options);
  }

  /**
   * Appends records atomically, but only if the partition ends exactly at `expectedOffset`.
   * Otherwise it rejects with WRONG_EXPECTED_OFFSET. Retries never store the records twice.
   * Resolves with the location of the first record.
   */
  append(request: AppendRequest<Key, Value>, options: WaitOptions = {}): Promise<SendResult> {
    return this.#records.append(request, options);
  }

  /**
   * Runs `work` in a transaction, so that either all or none of its writes through `tx` become
   * visible. The transaction commits when `work` returns, and the call resolves with the returned
   * value. It aborts if `work` throws or a write fails.
   *
   * If the call rejects, the transaction is aborted, unless the code is OUTCOME_UNKNOWN. A producer
   * runs one transaction at a time, so `work` must not await another transaction of the same
   * producer. Both would fail at the timeout.
   *
   * @example
   * ```ts
   * const invoice = await invoiceOf(order);
   * await producer.transaction(async (tx) => {
   *   await tx.send({ topic: "orders", key: order.id, value: order });
   *   await tx.send({ topic: "invoices", key: order.id, value: invoice });
   * });
   * ```
   */
  transaction<Result>(
    work: (tx: Transaction<Key, Value>) => Result | PromiseLike<Result>,
    options?: TransactionOptions,
  ): Promise<Result> {
    const tracer = typeof work === "function" ? Tracer.of(this.#cluster) : undefined;
    if (tracer === undefined) return this.#transact(work, options);
    const span = tracer.start({ type: "transaction" });
    return endAfter(span, () => this.#transact((tx) => span.run(() => work(tx)), options));
  }

  /**
   * Claims the producer's `transactionalId` now, instead of in its first transaction. This fences
   * the previous producer with that id and aborts its open transaction.
   *
   * Call it at start-up. Otherwise, an old process whose first transaction comes late could fence
   * its successor.
   */
  async initTransactions(options?: InitTransactionsOptions): Promise<void> {
    const taken = takeOptions(INIT_TRANSACTIONS_OPTIONS, options);
    this.#records.checkOpen(taken.signal);
    await this.#runner().init(taken);
  }

  /**
   * Waits until every record that was sent so far is stored. Rejects with the first failure, since
   * the last `flush`, of a record whose result was not awaited.
   */
  flush(options: WaitOptions = {}): Promise<void> {
    return this.#records.flush(options);
  }

  /**
   * Waits until all records are stored and all transactions have ended, and closes the producer.
   * Work left after `timeoutMs` (default 10,000) fails. Rejects with the first failure of a
   * record whose result was not awaited.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return this.#records.close(options, (timeoutMs) => this.#transactions?.close(timeoutMs));
  }

  /** @internal Sends the records that wait for their batch to fill. */
  sendNow(): void {
    void this.#records.drain();
  }

  /** @internal The same as `flush`, unless the producer has closed. */
  async storeDone(): Promise<void> {
    if (!this.#records.scope.isClosed) await this.flush();
  }

  /** @internal Resolves when the transactions that have been called so far have ended. */
  async idle(): Promise<void> {
    await this.#transactions?.idle();
  }

  /** Calls `close` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #transact<Result>(
    work: (tx: Transaction<Key, Value>) => Result | PromiseLike<Result>,
    options: TransactionOptions | undefined,
  ): Promise<Result> {
    const taken = takeOptions(TRANSACTION_OPTIONS, options);
    this.#records.checkOpen(taken.signal);
    if (typeof work !== "function") {
      const advice = "write producer.transaction(async (tx) => { await tx.send(record) })";
      throw new CodedError("INVALID_REQUEST", `a transaction needs a function: ${advice}`);
    }
    return await this.#runner().run((open) => work(new Transaction(open)), taken);
  }

  #runner(): TransactionRunner {
    return (this.#transactions ??= new TransactionRunner(this.#cluster, {
      options: this.#options,
      scope: this.#records.scope,
      newWriter: (...settings) => newProducer(this.#cluster, ...settings),
    }));
  }
}
