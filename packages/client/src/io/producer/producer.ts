import { CodedError, type ErrorCode, type Logger, present } from "@stratalog/base";
import { signalOptions } from "../../core/options/call-options.ts";
import { fromPublicOffset } from "../../core/public-offset.ts";
import type { SendResult } from "../../core/send-result.ts";
import type { Cluster } from "../cluster.ts";
import type { Scope } from "../scope.ts";
import { closeChecked } from "../shutdown.ts";
import { takeOptions } from "../take-options.ts";
import { Transaction } from "../transaction/transaction.ts";
import {
  INIT_TRANSACTIONS_OPTIONS,
  type InitTransactionsOptions,
  TRANSACTION_OPTIONS,
  type TransactionOptions,
} from "../transaction/transaction-options.ts";
import { TransactionRunner } from "../transaction/transaction-runner.ts";
import { abortableWait } from "./abortable-wait.ts";
import { Admission } from "./admission.ts";
import { BatchResults } from "./batch-results.ts";
import { PipelinePool } from "./pipeline-pool.ts";
import {
  type ProducerOptions,
  type SendGate,
  type SendSettings,
  sendSettings,
} from "./producer-options.ts";
import {
  checkRecords,
  inPartition,
  placed,
  type ProducerRecord,
  RECORDS_CHECKED,
} from "./producer-record.ts";
import type {
  AppendRequest,
  AtomicAppend,
  EnqueueOptions,
  SendBatch,
  WaitOptions,
} from "./producer-requests.ts";
import type { RecordAccumulator } from "./record-accumulator.ts";
import {
  APPEND_FIELDS,
  BATCH_FIELDS,
  ENQUEUE_OPTIONS,
  PRODUCER_APPEND_OPTIONS,
  SEND_BATCH_OPTIONS,
  SEND_OPTIONS,
  takeBesideRecords,
  takeSendOptions,
} from "./send-options.ts";
import { type PipelineOwner, SendPipeline } from "./send-pipeline.ts";

/** Default timeout of `close`. */
const CLOSE_TIMEOUT_MS = 10_000;
/** Errors that end a caller's wait, so `sendBatch` does not wait for the records in flight. */
const INTERRUPTIONS: readonly ErrorCode[] = ["ABORTED", "BUFFER_FULL", "CLOSED"];
const FLUSH_OPTIONS = signalOptions("flush");

/**
 * Sends records to topics. Created by {@link Stratalog.producer}.
 *
 * By default, a producer is idempotent and waits until a majority of the replicas has each record
 * on disk. Its retries never duplicate records or change their order within a partition.
 */
export class Producer<Key = unknown, Value = unknown> implements AsyncDisposable {
  /** @internal The queue that adds its jobs with this producer, and stays in memory with it. */
  holder: object | undefined;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #logger: Logger;
  readonly #settings: SendSettings;
  readonly #gate: SendGate | undefined;
  readonly #owner: PipelineOwner;
  readonly #newTransactions: () => TransactionRunner;
  /** Another producer may have taken it over while it was idle; see `#ownPipeline`. */
  #pipeline: SendPipeline | undefined;
  #transactions: TransactionRunner | undefined;
  #firstFailure: CodedError | undefined;
  #closing: Promise<void> | undefined;

