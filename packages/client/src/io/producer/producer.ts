import { CodedError, type Logger, present } from "@stratalog/base";
import type { KnownRecord } from "../../core/known-ids.ts";
import type { PartitionQueue } from "../../core/partition-queue.ts";
import type { ProduceBatch } from "../../core/produce-batch.ts";
import { fromPublicOffset } from "../../core/public-offset.ts";
import type { SendResult } from "../../core/send-result.ts";
import type { Cluster } from "../cluster.ts";
import { Scope } from "../scope.ts";
import { closeChecked } from "../shutdown.ts";
import { Transaction } from "../transaction/transaction.ts";
import { TransactionRunner } from "../transaction/transaction-runner.ts";
import { abortableWait } from "./abortable-wait.ts";
import { Admission } from "./admission.ts";
import { BatchResults } from "./batch-results.ts";
import { BufferMemory } from "./buffer-memory.ts";
import {
  type ProducerOptions,
  type ProducerSettings,
  producerSettings,
  type SendGate,
} from "./producer-options.ts";
import { checkRecords, type ProducerRecord } from "./producer-record.ts";
import type {
  AppendRequest,
  AtomicAppend,
  EnqueueOptions,
  SendBatch,
  WaitOptions,
} from "./producer-requests.ts";
import { RecordAccumulator } from "./record-accumulator.ts";
import { Sender } from "./sender.ts";

/** Default timeout of `close`. */
const CLOSE_TIMEOUT_MS = 10_000;

/**
 * Sends records. By default it is idempotent and waits for a majority of the replicas: each record
 * is stored once, in the order of sending within its partition. Made by `Stratalog.producer`.
 */
export class Producer<Key = unknown, Value = unknown> implements AsyncDisposable {
  readonly #scope: Scope;
  readonly #logger: Logger;
  readonly #settings: ProducerSettings;
  readonly #memory: BufferMemory;
  readonly #accumulator: RecordAccumulator<Key, Value>;
  readonly #sender: Sender;
  readonly #newTransactions: () => TransactionRunner;
  #transactions: TransactionRunner | undefined;
  #firstFailure: CodedError | undefined;
  #closing: Promise<void> | undefined;

