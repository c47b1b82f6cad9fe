import { assert, type Brand, type PartitionNumber, type TopicId } from "@stratalog/base";

/** One partition as text, `<topic id>:<partition>`, so that it can be an element of a set. */
export type PartitionKey = Brand<string, "PartitionKey">;

/** Some partitions of one topic, as they are stored and sent. */
export interface TopicPartitionList {
  readonly topicId: TopicId;
  readonly partitions: readonly number[];
}

export function toPartitionKey(topicId: TopicId, partition: number): PartitionKey {
  assert(Number.isInteger(partition) && partition >= 0, () => `partition ${partition}`);
  return `${topicId}:${partition}` as PartitionKey;
}

export function parsePartitionKey(key: PartitionKey): {
  readonly topicId: TopicId;
  readonly partition: PartitionNumber;
} {
  const colon = key.lastIndexOf(":");
  // Only `toPartitionKey` creates keys, and it validates both parts.
  return {
    topicId: key.slice(0, colon) as TopicId,
    partition: Number(key.slice(colon + 1)) as PartitionNumber,
  };
}

/** Sorts keys by topic, then by partition number. */
export function comparePartitionKeys(a: PartitionKey, b: PartitionKey): number {
  return comparePartitions(parsePartitionKey(a), parsePartitionKey(b));
}

/** The same order for keys that are parsed already, which makes a large sort far cheaper. */
export function comparePartitions(
  left: { readonly topicId: TopicId; readonly partition: number },
  right: { readonly topicId: TopicId; readonly partition: number },
): number {
  if (left.topicId !== right.topicId) return left.topicId < right.topicId ? -1 : 1;
  return left.partition - right.partition;
}

/** Groups keys by topic, sorted. */
export function partitionsByTopic(keys: Iterable<PartitionKey>): readonly TopicPartitionList[] {
  const sorted = Array.from(keys, parsePartitionKey).toSorted(comparePartitions);
  const byTopic = Map.groupBy(sorted, ({ topicId }) => topicId);
  return Array.from(byTopic, ([topicId, named]) => ({
    topicId,
    partitions: named.map(({ partition }) => partition),
  }));
}

/** The inverse of {@link partitionsByTopic}. */
export function keysOf(topics: readonly TopicPartitionList[]): ReadonlySet<PartitionKey> {
  const keys = new Set<PartitionKey>();
  for (const { topicId, partitions } of topics) {
    for (const partition of partitions) keys.add(toPartitionKey(topicId, partition));
  }
  return keys;
}
