import type { DryRunOptions } from "../../core/options/dry-run.ts";

export type * from "./topic-change-types.ts";

/** One partition of a described topic. */
export interface PartitionDescription {
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** Broker that leads it; undefined while it has no leader. */
  readonly leader: number | undefined;
  /** Grows with every leader; 0 before the first one. */
  readonly leaderEpoch: number;
  /** Brokers that hold it, the preferred leader first. During a move the old and the new ones. */
  readonly replicas: readonly number[];
  /** Present while its replicas change. */
  readonly move?: PartitionMove;
}

/** A change of a partition's replicas that is under way. */
export interface PartitionMove {
  /** As in `Repair`. */
  readonly reason: string;
  /** Its brokers before the change. */
  readonly before: readonly number[];
  /** Its brokers after the change, the preferred leader first. */
  readonly after: readonly number[];
}

/** One effective configuration value. */
export interface ConfigValue {
  readonly name: string;
  /** Always text; in the unit that its name ends with. */
  readonly value: string;
  /** "topic": set for this topic. "default": the cluster's default. */
  readonly source: "default" | "topic";
}

/** Everything about a topic. */
export interface TopicDescription {
  readonly name: string;
  /** A UUID; a topic that is deleted and created again gets another one. */
  readonly topicId: string;
  /** Whether the cluster uses it internally. */
  readonly isInternal: boolean;
  /** Brokers that hold each partition. */
  readonly replicationFactor: number;
  /** By number. */
  readonly partitions: readonly PartitionDescription[];
  /** Every effective value, by name. */
  readonly config: readonly ConfigValue[];
}

/** The result of `createTopic`. */
export interface CreatedTopic extends TopicDescription {
  /** False when the topic existed before. */
  readonly isNew: boolean;
}

/** One listed topic. */
export interface TopicSummary {
  readonly name: string;
  /** A UUID; a topic that is deleted and created again gets another one. */
  readonly topicId: string;
  /** Whether the cluster uses it internally. */
  readonly isInternal: boolean;
  readonly partitionCount: number;
  readonly replicationFactor: number;
}

/** A connection of a Kafka client that uses a topic. */
export interface TopicClient {
  /** Name that its configuration gives it; may be empty. */
  readonly clientId: string;
  readonly address: string;
  /** For example "apache-kafka-java"; empty when the client does not tell. */
  readonly softwareName: string;
  readonly softwareVersion: string;
  /** The broker that it is connected to. */
  readonly brokerId: number;
}

/** One broker of the cluster. */
export interface BrokerDescription {
  /** Its `node.id`. */
  readonly brokerId: number;
  /** "host:port" for clients; empty when it has no listener for them. */
  readonly address: string;
  /** Its configured rack; empty for none. */
  readonly rack: string;
  /** Its setting `machine`, else the host of its peer listener; absent from brokers before 0.3.0. */
  readonly machine?: string;
  /** True when the controller considers the broker dead. */
  readonly isFenced: boolean;
  /** Partitions that it leads. */
  readonly leaderCount: number;
  /** Partitions that it holds. */
  readonly replicaCount: number;
  /** Whether it votes in elections of the controller. */
  readonly isControllerVoter: boolean;
  /** Until when it is drained, in milliseconds since 1970; absent when it is not. */
  readonly drainedUntilMs?: number;
  /** True while it is being decommissioned. */
  readonly isLeaving?: boolean;
  /** True when it was replaced and has not joined with a new data directory yet. */
  readonly isReplaced?: boolean;
  /** True when its disk has no room for more replicas. */
  readonly isFull?: boolean;
  /** Its advertised addresses, "peer" among them; none from a broker of the first release. */
  readonly listeners?: readonly {
    readonly name: string;
    readonly host: string;
    readonly port: number;
  }[];
}

/** One of several machines that has at least half of the replicas of groups with three or more. */
export interface MachineRisk {
  readonly machine: string;
  /** Number of those groups: the controller, and partitions that the user may see. */
  readonly groupCount: number;
  /** Up to five of them, as "controller" or "orders/3". */
  readonly names: readonly string[];
}

