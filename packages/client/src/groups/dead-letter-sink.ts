import { CodedError, retry } from "@stratalog/base";
import { RETRY_BACKOFF } from "../connection/core/backoff.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { deadLetterTopicOf, describeFailure, withDeadLetterHeaders } from "./core/dead-letter.ts";
import { chainText, errorFields, withEarlierError } from "../core/error-chain.ts";
import { createTopic } from "../admin/topic-changes.ts";
import type { Cluster } from "../connection/cluster.ts";
import { RecordProducer } from "../produce/record-producer.ts";
import type { ProducerRecord } from "../produce/producer-record.ts";
import { endAfter } from "../tracing/end-after.ts";
import { Tracer } from "../tracing/tracer.ts";
import type { DeadLetterOptions } from "./run-options.ts";

const TIMEOUT_MS = 30_000;
/** Size limit of a new dead-letter topic: the highest allowed, because a copy gains headers. */
const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;

/** Why a record is given up. */
export interface Failure {
  readonly error: unknown;
  readonly attempts: number;
  /** Set when the dead letter was too large with the stack of the error. */
  readonly omitsStack?: boolean;
}

type FailedRecord = ConsumedRecord<unknown, unknown>;
type Letter = ProducerRecord<Uint8Array, Uint8Array>;

/** Takes the records whose handlers have failed for good. */
export interface DeadLetterSender {
  send(record: FailedRecord, failure: Failure): Promise<unknown>;
}

/** Copies records whose handlers failed to a dead-letter topic. */
export class DeadLetterSink implements DeadLetterSender {
  readonly #cluster: Cluster;
  readonly #options: DeadLetterOptions;
  readonly #group: string;
  readonly #signal: AbortSignal;
  readonly #partitionCounts = new Map<string, Promise<number>>();
  readonly #notedTopics = new Set<string>();
  #producer: RecordProducer | undefined;

  /** The consumer's `signal` aborts when it has closed. */
  constructor(
    cluster: Cluster,
    options: DeadLetterOptions,
    consumer: { readonly group: string | undefined; readonly signal: AbortSignal },
  ) {
    this.#cluster = cluster;
    this.#options = options;
    this.#group = consumer.group ?? "";
    this.#signal = consumer.signal;
  }

  /**
   * Resolves when a copy of the record is stored. If it rejects, the record must not count as done.
   */
  async send(record: FailedRecord, failure: Failure): Promise<void> {
    const letter = await this.#copy(record, failure);
    const { topic } = letter;
    const span = Tracer.of(this.#cluster)?.start({ type: "send", topic, parent: record });
    try {
      await (span === undefined ? this.#store(letter) : endAfter(span, () => this.#store(letter)));
    } catch (thrown) {
      if (CodedError.from(thrown).code === "MESSAGE_TOO_LARGE" && failure.omitsStack !== true) {
        return await this.send(record, { ...failure, omitsStack: true });
      }
      throw unwritable({ topic, record, thrown, failure: failure.error });
    }
    this.#warn(record, topic, failure);
  }

  /** The copy of a record for a transaction to send, and what to call once that has committed. */
  async letterOf(
    record: FailedRecord,
    failure: Failure,
  ): Promise<{ readonly letter: Letter; readonly onStored: () => void }> {
    const letter = await this.#copy(record, failure);
    return { letter, onStored: () => this.#warn(record, letter.topic, failure) };
  }

  /** A producer gives up on a full queue at once. A dead letter waits, as it does for a full disk. */
  async #store(letter: Letter): Promise<void> {
    const { clock, timers } = this.#cluster.environment;
    const deliveryTimeoutMs = this.#options.timeoutMs ?? TIMEOUT_MS;
    const producer = (this.#producer ??= new RecordProducer(this.#cluster, { deliveryTimeoutMs }));
    await retry(() => producer.send(letter), {
      timers,
      backoff: RETRY_BACKOFF,
      deadline: { clock, atMs: clock.monotonicMs() + deliveryTimeoutMs },
      shouldRetry: (error) => CodedError.from(error).code === "QUEUE_FULL",
    });
  }

  async #copy(record: FailedRecord, failure: Failure): Promise<Letter> {
    const { topic: origin, partition, position } = record;
    const named = this.#options.topic;
    const topic =
      (typeof named === "function" ? named(origin) : named) ?? deadLetterTopicOf(origin);
    try {
      const partitionCount = await this.#partitionCount(topic, origin);
      const headers = withDeadLetterHeaders(record.headers, {
        topic: origin,
        partition,
        offset: position,
        group: this.#group,
        attempts: failure.attempts,
        failedAtMs: this.#cluster.time.nowMs(),
        ...describeFailure(failure.error),
        ...(failure.omitsStack === true && { stack: undefined }),
      });
      return {
        topic,
        // Records of one partition stay together, so that they can be sent back in their order.
        partition: partition % partitionCount,
        key: record.keyBytes,
        value: record.valueBytes,
        headers,
        keepIdHeader: true,
        timestamp: record.timestamp,
      };
    } catch (thrown) {
      throw unwritable({ topic, record, thrown, failure: failure.error });
    }
  }

  /** Closes the producer; `send` has waited for all of its records. */
  async close(): Promise<void> {
    await this.#producer?.close({ timeoutMs: 0 });
  }

  #warn(record: FailedRecord, topic: string, failure: Failure): void {
    const { topic: origin, partition, position: offset } = record;
    const { error } = describeFailure(failure.error);
    const times = failure.attempts === 1 ? "once" : `${failure.attempts} times`;
    this.#cluster.environment.logger.warn(
      {
        topic: origin,
        partition,
        offset,
        deadLetterTopic: topic,
        error,
        ...errorFields(failure.error),
      },
      `${origin}/${partition} at ${offset} went to ${topic}: its handler failed ${times}: ` +
        chainText(failure.error) +
        this.#timeOrderNote(topic),
    );
  }

