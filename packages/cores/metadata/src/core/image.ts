import { type AccessState, OPEN_ACCESS } from "@stratalog/access";
import {
  type BrokerId,
  type ClusterId,
  type DirectoryId,
  type GroupNumber,
  type PartitionNumber,
  PersistentMap,
  type TopicId,
} from "@stratalog/base";
import type { ClusterArchive, DeletedArchive } from "./cluster-archive.ts";
import { STORED_LEVEL } from "./feature-level.ts";
import type { KeyIndexBuild } from "./key-index-build.ts";
import type { QueueImage } from "./queue-image.ts";
import type { ReplicaSet } from "./replica-set.ts";
import type { TopicSchedules } from "./schedules/topic-schedules.ts";
import type { SettingHistory } from "./setting-history.ts";
import type { SettingOwner, StoredSettings } from "./stored-settings.ts";
import type { TopicConfigOverrides } from "./topic-config.ts";

/** The address of a broker that others connect to. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** An endpoint for clients. Responses contain the endpoint of the listener that the client uses. */
export interface ClientListener extends Endpoint {
  readonly name: string;
}

/** The registration of one broker. */
export interface BrokerRegistration {
  readonly brokerId: BrokerId;
  readonly directoryId: DirectoryId;
  /** UUID that is generated at each start of the broker's process. */
  readonly incarnation: string;
  /**
   * Number of this registration, increasing over all registrations of the cluster. Commands for an
   * older one are refused.
   */
  readonly brokerEpoch: number;
  readonly rack?: string;
  /** Only where it is configured; `machineOf` has the default. */
  readonly machine?: string;
  readonly clientListeners: readonly ClientListener[];
  readonly peerAddress: Endpoint;
  /**
   * Fenced: the session expired, or the broker is stopping. Its replicas stay, and Raft elects
   * leaders independently. Fencing affects the placement of replicas and the endpoints that clients
   * get.
   */
  readonly isFenced: boolean;
}

/** What holds for a broker id across its registrations. */
export interface BrokerState {
  readonly brokerId: BrokerId;
  /**
   * in: a normal member. leaving: its replicas move away. removed: it has no registration.
   */
  readonly status: "in" | "leaving" | "removed";
  /**
   * Set while a broker is removed whose directory was retired with it, which sets it apart from
   * a new one. Without this the id of a removed broker stays taken.
   */
  readonly mayReturn?: boolean;
  /** The lowest valid replica epoch on this broker. Earlier ones were in a replaced directory. */
  readonly firstEpoch: number;
  /** The data directories that have been replaced. They never take part again. */
  readonly retiredDirectories: readonly DirectoryId[];
  /** Its disk has no room for more replicas. */
  readonly isFull: boolean;
  /** Its disk is much fuller than the others, so new partitions avoid it. */
  readonly isHeavy?: boolean;
}

/** One partition: its Raft group and its replicas. */
export interface PartitionImage extends ReplicaSet {
  readonly partition: PartitionNumber;
  readonly group: GroupNumber;
}

/**
 * clients: contains records. coordinator: its partitions contain the state of groups or of
 * transactions, and cannot be read or written as a log.
 */
export type TopicKind = "clients" | "coordinator";

/** One topic. Invariant: `partitions[i].partition === i`. */
export interface TopicImage {
  readonly topicId: TopicId;
  readonly name: string;
  readonly kind: TopicKind;
  readonly replicationFactor: number;
  /** Set when the factor is 1 only by default. It is raised to 3 when a third broker joins. */
  readonly growsWithCluster?: boolean;
  /** Settings that were set; others have their defaults. See `resolveTopicConfig`. */
  readonly config: TopicConfigOverrides;
  /** Absent for a topic from before level 12, until a setting changes. */
  readonly settingHistory?: SettingHistory;
  readonly partitions: readonly PartitionImage[];
  /** Set once it has got partitions while it had records, from level 12 on. */
  readonly hasMovedKeys?: boolean;
  /** This and the next are absent until the topic's first queue, or a recovery. */
  readonly queues?: readonly QueueImage[];
  readonly nextQueueNumber?: number;
  /** Absent until the topic's first schedule, or a recovery. */
  readonly schedules?: TopicSchedules;
  readonly keyIndexBuild?: KeyIndexBuild;
  /** How often its archive was turned off or lost. */
  readonly archiveGeneration?: number;
  /** The archives with a lower `archiveGeneration` were in a store that is lost. */
  readonly firstArchiveGeneration?: number;
  /** By the controller's clock. Absent for a topic that is older than the base level. */
  readonly createdMs?: number;
  /** Present exactly for the topics in `deletedTopics`. */
  readonly deletion?: DeletionImage;
}