/** The cluster. */
export interface ClusterDescription {
  /** A UUID, chosen when the cluster was formed. */
  readonly clusterId: string;
  /** Broker that is the controller; undefined while the cluster has none. */
  readonly controller: number | undefined;
  /** All brokers that have registered and were not decommissioned, by number. */
  readonly brokers: readonly BrokerDescription[];
  /** Numbers of decommissioned brokers that have not joined again. */
  readonly removedBrokers?: readonly number[];
  /** Machines whose loss would stop partitions or the controller; absent when there are none. */
  readonly machineRisks?: readonly MachineRisk[];
  readonly topicCount: number;
  readonly partitionCount: number;
}

/** Which offsets to look up. */
export interface OffsetLookup {
  readonly topic: string;
  /** Default: all. */
  readonly partitions?: readonly number[];
  /**
   * The log's start or end, or the first record at or after a time; the end if no record is that
   * late.
   */
  readonly at: "earliest" | "latest" | { readonly timestamp: number | Date };
}

/** Which records of a topic to delete. */
export interface DeleteRecordsOptions extends AdminChangeOptions {
  /**
   * All records so far, those below an offset, or those before the first one at or after a time.
   */
  readonly before:
    | "latest"
    | { readonly offset: bigint | number }
    | { readonly timestamp: number | Date };
  /** Partitions in which records are deleted. Default: all. */
  readonly partitions?: readonly number[];
  /** One partition, in place of `partitions`. */
  readonly partition?: number;
}

/** An offset that was looked up. */
export interface PartitionOffset {
  readonly topic: string;
  readonly partition: number;
  /** The next record to read. */
  readonly offset: bigint;
}

/** An offset that a group has committed. */
export interface CommittedOffset extends PartitionOffset {
  /** Text that was committed with it; empty for none. */
  readonly metadata: string;
}

/** One listed group. */
export interface GroupSummary {
  readonly groupId: string;
  /** "empty", "assigning", "reconciling" or "stable". */
  readonly state: string;
  readonly memberCount: number;
  /** Broker that coordinates it. */
  readonly coordinator: number;
}

/** Partitions of one topic. */
export interface TopicPartitions {
  readonly topic: string;
  readonly partitions: readonly number[];
}

/** One member of a group. */
export interface GroupMember {
  /** A UUID, chosen by the consumer. */
  readonly memberId: string;
  /** Static name; empty for none. */
  readonly instanceId: string;
  /** Name of its client. */
  readonly clientId: string;
  /** Address of its connection; empty while it has none. */
  readonly clientAddress: string;
  /** The group epoch that it has applied; equal to the group's once the member is reconciled. */
  readonly memberEpoch: number;
  /** Topics that it subscribes to. */
  readonly topics: readonly string[];
  /** It also subscribes to topics whose names begin with one of these. */
  readonly topicPrefixes: readonly string[];
  /** Partitions that it owns now. */
  readonly owned: readonly TopicPartitions[];
  /** Partitions that it should own. */
  readonly target: readonly TopicPartitions[];
  /** Milliseconds until its session times out; 0 from an older broker. */
  readonly expiresInMs: number;
}

/** Everything about a group. */
export interface GroupDescription {
  readonly groupId: string;
  /** "empty", "assigning", "reconciling" or "stable". */
  readonly state: string;
  /** Grows with every change of members, subscriptions or partition counts. */
  readonly groupEpoch: number;
  /** "uniform" or "range". */
  readonly assignor: string;
  /** Broker that coordinates it. */
  readonly coordinator: number;
  /** By id. */
  readonly members: readonly GroupMember[];
  /** Committed offsets: the next record to read. */
  readonly offsets: readonly CommittedOffset[];
}

/** The oldest open transaction of a partition, which readers wait for. */
export interface HoldingTransaction {
  /** Its first offset, which is the partition's stable offset. */
  readonly offset: bigint;
  readonly producerId: number;
  /** Undefined for a user who may not describe it, and for a second after an election. */
  readonly transactionalId: string | undefined;
  /** In milliseconds since 1970; undefined for a second after an election. */
  readonly openedAtMs: number | undefined;
}

