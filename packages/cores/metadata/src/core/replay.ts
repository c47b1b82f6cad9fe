import { replayAccess } from "@stratalog/access";
import {
  assert,
  type BrokerId,
  present,
  type ReplicaEpoch,
  type TopicId,
  unreachable,
} from "@stratalog/base";
import type { DeletedArchive } from "./cluster-archive.ts";
import {
  type BrokerRegistration,
  type MetadataImage,
  type PartitionImage,
  storedTopic,
  type TopicImage,
} from "./image.ts";
import type { GroupAddress } from "./placed-group.ts";
import type { MetadataRecord } from "./records.ts";
import type { ReplicaSet } from "./replica-set.ts";
import { replaySchedules, type ScheduleRecord } from "./schedules/schedule-records.ts";
import { withOnlyQueues } from "./schedules/topic-schedules.ts";

type RecordOf<Type> = Extract<MetadataRecord, { readonly type: Type }>;

/**
 * Applies one record to an image (the cluster's metadata) and returns the new image. Throws only
 * when the record contradicts the image: then the log is damaged and the process stops.
 *
 * Brokers of different releases replay the same log, so the effect of a record must never change.
 */
export function replayMetadata(image: MetadataImage, record: MetadataRecord): MetadataImage {
  switch (record.type) {
    case "cluster-formed":
      return withCluster(image, record);
    case "broker-registered": {
      const { type: _, ...registration } = record;
      const nextEpoch = Math.max(image.nextEpoch, record.brokerEpoch + 1);
      return { ...withBroker(image, registration), nextEpoch };
    }
    case "broker-fenced":
      return withFencing(image, record.brokerId, true);
    case "broker-unfenced":
      return withFencing(image, record.brokerId, false);
    case "topic-created":
      return withNewTopic(image, record);
    case "partitions-added":
      return withPartitions(image, record);
    case "topic-config-changed":
      return withConfig(image, record);
    case "topic-deleted":
      return withoutTopic(image, record.topicId);
    case "topic-soft-deleted":
    case "topic-undeleted":
    case "topic-purged":
      return withDeletedTopics(image, record);
    case "producer-ids-allocated":
      assert(record.nextProducerId >= image.nextProducerId, "producer ids only grow");
      return { ...image, nextProducerId: record.nextProducerId };
    case "counters-raised":
      return {
        ...image,
        nextGroup: Math.max(image.nextGroup, record.nextGroup),
        nextEpoch: Math.max(image.nextEpoch, record.nextEpoch),
        nextProducerId: Math.max(image.nextProducerId, record.nextProducerId),
      };
    case "feature-level-raised":
      assert(record.level > image.featureLevel, "the feature level only grows");
      return { ...image, featureLevel: record.level };
    case "replicas-changed":
      return withReplicaSet(image, record.address, record.set);
    case "replication-factor-changed":
      return withFactor(image, record);
    case "broker-state-changed":
      return withBrokerState(image, record);
    case "settings-changed":
      return withSettings(image, record);
    case "access-changed":
      return { ...image, access: replayAccess(image.access, record.record) };
    case "queues-changed":
      return withQueues(image, record);
    case "schedule-set":
    case "schedule-removed":
    case "schedule-counters-set":
      return withSchedules(image, record);
    case "key-index-build-changed":
      return withTopic(image, record.topicId, { keyIndexBuild: record.build });
    case "archive-changed":
      return { ...image, archive: record.archive };
    case "topic-archive-ended":
      return withTopic(image, record.topicId, { archiveGeneration: record.turn });
    case "topic-archive-lost":
      return withLostArchive(image, record.topicId, record.turn);
    case "deleted-archive-noted":
      return withDeletedArchive(image, record.deleted);
    case "deleted-archive-emptied":
      return { ...image, deletedArchives: image.deletedArchives.without(record.topicId) };
    default:
      return unreachable(record, "metadata record");
  }
}

function withCluster(image: MetadataImage, record: RecordOf<"cluster-formed">): MetadataImage {
  assert(image.clusterId === undefined, "a cluster is formed once");
  const { type: _, voters = [], ...formed } = record;
  const replicas = voters.map((brokerId) => ({ brokerId, replicaEpoch: 0 as ReplicaEpoch }));
  return { ...image, ...formed, controller: { replicas } };
}

function withNewTopic(image: MetadataImage, record: RecordOf<"topic-created">): MetadataImage {
  const { type: _, ...topic } = record;
  return withNamedTopic(withPartitionCounters(image, topic.partitions), topic);
}

function withNamedTopic(image: MetadataImage, topic: TopicImage): MetadataImage {
  assert(!image.topicIds.has(topic.name), () => `topic ${topic.name} exists`);
  return {
    ...image,
    topics: image.topics.with(topic.topicId, topic),
    topicIds: image.topicIds.with(topic.name, topic.topicId),
  };
}

function withDeletedTopics(
  image: MetadataImage,
  record: RecordOf<"topic-soft-deleted" | "topic-undeleted" | "topic-purged">,
): MetadataImage {
  const { topicId: id } = record;
  if (record.type === "topic-soft-deleted") {
    const { type: _type, topicId: _id, ...deletion } = record;
    const deletedTopics = image.deletedTopics.with(id, { ...topicOf(image, id), deletion });
    return { ...(image.topics.has(id) ? withoutTopic(image, id) : image), deletedTopics };
  }
  const { deletion: _, ...topic } = present(image.deletedTopics.get(id), `deleted topic ${id}`);
  const without = { ...image, deletedTopics: image.deletedTopics.without(id) };
  if (record.type === "topic-purged") return without;
  return withNamedTopic(without, { ...topic, name: record.name });
}

