import { CodedError } from "@stratalog/base";
import { isPerRecord } from "../../core/per-record.ts";
import type { Serializer } from "../../core/serde.ts";
import type { Cluster } from "../cluster.ts";
import { Producer } from "../producer/producer.ts";
import type { ProducerOptions } from "../producer/producer-options.ts";
import { type ProducerRecord, serializerFor } from "../producer/producer-record.ts";
import { serializeOnce } from "../transaction/serialized-bytes.ts";
import { QueueTopic } from "./queue-topic.ts";
import type { QueueName } from "./queue-types.ts";

/** A producer that first finds the topic of its queue, and keeps the order of calls meanwhile. */
export class JobSender<Key, Value> {
  readonly producer: Producer<Key, Value>;
  readonly #cluster: Cluster;
  readonly #name: string;
  readonly #options: ProducerOptions<Key, Value>;
  readonly #topic: QueueTopic;
  /** Calls that wait for the topic, in their order. */
  #waiting: { go(topic: string): void; fail(error: unknown): void }[] = [];
  #search: Promise<void> | undefined;

  constructor(
    cluster: Cluster,
    name: Exclude<QueueName, string>,
    options: ProducerOptions<Key, Value>,
  ) {
    this.#cluster = cluster;
    this.#name = name.name;
    this.#options = options;
    this.#topic = new QueueTopic(cluster, name);
    this.producer = new Producer(cluster, options);
  }

  /**
   * Calls `send`, which must not throw, as soon as the topic is known. Rejects with QUEUE_NOT_FOUND
   * if the queue turns out to have left that topic.
   */
  withTopic<T>(send: (topic: string) => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const topic = this.#topic.known;
    if (topic === undefined || this.#search !== undefined) return this.#whenFound(send, signal);
    const check = this.#topic.check();
    // The job does not wait for the check, because its caller may change it once `add` returns.
    const sent = send(topic);
    return check === undefined ? sent : this.#confirmed(sent, check, topic);
  }

  /** The record with its topic, and with key and value as this producer would write them. */
  async serialized(record: Omit<ProducerRecord<Key, Value>, "topic">): Promise<ProducerRecord> {
    const check = this.#topic.check();
    const find = (): Promise<string> => this.#whenFound((name) => Promise.resolve(name), undefined);
    const known = check === undefined ? this.#topic.known : undefined;
    const found =
      known ?? (check === undefined ? find() : check.then(() => this.#topic.known ?? find()));
    // Other serdes run at once, because the caller may change its objects meanwhile.
    const serialize = async <T>(field: T | null | undefined, serde: Serializer<T> | undefined) =>
      await serializeOnce(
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
    return { ...record, topic, key, value };
  }

  /** Waits up to `timeoutMs` until every job is stored. */
  async close(timeoutMs: number): Promise<void> {
    const leftMs = this.#cluster.timeLeft(timeoutMs);
    if (this.#search !== undefined) await this.#cluster.scope.waitFor(this.#search, timeoutMs);
    try {
      await this.producer.close({ timeoutMs: Math.max(0, leftMs()) });
    } finally {
      this.#topic.close();
    }
  }

  #whenFound<T>(send: (topic: string) => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const result = new Promise<T>((resolve, fail) => {
      this.#waiting.push({ go: (topic) => resolve(send(topic)), fail });
    });
    this.#search ??= this.#find();
    return signal === undefined ? result : this.#cluster.scope.race(result, signal);
  }

  async #find(): Promise<void> {
    try {
      const topic = await this.#topic.find();
      for (const call of this.#waiting) call.go(topic);
    } catch (error) {
      for (const call of this.#waiting) call.fail(error);
    }
    this.#waiting = [];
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
      `queue ${this.#name} was deleted, and the job was sent to its former topic ${topic}: ${advice}`,
      { details: { queue: this.#name, topic }, outcomeUnknown: true },
    );
  }
}