  /** @internal Use `Stratalog.producer`. */
  constructor(cluster: Cluster, options: ProducerOptions<Key, Value>, gate?: SendGate) {
    this.#settings = sendSettings(options);
    this.#cluster = cluster;
    this.#scope = cluster.scope.droppableChild("producer");
    this.#logger = cluster.environment.logger;
    this.#gate = gate;
    // The calls of this class have the types of the serdes.
    const { key, value } = options as ProducerOptions;
    this.#owner = {
      encoding: { key, value, checksLeft: RECORDS_CHECKED },
      onFailure: (error) => this.#noteFailure(error),
    };
    this.#newTransactions = () =>
      new TransactionRunner(cluster, {
        // `transaction` has the types of the serdes.
        options: options as ProducerOptions,
        scope: this.#scope,
        // The writer is of this producer's class, so it is traced if this producer is.
        newWriter: (...settings) => new new.target(cluster, ...settings),
      });
  }

  /** Resolves when the producer has closed, for any reason. */
  get closed(): Promise<void> {
    return this.#scope.closed;
  }

  /** @internal */
  get isClosed(): boolean {
    return this.#scope.isClosed;
  }

  /** The size of the records that have not been acknowledged yet, in bytes. */
  get bufferedBytes(): number {
    return this.#ownPipeline?.bufferedBytes ?? 0;
  }

  /** Sends a record, and resolves with its partition and offset once it is stored. */
  send(record: ProducerRecord<Key, Value>, options?: WaitOptions): Promise<SendResult> {
    try {
      const taken =
        options === undefined
          ? undefined
          : takeSendOptions(SEND_OPTIONS, options, record, this.#logger);
      const wait = abortableWait(taken?.signal);
      this.#checkOpen(taken?.signal);
      const result = this.#accumulator().send(placed(record, taken?.partition), wait);
      return wait === undefined ? result : wait.race(result);
    } catch (error) {
      return Promise.reject(error);
    }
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
    const taken =
      options === undefined
        ? undefined
        : takeSendOptions(ENQUEUE_OPTIONS, options, record, this.#logger);
    const wait = abortableWait(taken?.signal);
    this.#checkOpen(taken?.signal);
    const admitted = this.#accumulator().add(placed(record, taken?.partition), taken?.waiter, wait);
    if (admitted === undefined) return;
    return new Admission(admitted, (error) => this.#noteFailure(error));
  }

  /**
   * Sends records to one topic, and resolves with their results, in order, once all are stored.
   *
   * The call is not atomic. If it fails after some records were sent, it rejects with a
   * {@link PartialBatchError} that has the outcome of each.
   */
  async sendBatch(
    batch: SendBatch<Key, Value>,
    options: WaitOptions = {},
  ): Promise<readonly SendResult[]> {
    const taken = takeSendOptions(SEND_BATCH_OPTIONS, options, batch.records, this.#logger);
    takeBesideRecords(BATCH_FIELDS, batch, batch.records, this.#logger);
    checkRecords(batch.records);
    const { topic } = batch;
    const { signal } = taken;
    const records = inPartition(batch.records, batch.partition ?? taken.partition);
    if (records.length === 0) return [];
    const isInTransaction = this.#gate !== undefined;
    const results = new BatchResults(topic, records.length, isInTransaction);
    // Prevents an unhandled rejection when the block below throws before this promise is awaited.
    results.settled.catch(() => {});
    const wait = abortableWait(signal);
    try {
      this.#checkOpen(signal);
      const admitted = this.#accumulator().addAll({ topic, records }, results, wait);
      if (admitted !== undefined) await admitted;
    } catch (error) {
      if (results.tag === 0 || !(error instanceof CodedError)) throw error;
      if (isInTransaction || INTERRUPTIONS.includes(error.code)) throw results.errorFor(error);
      // The records before the refused one are in flight, and the error tells their outcomes.
      results.stop(error);
    }
    // An `await` would keep the caller's records in memory until they are stored.
    return wait === undefined ? results.settled : results.until(wait);
  }

  /**
   * Appends records atomically, but only if the partition ends exactly at `expectedOffset`.
   * Otherwise it rejects with WRONG_EXPECTED_OFFSET. Retries never store the records twice.
   * Resolves with the location of the first record.
   */
  async append(request: AppendRequest<Key, Value>, options: WaitOptions = {}): Promise<SendResult> {
    const taken = takeSendOptions(PRODUCER_APPEND_OPTIONS, options, request.records, this.#logger);
    takeBesideRecords(APPEND_FIELDS, request, request.records, this.#logger);
    this.#checkOpen(taken.signal);
    const { topic, partition, records } = request;
    const condition = { offset: fromPublicOffset(request.expectedOffset, "expectedOffset") };
    checkRecords(records);
    if (records.length === 0) throw new RangeError("append needs at least one record");
    const [first] = await this.appendAtomically({ topic, partition, records, condition }, taken);
    return present(first, "the result of a record");
  }

  /** @internal Resolves with the place of each record. */
  async appendAtomically(
    append: AtomicAppend<Key, Value>,
    options: WaitOptions,
  ): Promise<readonly SendResult[]> {
    this.#checkOpen(options.signal);
    const wait = abortableWait(options.signal);
    const stored = this.#accumulator().addAtomic(append, wait);
    // An `await` would keep the caller's records in memory until they are stored.
    return wait === undefined ? stored : wait.race(stored);
  }

  /**
   * Runs `work` in a transaction, so that either all or none of its writes through `tx` become
   * visible. The transaction commits when `work` returns, and the call resolves with the returned
   * value. It aborts if `work` throws or a write fails.
   *
   * If the call rejects, the transaction is aborted, unless the code is OUTCOME_UNKNOWN. A producer
   * runs one transaction at a time, so `work` must not await another transaction of the same
   * producer. That would wait until the timeout.
   */
  async transaction<Result>(
    work: (tx: Transaction<Key, Value>) => Result | PromiseLike<Result>,
    options?: TransactionOptions,
  ): Promise<Result> {
    const taken = takeOptions(TRANSACTION_OPTIONS, options, this.#logger);
    this.#checkOpen(taken.signal);
    if (typeof work !== "function") {
      const advice = "write producer.transaction(async (tx) => { await tx.send(record) })";
      throw new CodedError("INVALID_REQUEST", `a transaction needs a function: ${advice}`);
    }
    this.#transactions ??= this.#newTransactions();
    return await this.#transactions.run((open) => work(new Transaction(open, this.#logger)), taken);
  }

  /**
   * Claims the producer's `transactionalId` now, instead of in its first transaction. This fences
   * the previous producer with that id and aborts its open transaction.
   *
   * Call it at start-up. Otherwise, an old process whose first transaction comes late could fence
   * its successor.
   */
  async initTransactions(options?: InitTransactionsOptions): Promise<void> {
    const taken = takeOptions(INIT_TRANSACTIONS_OPTIONS, options, this.#logger);
    this.#checkOpen(taken.signal);
    this.#transactions ??= this.#newTransactions();
    await this.#transactions.init(taken);
  }

  /**
   * Waits until every record that was sent so far is stored. Rejects with the first failure, since
   * the last `flush`, of a record whose result was not awaited.
   */
  async flush(options: WaitOptions = {}): Promise<void> {
    const { signal } = takeOptions(FLUSH_OPTIONS, options, this.#logger);
    this.#scope.check(signal);
    await this.#scope.race(this.#drain(), signal);
    this.#throwFirstFailure();
  }

  /**
   * Waits until all records are stored and all transactions have ended, and closes the producer.
   * Work left after `timeoutMs` (default 10,000) fails. Rejects with the first failure of a
   * record whose result was not awaited.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return closeChecked(options, this.#logger, (timeoutMs = CLOSE_TIMEOUT_MS) => {
      this.#closing ??= this.#close(timeoutMs);
      return this.#closing;
    });
  }

  /** @internal Resolves when the transactions that have been called so far have ended. */
  async idle(): Promise<void> {
    await this.#transactions?.idle();
  }

  /** Calls `close` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(timeoutMs: number): Promise<void> {
    const ending = this.#transactions?.close(timeoutMs);
    await this.#scope.waitFor(this.#drain(), timeoutMs);
    if (ending !== undefined) await ending;
    // Gives up the remaining records.
    const released = this.#ownPipeline?.release();
    this.#scope.close();
    await released;
    this.#throwFirstFailure();
  }

  async #drain(): Promise<void> {
    await this.#ownPipeline?.drain();
  }

  /** Undefined only while this producer has no record without an outcome. */
  get #ownPipeline(): SendPipeline | undefined {
    return this.#pipeline?.owner === this.#owner ? this.#pipeline : undefined;
  }

  /** Use it at once: an idle pipeline may belong to another producer after any `await`. */
  #accumulator(): RecordAccumulator {
    return (this.#ownPipeline ?? this.#takePipeline()).accumulator;
  }

  #takePipeline(): SendPipeline {
    const [cluster, settings, gate] = [this.#cluster, this.#settings, this.#gate];
    // The sequence numbers of a transaction's writer belong to its session, so it shares nothing.
    this.#pipeline =
      gate === undefined
        ? PipelinePool.of(cluster).take(settings)
        : new SendPipeline(cluster, { settings, parent: this.#scope, gate });
    this.#pipeline.assign(this.#owner);
    return this.#pipeline;
  }

  #noteFailure(error: CodedError): void {
    this.#firstFailure ??= error;
    PipelinePool.of(this.#cluster).noteFailure(this.#owner);
  }

  #throwFirstFailure(): void {
    const failure = this.#firstFailure;
    if (failure === undefined) return;
    this.#firstFailure = undefined;
    PipelinePool.of(this.#cluster).noteReported(this.#owner);
    throw failure;
  }

  #checkOpen(signal?: AbortSignal): void {
    this.#scope.check(signal);
    if (this.#closing !== undefined) throw this.#scope.closedError();
  }
}
