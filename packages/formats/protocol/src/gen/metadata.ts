// Generated from proto/stratalog/v1/metadata.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { UnaryMethod } from "../method.ts";
import type { WireError } from "./error.ts";

/** Brokers, topics and leaders. Any broker answers from its own copy of the cluster's metadata. */
export interface MetadataService {
  /** Returns the brokers and the requested topics. */
  readonly getMetadata: UnaryMethod<GetMetadataRequest, GetMetadataResponse>;
}

/** Topics to describe. */
export interface GetMetadataRequest {
  /** Names of topics, at most 1,000. An unknown topic gets its own error in the response. */
  readonly topics: readonly string[];
  /**
   * Requests all topics instead of the named ones. Default false: without names the response has
   * only brokers.
   */
  readonly allTopics: boolean;
  /**
   * With all_topics: includes internal topics, whose names begin with two underscores. Default
   * false.
   */
  readonly includeInternal: boolean;
  /**
   * Requests only cluster_id, broker_id and feature_level, which needs no authentication. Default
   * false.
   */
  readonly identityOnly: boolean;
}

/** The answering broker's view. */
export interface GetMetadataResponse {
  /**
   * Identity of the cluster, a UUID string. If it changes, the client is connected to another
   * cluster.
   */
  readonly clusterId: string;
  /** Number of the broker that answers. */
  readonly brokerId: number;
  /** Number of the broker that is the controller; absent while there is none. */
  readonly controllerId?: number;
  /** All registered brokers, by number. */
  readonly brokers: readonly BrokerMetadata[];
  /** The requested topics in their order, or all topics by name. */
  readonly topics: readonly TopicMetadata[];
  /**
   * Version of the view: the index of the controller's log that it reflects. A view with a lower
   * version than an earlier one is stale.
   */
  readonly version: number;
  /** Always true: ConsumePartition.rack takes effect. */
  readonly hasFollowerReads: boolean;
  /** The cluster's feature level. */
  readonly featureLevel: number;
  /**
   * True when this listener passes a call on to the broker whose number is in the call's header
   * "stratalog-broker".
   */
  readonly relays: boolean;
  /** Why `relays` is false, and how to change that. */
  readonly relayObstacle: string;
  /**
   * The answering broker's clock, in milliseconds since 1970. A writer can check its own clock by it.
   * Absent with identity_only.
   */
  readonly timeMs?: number;
}

/** One broker, at the address of the listener that the client came through. */
export interface BrokerMetadata {
  /** Number of the broker, 1 to 65,535. */
  readonly brokerId: number;
  /** Advertised host name or address; empty when the broker has no listener of that name. */
  readonly host: string;
  /** Advertised port; 0 when the broker has no listener of that name. */
  readonly port: number;
  /** Rack; empty when not configured. */
  readonly rack: string;
  /** True when the controller has fenced the broker because its heartbeats stopped. */
  readonly fenced: boolean;
}

/** One topic. */
export interface TopicMetadata {
  /** Name of the topic. */
  readonly name: string;
  /** Identity, a UUID string; empty when there is an error. */
  readonly topicId: string;
  /** True for internal topics. */
  readonly internal: boolean;
  /** The partitions, by number from 0 without gaps. */
  readonly partitions: readonly PartitionMetadata[];
  /** Present when the topic is unknown or its name is not allowed. */
  readonly error: WireError | null;
  /** Whether it has a key index. */
  readonly keyIndex: KeyIndexState;
  /** True when message.id.window.ms is above 0. */
  readonly hasIdWindow: boolean;
  /**
   * The size to which a producer with a backlog may let its batches grow: max.message.bytes. 0 for
   * a topic with a key index, message ids or queues, where a broker reads a batch for one record.
   */
  readonly backlogBatchBytes: number;
  /** Always true: BatchAppend.conditions is supported. */
  readonly takesConditionLists: boolean;
  /** True when the topic has erasure.ms, and so carries out erasure marks. */
  readonly hasErasure: boolean;
  /** True until `strata topic restore` has finished, so the partitions' ends are too low. */
  readonly isRestoring: boolean;
  /** The ids that the topic had before it was restored, the latest first. */
  readonly formerTopicIds: readonly string[];
  /** The event topic that the setting snapshots.of names, if that topic exists. */
  readonly snapshotsOf: string;
  /**
   * For a topic with erasure: the topics whose snapshots.of names it. An entity is erased only
   * once its key is erased in these too.
   */
  readonly snapshotTopics: readonly string[];
  /**
   * True once the topic has got partitions while it had records, from feature level 12 on. A key's
   * records may then be in several partitions, and only their timestamps tell their order.
   */
  readonly hasMovedKeys: boolean;
}

/** The state of a topic's key index. */
export type KeyIndexState =
  | "KEY_INDEX_STATE_UNSPECIFIED"
  | "KEY_INDEX_STATE_BUILDING"
  | "KEY_INDEX_STATE_READY"
  | "KEY_INDEX_STATE_FAILED";

/** One partition. */
export interface PartitionMetadata {
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** Id of the leading broker; absent when the answering broker knows no leader. */
  readonly leaderId?: number;
  /** Leader epoch (Raft term) of that leader; 0 when unknown. */
  readonly leaderEpoch: number;
  /**
   * Brokers that have a replica, the preferred leader first. During a move the old and the new ones.
   */
  readonly replicaIds: readonly number[];
}