  /** A reader often cannot tell that a dead letter is late, so each topic's first warning says it. */
  #timeOrderNote(topic: string): string {
    if (this.#notedTopics.has(topic)) return "";
    this.#notedTopics.add(topic);
    return (
      ` (dead letters keep their old timestamps: to read ${topic} in time order, give it ` +
      "message.timestamp.type=LogAppendTime)"
    );
  }

  #partitionCount(topic: string, origin: string): Promise<number> {
    let count = this.#partitionCounts.get(topic);
    if (count === undefined) {
      const find = (): Promise<number> => this.#findOrCreate(topic, origin);
      count =
        this.#options.create === false ? find() : this.#cluster.waits.whileCreating(topic, find);
      this.#partitionCounts.set(topic, count);
      // A failure is not cached, so the next record tries again.
      count.catch(() => this.#partitionCounts.delete(topic));
    }
    return count;
  }

  async #findOrCreate(topic: string, origin: string): Promise<number> {
    const signal = this.#signal;
    if (this.#options.create ?? true) {
      const partitions = (await this.#cluster.topic(origin, signal)).leaders.length;
      await this.#cluster.refresh([topic], signal);
      if (this.#cluster.cache.topic(topic) === undefined) {
        const config = { "max.message.bytes": String(MESSAGE_BYTES_MAX) };
        await createTopic(this.#cluster, { name: topic, partitions, config }, { signal }).catch(
          (error: unknown) => {
            // Any topic of that name will do, whatever its number of partitions.
            if (CodedError.from(error).code !== "TOPIC_ALREADY_EXISTS") throw error;
          },
        );
      }
    }
    return (await this.#cluster.topic(topic, signal)).leaders.length;
  }
}

function unwritable(what: {
  readonly topic: string;
  readonly record: FailedRecord;
  readonly thrown: unknown;
  readonly failure: unknown;
}): CodedError {
  const { topic, record, failure } = what;
  const error = CodedError.from(what.thrown);
  const where = `${record.topic}/${record.partition} at ${record.position}`;
  const why = chainText(failure);
  const unwritten = new CodedError(
    error.code,
    `${where} could not be copied to ${topic}: ${error.message}. It is not done; its handler had ` +
      `failed with ${why}`,
    {
      cause: error,
      details: { topic: record.topic, partition: record.partition, offset: record.position },
    },
  );
  return withEarlierError(unwritten, failure);
}
