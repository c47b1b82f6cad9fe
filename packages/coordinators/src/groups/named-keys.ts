import { type Group, type PartitionKey, toPartitionKey, type TopicsView } from "@stratalog/groups";
import type { NamedPartitions } from "@stratalog/services";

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
  const known = new Map([...(group?.topics.values() ?? [])].map((topic) => [topic.name, topic]));
  const keys = new Set<PartitionKey>();
  for (const { topic, partitions } of named) {
    const topicId = known.get(topic)?.topicId ?? topics.byName(topic)?.topicId;
    if (topicId === undefined) continue;
    for (const partition of partitions) keys.add(toPartitionKey(topicId, partition));
  }
  return keys;
}
