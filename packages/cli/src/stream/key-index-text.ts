import { formatBytes } from "@stratalog/base";
import type { KeyIndexDescription } from "@stratalog/client";

const PLACING_ALIKE = `The SDK and Kafka's Java client partition keys in the same way. Other producers need a setting:
  librdkafka           partitioner=murmur2_random
  sarama 1.50+         config.Producer.Partitioner = sarama.NewMurmur2Partitioner
  kafka-go             Balancer: kafka.Murmur2Balancer{}
  @platformatic/kafka  partitioner: compatibilityPartitioner`;

/** Whether these settings turn a key index on. Brokers read the value as leniently. */
export function turnsIndexOn(settings: Readonly<Record<string, string>> | undefined): boolean {
  return settings?.["index.keys"]?.trim().toLowerCase() === "true";
}

/** What to know before a topic gets a key index. */
export function indexNotice(topic: string): string {
  return `With a key index ${topic} refuses:
  transactions
  more partitions
  keys in a different partition than the SDK would choose
${PLACING_ALIKE}`;
}

/** The state of a key index in one line. */
export function indexText(index: KeyIndexDescription): string {
  const { state, fraction, diskBytes, memoryBytes, misplacedKey } = index;
  if (state === "building") return `building, ${Math.floor(fraction * 100)}%`;
  if (state === "ready") {
    return `ready, ${formatBytes(diskBytes)} on disk and ${formatBytes(memoryBytes)} in memory`;
  }
  if (misplacedKey === undefined) return state;
  const { key, offset, partition, rightPartition } = misplacedKey;
  return (
    `failed: the key ${JSON.stringify(key)} at offset ${offset} of partition ${partition} ` +
    `belongs to partition ${rightPartition}`
  );
}
