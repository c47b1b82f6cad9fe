import {
  type Group,
  type PartitionKey,
  type SubscribedTopic,
  toPartitionKey,
  type TopicsView,
} from "@stratalog/groups";
import type { NamedPartitions } from "@stratalog/services";

/** Each member reports on each assignment, and a group may have thousands of topics. */
const indexes = new WeakMap<Group["topics"], ReadonlyMap<string, SubscribedTopic>>();

function topicsByName({ topics }: Group): ReadonlyMap<string, SubscribedTopic> {
  return indexes.getOrInsertComputed(
    topics,
    () => new Map(Array.from(topics.values(), (topic) => [topic.name, topic])),
  );
}

/**
 * Turns topic names with partition numbers into keys, `<topic id>:<partition>`. A topic that is
 * deleted and created again gets a new id, so the id that the group knows for a name takes
 * precedence over the one in `topics`. A name that neither knows is left out.
 */
export function keysByName(
  named: readonly NamedPartitions[],
  group: Group | undefined,
  topics: TopicsView,
): ReadonlySet<PartitionKey> {
  const known = group && topicsByName(group);
  const keys = new Set<PartitionKey>();
  for (const { topic, partitions } of named) {
    const topicId = known?.get(topic)?.topicId ?? topics.byName(topic)?.topicId;
    if (topicId === undefined) continue;
    for (const partition of partitions) keys.add(toPartitionKey(topicId, partition));
  }
  return keys;
}
