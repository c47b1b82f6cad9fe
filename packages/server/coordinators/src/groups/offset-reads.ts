import type { TopicId } from "@stratalog/base";
import {
  type Group,
  isReadFromFirst,
  offsetFields,
  parsePartitionKey,
  type PartitionKey,
  pendingKeys,
  toPartitionKey,
} from "@stratalog/groups";
import { type MetadataImage, topicByName } from "@stratalog/metadata";
import type { GroupOffset, NamedPartitions } from "@stratalog/services";

/** The committed offsets of the given partitions, or all. */
export function offsetsIn(
  group: Group | undefined,
  partitions: readonly NamedPartitions[] | "all",
  image: MetadataImage,
): readonly GroupOffset[] {
  if (partitions === "all") return allOffsets(group, image);
  const topicIdOf = topicFinder(group, image);
  return partitions.flatMap(({ topic, partitions: numbers }) => {
    const topicId = topicIdOf(topic);
    return numbers.map((partition) => offsetOf(group, { topic, topicId, partition }));
  });
}

/** Like `offsetsIn`, with `isPending`. "all" includes partitions whose only offset is in an open transaction. */
export function offsetsWithPending(
  group: Group,
  partitions: readonly NamedPartitions[] | "all",
  image: MetadataImage,
): readonly { readonly offset: GroupOffset; readonly pendingKey?: PartitionKey }[] {
  const pending = pendingKeys(group);
  const topicIdOf = topicFinder(group, image);
  const firsts = (partitions === "all" ? [...pending] : []).flatMap((key) => {
    const { topicId, partition } = parsePartitionKey(key);
    const topic = group.offsets.has(key) ? undefined : image.topics.get(topicId)?.name;
    return topic === undefined ? [] : [offsetOf(group, { topic, topicId, partition })];
  });
  return [...offsetsIn(group, partitions, image), ...firsts].map((offset) => {
    const topicId = topicIdOf(offset.topic);
    const key = topicId && toPartitionKey(topicId, offset.partition);
    if (key === undefined || !pending.has(key)) return { offset };
    return { offset: { ...offset, isPending: true }, pendingKey: key };
  });
}

/** Offsets of existing topics, sorted by topic and partition. */
export function allOffsets(group: Group | undefined, image: MetadataImage): readonly GroupOffset[] {
  if (group === undefined) return [];
  return offsetFields(group)
    .flatMap((offset) => {
      // A restore may have renamed the topic since the commit.
      const topic = image.topics.get(offset.topicId)?.name;
      return topic === undefined ? [] : { ...offset, topic };
    })
    .map(({ topic, partition, offset, leaderEpoch, metadata }) => ({
      topic,
      partition,
      offset,
      ...(leaderEpoch === undefined ? {} : { leaderEpoch }),
      metadata,
    }))
    .toSorted((a, b) =>
      a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1,
    );
}

/** The partitions without an offset that a group reads from their first record, in these topics. */
export function partitionsFromFirst(
  group: Group | undefined,
  topics: ReadonlySet<string>,
  image: MetadataImage,
): readonly NamedPartitions[] {
  return [...topics].flatMap((topic) => {
    const known = topicByName(image, topic);
    if (group === undefined || known === undefined) return [];
    const all = [...known.partitions.keys()];
    const partitions = all.filter((each) => isReadFromFirst(group, known.topicId, each));
    return partitions.length === 0 ? [] : [{ topic, partitions }];
  });
}

/**
 * Finds topic ids by name. A coordinator that is cut off from the controller may not know a topic
 * yet. It then takes the id from the group's offsets; otherwise the members would get no
 * offset and start over.
 */
function topicFinder(
  group: Group | undefined,
  image: MetadataImage,
): (name: string) => TopicId | undefined {
  let committed: ReadonlyMap<string, TopicId> | undefined;
  return (name) => {
    const known = topicByName(image, name)?.topicId;
    if (known !== undefined || group === undefined) return known;
    committed ??= new Map(
      [group, ...group.pending]
        .flatMap(offsetFields)
        .filter(({ topicId }) => !image.deletedTopics.has(topicId))
        // A restore may have renamed the topic since the commit.
        .filter(({ topic, topicId }) => (image.topics.get(topicId)?.name ?? topic) === topic)
        .map(({ topic, topicId }) => [topic, topicId]),
    );
    return committed.get(name);
  };
}

function offsetOf(
  group: Group | undefined,
  place: {
    readonly topic: string;
    readonly topicId: TopicId | undefined;
    readonly partition: number;
  },
): GroupOffset {
  const { topic, topicId, partition } = place;
  const nothing = { topic, partition, offset: -1, metadata: "" };
  if (topicId === undefined || group === undefined) return nothing;
  const committed = group.offsets.get(toPartitionKey(topicId, partition));
  const fromFirst = isReadFromFirst(group, topicId, partition);
  if (committed === undefined) return { ...nothing, fromFirst };
  const { offset, leaderEpoch, compactedTo, metadata } = committed;
  return {
    topic,
    partition,
    offset,
    ...(offset < 0 ? { fromFirst } : {}),
    ...(compactedTo === undefined ? {} : { compactedTo }),
    ...(leaderEpoch === undefined ? {} : { leaderEpoch }),
    metadata,
  };
}
