import { CodedError, deferred } from "@stratalog/base";
import type { RecordInput } from "@stratalog/record-batch";
import { hasPartition, type KnownTopic } from "../../core/metadata-cache.ts";
import { PartitionQueue } from "../../core/partition-queue.ts";
import { type ProduceBatch, type RecordWaiter, reportStored } from "../../core/produce-batch.ts";
import { fromPublicOffset } from "../../core/public-offset.ts";
import type { Cluster } from "../cluster.ts";
import { Scope } from "../scope.ts";
import { type AbortableWait, abortableWait } from "./abortable-wait.ts";
import { Admission } from "./admission.ts";
import { AdmissionQueue } from "./admission-queue.ts";
import { BatchResults } from "./batch-results.ts";
import { BufferMemory } from "./buffer-memory.ts";
import {
  BATCH_BYTES_MAX,
  type ProducerOptions,
  type ProducerSettings,
  producerSettings,
} from "./producer-options.ts";
import {
  checkFitsOneBatch,
  checkRecords,
  copyRecord,
  encodeRecord,
  type ProducerRecord,
  RECORDS_CHECKED,
  type RecordEncoding,
  type RecordContent,
} from "./producer-record.ts";
import type { AppendRequest, EnqueueOptions, SendBatch, WaitOptions } from "./producer-requests.ts";
import { ProducerTopic } from "./producer-topic.ts";
import { type SendResult, SendWaiter } from "./send-waiter.ts";
import { Sender } from "./sender.ts";
import { TextScratch } from "./text-scratch.ts";
import { TurnClock } from "./turn-clock.ts";

/** The destination of records, and the `wait` through which their caller can abort. */
interface Place {
  readonly topic: string;
  readonly partition: number | undefined;
  readonly wait: AbortableWait | undefined;
}

/** Default timeout of `close`. */
const CLOSE_TIMEOUT_MS = 10_000;

/**
 * Sends records. By default it is idempotent and waits for a majority of the replicas: each record
 * is stored once, in the order of sending within its partition. Made by `Stratalog.producer`.
 */