function withoutTopic(image: MetadataImage, topicId: TopicId): MetadataImage {
  const { name } = present(image.topics.get(topicId), `topic ${topicId}`);
  const topics = image.topics.without(topicId);
  return { ...image, topics, topicIds: image.topicIds.without(name) };
}

function withPartitions(image: MetadataImage, record: RecordOf<"partitions-added">): MetadataImage {
  const topic = topicOf(image, record.topicId);
  const partitions = [...topic.partitions, ...record.partitions];
  assert(
    partitions.every((partition, index) => partition.partition === index),
    () => `partitions of ${topic.name} are dense`,
  );
  const change = { partitions, ...(record.hasMovedKeys === true && { hasMovedKeys: true }) };
  return withTopic(withPartitionCounters(image, record.partitions), topic.topicId, change);
}

function withConfig(image: MetadataImage, record: RecordOf<"topic-config-changed">): MetadataImage {
  const { type: _, topicId, ...change } = record;
  return withTopic(image, topicId, change);
}

function withReplicaSet(
  image: MetadataImage,
  address: GroupAddress,
  set: ReplicaSet,
): MetadataImage {
  // Revisions are drawn from the same counter as epochs.
  const nextEpoch = Math.max(image.nextEpoch, (set.revision ?? 0) + 1);
  if (address.type === "controller") return { ...image, nextEpoch, controller: set };
  const topic = topicOf(image, address.topicId);
  const { partition, group } = present(topic.partitions[address.partition], "the partition");
  const partitions = topic.partitions.with(partition, { partition, group, ...set });
  return withTopic({ ...image, nextEpoch }, topic.topicId, { partitions });
}

function withFactor(
  image: MetadataImage,
  { topicIds, replicationFactor, growsWithCluster }: RecordOf<"replication-factor-changed">,
): MetadataImage {
  const change = { replicationFactor, growsWithCluster };
  return topicIds.reduce((changed, id) => withTopic(changed, id, change), image);
}

function withTopic(image: MetadataImage, id: TopicId, change: Partial<TopicImage>): MetadataImage {
  const deleted = image.deletedTopics.get(id);
  if (deleted !== undefined) {
    return { ...image, deletedTopics: image.deletedTopics.with(id, { ...deleted, ...change }) };
  }
  return { ...image, topics: image.topics.with(id, { ...topicOf(image, id), ...change }) };
}

function withQueues(image: MetadataImage, record: RecordOf<"queues-changed">): MetadataImage {
  const { topicId, queues, nextNumber: nextQueueNumber } = record;
  const { schedules } = topicOf(image, topicId);
  const kept = schedules && { schedules: withOnlyQueues(schedules, queues) };
  return withTopic(image, topicId, { queues, nextQueueNumber, ...kept });
}

function withSchedules(image: MetadataImage, record: ScheduleRecord): MetadataImage {
  const schedules = replaySchedules(topicOf(image, record.topicId), record);
  return withTopic(image, record.topicId, { schedules });
}

function withSettings(
  image: MetadataImage,
  { owner, name, settings }: RecordOf<"settings-changed">,
): MetadataImage {
  const before = image.settings[owner];
  const isEmpty = Object.keys(settings).length === 0;
  const after = isEmpty ? before.without(name) : before.with(name, settings);
  return { ...image, settings: { ...image.settings, [owner]: after } };
}

function withBrokerState(
  image: MetadataImage,
  record: RecordOf<"broker-state-changed">,
): MetadataImage {
  const { type: _, ...state } = record;
  const brokerStates = new Map(image.brokerStates).set(state.brokerId, state);
  const brokers = new Map(image.brokers);
  if (state.status === "removed") brokers.delete(state.brokerId);
  return { ...image, brokers, brokerStates };
}

function withBroker(image: MetadataImage, registration: BrokerRegistration): MetadataImage {
  const brokers = new Map(image.brokers).set(registration.brokerId, registration);
  return { ...image, brokers };
}

function withFencing(image: MetadataImage, brokerId: BrokerId, isFenced: boolean): MetadataImage {
  const registration = present(image.brokers.get(brokerId), `broker ${brokerId}`);
  return withBroker(image, { ...registration, isFenced });
}

/** Raises the counters past the group numbers and replica epochs that these partitions use. */
function withPartitionCounters(
  image: MetadataImage,
  partitions: readonly PartitionImage[],
): MetadataImage {
  let { nextGroup, nextEpoch } = image;
  for (const { group, replicas } of partitions) {
    nextGroup = Math.max(nextGroup, group + 1);
    for (const { replicaEpoch } of replicas) nextEpoch = Math.max(nextEpoch, replicaEpoch + 1);
  }
  return { ...image, nextGroup, nextEpoch };
}

function topicOf(image: MetadataImage, topicId: TopicId): TopicImage {
  return present(storedTopic(image, topicId), `topic ${topicId}`);
}

function withLostArchive(
  image: MetadataImage,
  topicId: TopicId,
  generation: number,
): MetadataImage {
  return withTopic(image, topicId, {
    archiveGeneration: generation,
    firstArchiveGeneration: generation,
  });
}

function withDeletedArchive(image: MetadataImage, deleted: DeletedArchive): MetadataImage {
  return { ...image, deletedArchives: image.deletedArchives.with(deleted.topicId, deleted) };
}
