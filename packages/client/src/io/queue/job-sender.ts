import { isPerRecord } from "../../core/per-record.ts";
import type { Serializer } from "../../core/serde.ts";
import type { Cluster } from "../cluster.ts";
import { Producer } from "../producer/producer.ts";
import type { ProducerOptions } from "../producer/producer-options.ts";
import { type ProducerRecord, serializerFor } from "../producer/producer-record.ts";
import { serializeOnce } from "../transaction/serialized-bytes.ts";
import { findQueue } from "./queue-calls.ts";
import type { QueueName } from "./queue-types.ts";

/** A producer that first finds the topic of its queue, and keeps the order of calls meanwhile. */
export class JobSender<Key, Value> {
  readonly producer: Producer<Key, Value>;
  readonly #cluster: Cluster;
  readonly #name: QueueName;
  readonly #options: ProducerOptions<Key, Value>;
  #topic: string | undefined;
  /** Calls that wait for the topic, in their order. */
  #waiting: { go(topic: string): void; fail(error: unknown): void }[] = [];
  #search: Promise<void> | undefined;

  constructor(cluster: Cluster, name: QueueName, options: ProducerOptions<Key, Value>) {
    this.#cluster = cluster;
    this.#name = name;
    this.#options = options;
    this.producer = new Producer(cluster, options);
  }

  /** Calls `send`, which must not throw, as soon as the topic is known. */
  withTopic<T>(send: (topic: string) => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    if (this.#topic !== undefined) return send(this.#topic);
    const result = new Promise<T>((resolve, fail) => {
      this.#waiting.push({ go: (topic) => resolve(send(topic)), fail });
    });
    this.#search ??= this.#find();
    return signal === undefined ? result : this.#cluster.scope.race(result, signal);
  }

  /** The record with its topic, and with key and value as this producer would write them. */
  async serialized(record: Omit<ProducerRecord<Key, Value>, "topic">): Promise<ProducerRecord> {
    const found = this.withTopic((name) => Promise.resolve(name), undefined);
    // Other serdes run at once, because the caller may change its objects meanwhile.
    const serialize = async <T>(field: T | null | undefined, serde: Serializer<T> | undefined) =>
      await serializeOnce(
        field,
        serde && isPerRecord(serde)
          ? serializerFor(serde, this.#topic ?? (await found), record)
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
    await this.producer.close({ timeoutMs: Math.max(0, leftMs()) });
  }

  async #find(): Promise<void> {
    try {
      const { topic } = await findQueue(this.#cluster, this.#name);
      this.#topic = topic;
      for (const call of this.#waiting) call.go(topic);
    } catch (error) {
      for (const call of this.#waiting) call.fail(error);
    }
    this.#waiting = [];
    this.#search = undefined;
  }
}