export class Producer<Key = unknown, Value = unknown> implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #settings: ProducerSettings;
  readonly #encoding: RecordEncoding<Key, Value>;
  readonly #scratch = new TextScratch();
  readonly #memory: BufferMemory;
  /** Holds records, in order, that wait for their topic's metadata or for buffer memory. */
  readonly #admission: AdmissionQueue;
  readonly #sender: Sender;
  /** Caches the time within a turn of the event loop. */
  readonly #time: TurnClock;
  readonly #topics = new Map<string, ProducerTopic>();
  /** The queues of `append`, by "topic/partition". */
  readonly #conditional = new Map<string, PartitionQueue>();
  #firstFailure: CodedError | undefined;
  #closing: Promise<void> | undefined;

  constructor(cluster: Cluster, options: ProducerOptions<Key, Value>) {
    this.#cluster = cluster;
    this.#scope = new Scope("producer", cluster.environment.timers, cluster.scope);
    const { key, value } = options;
    const checksLeft = RECORDS_CHECKED;
    this.#encoding = { checksLeft, key, value, text: (text) => this.#scratch.encode(text) };
    this.#settings = producerSettings(options, {
      sendTimeoutMs: cluster.options.requestTimeoutMs,
      onBatchClosed: (queue) => this.#topics.get(queue.topic)?.onBatchClosed(queue.partition),
    });
    const { maxBufferBytes: limitBytes, maxBlockMs } = this.#settings;
    const { environment } = cluster;
    this.#memory = new BufferMemory({ limitBytes, maxBlockMs, environment, scope: this.#scope });
    this.#admission = new AdmissionQueue();
    this.#time = new TurnClock(environment.clock);
    this.#sender = new Sender(cluster, {
      settings: this.#settings,
      scope: this.#scope,
      listener: {
        onStored: (queue, batch, baseOffset) => this.#onStored(queue, batch, baseOffset),
        onGivenUp: (_queue, batch, error) => this.#onGivenUp(batch, error),
        onSplit: (batch, parts) => this.#onSplit(batch, parts),
        onTurn: () => this.#time.expire(),
      },
    });
    const stop = (): void => this.#sender.stop(this.#scope.closedError());
    this.#scope.onClose(stop);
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
    const result = new Promise<SendResult>((resolve, reject) => {
      const waiter = new SendWaiter(record.topic, resolve, reject);
      // An exception here rejects the promise.
      const admitted = this.#buffer(record.topic, record, waiter, wait);
      if (admitted !== undefined) admitted.catch(reject);
    });
    return wait === undefined ? result : wait.race(result);
  }

  /**
   * Sends a record without a promise for its result. Returns undefined if the record is buffered at
   * once, else a promise that resolves when it is. `flush` reports a failure to store the record.
   * It also reports a failure to buffer the record, unless the caller awaited the promise.
   */
  enqueue(record: ProducerRecord<Key, Value>, options: EnqueueOptions = {}): void | Promise<void> {
    const wait = abortableWait(options.signal);
    const admitted = this.#buffer(record.topic, record, options.waiter, wait);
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
    // Prevents an unhandled rejection when the loop below throws before this promise is awaited.
    results.settled.catch(() => {});
    const wait = abortableWait(options.signal);
    for (const record of records) {
      try {
        const admitted = this.#buffer(topic, record, results, wait);
        if (admitted !== undefined) await admitted;
        results.tag++;
      } catch (error) {
        // The records before it may be stored.
        throw results.tag > 0 && error instanceof CodedError ? error.withOutcomeUnknown() : error;
      }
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
    const expectedOffset = fromPublicOffset(request.expectedOffset, "expectedOffset");
    checkRecords(records);
    if (records.length === 0) throw new RangeError("append needs at least one record");
    const inputs = records.map((record) => this.#encodeToKeep(record));
    checkFitsOneBatch(inputs);
    const stored = deferred<SendResult>();
    // Uses the admission queue, under its own name, because `flush` and `close` wait for it.
    const wait = abortableWait(options.signal);
    const place = { topic, partition, wait };
    const admitted = this.#admit(`${topic}/${partition}`, place, (known) => {
      this.#topic(topic).queueFor(known, null, partition);
      const queue = this.#conditionalQueue(topic, partition);
      const nowMs = this.#cluster.environment.clock.monotonicMs();
      const first = new SendWaiter(
        topic,
        (result) => stored.resolve(result),
        (error) => stored.reject(error),
      );
      for (const [index, input] of inputs.entries()) {
        const waiter = index === 0 ? first : undefined;
        this.#memory.take(queue.append(input, nowMs, waiter).grownBytes);
      }
      const batch = queue.closeOpen({ expectedOffset });
      if (batch !== undefined) this.#sender.prepare(queue, batch);
      this.#sender.markDirty(queue);
    });
    const result = admitted.then(() => stored.promise);
    return await (wait === undefined ? result : wait.race(result));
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
   * Waits until every record is stored, for at most `timeoutMs` (default 10,000), then gives up the
   * others. Rejects with the first failure of a record whose result was not awaited.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    this.#closing ??= this.#close(options.timeoutMs ?? CLOSE_TIMEOUT_MS);
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(timeoutMs: number): Promise<void> {
    await this.#scope.waitFor(this.#drain(), timeoutMs);
    // Gives up the remaining records.
    this.#scope.close();
    await this.#admission.idle();
    this.#throwFirstFailure();
  }

  async #drain(): Promise<void> {
    await this.#admission.idle();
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

  /** Adds a record to its batch. Returns a promise if the record has to wait for that. */
  #buffer(
    topic: string,
    record: Omit<ProducerRecord<Key, Value>, "topic">,
    waiter: RecordWaiter | undefined,
    wait: AbortableWait | undefined,
  ): void | Promise<void> {
    this.#checkOpen(wait?.signal);
    const known = this.#cluster.cache.topic(topic);
    const { partition } = record;
    const isKnownPartition = known !== undefined && hasPartition(known, partition ?? 0);
    if (isKnownPartition && this.#memory.hasRoom && !this.#admission.hasWaiting(topic)) {
      this.#append(known, this.#encode(record), partition, waiter);
      wait?.markTaken();
      return;
    }
    const input = this.#encodeToKeep(record);
    const admitted = this.#admit(topic, { topic, partition, wait }, (found) => {
      this.#time.update();
      this.#append(found, input, partition, waiter);
    });
    return wait === undefined ? admitted : wait.race(admitted);
  }

  /** Encodes a record into scratch memory, which the next record overwrites. */
  #encode(record: RecordContent<Key, Value>): RecordInput {
    this.#time.update();
    this.#scratch.reset();
    try {
      return encodeRecord(record, this.#encoding, this.#time.wallMs);
    } catch (error) {
      // Without a buffered record no turn ends with `onTurn`, so the time must expire here.
      this.#time.expire();
      throw error;
    }
  }

  /**
   * Encodes a record into its own memory, because the caller may change its buffers while it waits.
   */
  #encodeToKeep(record: RecordContent<Key, Value>): RecordInput {
    const input = copyRecord(this.#encode(record));
    this.#time.expire();
    return input;
  }

  /**
   * Calls `take` once the topic is known, there is room, and the earlier records under `queueName`
   * are buffered. The timeouts for topic and room start now, not at the front of the queue.
   */
  #admit(
    queueName: string,
    { topic, partition, wait }: Place,
    take: (known: KnownTopic) => void,
  ): Promise<void> {
    const signal = wait?.signal;
    // Checked first, so that a refused record starts no metadata request.
    this.#admission.check();
    const dueMs = this.#memory.dueMs();
    const cached = this.#cluster.cache.topic(topic);
    const isKnown = cached !== undefined && hasPartition(cached, partition ?? 0);
    // Without promises for a known topic: they would cost as much as the encoding.
    const found = isKnown ? cached : this.#findTopic(topic, partition, signal);
    return this.#admission.admit(queueName, async () => {
      const known = await found;
      while (!this.#memory.hasRoom) await this.#memory.waitForRoom(signal, dueMs);
      // After close nothing is sent, so the record must be rejected here.
      this.#scope.check(signal);
      const newest = this.#cluster.cache.topic(topic);
      take(newest !== undefined && hasPartition(newest, partition ?? 0) ? newest : known);
      wait?.markTaken();
    });
  }

  /** Waits for a topic's metadata. Rejects at once when the producer closes. */
  #findTopic(topic: string, partition?: number, signal?: AbortSignal): Promise<KnownTopic> {
    const looking =
      partition === undefined
        ? this.#cluster.topic(topic, signal)
        : this.#cluster.topicWith(topic, partition, signal);
    const found = this.#scope.race(looking, signal);
    found.catch(() => {
      // The admission's task reports the failure.
    });
    return found;
  }

  #append(
    known: KnownTopic,
    input: RecordInput,
    partition: number | undefined,
    waiter: RecordWaiter | undefined,
  ): void {
    const { monotonicMs: nowMs } = this.#time;
    const queue = this.#topic(known.name).queueFor(known, input.key, partition);
    this.#cluster.refreshIfOld(known, nowMs);
    const { grownBytes, closed } = queue.append(input, nowMs, waiter);
    this.#memory.take(grownBytes);
    if (closed !== undefined) {
      this.#sender.prepare(queue, closed);
      this.#settings.onBatchClosed(queue);
    }
    this.#sender.markDirty(queue);
  }

  #topic(name: string): ProducerTopic {
    let topic = this.#topics.get(name);
    if (topic === undefined) {
      topic = new ProducerTopic(name, this.#cluster, this.#settings);
      this.#topics.set(name, topic);
    }
    return topic;
  }

  #conditionalQueue(topic: string, partition: number): PartitionQueue {
    const name = `${topic}/${partition}`;
    let queue = this.#conditional.get(name);
    if (queue === undefined) {
      queue = new PartitionQueue({
        topic,
        partition,
        kind: "conditional",
        buffers: this.#settings.buffers,
        maxBatchBytes: BATCH_BYTES_MAX,
        isIdempotent: this.#settings.isIdempotent,
        maxInFlight: 1,
      });
      this.#conditional.set(name, queue);
    }
    return queue;
  }

  #onStored(queue: PartitionQueue, batch: ProduceBatch, baseOffset: number): void {
    this.#memory.giveBack(batch.bufferedBytes);
    // The buffer of a retried batch is not reused: an earlier send may still be reading it.
    if (batch.attempts === 1) this.#settings.buffers.giveBack(batch.bytes);
    reportStored(batch, queue.partition, baseOffset);
    for (const listener of batch.settledListeners) listener();
  }

  #onSplit(batch: ProduceBatch, parts: readonly ProduceBatch[]): void {
    for (const { bufferedBytes } of parts) this.#memory.take(bufferedBytes);
    this.#memory.giveBack(batch.bufferedBytes);
  }

  #onGivenUp(batch: ProduceBatch, error: CodedError): void {
    this.#memory.giveBack(batch.bufferedBytes);
    // A conditional append has one waiter, on its first record.
    const isAwaited =
      batch.waiters.length === batch.recordCount || batch.expectedOffset !== undefined;
    if (!isAwaited) this.#firstFailure ??= error;
    for (const waiter of batch.waiters) waiter.onFailed(error);
    for (const listener of batch.settledListeners) listener();
  }
}
