import type { DryRunOptions } from "../core/options/dry-run.ts";
import type { PointInTime } from "../core/public-time.ts";
import type { MachineRisk, RackRisk } from "./risk-types.ts";

export type * from "./maintenance-types.ts";
export type * from "./topic-change-types.ts";

/** One partition of a topic. */
export interface PartitionDescription {
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The id of the leading broker, or undefined while the partition has no leader. */
  readonly leader: number | undefined;
  /** A number that increases with each new leader. It is 0 before the first election. */
  readonly leaderEpoch: number;
  /**
   * The ids of the brokers that hold the partition, with the preferred leader first. During a move,
   * it includes both the old and the new brokers.
   */
  readonly replicas: readonly number[];
  /** Present while the partition's replicas are being changed. */
  readonly move?: PartitionMove;
}

/** A change of a partition's replicas that is in progress. */
export interface PartitionMove {
  /** Why the replicas are changing. It has the same values as {@link Repair.reason}. */
  readonly reason: string;
  /** The partition's brokers before the change. */
  readonly before: readonly number[];
  /** The partition's brokers after the change, with the preferred leader first. */
  readonly after: readonly number[];
}

/** The effective value of one topic setting. */
export interface ConfigValue {
  /** The name of the setting. */
  readonly name: string;
  /** The value as a string, in the unit that the setting's name ends with. */
  readonly value: string;
  /** "topic" if the value is set for this topic, or "default" if it is the cluster's default. */
  readonly source: "default" | "topic";
}

/** A topic with its partitions and settings. */
export interface TopicDescription {
  /** The name of the topic. */
  readonly name: string;
  /** The topic's UUID. A topic that is deleted and created again gets a new one. */
  readonly topicId: string;
  /** True for a topic that the cluster uses for its own data. */
  readonly isInternal: boolean;
  /** How many brokers hold each partition. */
  readonly replicationFactor: number;
  /** Present if its single replica is a default, so that it gets three when a third broker joins. */
  readonly growsWithCluster?: true;
  /** The partitions, sorted by number. */
  readonly partitions: readonly PartitionDescription[];
  /** The effective value of every setting, sorted by name. */
  readonly config: readonly ConfigValue[];
  /**
   * Why brokers do not compress the topic's closed segments, such as "the topic is compacted". It
   * is absent if they do.
   */
  readonly uncompressedReason?: string;
}

/** The result of `createTopic`. */
export interface CreatedTopic extends TopicDescription {
  /** False if the topic already existed. */
  readonly isNew: boolean;
}

/** A topic in the result of `listTopics`. */
export interface TopicSummary {
  /** The name of the topic. */
  readonly name: string;
  /** The topic's UUID. A topic that is deleted and created again gets a new one. */
  readonly topicId: string;
  /** True for a topic that the cluster uses for its own data. */
  readonly isInternal: boolean;
  /** The number of partitions. */
  readonly partitionCount: number;
  /** How many brokers hold each partition. */
  readonly replicationFactor: number;
}

/** The result of `deleteTopic`. */
export interface TopicDeletion {
  /**
   * Until when `undeleteTopic` can bring the topic back. It is undefined if the deletion is final,
   * as it is with `now`.
   */
  readonly restorableUntil: Date | undefined;
}

/** A topic in the result of `listDeletedTopics`. */
export interface DeletedTopic {
  /** The name that the topic had. Several deleted topics may have the same one. */
  readonly name: string;
  /** The topic's UUID. */
  readonly topicId: string;
  /** The number of partitions. */
  readonly partitionCount: number;
  /** When the topic was deleted. */
  readonly deletedAt: Date;
  /** When the topic is removed for good, unless the cluster needs the room earlier. */
  readonly restorableUntil: Date;
  /**
   * The size of one copy on the brokers' disks at the deletion, before their compression. It is
   * undefined if a partition had no leader then.
   */
  readonly sizeBytes: number | undefined;
}

/** The deleted topic that `undeleteTopic` brings back. */
export interface TopicToUndelete {
  /** The name that the topic had. */
  readonly name: string;
  /** Chooses among several deleted topics of that name. The default is the latest deletion. */
  readonly topicId?: string;
  /** Another name for the topic, for when a new topic has taken the old one. */
  readonly as?: string | undefined;
}

/** The result of `undeleteTopic`. */
export interface UndeletedTopic extends TopicDescription {
  /** The queues that got a new name with `as`, because other queues had taken theirs. */
  readonly renamedQueues: readonly { readonly from: string; readonly to: string }[];
}

/** A connection of a Kafka client that uses a topic. */
export interface TopicClient {
  /** The client id from the client's configuration. It may be empty. */
  readonly clientId: string;
  /** The client's network address. */
  readonly address: string;
  /**
   * The client library, such as "apache-kafka-java". It is empty if the client does not report it.
   */
  readonly softwareName: string;
  /** The version of the client library. */
  readonly softwareVersion: string;
  /** The id of the broker that the client is connected to. */
  readonly brokerId: number;
}