/** How far behind a group is in one partition. */
export interface GroupLag {
  readonly topic: string;
  readonly partition: number;
  /**
   * Member that owns the partition, and the name of its client; undefined while it has no owner.
   */
  readonly memberId: string | undefined;
  readonly clientId: string | undefined;
  /** Offset of the next record to read; undefined when nothing is committed. */
  readonly committed: bigint | undefined;
  /** End of the partition, confirmed by its quorum; undefined when its leader did not answer. */
  readonly end: bigint | undefined;
  /**
   * Offsets from `committed` to `end`, or to an open transaction that the group must wait for.
   * Undefined when either is.
   */
  readonly lag: bigint | undefined;
  /** The partition's oldest open transaction, if it has one. */
  readonly heldBy?: HoldingTransaction;
}

/**
 * Where a group continues: the log's start or end, an offset, the first record at or after a time
 * (milliseconds since 1970 or a Date), or the committed offset plus `shift`, which may be negative.
 * "latest" lies before the open transactions, so that the group gets each of them whole.
 */
export type ResetPoint =
  | "earliest"
  | "latest"
  | { readonly offset: bigint | number }
  | { readonly timestamp: number | Date }
  | { readonly shift: number };

/** Which offsets of a group to set, and their new place. */
export interface OffsetResetOptions extends AdminChangeOptions {
  /** Where the group continues. */
  readonly to: ResetPoint;
  /** Topics whose offsets are set. Default: every partition for which the group has an offset. */
  readonly topics?: readonly string[];
  /** One topic, in place of `topics`. */
  readonly topic?: string;
  /** Partitions of the one topic named. Default: all. */
  readonly partitions?: readonly number[];
  /** One partition, in place of `partitions`. */
  readonly partition?: number;
}

/** @internal {@link OffsetResetOptions} with their group. */
export interface ResetRequest extends OffsetResetOptions {
  readonly groupId: string;
}

/** The change of a reset, or of a planned one, in one partition. */
export interface PartitionReset {
  readonly topic: string;
  readonly partition: number;
  /** The committed offset before the reset; undefined for none. */
  readonly from: bigint | undefined;
  /** The new offset, always within the partition's range. */
  readonly to: bigint;
  /** Offsets from the new one to the end, or to an open transaction. */
  readonly lag: bigint;
}

/** Options of a call that changes something, and can check the change without making it. */
export interface AdminChangeOptions extends AdminCallOptions, DryRunOptions {}

/** How a call may be aborted. */
export interface AdminCallOptions {
  /** Ends the wait with ABORTED; the request may still take effect. */
  readonly signal?: AbortSignal;
}

/** The cluster's feature level, which decides what is stored and sent. */
export interface UpgradeDescription {
  readonly featureLevel: number;
  /** Whether the next level begins only on command. */
  readonly isHeld: boolean;
  /**
   * When the next level begins by itself, in milliseconds since 1970; undefined while it is held or
   * waits for a broker.
   */
  readonly risesAtMs: number | undefined;
  /** By number. */
  readonly brokers: readonly BrokerFeatureLevels[];
  /**
   * Controller voters that have not confirmed that every broker supports the next level. Empty once
   * a majority has, and while a broker does not support it.
   */
  readonly silentVoters: readonly number[];
}

/** What the release of one broker supports. */
export interface BrokerFeatureLevels {
  readonly brokerId: number;
  /** Undefined while the broker that answers has not heard from it. */
  readonly featureLevels: { readonly min: number; readonly max: number } | undefined;
}

/**
 * finish: raises the feature level now. hold: keeps it until "finish" or "resume". resume: lets it
 * rise by itself again.
 */
export type UpgradeAction = "finish" | "hold" | "resume";

/** Options of `changeUpgrade`. */
export interface ChangeUpgradeOptions extends AdminCallOptions {
  /**
   * For "finish": brokers that are lost, so that their release does not count. They must be fenced,
   * and can come back only with the new release. Default none.
   */
  readonly without?: readonly number[];
}

/** The leaderships of a broker that is, or is not, drained for maintenance. */
export interface DrainDescription {
  readonly brokerId: number;
  /** Until when it is drained, in milliseconds since 1970; undefined when it is not. */
  readonly untilMs: number | undefined;
  /** Partitions that it leads. The controller counts as one. */
  readonly leaderCount: number;
  /** How many of them no other broker can lead now. */
  readonly stuckCount: number;
  /** Names of the first 100 of these: "orders/0", or "controller". */
  readonly stuck: readonly string[];
}
