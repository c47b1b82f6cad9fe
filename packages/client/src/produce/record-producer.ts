import { CodedError, type ErrorCode, present } from "@stratalog/base";
import { signalOptions } from "../core/options/call-options.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { checkFields, checkRecords } from "./record-fields.ts";
import { fromPublicOffset } from "../core/public-offset.ts";
import type { SendResult } from "../core/send-result.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Scope } from "../runtime/scope.ts";
import { closeChecked } from "../connection/shutdown.ts";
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
import { inPartition, placed, type ProducerRecord } from "./producer-record.ts";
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
  type CallPartition,
  ENQUEUE_OPTIONS,
  PRODUCER_APPEND_OPTIONS,
  SEND_BATCH_OPTIONS,
  SEND_OPTIONS,
} from "./send-options.ts";
import { type PipelineOwner, SendPipeline } from "./send-pipeline.ts";

/** Default timeout of `close`. */
const CLOSE_TIMEOUT_MS = 10_000;
/** Errors that end a caller's wait, so `sendBatch` does not wait for the records in flight. */
const INTERRUPTIONS: readonly ErrorCode[] = ["ABORTED", "BUFFER_FULL", "CLOSED"];
const FLUSH_OPTIONS = signalOptions("flush");

/**
 * Sends records to topics, for the public `Producer` and for the SDK's own writes. That class
 * documents the methods.
 */
export class RecordProducer<Key = unknown, Value = unknown> {
  /** The public object that sends with this producer, and stays in memory with it. */
  holder: object | undefined;
  readonly scope: Scope;
  readonly #cluster: Cluster;
  readonly #settings: SendSettings;
  readonly #gate: SendGate | undefined;
  readonly #owner: PipelineOwner;
  /** Another producer may have taken it over while it was idle; see `#ownPipeline`. */
  #pipeline: SendPipeline | undefined;
  #firstFailure: CodedError | undefined;
  #closing: Promise<void> | undefined;

  constructor(cluster: Cluster, options: ProducerOptions<Key, Value>, gate?: SendGate) {
    this.#settings = sendSettings(options);
    this.#cluster = cluster;
    this.scope = cluster.scope.droppableChild("producer");
    this.#gate = gate;
    // The calls of this class have the types of the serdes.
    const { key, value } = options as ProducerOptions;
    this.#owner = {
      encoding: { key, value },
      onFailure: (error) => this.#noteFailure(error),
    };
  }

  get bufferedBytes(): number {
    return this.#ownPipeline?.bufferedBytes ?? 0;
  }

  send(record: ProducerRecord<Key, Value>, options?: WaitOptions): Promise<SendResult> {
    try {
      const taken =
        options === undefined
          ? undefined
          : takeOptions<WaitOptions & CallPartition>(SEND_OPTIONS, options);
      checkFields(record);
      const wait = abortableWait(taken?.signal);
      this.checkOpen(taken?.signal);
      const result = this.#accumulator().send(placed(record, taken?.partition), wait);
      return wait === undefined ? result : wait.race(result);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  enqueue(record: ProducerRecord<Key, Value>, options?: EnqueueOptions): void | Promise<void> {
    const taken =
      options === undefined
        ? undefined
        : takeOptions<EnqueueOptions & CallPartition>(ENQUEUE_OPTIONS, options);
    checkFields(record);
    const wait = abortableWait(taken?.signal);
    this.checkOpen(taken?.signal);
    const admitted = this.#accumulator().add(placed(record, taken?.partition), taken, wait);
    if (admitted === undefined) return;
    return new Admission(admitted, (error) => this.#noteFailure(error));
  }

  async sendBatch(
    batch: SendBatch<Key, Value>,
    options: WaitOptions = {},
  ): Promise<readonly SendResult[]> {
    const taken = takeOptions<WaitOptions & CallPartition>(SEND_BATCH_OPTIONS, options);
    const { topic } = takeOptions(BATCH_FIELDS, batch);
    checkRecords(batch.records, { topic });
    const { signal } = taken;
    const records = inPartition(batch.records, batch.partition ?? taken.partition);
    if (records.length === 0) return [];
    const isInTransaction = this.#gate !== undefined;
    const results = new BatchResults(topic, records.length, isInTransaction);
    // Prevents an unhandled rejection when the block below throws before this promise is awaited.
    results.settled.catch(() => {});
    const wait = abortableWait(signal);
    try {
      this.checkOpen(signal);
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

  async append(request: AppendRequest<Key, Value>, options: WaitOptions = {}): Promise<SendResult> {
    const taken = takeOptions(PRODUCER_APPEND_OPTIONS, options);
    const { topic, partition, records } = takeOptions(APPEND_FIELDS, request);
    this.checkOpen(taken.signal);
    const condition = { offset: fromPublicOffset(request.expectedOffset, "expectedOffset") };
    checkRecords(records, { topic, partition });
    if (records.length === 0) throw new RangeError("append needs at least one record");
    const [first] = await this.appendAtomically({ topic, partition, records, condition }, taken);
    return present(first, "the result of a record");
  }

  /** Resolves with the place of each record. */
  async appendAtomically(
    append: AtomicAppend<Key, Value>,
    options: WaitOptions,
  ): Promise<readonly SendResult[]> {
    this.checkOpen(options.signal);
    const wait = abortableWait(options.signal);
    const stored = this.#accumulator().addAtomic(append, wait);
    // An `await` would keep the caller's records in memory until they are stored.
    return wait === undefined ? stored : wait.race(stored);
  }

  async flush(options: WaitOptions = {}): Promise<void> {
    const { signal } = takeOptions(FLUSH_OPTIONS, options);
    this.scope.check(signal);
    await this.scope.race(this.drain(), signal);
    this.#throwFirstFailure();
  }

  /** `closeBeside` closes what has to end before the producer does, within the same timeout. */
  close(
    options: { readonly timeoutMs?: number } = {},
    closeBeside?: (timeoutMs: number) => Promise<void> | undefined,
  ): Promise<void> {
    return closeChecked(options, (timeoutMs = CLOSE_TIMEOUT_MS) => {
      this.#closing ??= this.#close(timeoutMs, closeBeside?.(timeoutMs));
      return this.#closing;
    });
  }

  /** Throws if the signal has aborted, or the producer has begun to close. */
  checkOpen(signal?: AbortSignal): void {
    this.scope.check(signal);
    if (this.#closing !== undefined) throw this.scope.closedError();
  }

  async #close(timeoutMs: number, ending: Promise<void> | undefined): Promise<void> {
    await this.scope.waitFor(this.drain(), timeoutMs);
    if (ending !== undefined) await ending;
    // Gives up the remaining records.
    const released = this.#ownPipeline?.release();
    this.scope.close();
    await released;
    this.#throwFirstFailure();
  }

  /** Resolves when the records that were sent so far have an outcome, whichever it is. */
  async drain(): Promise<void> {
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
        : new SendPipeline(cluster, { settings, parent: this.scope, gate });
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
}