/** One broker of the cluster. */
export interface BrokerDescription {
  /** The broker's `node.id`. */
  readonly brokerId: number;
  /** The "host:port" address for clients. It is empty if the broker has no client listener. */
  readonly address: string;
  /** The broker's `rack` setting, or an empty string. */
  readonly rack: string;
  /** The broker's `machine` setting, or else the host of its peer listener. */
  readonly machine?: string;
  /** True if the controller considers the broker to be down. */
  readonly isFenced: boolean;
  /** How many partitions the broker leads. */
  readonly leaderCount: number;
  /** How many partitions the broker holds a replica of. */
  readonly replicaCount: number;
  /** True if the broker votes in controller elections. */
  readonly isControllerVoter: boolean;
  /**
   * When the broker's drain ends, in milliseconds since 1970. It is absent if there is no drain.
   */
  readonly drainedUntilMs?: number;
  /** True while the broker is being decommissioned. */
  readonly isLeaving?: boolean;
  /** True if the broker was replaced and has not yet rejoined with a new data directory. */
  readonly isReplaced?: boolean;
  /** True if the broker's disk has no room for more replicas. */
  readonly isFull?: boolean;
  /** The broker's advertised addresses, including "peer". */
  readonly listeners?: readonly {
    readonly name: string;
    readonly host: string;
    readonly port: number;
  }[];
}

/** The brokers and the size of a cluster. */
export interface ClusterDescription {
  /** The UUID that the cluster was given when it formed. */
  readonly clusterId: string;
  /** The id of the broker that is the controller, or undefined while there is none. */
  readonly controller: number | undefined;
  /** All registered brokers that have not been decommissioned, sorted by id. */
  readonly brokers: readonly BrokerDescription[];
  /** The ids of decommissioned brokers that have not joined again. */
  readonly removedBrokers?: readonly number[];
  /**
   * The machines whose failure would stop partitions or the controller. It is absent if there are
   * none.
   */
  readonly machineRisks?: readonly MachineRisk[];
  /**
   * The racks whose failure would stop partitions or the controller. It is absent if there are
   * none.
   */
  readonly rackRisks?: readonly RackRisk[];
  /** The number of topics. */
  readonly topicCount: number;
  /** The number of partitions. */
  readonly partitionCount: number;
  /**
   * True if the risks and all counts, those of the brokers too, cover only the topics that the user
   * may describe.
   */
  readonly hasHiddenTopics?: boolean;
}

/** Which offsets to look up. */
export interface OffsetLookup {
  /** The name of the topic. */
  readonly topic: string;
  /** The partitions to look up. Default: all. */
  readonly partitions?: readonly number[];
  /**
   * The start, the end, or the first record at or after a time. If no record is that recent, a time
   * gives the end.
   */
  readonly at: "earliest" | "latest" | { readonly timestamp: PointInTime };
}

/** Which records of a topic to delete. */
export interface DeleteRecordsOptions extends AdminChangeOptions {
  /**
   * What to delete: all current records ("latest"), the records below an offset, or those before
   * the first record at or after a time.
   */
  readonly before:
    | "latest"
    | { readonly offset: bigint | number }
    | { readonly timestamp: PointInTime };
  /** The partitions to delete records from. Default: all. */
  readonly partitions?: readonly number[];
  /** A single partition, instead of `partitions`. */
  readonly partition?: number;
}

/** An offset in one partition. */
export interface PartitionOffset {
  /** The name of the topic. */
  readonly topic: string;
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The offset of the next record to read. */
  readonly offset: bigint;
}

/** An offset that a group has committed. */
export interface CommittedOffset extends PartitionOffset {
  /** The string that was committed with the offset. It may be empty. */
  readonly metadata: string;
}

/** Which offsets {@link Admin.deleteOffsets} deletes. */
export interface DeleteOffsetsOptions extends AdminChangeOptions {
  /** The topic whose offsets are deleted. */
  readonly topic: string;
  /** The partitions whose offsets are deleted. Default: all. */
  readonly partitions?: readonly number[];
  /** A single partition, instead of `partitions`. */
  readonly partition?: number;
}

/** A consumer group in the result of `listGroups`. */
export interface GroupSummary {
  /** The name of the consumer group. */
  readonly groupId: string;
  /** "empty", "assigning", "reconciling" or "stable". */
  readonly state: string;
  /** The number of members. */
  readonly memberCount: number;
  /** The id of the broker that coordinates the group. */
  readonly coordinator: number;
}

/** Some partitions of one topic. */
export interface TopicPartitions {
  /** The name of the topic. */
  readonly topic: string;
  /** The numbers of the partitions. */
  readonly partitions: readonly number[];
}