  /** @internal Use `Stratalog.producer`. */
  constructor(cluster: Cluster, options: ProducerOptions<Key, Value>, gate?: SendGate) {
    this.#scope = new Scope("producer", cluster.environment.timers, cluster.scope);
    this.#logger = cluster.environment.logger;
    this.#settings = producerSettings(options, {
      sendTimeoutMs: cluster.options.requestTimeoutMs,
      onBatchClosed: (queue) => this.#accumulator.onBatchClosed(queue),
      gate,
    });
    const { maxBufferBytes: limitBytes, maxBlockMs } = this.#settings;
    const { environment } = cluster;
    this.#memory = new BufferMemory({ limitBytes, maxBlockMs, environment, scope: this.#scope });
    this.#sender = new Sender(cluster, {
      settings: this.#settings,
      scope: this.#scope,
      listener: {
        onStored: (queue, batch, baseOffset) => this.#onStored(queue, batch, baseOffset),
        onGivenUp: (_queue, batch, error) => this.#onGivenUp(batch, error),
        onSplit: (batch, parts) => this.#onSplit(batch, parts),
        onDuplicates: (queue, batch, records) => this.#onDuplicates(queue, batch, records),
        onTurn: () => this.#accumulator.onTurn(),
      },
    });
    this.#accumulator = new RecordAccumulator({
      cluster,
      scope: this.#scope,
      settings: this.#settings,
      serdes: options,
      memory: this.#memory,
      sender: this.#sender,
    });
    const stop = (): void => this.#sender.stop(this.#scope.closedError());
    this.#scope.onClose(stop);
    this.#newTransactions = () =>
      new TransactionRunner(cluster, {
        // `transaction` has the types of the serdes.
        options: options as ProducerOptions,
        scope: this.#scope,
        newWriter: (...settings) => new Producer(cluster, ...settings),
      });
  }

  /** Resolves when the producer is closed, for whatever reason. */
  get closed(): Promise<void> {
    return this.#scope.closed;
  }

  /** Bytes of records that are not stored yet. */
  get bufferedBytes(): number {
    return this.#memory.usedBytes;
  }

  /** Sends a record and waits until it is stored. */
  send(record: ProducerRecord<Key, Value>, options: WaitOptions = {}): Promise<SendResult> {
    const wait = abortableWait(options.signal);
    try {
      this.#checkOpen(options.signal);
      const result = this.#accumulator.send(record, wait);
      return wait === undefined ? result : wait.race(result);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Sends a record without a promise for its result. Returns undefined if the record is buffered at
   * once, else a promise that resolves when it is. `flush` reports a failure to store the record.
   * It also reports a failure to buffer the record, unless the caller awaited the promise.
   */
  enqueue(record: ProducerRecord<Key, Value>, options: EnqueueOptions = {}): void | Promise<void> {
    const wait = abortableWait(options.signal);
    this.#checkOpen(options.signal);
    const admitted = this.#accumulator.add(record, options.waiter, wait);
    if (admitted === undefined) return;
    return new Admission(admitted, (error) => (this.#firstFailure ??= error));
  }

  /** Sends records to a topic and waits until all are stored; results in the order given. */
  async sendBatch(
    batch: SendBatch<Key, Value>,
    options: WaitOptions = {},
  ): Promise<readonly SendResult[]> {
    const { topic, records } = batch;
    checkRecords(records);
    if (records.length === 0) return [];
    const results = new BatchResults(topic, records.length);
    // Prevents an unhandled rejection when the block below throws before this promise is awaited.
    results.settled.catch(() => {});
    const wait = abortableWait(options.signal);
    try {
      this.#checkOpen(options.signal);
      const admitted = this.#accumulator.addAll({ topic, records }, results, wait);
      if (admitted !== undefined) await admitted;
    } catch (error) {
      // The records before the failed one may be stored.
      throw results.tag > 0 && error instanceof CodedError ? error.withOutcomeUnknown() : error;
    }
    // An `await` would keep the caller's records in memory until they are stored.
    return wait === undefined ? results.settled : wait.race(results.settled);
  }

  /**
   * Appends records as one batch if the partition ends exactly at `expectedOffset`; otherwise
   * rejects with WRONG_EXPECTED_OFFSET. The client retries safely: a batch that was stored is not
   * stored again. Resolves with the place of the first record.
   */
  async append(request: AppendRequest<Key, Value>, options: WaitOptions = {}): Promise<SendResult> {
    this.#checkOpen(options.signal);
    const { topic, partition, records } = request;
    const condition = { offset: fromPublicOffset(request.expectedOffset, "expectedOffset") };
    checkRecords(records);
    if (records.length === 0) throw new RangeError("append needs at least one record");
    const [first] = await this.appendAtomically({ topic, partition, records, condition }, options);
    return present(first, "the result of a record");
  }

  /** @internal Resolves with the place of each record. */
  async appendAtomically(
    append: AtomicAppend<Key, Value>,
    options: WaitOptions,
  ): Promise<readonly SendResult[]> {
    this.#checkOpen(options.signal);
    const results = new BatchResults(append.topic, append.records.length);
    const wait = abortableWait(options.signal);
    const stored = this.#accumulator.addAtomic(append, results, wait).then(() => results.settled);
    return await (wait === undefined ? stored : wait.race(stored));
  }

  /**
   * Runs `work` in a transaction: what it sends through `tx` becomes visible all or none. Commits
   * when `work` returns, and resolves with its value; aborts when it throws or a send fails. Only
   * after OUTCOME_UNKNOWN may a rejected transaction have committed. Calls run one after the other,
   * so `work` must not await another transaction of this producer: it would time out.
   */
  async transaction<Result>(
    work: (tx: Transaction<Key, Value>) => Result | PromiseLike<Result>,
    options: WaitOptions = {},
  ): Promise<Result> {
    this.#checkOpen(options.signal);
    if (typeof work !== "function") {
      const advice = "write producer.transaction(async (tx) => { await tx.send(record) })";
      throw new CodedError("INVALID_REQUEST", `a transaction needs a function: ${advice}`);
    }
    this.#transactions ??= this.#newTransactions();
    return await this.#transactions.run((open) => work(new Transaction(open)), options.signal);
  }

  /**
   * Waits until every record that was sent so far is stored. Rejects with the first failure since
   * the last `flush`.
   */
  async flush(options: WaitOptions = {}): Promise<void> {
    this.#scope.check(options.signal);
    await this.#scope.race(this.#drain(), options.signal);
    this.#throwFirstFailure();
  }

  /**
   * Waits until every record is stored and every transaction has ended, for at most `timeoutMs`
   * (default 10,000), then gives up the others. Rejects with the first failure of a record whose
   * result was not awaited.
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

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(timeoutMs: number): Promise<void> {
    const ending = this.#transactions?.close(timeoutMs);
    await this.#scope.waitFor(this.#drain(), timeoutMs);
    if (ending !== undefined) await ending;
    // Gives up the remaining records.
    this.#scope.close();
    await this.#accumulator.idle();
    this.#throwFirstFailure();
  }

  async #drain(): Promise<void> {
    await this.#accumulator.idle();
    await this.#sender.drain();
  }

  #throwFirstFailure(): void {
    const failure = this.#firstFailure;
    this.#firstFailure = undefined;
    if (failure !== undefined) throw failure;
  }

  #checkOpen(signal?: AbortSignal): void {
    this.#scope.check(signal);
    if (this.#closing !== undefined) throw this.#scope.closedError();
  }

  #onStored(queue: PartitionQueue, batch: ProduceBatch, baseOffset: number): void {
    this.#memory.giveBack(batch.bufferedBytes);
    // The buffer of a retried batch is not reused: an earlier send may still be reading it.
    if (batch.attempts === 1) this.#settings.buffers.giveBack(batch.bytes);
    batch.waiters.reportStored(queue.partition, baseOffset);
    for (const listener of batch.settledListeners) listener();
  }

  #onSplit(batch: ProduceBatch, parts: readonly ProduceBatch[]): void {
    for (const { bufferedBytes } of parts) this.#memory.take(bufferedBytes);
    this.#memory.giveBack(batch.bufferedBytes);
  }

  #onDuplicates(queue: PartitionQueue, batch: ProduceBatch, records: readonly KnownRecord[]): void {
    for (const { waiter, offset, tag } of records)
      waiter?.onStored(queue.partition, offset, tag, true);
    for (const listener of batch.settledListeners) listener();
  }

  #onGivenUp(batch: ProduceBatch, error: CodedError): void {
    this.#memory.giveBack(batch.bufferedBytes);
    if (!batch.waiters.isComplete) this.#firstFailure ??= error;
    batch.waiters.reportFailed(error);
    for (const listener of batch.settledListeners) listener();
  }
}
