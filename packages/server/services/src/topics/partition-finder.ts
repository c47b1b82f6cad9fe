import type { Operation } from "@stratalog/access";
import { CodedError, type ErrorDetails, SUBCODE, type TopicId } from "@stratalog/base";
import {
  checkTopicName,
  deletedTopicsNamed,
  hasCleanupPolicy,
  isRestoring,
  isResultsTopic,
  type PartitionImage,
  topicByName,
  type TopicConfigOverrides,
  type TopicImage,
} from "@stratalog/metadata";
import type { PartitionService } from "@stratalog/partition";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { ClusterMetadata } from "../ports/cluster.ts";
import type { ReplicaLookup, ReplicaPlace } from "../ports/replica-lookup.ts";

/** A partition by name, and optionally the topic's id. */
export interface PartitionName {
  readonly topic: string;
  readonly partition: number;
  /** Detects a topic that was deleted and created again. Empty or absent: not checked. */
  readonly topicId?: string;
}

/** A replica on this broker, with its parts. */
export type LocalReplica = Extract<ReplicaPlace, { readonly kind: "local" }>;

export interface PartitionFinderOptions {
  readonly access: Access;
  readonly replicas: Pick<ReplicaLookup, "lookup">;
  readonly metadata: ClusterMetadata;
}

const RESTORE_RETRY_MS = 500;

/**
 * Finds the replica for a request, or throws an error that names the leader. It is the only way to
 * a replica, so access is checked here for every request for records.
 */
export class PartitionFinder {
  readonly #access: Access;
  readonly #replicas: Pick<ReplicaLookup, "lookup">;
  readonly #metadata: ClusterMetadata;
  readonly #growthListeners = new Set<(topic: string) => void>();
  readonly #deletionListeners = new Set<(topic: string) => void>();

  constructor(options: PartitionFinderOptions) {
    this.#access = options.access;
    this.#replicas = options.replicas;
    this.#metadata = options.metadata;
    this.#watchTopics();
  }

  get clusterId(): string | undefined {
    return this.#metadata.image.clusterId;
  }

  /**
   * The replica on this broker. A replica that does not lead refuses requests itself. Throws a
   * CodedError.
   */
  find(name: PartitionName, operation: Operation, principal: Principal): PartitionService {
    return this.findParts(name, operation, principal).replica;
  }

  /** The number of a topic's queue, for a caller that may manage that queue. */
  queueNumber(
    { topic, name }: { readonly topic: string; readonly name: string },
    principal: Principal,
  ): number | undefined {
    this.#access.demand(principal, "manageQueue", name);
    return this.topic(topic, "fetch", principal).queues?.find((one) => one.name === name)?.number;
  }

  /** As `find`, with the replica's parts. */
  findParts(name: PartitionName, operation: Operation, principal: Principal): LocalReplica {
    const { topic, partition, topicId } = name;
    this.#access.demand(principal, operation, topic);
    if (isResultsTopic(topic) && operation !== "describeTopic" && operation !== "verifyArchive") {
      throw new CodedError("INVALID_TOPIC", `topic ${topic} is internal`);
    }
    if (topicId !== undefined && topicId !== "") this.#checkTopicId(topic, topicId);
    const place = this.#replicas.lookup(topic, partition);
    if (place.kind === "local") return place;
    throw absentReplica(this.#metadata, name, place);
  }

  /**
   * The name of the topic with this id. A topic that the caller may not see is unknown, because a
   * denial would show that it exists.
   */
  nameOf(topicId: string, principal: Principal): string {
    // The cast is safe: a malformed id finds no topic.
    const name = this.#metadata.image.topics.get(topicId as TopicId)?.name;
    if (this.#access.allows(principal, "describeTopic", name) && name !== undefined) return name;
    const message = `this broker knows no topic with id ${topicId}`;
    throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details: { topicId } });
  }