/** One member of a consumer group. */
export interface GroupMember {
  /** The UUID that the consumer chose for itself. */
  readonly memberId: string;
  /** The member's static name, or an empty string. */
  readonly instanceId: string;
  /** The `clientId` of the member's client. */
  readonly clientId: string;
  /** The network address of the member. It is empty while the member is not connected. */
  readonly clientAddress: string;
  /**
   * The group epoch that the member has reached. It equals the group's once the member has finished
   * the rebalance.
   */
  readonly memberEpoch: number;
  /** The topics that the member subscribes to. */
  readonly topics: readonly string[];
  /** The prefixes of further topics that the member subscribes to. */
  readonly topicPrefixes: readonly string[];
  /** The partitions that the member has now. */
  readonly owned: readonly TopicPartitions[];
  /** The partitions that the member will have when the rebalance is complete. */
  readonly target: readonly TopicPartitions[];
  /** The time until the member's session expires, in milliseconds. */
  readonly expiresInMs: number;
}

/** A consumer group with its members and offsets. */
export interface GroupDescription {
  /** The name of the consumer group. */
  readonly groupId: string;
  /** "empty", "assigning", "reconciling" or "stable". */
  readonly state: string;
  /** A number that increases whenever members, subscriptions or partition counts change. */
  readonly groupEpoch: number;
  /** The strategy for distributing partitions: "uniform" or "range". */
  readonly assignor: string;
  /** The id of the broker that coordinates the group. */
  readonly coordinator: number;
  /** The members, sorted by id. */
  readonly members: readonly GroupMember[];
  /** The committed offsets. Each is the offset of the next record to read. */
  readonly offsets: readonly CommittedOffset[];
  /**
   * True if the group also reads topics that the user may not describe. Their offsets and
   * partitions are left out.
   */
  readonly hasHiddenTopics?: boolean;
}

/** The oldest open transaction of a partition. Readers cannot get past it until it ends. */
export interface HoldingTransaction {
  /** The transaction's first offset, which is the partition's stable offset. */
  readonly offset: bigint;
  /** The numeric id that the cluster gave the producer. */
  readonly producerId: number;
  /**
   * The transactional id. It is undefined if the user may not describe it, and for a second after
   * an election.
   */
  readonly transactionalId: string | undefined;
  /**
   * When the transaction began, in milliseconds since 1970. It is undefined for a second after an
   * election.
   */
  readonly openedAtMs: number | undefined;
}

/** How far behind a group is in one partition. */
export interface GroupLag {
  /** The name of the topic. */
  readonly topic: string;
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The member that owns the partition, or undefined if it has no owner. */
  readonly memberId: string | undefined;
  /** The `clientId` of that member, or undefined if the partition has no owner. */
  readonly clientId: string | undefined;
  /** The offset of the next record to read, or undefined if nothing is committed. */
  readonly committed: bigint | undefined;
  /**
   * The end offset of the partition, confirmed by a majority of its replicas. It is undefined if
   * the leader did not respond.
   */
  readonly end: bigint | undefined;
  /**
   * The number of offsets from where the group will go on to `end`, or to an open transaction that
   * it must wait for. Those in `missed` do not count. It is undefined if `end` is, or if only the
   * `from` of the group's next consumer decides where it begins.
   */
  readonly lag: bigint | undefined;
  /**
   * The number of offsets from `committed` on whose records were deleted before the group had read
   * them, such as by retention. It is absent if there are none.
   */
  readonly missed?: bigint;
  /** The partition's oldest open transaction, if it has one. */
  readonly heldBy?: HoldingTransaction;
}

/**
 * Where to reset a group's offsets to: the start, the end, an offset, the first record at or after
 * a time, or the committed offset plus `shift`, which may be negative. "latest" stops before open
 * transactions, so that the group receives each of them completely.
 */
export type ResetPoint =
  | "earliest"
  | "latest"
  | { readonly offset: bigint | number }
  | { readonly timestamp: PointInTime }
  | { readonly shift: number };

/** Which offsets of a group to reset, and where to. */
export interface OffsetResetOptions extends AdminChangeOptions {
  /** Where the group continues reading. */
  readonly to: ResetPoint;
  /**
   * The topics whose offsets are reset. Default: every topic in which the group has an offset.
   */
  readonly topics?: readonly string[];
  /** A single topic, instead of `topics`. */
  readonly topic?: string;
  /** The partitions to reset. Requires exactly one topic. Default: all. */
  readonly partitions?: readonly number[];
  /** A single partition, instead of `partitions`. */
  readonly partition?: number;
}

/** What a reset changes, or would change, in one partition. */
export interface PartitionReset {
  /** The name of the topic. */
  readonly topic: string;
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** Where the group would have gone on. It is undefined if that was up to its consumers. */
  readonly from: bigint | undefined;
  /** The new offset. It is always within the partition's range. */
  readonly to: bigint;
  /** The number of offsets from the new one to the end, or to an open transaction. */
  readonly lag: bigint;
}

/** The options of an admin call that changes something and supports a dry run. */
export interface AdminChangeOptions extends AdminCallOptions, DryRunOptions {}

/** The options that every admin call accepts. */
export interface AdminCallOptions {
  /** Aborting this signal makes the call reject with ABORTED. The request may still take effect. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of `changeUpgrade`. */
export interface ChangeUpgradeOptions extends AdminCallOptions {
  /**
   * For "finish": the ids of lost brokers whose release should be ignored. They must be down, and
   * can only return with the new release. Default: none.
   */
  readonly without?: readonly number[];
}