/** How a topic was deleted. */
export interface DeletionImage {
  /** By the controller's clock. Of two deletions of one name, the later has the higher time. */
  readonly deletedMs: number;
  /** The plain size of one copy at that time. Absent if a partition's leader did not answer. */
  readonly sizeBytes?: number;
  /** Present while an erasure is unfinished: after a purge, the archive must go at this time. */
  readonly erasureDueMs?: number;
}

/** A topic that was deleted and is not purged yet, so that it can be restored. */
export interface DeletedTopicImage extends TopicImage {
  readonly deletion: DeletionImage;
}

/**
 * The cluster's metadata at one index of the log. Immutable: replaying a record creates a new
 * image.
 *
 * Invariants: `topicIds` is the inverse of the topics' names. Every group number in use is below
 * `nextGroup`, every replica and broker epoch below `nextEpoch`, every assigned producer id below
 * `nextProducerId`.
 */
export interface MetadataImage {
  readonly clusterId: ClusterId | undefined;
  /** The voters of the controller's group. Its first voters (`founders`) formed the cluster. */
  readonly controller: ReplicaSet;
  readonly brokers: ReadonlyMap<BrokerId, BrokerRegistration>;
  /** Only brokers whose state has ever changed. `brokerStateOf` gives the others a default. */
  readonly brokerStates: ReadonlyMap<BrokerId, BrokerState>;
  /** The topics that clients see. Code that looks after replicas needs `storedTopics`. */
  readonly topics: PersistentMap<TopicId, TopicImage>;
  readonly topicIds: PersistentMap<string, TopicId>;
  /** Their names are free, so several may have the same one. */
  readonly deletedTopics: PersistentMap<TopicId, DeletedTopicImage>;
  /** Only groups and brokers on which something is set, by name. */
  readonly settings: Readonly<Record<SettingOwner, PersistentMap<string, StoredSettings>>>;
  readonly nextGroup: number;
  readonly nextEpoch: number;
  readonly nextProducerId: number;
  /** The feature level of the cluster; see feature-level.ts. */
  readonly featureLevel: number;
  /**
   * The feature level that the cluster began at; absent below level 6. A default that would
   * surprise the operator of an upgraded cluster depends on this instead of `featureLevel`.
   */
  readonly formedAtLevel?: number | undefined;
  readonly access: AccessState;
  /** Absent until a controller has had an object store. */
  readonly archive?: ClusterArchive;
  readonly deletedArchives: PersistentMap<TopicId, DeletedArchive>;
}

/**
 * The image before the first record. Group 0 is the controller's own; its first replicas have epoch
 * 0.
 */
export function emptyImage(): MetadataImage {
  return {
    clusterId: undefined,
    controller: { replicas: [] },
    brokers: new Map(),
    brokerStates: new Map(),
    topics: PersistentMap.empty(),
    topicIds: PersistentMap.empty(),
    deletedTopics: PersistentMap.empty(),
    settings: { group: PersistentMap.empty(), broker: PersistentMap.empty() },
    nextGroup: 1,
    nextEpoch: 1,
    nextProducerId: 1,
    featureLevel: STORED_LEVEL.first,
    access: OPEN_ACCESS,
    deletedArchives: PersistentMap.empty(),
  };
}

/** Finds a topic by name. */
export function topicByName(image: MetadataImage, name: string): TopicImage | undefined {
  const topicId = image.topicIds.get(name);
  return topicId === undefined ? undefined : image.topics.get(topicId);
}

/** The two maps that have the topics with replicas. */
export type StoredTopics = Pick<MetadataImage, "topics" | "deletedTopics">;

/** All topics that have replicas, which deleted ones do until they are purged. */
export function storedTopics({ topics, deletedTopics }: StoredTopics): readonly TopicImage[] {
  return [...topics.values(), ...deletedTopics.values()];
}

/** Finds a topic that has replicas, whether it is deleted or not. */
export function storedTopic(image: StoredTopics, topicId: TopicId): TopicImage | undefined {
  return image.topics.get(topicId) ?? image.deletedTopics.get(topicId);
}

/** The topics with replicas that differ from an earlier image. Purged ones have undefined. */
export function storedTopicChanges(
  image: StoredTopics,
  earlier: StoredTopics,
): ReadonlyMap<TopicId, TopicImage | undefined> {
  const changes = [
    ...image.topics.changesSince(earlier.topics),
    ...image.deletedTopics.changesSince(earlier.deletedTopics),
  ];
  return new Map(changes.map(([topicId]) => [topicId, storedTopic(image, topicId)]));
}

/** Each page of a list asks for the order again. */
const sortedTopics = new WeakMap<MetadataImage["topics"], readonly TopicImage[]>();

/** All topics, sorted by name. */
export function topicsByName(image: MetadataImage): readonly TopicImage[] {
  return sortedTopics.getOrInsertComputed(image.topics, () =>
    [...image.topics.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  );
}
