import { type OptionSetOf, withoutOptions } from "../core/options/option-check.ts";
import { aText, objectWith } from "../core/options/option-kind.ts";
import { sameAdvice } from "../core/options/mistakes.ts";
import type { Serde } from "../core/serdes/serde.ts";
import {
  outsideProducer,
  PRODUCER_OPTIONS,
  type ProducerOptions,
} from "../produce/producer-options.ts";
import { SETTING_ADVICE } from "./admin/new-queue-options.ts";

/** The options of {@link Stratalog.queue}. */
export interface QueueOptions<Key = Uint8Array, Value = Uint8Array, Result = unknown> {
  /** The name of a queue that was created with `createQueue`. */
  readonly name: string;
  /**
   * The queue's topic. You only need it if Kafka share groups use the same name on several topics.
   */
  readonly topic?: string | undefined;
  /** The serde for keys. Default: keys are written as a producer writes them, and read as bytes. */
  readonly key?: Serde<Key> | undefined;
  /** The serde for values. Default: the same as for keys. */
  readonly value?: Serde<Value> | undefined;
  /** The serde for the results of jobs, in a queue with `keepResultsMs`. Default: JSON. */
  readonly result?: Serde<Result> | undefined;
  /** The options of the producer that sends the jobs, without serdes. */
  readonly producer?: Omit<ProducerOptions, (typeof NOT_FOR_JOBS)[number]> | undefined;
}

const NOT_FOR_JOBS = ["key", "value", "transactionalId", "transactionTimeoutMs"] as const;
const SERDE = objectWith("a serde", "serialize", "deserialize");

/** The rules of the options. */
export const QUEUE_OPTIONS: OptionSetOf<QueueOptions> = {
  owner: "queue",
  code: "INVALID_CONFIG",
  rules: {
    name: { kind: aText, isRequired: true },
    topic: { kind: aText },
    key: { kind: SERDE },
    value: { kind: SERDE },
    result: { kind: SERDE },
    producer: { kind: objectWith("an object") },
  },
  mistakes: {
    ...outsideProducer(NOT_FOR_JOBS),
    ...SETTING_ADVICE,
    concurrency: "pass it to queue.work",
    defaultJobOptions: "pass delayMs, at and priority to queue.add",
  },
};

/** The rules of a queue's `producer`. */
export const QUEUE_PRODUCER_OPTIONS = withoutOptions(PRODUCER_OPTIONS, "queue, producer", {
  ...sameAdvice(["key", "value"], 'pass the serde beside "producer"'),
  ...sameAdvice(["transactionalId", "transactionTimeoutMs"], "use tx.add(queue, job)"),
});