  /** A topic that the caller has the right for. Throws a CodedError. */
  topic(name: string, operation: Operation, principal: Principal): TopicImage {
    this.#access.demand(principal, operation, name);
    return existingTopic(this.#metadata, name);
  }

  /** The settings that are set on a topic. The object stays the same until one of them changes. */
  settingsOf(topic: string): TopicConfigOverrides {
    return topicByName(this.#metadata.image, topic)?.config ?? {};
  }

  /** Throws a retriable error while a topic is being restored. Check the caller's rights first. */
  checkRestored(topic: string): void {
    if (!isRestoring(this.settingsOf(topic))) return;
    const message = `topic ${topic} cannot be read until \`strata topic restore\` has finished`;
    const details = { topic, subcode: SUBCODE.restoreUnfinished, retryAfterMs: RESTORE_RETRY_MS };
    throw new CodedError("OFFSET_NOT_AVAILABLE", message, { details });
  }

  /** Whether the `cleanup.policy` of a topic includes `policy`. */
  hasPolicy(topic: string, policy: "compact" | "delete"): boolean {
    return hasCleanupPolicy(this.settingsOf(topic), policy);
  }

  partitionCountOf(topic: string): number | undefined {
    return topicByName(this.#metadata.image, topic)?.partitions.length;
  }

  /** Calls back with each topic that gets more partitions. Returns a function that unsubscribes. */
  onGrowth(callback: (topic: string) => void): () => void {
    this.#growthListeners.add(callback);
    return () => void this.#growthListeners.delete(callback);
  }

  /**
   * Calls back with each name that has lost its topic. The replicas of a deleted topic keep
   * running, so a session that holds one must let it go. Returns a function that unsubscribes.
   */
  onDeletion(callback: (topic: string) => void): () => void {
    this.#deletionListeners.add(callback);
    return () => void this.#deletionListeners.delete(callback);
  }

  /** The id of the topic that has a name now. */
  topicIdOf(topic: string): TopicId | undefined {
    return this.#metadata.image.topicIds.get(topic);
  }

  #watchTopics(): void {
    let { topics } = this.#metadata.image;
    this.#metadata.onChange(() => {
      const before = topics;
      topics = this.#metadata.image.topics;
      for (const [id, topic] of topics.changesSince(before)) {
        const old = before.get(id);
        if (old === undefined) continue;
        if (topic?.name !== old.name) {
          for (const listener of this.#deletionListeners) listener(old.name);
        } else if (topic.partitions.length > old.partitions.length) {
          for (const listener of this.#growthListeners) listener(topic.name);
        }
      }
    });
  }

  #checkTopicId(topic: string, topicId: string): void {
    const known = topicByName(this.#metadata.image, topic);
    if (known === undefined || known.topicId === topicId) return;
    throw new CodedError(
      "UNKNOWN_TOPIC_OR_PARTITION",
      `topic ${topic} was deleted and created again; refresh metadata`,
      { details: { topic, topicId: known.topicId } },
    );
  }
}

/** Ends a read that began before its topic was deleted. The client then refreshes its metadata. */
export function deletedDuringRead(topic: string): CodedError {
  return new CodedError("NOT_LEADER", `topic ${topic} was deleted during the read; ask again`);
}

/** The error for a partition without a replica on this broker. It names the leader, if one is known. */
export function absentReplica(
  metadata: ClusterMetadata,
  { topic, partition }: PartitionName,
  place: Exclude<ReplicaPlace, { readonly kind: "local" }>,
): CodedError {
  if (place.kind === "unknown") return unknownPartition(metadata, topic, partition);
  const where: ErrorDetails = { topic, partition };
  const { leader, leaderEpoch } = place;
  if (leader === undefined) {
    return new CodedError("LEADER_NOT_AVAILABLE", `${topic}/${partition} has no leader yet`, {
      details: where,
    });
  }
  return new CodedError(
    "NOT_LEADER",
    `${topic}/${partition} is not here; broker ${leader} leads it`,
    {
      details: {
        ...where,
        leaderId: leader,
        ...(leaderEpoch === undefined ? {} : { leaderEpoch }),
      },
    },
  );
}

/**
 * The error for a topic that was not found. A broker that has not caught up with the controller
 * cannot tell whether the topic exists, and answers CONTROLLER_NOT_AVAILABLE.
 */
export function unknownTopic(metadata: ClusterMetadata, topic: string): CodedError {
  const problem = checkTopicName(topic);
  if (problem !== undefined) return new CodedError("INVALID_TOPIC", problem);
  if (!metadata.isCurrent) return notHeardOfYet(topic);
  if (deletedTopicsNamed(metadata.image, topic).length > 0 && !isResultsTopic(topic)) {
    const message = `topic ${topic} was deleted: \`strata topic restore ${topic}\` brings it back`;
    const details = { topic, isRestorable: true };
    return new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details });
  }
  return new CodedError("UNKNOWN_TOPIC_OR_PARTITION", `this broker knows no topic ${topic}`, {
    details: { topic },
  });
}

/** The topic with this name. Throws the error of {@link unknownTopic}. */
export function existingTopic(metadata: ClusterMetadata, topic: string): TopicImage {
  const known = topicByName(metadata.image, topic);
  if (known === undefined) throw unknownTopic(metadata, topic);
  return known;
}

/** A partition of a topic, internal or not. Throws a CodedError. */
export function existingPartition(
  metadata: ClusterMetadata,
  { topic, partition }: PartitionName,
): PartitionImage {
  const known = existingTopic(metadata, topic);
  const found = known.partitions[partition];
  if (found === undefined) throw partitionOutOfRange(known, partition);
  return found;
}

function notHeardOfYet(topic: string): CodedError {
  const message = `this broker has just started and may not have heard of all of topic ${topic} yet`;
  return new CodedError("CONTROLLER_NOT_AVAILABLE", message, { details: { topic } });
}

function unknownPartition(metadata: ClusterMetadata, topic: string, partition: number): CodedError {
  const known = topicByName(metadata.image, topic);
  if (known === undefined) return unknownTopic(metadata, topic);
  if (known.kind !== "clients") {
    return new CodedError("INVALID_TOPIC", `topic ${topic} is internal`);
  }
  if (!metadata.isCurrent) return notHeardOfYet(topic);
  return partitionOutOfRange(known, partition);
}

/** The error for a partition that the topic does not have. */
export function partitionOutOfRange(
  { name: topic, partitions }: TopicImage,
  partition: number,
): CodedError {
  const partitionCount = partitions.length;
  return new CodedError(
    "UNKNOWN_TOPIC_OR_PARTITION",
    `topic ${topic} has partitions 0 to ${partitionCount - 1}, not ${partition}`,
    { details: { topic, partition, partitionCount } },
  );
}
