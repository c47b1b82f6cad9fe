import type { OptionSetOf } from "../../core/options/option-check.ts";
import { aText, objectWith } from "../../core/options/option-kind.ts";
import type { Serde } from "../../core/serde.ts";
import { PRODUCER_OPTIONS, type ProducerOptions } from "../producer/producer-options.ts";

/** Options of `log.queue`. */
export interface QueueOptions<Key = Uint8Array, Value = Uint8Array> {
  /** Name of the queue, which `createQueue` has made. */
  readonly name: string;
  /** Its topic. Needed only for a name that Kafka's share groups use on several topics. */
  readonly topic?: string | undefined;
  /** Writes and reads keys. Default: written as by a producer, read as bytes. */
  readonly key?: Serde<Key> | undefined;
  /** Writes and reads values. Default as for keys. */
  readonly value?: Serde<Value> | undefined;
  /** How jobs are sent: the options of a producer, without its serdes. */
  readonly producer?: Omit<ProducerOptions, (typeof NOT_FOR_JOBS)[number]> | undefined;
}

const NOT_FOR_JOBS = ["key", "value", "transactionalId", "transactionTimeoutMs"] as const;
const SERDE = objectWith("a serde", "serialize", "deserialize");
const OF_THE_QUEUE = "it is a setting of the queue: give it to createQueue or alterQueue";

/** The rules of the options. */
export const QUEUE_OPTIONS: OptionSetOf<QueueOptions> = {
  owner: "queue",
  code: "INVALID_CONFIG",
  refusesDryRun: true,
  rules: {
    name: { kind: aText, isRequired: true, otherWords: ["queue"] },
    topic: { kind: aText },
    key: { kind: SERDE },
    value: { kind: SERDE },
    producer: { kind: objectWith("an object") },
  },
  elsewhere: {
    ...Object.fromEntries(
      Object.keys(PRODUCER_OPTIONS.rules)
        .filter((name) => !NOT_FOR_JOBS.some((each) => each === name))
        .map((name) => [name, `write producer: { ${name} }`]),
    ),
    attempts: OF_THE_QUEUE,
    lockMs: OF_THE_QUEUE,
    concurrency: "give it to work",
  },
  hints: {
    retry: OF_THE_QUEUE,
    orderBy: OF_THE_QUEUE,
    defaultJobOptions: "give delayMs, at and priority to add",
  },
};
