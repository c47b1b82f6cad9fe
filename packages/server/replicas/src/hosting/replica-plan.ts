import {
  type BrokerId,
  CONTROLLER_GROUP,
  type GroupNumber,
  type ReplicaIdentity,
  type TopicId,
} from "@stratalog/base";
import type { GroupDescriptor } from "@stratalog/log-store";
import {
  hasReplica,
  isRetiredReplica,
  joiningReplicas,
  type MetadataImage,
  partitionGroup,
  type PartitionImage,
  replicaOn,
  storedTopic,
  storedTopics,
  type TopicImage,
} from "@stratalog/metadata";

/** A replica that the metadata places on this broker. */
export interface WantedReplica {
  readonly topic: TopicImage;
  readonly partition: PartitionImage;
  readonly self: ReplicaIdentity;
}

/**
 * The replicas of `topics` that the metadata places on a broker. Replicas that were in a replaced
 * data directory are left out: they would start with empty logs and could vote twice in a term.
 */
export function wantedReplicas(
  image: MetadataImage,
  broker: BrokerId,
  topics: Iterable<TopicImage> = storedTopics(image),
): ReadonlyMap<GroupNumber, WantedReplica> {
  const wanted = new Map<GroupNumber, WantedReplica>();
  for (const topic of topics) {
    for (const partition of topic.partitions) {
      const self = replicaOn(partition, broker);
      if (self === undefined || isRetiredReplica(image, self)) continue;
      wanted.set(partition.group, { topic, partition, self });
    }
  }
  return wanted;
}

/** Whether the replicas have changed in a partition that a broker has, or had `before`. */
export function hasMovesOn(
  broker: BrokerId,
  topic: TopicImage,
  before: TopicImage | undefined,
): boolean {
  return topic.partitions.some((now, partition) => {
    const earlier = before?.partitions[partition];
    if (now === earlier || now.revision === undefined) return false;
    return [now, earlier].some((set) => set !== undefined && replicaOn(set, broker) !== undefined);
  });
}

/** Whether a replica is settled: it was created with its partition, or has finished joining. */
export function isSettledReplica({ partition, self }: WantedReplica): boolean {
  return hasReplica(partition.replicas, self);
}

/** Whether a replica is being added by a change that is still under way. */
export function isJoining({ partition, self }: WantedReplica): boolean {
  return hasReplica(joiningReplicas(partition), self);
}

/** The partition of a replica, for people. */
export function nameOf({ topic, partition }: WantedReplica): string {
  return partitionGroup(topic, partition).name;
}

/** What the log store keeps about a replica. */
export function descriptorOf({ topic, partition, self }: WantedReplica): GroupDescriptor {
  return {
    group: partition.group,
    kind: topic.kind === "coordinator" ? "coordinator" : "partition",
    topicId: topic.topicId,
    topic: topic.name,
    partition: partition.partition,
    replicaEpoch: self.replicaEpoch,
  };
}

/**
 * Whether a stored replica has moved away or was replaced by one of a later epoch, so that its
 * files can go. A replica with an epoch from `nextEpoch` on is newer than this metadata and must
 * stay.
 */
export function isObsoleteReplica(
  image: MetadataImage,
  { group, replicaEpoch }: GroupDescriptor,
  wanted: ReadonlyMap<GroupNumber, WantedReplica>,
): boolean {
  if (group === CONTROLLER_GROUP || replicaEpoch >= image.nextEpoch) return false;
  return wanted.get(group)?.self.replicaEpoch !== replicaEpoch;
}

/** Whether a stored replica belongs to a topic that is not in the metadata. */
export function isOfUnknownTopic(image: MetadataImage, { topicId }: GroupDescriptor): boolean {
  // The cast is safe: the descriptor was made from the topic.
  return topicId !== undefined && storedTopic(image, topicId as TopicId) === undefined;
}

/** The groups of all partitions in the metadata. */
export function placedGroups(image: MetadataImage): ReadonlySet<GroupNumber> {
  const placed = new Set<GroupNumber>();
  for (const topic of storedTopics(image)) {
    for (const { group } of topic.partitions) placed.add(group);
  }
  return placed;
}

/**
 * Whether the topic of a group is gone for good, so that its files can go. Groups are numbered in
 * order of creation, so a missing group below `nextGroup` was deleted. Any other missing group is
 * newer than this metadata and must stay.
 */
export function isDeletedGroup(
  image: MetadataImage,
  group: GroupNumber,
  placed: ReadonlySet<GroupNumber>,
): boolean {
  return group !== CONTROLLER_GROUP && group < image.nextGroup && !placed.has(group);
}
