import { CodedError } from "@stratalog/base";
import { isPerRecord } from "../core/serdes/per-record.ts";
import { checkKey, type Serializer } from "../core/serdes/serde.ts";
import type { Cluster } from "../connection/cluster.ts";
import { isolateCalls } from "../handlers/isolate-calls.ts";
import type { RecordProducer } from "../produce/record-producer.ts";
import type { ProducerOptions } from "../produce/producer-options.ts";
import { type ProducerRecord, SERIALIZED, serializerFor } from "../produce/producer-record.ts";
import { encodeFieldCopy } from "../produce/field-encoding.ts";
import { newProducer } from "../tracing/traced-producer.ts";
import { delayCorrection } from "./job-delays.ts";
import { awaitQueue } from "./queue-calls.ts";
import { QueueTopic } from "./queue-topic.ts";
import type { QueueName } from "./queue-types.ts";

interface WaitingCall {
  /** Set if its jobs have delays that wait for a check of the clock. */
  readonly correctDelays: (() => void) | undefined;
  go(topic: string): void;
  fail(error: unknown): void;
}

/** A producer that first finds the topic of its queue, and keeps the order of calls meanwhile. */
export class JobSender<Key, Value> {
  readonly producer: RecordProducer<Key, Value>;
  readonly #cluster: Cluster;
  readonly #name: Exclude<QueueName, string>;
  readonly #options: ProducerOptions<Key, Value>;
  readonly #topic: QueueTopic;
  /** Calls that wait for the topic, in their order. */
  readonly #waiting = new Set<WaitingCall>();
  #search: Promise<void> | undefined;
  /** A queue that goes missing after this was deleted, so no call waits for its creation. */
  #wasFound = false;

  constructor(
    cluster: Cluster,
    name: Exclude<QueueName, string>,
    options: ProducerOptions<Key, Value>,
  ) {
    this.#cluster = cluster;
    this.#name = name;
    this.#options = options;
    this.#topic = new QueueTopic(cluster, name);
    this.producer = newProducer(cluster, options);
  }

  /**
   * Calls `send`, which must not throw, as soon as the topic is known. Rejects with QUEUE_NOT_FOUND
   * if the queue turns out to have left that topic. `delayed` are the records that have a `delayMs`.
   */
  withTopic<T>(
    send: (topic: string) => Promise<T>,
    signal: AbortSignal | undefined,
    delayed: readonly Pick<ProducerRecord, "headers">[],
  ): Promise<T> {
    const topic = this.#topic.known;
    const correctDelays = delayCorrection(this.#cluster.time, delayed);
    if (topic === undefined || this.#search !== undefined || correctDelays !== undefined) {
      return this.#whenFound(send, signal, correctDelays);
    }
    const check = this.#topic.check();
    // The job does not wait for the check, because its caller may change it once `add` returns.
    const sent = send(topic);
    return check === undefined ? sent : this.#confirmed(sent, check, topic);
  }

  /** The record with its topic, and with key and value as this producer would write them. */
  async serialized(
    record: Omit<ProducerRecord<Key, Value>, "topic">,
    isDelayed = false,
  ): Promise<ProducerRecord<Uint8Array, Uint8Array> & { readonly [SERIALIZED]: true }> {
    const correctDelays = delayCorrection(this.#cluster.time, isDelayed ? [record] : []);
    const check = this.#topic.check();
    const find = (): Promise<string> => this.#whenFound((name) => Promise.resolve(name), undefined);
    const known = check === undefined ? this.#topic.known : undefined;
    const found =
      known ?? (check === undefined ? find() : check.then(() => this.#topic.known ?? find()));
    checkKey(record.key, this.#options.key);
    // Other serdes run at once, because the caller may change its objects meanwhile.
    const serialize = async <T>(field: T | null | undefined, serde: Serializer<T> | undefined) =>
      await encodeFieldCopy(
        field,
        serde && isPerRecord(serde)
          ? serializerFor(serde, this.#topic.known ?? (await found), record)
          : serde,
      );
    const [key, value, topic] = await Promise.all([
      serialize(record.key, this.#options.key),
      serialize(record.value, this.#options.value),
      found,
    ]);
    if (correctDelays !== undefined) await this.#cluster.time.check();
    correctDelays?.();
    return { ...record, topic, key, value, [SERIALIZED]: true };
  }

  /** Waits up to `timeoutMs` until every job is stored. */
  async close(timeoutMs: number): Promise<void> {
    const leftMs = this.#cluster.timeLeft(timeoutMs);
    if (this.#waiting.size > 0) await this.#cluster.scope.waitFor(this.#search, timeoutMs);
    try {
      await this.producer.close({ timeoutMs: Math.max(0, leftMs()) });
    } finally {
      this.#topic.close();
    }
  }

  #whenFound<T>(
    send: (topic: string) => Promise<T>,
    signal: AbortSignal | undefined,
    correctDelays?: () => void,
  ): Promise<T> {
    // One search serves all waiting calls, but each job belongs to the trace of its own caller.
    const resume = this.#cluster.environment.telemetry === undefined ? send : isolateCalls(send);
    let call: WaitingCall;
    const result = new Promise<T>((resolve, fail) => {
      call = { correctDelays, go: (topic) => resolve(resume(topic)), fail };
      this.#waiting.add(call);
    });
    this.#search ??= this.#find();
    if (signal === undefined) return result;
    return this.#cluster.scope.race(result, signal).finally(() => this.#waiting.delete(call));
  }

  async #find(): Promise<void> {
    try {
      const find = (): Promise<string> => this.#topic.find();
      const topic = await (this.#wasFound
        ? find()
        : awaitQueue(this.#cluster, this.#name, { scope: this.producer.scope }, find));
      this.#wasFound = true;
      const hasDelays = [...this.#waiting].some((call) => call.correctDelays !== undefined);
      if (hasDelays) await this.#cluster.time.check();
      for (const call of this.#waiting) {
        call.correctDelays?.();
        call.go(topic);
      }
    } catch (error) {
      for (const call of this.#waiting) call.fail(error);
    }
    this.#waiting.clear();
    this.#search = undefined;
  }

  async #confirmed<T>(sent: Promise<T>, check: Promise<void>, topic: string): Promise<T> {
    const [result] = await Promise.all([
      sent,
      check.then(() => {
        if (this.#topic.known !== topic) throw this.#leftError(topic);
      }),
    ]);
    return result;
  }

  #leftError(topic: string): CodedError {
    const now = this.#topic.known;
    const advice =
      now === undefined
        ? "create the queue, then add the job again"
        : `the queue now has topic ${now}, so add the job again`;
    return new CodedError(
      "QUEUE_NOT_FOUND",
      `queue ${this.#name.name} was deleted, and the job was sent to its former topic ${topic}: ${advice}`,
      { details: { queue: this.#name.name, topic }, outcomeUnknown: true },
    );
  }
}
