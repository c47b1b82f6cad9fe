import {
  CONTROLLER_GROUP,
  type GroupNumber,
  type PartitionNumber,
  type TopicId,
} from "@stratalog/base";
import {
  type MetadataImage,
  type PartitionImage,
  storedTopic,
  storedTopics,
  type TopicImage,
} from "./image.ts";
import type { ReplicaSet } from "./replica-set.ts";

/** How records and commands name a Raft group. */
export type GroupAddress =
  | { readonly type: "controller" }
  | { readonly type: "partition"; readonly topicId: TopicId; readonly partition: PartitionNumber };

/** A Raft group of the cluster with its replicas: the controller or a partition. */
export interface PlacedGroup {
  readonly address: GroupAddress;
  readonly group: GroupNumber;
  /** For people: `orders/3`, or `controller`. */
  readonly name: string;
  /** Undefined for the controller. */
  readonly topic: TopicImage | undefined;
  readonly set: ReplicaSet;
}

/** The group of the controller. */
export function controllerGroup({ controller: set }: MetadataImage): PlacedGroup {
  const address = { type: "controller" } as const;
  return { address, group: CONTROLLER_GROUP, name: "controller", topic: undefined, set };
}

/** A topic's name for operators, who must not take a deleted topic for its successor. */
export function shownTopicName({ name, deletion }: TopicImage): string {
  return deletion === undefined ? name : `${name}(deleted)`;
}

/** The group of a partition. */
export function partitionGroup(topic: TopicImage, set: PartitionImage): PlacedGroup {
  const { partition, group } = set;
  const address = { type: "partition", topicId: topic.topicId, partition } as const;
  return { address, group, name: `${shownTopicName(topic)}/${partition}`, topic, set };
}

/** All groups of the cluster, the controller's first. Deleted topics have groups too. */
export function allGroups(image: MetadataImage): readonly PlacedGroup[] {
  const groups = [controllerGroup(image)];
  for (const topic of storedTopics(image)) {
    for (const partition of topic.partitions) groups.push(partitionGroup(topic, partition));
  }
  return groups;
}

/** The replicas of a group; undefined when its topic is gone for good. */
export function replicaSetAt(image: MetadataImage, address: GroupAddress): ReplicaSet | undefined {
  if (address.type === "controller") return image.controller;
  return storedTopic(image, address.topicId)?.partitions[address.partition];
}
