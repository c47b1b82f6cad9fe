// Generated from proto/stratalog/v1/admin.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { UnaryMethod } from "../method.ts";
import type { DescribeArchiveRequest, DescribeArchiveResponse, PartitionArchive, ReplaceArchiveRequest, ReplaceArchiveResponse, TakeOverArchiveRequest, TakeOverArchiveResponse, VerifyArchiveRequest, VerifyArchiveResponse } from "./archive.ts";
import type { DescribeErasureRequest, DescribeErasureResponse } from "./erasure.ts";
import type { Latest, OffsetAnswer } from "./fetch.ts";
import type { KeyIndexState } from "./metadata.ts";
import type { AlterReplicationFactorRequest, AlterReplicationFactorResponse, CancelMoveRequest, CancelMoveResponse, DecommissionBrokersRequest, DecommissionBrokersResponse, DescribeRepairsRequest, DescribeRepairsResponse, MovePartitionRequest, MovePartitionResponse, RebalanceRequest, RebalanceResponse, RepairNowRequest, RepairNowResponse, ReplaceBrokerRequest, ReplaceBrokerResponse } from "./repairs.ts";
import type { DescribeScrubRequest, DescribeScrubResponse, StartScrubRequest, StartScrubResponse } from "./scrub.ts";
import type { SettingHistory } from "./settings.ts";

/**
 * Changes and describes the cluster. Any broker answers and forwards changes to the controller. A
 * successful response means that the controller's quorum has committed the change.
 */
export interface AdminService {
  /**
   * Creates a topic. Fails with TOPIC_ALREADY_EXISTS, INVALID_TOPIC, INVALID_PARTITIONS,
   * INVALID_REPLICATION_FACTOR or INVALID_CONFIG. The partitions elect their leaders shortly
   * afterwards.
   */
  readonly createTopic: UnaryMethod<CreateTopicRequest, CreateTopicResponse>;
  /** Deletes a topic. Its name is free at once, and UndeleteTopic can bring it back for a day. */
  readonly deleteTopic: UnaryMethod<DeleteTopicRequest, DeleteTopicResponse>;
  /** The deleted topics that can be restored and that the caller may describe, page by page. */
  readonly listDeletedTopics: UnaryMethod<ListDeletedTopicsRequest, ListDeletedTopicsResponse>;
  /**
   * Brings a deleted topic back with its id, records, group offsets, queues and schedules. Fails
   * with UNKNOWN_TOPIC_OR_PARTITION, TOPIC_ALREADY_EXISTS or QUEUE_ALREADY_EXISTS.
   */
  readonly undeleteTopic: UnaryMethod<UndeleteTopicRequest, UndeleteTopicResponse>;
  /** Describes one topic. */
  readonly describeTopic: UnaryMethod<DescribeTopicRequest, DescribeTopicResponse>;
  /** Topics by name, page by page. */
  readonly listTopics: UnaryMethod<ListTopicsRequest, ListTopicsResponse>;
  /**
   * Sizes of the replicas on the answering broker, for the topics that the caller may describe. For
   * all replicas, ask every broker.
   */
  readonly describeTopicSizes: UnaryMethod<DescribeTopicSizesRequest, DescribeTopicSizesResponse>;
  /**
   * Adds partitions to a topic. Keys then map to other partitions, so the records of a key are no
   * longer all in one partition.
   */
  readonly addPartitions: UnaryMethod<AddPartitionsRequest, AddPartitionsResponse>;
  /** Sets and resets configuration of a topic; other settings stay. */
  readonly alterTopicConfig: UnaryMethod<AlterTopicConfigRequest, AlterTopicConfigResponse>;
  /** Checks a change as its own method would, permissions included, and does not make it. */
  readonly validateTopicChange: UnaryMethod<ValidateTopicChangeRequest, ValidateTopicChangeResponse>;
  /**
   * Permanently deletes the oldest records of partitions, on all replicas. Each partition succeeds
   * or fails separately. A call for several partitions goes to their leader, as with ListOffsets.
   */
  readonly deleteRecords: UnaryMethod<DeleteRecordsRequest, DeleteRecordsResponse>;
  /**
   * Tells whether the records that erasure marks remove have left all brokers and the archive. Only
   * the partition's leader answers. Another broker relays the call there if it can.
   */
  readonly describeErasure: UnaryMethod<DescribeErasureRequest, DescribeErasureResponse>;
  /** Describes the cluster and its brokers. */
  readonly describeCluster: UnaryMethod<DescribeClusterRequest, DescribeClusterResponse>;
  /** Describes the answering broker: its disk, its console and its settings. */
  readonly describeBroker: UnaryMethod<DescribeBrokerRequest, DescribeBrokerResponse>;
  /**
   * Progress of the replicas of the partitions that the answering broker leads. For all partitions,
   * ask every broker.
   */
  readonly describeReplication: UnaryMethod<DescribeReplicationRequest, DescribeReplicationResponse>;
  /**
   * Returns the cluster's feature level, which decides what is stored and sent, and what the next
   * level is waiting for.
   */
  readonly describeUpgrade: UnaryMethod<DescribeUpgradeRequest, DescribeUpgradeResponse>;
  /**
   * Raises the feature level now, or sets whether it may rise automatically. Fails with
   * UNSUPPORTED_VERSION while a broker does not support the level.
   */
  readonly changeUpgrade: UnaryMethod<ChangeUpgradeRequest, ChangeUpgradeResponse>;
  /**
   * Returns whether a broker is drained for maintenance, and what it still leads. Send it to that
   * broker's own address.
   */
  readonly describeDrain: UnaryMethod<DescribeDrainRequest, DescribeDrainResponse>;
  /**
   * Drains a broker for some time, or ends the drain. A drained broker hands over all its
   * leaderships and gets no new ones. A restart also ends the drain. Send it to that broker's own
   * address.
   */
  readonly changeDrain: UnaryMethod<ChangeDrainRequest, ChangeDrainResponse>;
  /**
   * How far the answering broker has verified its files, and what it has repaired. For all, ask
   * every broker.
   */
  readonly describeScrub: UnaryMethod<DescribeScrubRequest, DescribeScrubResponse>;
  /** Makes the answering broker verify its files now. A pass that is running continues instead. */
  readonly startScrub: UnaryMethod<StartScrubRequest, StartScrubResponse>;
  /**
   * The object store of the answering broker, and the archived partitions that it leads. For all,
   * ask every broker.
   */
  readonly describeArchive: UnaryMethod<DescribeArchiveRequest, DescribeArchiveResponse>;
  /** Checks some of a partition's objects in the store. Only its leader answers. */
  readonly verifyArchive: UnaryMethod<VerifyArchiveRequest, VerifyArchiveResponse>;
  /**
   * Returns which replicas are moving or waiting, and why. The methods below that change replicas
   * respond before the replicas have moved.
   */
  readonly describeRepairs: UnaryMethod<DescribeRepairsRequest, DescribeRepairsResponse>;
  /** Replaces the replicas that are down or damaged now, without waiting for repair.after.ms. */
  readonly repairNow: UnaryMethod<RepairNowRequest, RepairNowResponse>;
  /** Evens out replicas and preferred leaders, also when automatic balancing is off. */
  readonly rebalance: UnaryMethod<RebalanceRequest, RebalanceResponse>;
  /**
   * Moves a partition to other brokers: UNKNOWN_BROKER, INVALID_REQUEST or REASSIGNMENT_IN_PROGRESS tell
   * why it is refused.
   */
  readonly movePartition: UnaryMethod<MovePartitionRequest, MovePartitionResponse>;
  /** Takes the move of a partition back. */
  readonly cancelMove: UnaryMethod<CancelMoveRequest, CancelMoveResponse>;
  /**
   * Moves all replicas away from brokers and then removes them permanently.
   * INVALID_REPLICATION_FACTOR when too few brokers would be left.
   */
  readonly decommissionBrokers: UnaryMethod<DecommissionBrokersRequest, DecommissionBrokersResponse>;
  /**
   * Permanently abandons a broker's data directory, so that the broker can join with an empty one.
   */
  readonly replaceBroker: UnaryMethod<ReplaceBrokerRequest, ReplaceBrokerResponse>;
  /**
   * Lets a restored cluster delete the archived objects of the clusters that it was restored from, which must
   * never run again.
   */
  readonly takeOverArchive: UnaryMethod<TakeOverArchiveRequest, TakeOverArchiveResponse>;
  /**
   * Gives up a lost object store and the records that only it had, and continues with the empty store
   * that all brokers are configured with. INVALID_REQUEST when a broker or its store does not answer.
   */
  readonly replaceArchive: UnaryMethod<ReplaceArchiveRequest, ReplaceArchiveResponse>;
  /** Raises or lowers the replication factor of a topic. */
  readonly alterReplicationFactor: UnaryMethod<AlterReplicationFactorRequest, AlterReplicationFactorResponse>;
  /**
   * Clients of a topic that are connected to the answering broker and name their software, as those of
   * Kafka do. For all clients, ask every broker.
   */
  readonly listTopicClients: UnaryMethod<ListTopicClientsRequest, ListTopicClientsResponse>;
  /** Assigns an id for an idempotent producer. No id is assigned twice. */
  readonly initProducerId: UnaryMethod<InitProducerIdRequest, InitProducerIdResponse>;
}

/** One configuration entry, as a string. */
export interface ConfigEntry {
  /** Name, for example "retention.ms". */
  readonly name: string;
  /** Value as a string, for example "-1". At most 1,024 bytes. */
  readonly value: string;
  /** In responses: the source of the value. Ignored in requests. */
  readonly source: ConfigSource;
}

/** Source of a configuration value. */
export type ConfigSource =
  | "CONFIG_SOURCE_UNSPECIFIED"
  | "CONFIG_SOURCE_DEFAULT"
  | "CONFIG_SOURCE_TOPIC";

/** A topic to create. */
export interface CreateTopicRequest {
  /**
   * Name: 1 to 249 letters, digits, ".", "_" and "-". It must not be "." or "..", be reserved like
   * "__groups", or differ from another topic's name only by "." in place of "_".
   */
  readonly name: string;
  /**
   * Number of partitions, 1 to 2,000. 0: the broker's default (num.partitions, 1 unless
   * configured).
   */
  readonly partitionCount: number;
  /**
   * Replicas per partition, 1 to the number of brokers. 0: the default, 3 from three brokers on,
   * else 1.
   */
  readonly replicationFactor: number;
  /** Configuration; each name at most once. At most 64. */
  readonly config: readonly ConfigEntry[];
  /** Only checks whether the topic could be created. Default false. */
  readonly validateOnly: boolean;
}

/** The topic as created. */
export interface CreateTopicResponse {
  /** The topic. */
  readonly topic: TopicDescription | null;
}

/** A topic to delete. */
export interface DeleteTopicRequest {
  /** Name of the topic; internal topics are refused. */
  readonly name: string;
  /**
   * Id of the topic, a UUID string; UNKNOWN_TOPIC_OR_PARTITION when the topic of that name has
   * another id. Empty: not checked.
   */
  readonly topicId: string;
  /**
   * Deletes for good. If no existing topic has the name, or topic_id is that of a deleted topic,
   * it purges the deleted topics of the name, or that one.
   */
  readonly now: boolean;
}

/** The topic was deleted. */
export interface DeleteTopicResponse {
  /** Until when it can be restored, in milliseconds since 1970. Absent if the deletion is final. */
  readonly restorableUntilMs?: number;
}

/** A page of the deleted topics. */
export interface ListDeletedTopicsRequest {
  /** Only names that begin with this. */
  readonly prefix: string;
  /** From the previous response; empty for the first page. */
  readonly pageToken: string;
}

/** Up to 1,000 deleted topics: by name, and then the latest deletion first. */
export interface ListDeletedTopicsResponse {
  /** The topics. */
  readonly topics: readonly DeletedTopic[];
  /** Empty after the last page. */
  readonly nextPageToken: string;
}

/** A deleted topic that can be restored. */
export interface DeletedTopic {
  /** The name that it had. */
  readonly name: string;
  /** Its id, a UUID string. */
  readonly topicId: string;
  /** Its number of partitions. */
  readonly partitionCount: number;
  /** When it was deleted, in milliseconds since 1970. */
  readonly deletedAtMs: number;
  /** When it is purged, unless the cluster needs the room earlier. */
  readonly restorableUntilMs: number;
  /** The plain size of one copy on the brokers' disks at the deletion. Absent if it is unknown. */
  readonly sizeBytes?: number;
}

/** A deleted topic to restore. */
export interface UndeleteTopicRequest {
  /** The name that it had. */
  readonly name: string;
  /** Its id. Empty: the latest deletion of the name. */
  readonly topicId: string;
  /** The name that it gets. Empty: the one that it had. */
  readonly newName: string;
  /** Checks the request, and changes nothing. */
  readonly validateOnly: boolean;
}

/** The topic is back. */
export interface UndeleteTopicResponse {
  /** The topic. */
  readonly topic: TopicDescription | null;
  /** Its queues whose names other queues had taken meanwhile. Only with new_name. */
  readonly renamedQueues: readonly RenamedQueue[];
}

/** A queue that a restore has renamed. */
export interface RenamedQueue {
  /** The name that it had. */
  readonly from: string;
  /** The name that it has now. */
  readonly to: string;
}

/** Records to delete. */
export interface DeleteRecordsRequest {
  /** The partitions, 1 to 1,000. */
  readonly deletions: readonly RecordsToDelete[];
}

/** The first records of one partition. */
export interface RecordsToDelete {
  /** Which of the fields of this choice is set; absent: none. */
  readonly before?:
    | "offset"
    | "latest";
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** The records below this offset; OFFSET_OUT_OF_RANGE when it is above the end. */
  readonly offset?: number;
  /** All records that are committed. */
  readonly latest?: Latest;
}

/** The result. */
export interface DeleteRecordsResponse {
  /** One per deletion, in the same order. The offset is that of the first record that is left. */
  readonly answers: readonly OffsetAnswer[];
}

/** A topic to describe. */
export interface DescribeTopicRequest {
  /** Name of the topic. */
  readonly name: string;
}

/** The description. */
export interface DescribeTopicResponse {
  /** The topic. */
  readonly topic: TopicDescription | null;
}

/** Description of a topic in the cluster's metadata. */
export interface TopicDescription {
  /** Name of the topic. */
  readonly name: string;
  /** Id, a UUID string; empty for a topic that was only checked. */
  readonly topicId: string;
  /** True for internal topics. */
  readonly internal: boolean;
  /** Replicas per partition. */
  readonly replicationFactor: number;
  /** The partitions, by number from 0 without gaps. */
  readonly partitions: readonly PartitionDescription[];
  /** All effective configuration, by name. */
  readonly config: readonly ConfigEntry[];
  /** Whether it has a key index. */
  readonly keyIndex: KeyIndexState;
  /** Present when the key index has failed. */
  readonly misplacedKey: MisplacedKey | null;
  /** Why brokers do not compress its closed segments. Absent if they do. */
  readonly uncompressedReason?: string;
  /** True if its single replica is a default, so that it gets three when a third broker joins. */
  readonly growsWithCluster: boolean;
  /** The earlier values of its settings. Absent if none are known. */
  readonly settingHistory: SettingHistory | null;
}

/**
 * A record whose key belongs to another partition, by (murmur2(key) & 0x7fffffff) % partition count.
 */
export interface MisplacedKey {
  /** The first 100 bytes of the key, as UTF-8. */
  readonly key: string;
  /** Number of the partition that has the record. */
  readonly partition: number;
  /** Offset of the record. */
  readonly offset: number;
  /** Number of the partition that the key belongs to. */
  readonly rightPartition: number;
}

/** One partition of a described topic. */
export interface PartitionDescription {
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
  /** Present while its replicas change. */
  readonly move: PartitionMove | null;
}

/** A change of a partition's replicas that is under way. */
export interface PartitionMove {
  /** As in Repair. */
  readonly reason: string;
  /** Its brokers before the change. */
  readonly beforeIds: readonly number[];
  /** Its brokers after the change, the preferred leader first. */
  readonly afterIds: readonly number[];
}

/** Which topics to list. */
export interface ListTopicsRequest {
  /** Includes internal topics. Default false. */
  readonly includeInternal: boolean;
  /** Only names that begin with this. Default empty: all. */
  readonly prefix: string;
  /** Topics per response. 0: the default of 1,000. At most 1,000. */
  readonly pageSize: number;
  /** Continues after the last response: its next_page_token. Empty: from the beginning. */
  readonly pageToken: string;
}

/** One page of topics. */
export interface ListTopicsResponse {
  /** The topics, by name. */
  readonly topics: readonly TopicSummary[];
  /** Token of the next page; empty when this is the last. */
  readonly nextPageToken: string;
}

/** One listed topic. */
export interface TopicSummary {
  /** Name of the topic. */
  readonly name: string;
  /** Identity, a UUID string. */
  readonly topicId: string;
  /** True for internal topics. */
  readonly internal: boolean;
  /** Number of partitions. */
  readonly partitionCount: number;
  /** Replicas per partition. */
  readonly replicationFactor: number;
}

/** Which topics to measure. */
export interface DescribeTopicSizesRequest {
  /** Includes internal topics. Default false. */
  readonly includeInternal: boolean;
  /** Only names that begin with this. Default empty: all. */
  readonly prefix: string;
}

/** The sizes of topics on one broker. */
export interface DescribeTopicSizesResponse {
  /** Number of the broker that answers. */
  readonly answeringBrokerId: number;
  /** The topics by name, including those that have no replica on this broker. */
  readonly topics: readonly TopicReplicaSizes[];
  /** True unless the caller may describe every name with the prefix. */
  readonly hasHiddenTopics: boolean;
}

/** The replicas of one topic on the answering broker. */
export interface TopicReplicaSizes {
  /** Name of the topic. */
  readonly name: string;
  /** Id of the topic, a UUID string. */
  readonly topicId: string;
  /**
   * Number of replicas that all its partitions have on all brokers. If the brokers together report
   * fewer, the sum of their sizes is incomplete.
   */
  readonly clusterReplicaCount: number;
  /** Its replicas on this broker, without those whose log could not be opened. */
  readonly replicas: readonly ReplicaSize[];
}

/** The size of one replica. */
export interface ReplicaSize {
  /** Number of the partition, from 0. */
  readonly partition: number;
  /**
   * Plain size of its log in bytes, without indexes and without records that only the archive has.
   */
  readonly sizeBytes: number;
  /** Bytes that this log takes on the disk, where closed segments may be compressed. */
  readonly storedBytes: number;
  /** Plain bytes of its closed segments that wait for compression. */
  readonly compressionBacklogBytes: number;
  /** True while segments are due for compression and none can be begun. */
  readonly isCompressionPaused: boolean;
  /** The cause of that pause, such as "a segment is damaged". */
  readonly compressionPauseReason: string;
}

/** A topic to grow. */
export interface AddPartitionsRequest {
  /** Name of the topic. */
  readonly name: string;
  /**
   * The new total, not the number to add; above the current one and at most 2,000, else
   * INVALID_PARTITIONS.
   */
  readonly partitionCount: number;
  /** As in DeleteTopicRequest. */
  readonly topicId: string;
}

/** The topic with its new partitions. */
export interface AddPartitionsResponse {
  /** The topic. */
  readonly topic: TopicDescription | null;
  /** Warning for display that keys map to other partitions. Never empty. */
  readonly warning: string;
}

/** Configuration to change. */
export interface AlterTopicConfigRequest {
  /** Name of the topic. */
  readonly name: string;
  /** Entries to set; each name at most once. At most 64. */
  readonly set: readonly ConfigEntry[];
  /** Names to reset to their default; not also in `set`. At most 64. */
  readonly reset: readonly string[];
  /** As in AddPartitionsRequest. */
  readonly topicId: string;
  /**
   * What the caller last saw of the topic's own settings, with an empty value for one that it has not
   * set. STATE_CHANGED when one of them differs, unless the request changes nothing. At most 64.
   */
  readonly expectedConfig: readonly ConfigEntry[];
}

/** The topic as changed. */
export interface AlterTopicConfigResponse {
  /** The topic. */
  readonly topic: TopicDescription | null;
}

/** Asks for the cluster. */
export interface DescribeClusterRequest {
  /**
   * Milliseconds to wait for an election later than election_mark. Default 0: respond immediately.
   * At most 30,000.
   */
  readonly maxWaitMs: number;
  /** The value from the same broker's last response. With 0 the broker responds immediately. */
  readonly electionMark: number;
}

/** The cluster. */
export interface DescribeClusterResponse {
  /** Identity of the cluster, a UUID string. */
  readonly clusterId: string;
  /** Number of the broker that is the controller; absent while there is none. */
  readonly controllerId?: number;
  /** All registered brokers, by number. */
  readonly brokers: readonly BrokerDescription[];
  /** Number of topics, without internal ones. */
  readonly topicCount: number;
  /** Number of partitions, without those of internal topics. */
  readonly partitionCount: number;
  /** Number of the broker that answers. */
  readonly answeringBrokerId: number;
  /** Numbers of decommissioned brokers that have not joined again. */
  readonly removedBrokerIds: readonly number[];
  /** With max_wait_ms: a number that changes when the answering broker learns of a new leader. */
  readonly electionMark: number;
  /**
   * Machines whose loss would stop partitions or the controller, by name. Empty for a cluster on
   * one machine.
   */
  readonly machineRisks: readonly MachineRisk[];
  /**
   * Racks whose loss would stop partitions or the controller, by name. Empty for a cluster in one
   * rack.
   */
  readonly rackRisks: readonly RackRisk[];
  /**
   * True if the counts and risks cover only the topics that the caller may describe, because it may
   * describe neither the cluster nor all topics.
   */
  readonly hasHiddenTopics: boolean;
}

/** A rack that hosts at least half of the replicas of some Raft groups with three or more. */
export interface RackRisk {
  /** Name of the rack. */
  readonly rack: string;
  /** Number of those groups: the controller, and partitions that the caller may see. */
  readonly groupCount: number;
  /** Up to five of them, as "controller" or "orders/3". */
  readonly names: readonly string[];
}

/** A machine that hosts at least half of the replicas of some Raft groups with three or more. */
export interface MachineRisk {
  /** Name of the machine. */
  readonly machine: string;
  /** Number of those groups: the controller, and partitions that the caller may see. */
  readonly groupCount: number;
  /** Up to five of them, as "controller" or "orders/3". */
  readonly names: readonly string[];
}

/** One broker. */
export interface BrokerDescription {
  /** Number of the broker, 1 to 65,535. */
  readonly brokerId: number;
  /**
   * Advertised host on the listener that the caller came through; empty when it has none of that
   * name.
   */
  readonly host: string;
  /** Advertised port of that listener; 0 when it has none of that name. */
  readonly port: number;
  /** Rack; empty when not configured. */
  readonly rack: string;
  /** True when the controller has fenced the broker because its heartbeats stopped. */
  readonly fenced: boolean;
  /** Number of partitions that it leads, according to the answering broker. */
  readonly leaderCount: number;
  /** Number of replicas that it holds. */
  readonly replicaCount: number;
  /** Epoch of its registration; increases with each start of the broker. */
  readonly brokerEpoch: number;
  /** True when it is one of the controller's voters. */
  readonly controllerVoter: boolean;
  /** Until when it is drained, in milliseconds since 1970; absent when it is not. */
  readonly drainedUntilMs?: number;
  /** True while it is being decommissioned. */
  readonly leaving: boolean;
  /** True when it was replaced and has not joined with a new data directory yet. */
  readonly replaced: boolean;
  /** True when its disk has no room for more replicas. */
  readonly full: boolean;
  /** Its advertised addresses: those for clients, and "peer" for other brokers. */
  readonly listeners: readonly BrokerListener[];
  /** Its setting "machine", else the host of its peer listener. */
  readonly machine: string;
}

/** One advertised address of a broker. */
export interface BrokerListener {
  /** Name, as in the settings listeners.NAME.port. */
  readonly name: string;
  /** Host name or address. */
  readonly host: string;
  /** Port. */
  readonly port: number;
}

/** Asks one broker about itself. */
export interface DescribeBrokerRequest {
  /** Includes its settings. Default false. */
  readonly includeSettings: boolean;
}

/** The answering broker. */
export interface DescribeBrokerResponse {
  /** Number of the broker. */
  readonly brokerId: number;
  /** Size of the file system of its data directory, in bytes. */
  readonly diskTotalBytes: number;
  /** Free bytes of that file system. */
  readonly diskFreeBytes: number;
  /** Address of its web console; empty when that is off or its address is not known. */
  readonly consoleUrl: string;
  /** With include_settings: every setting. */
  readonly settings: readonly BrokerConfigEntry[];
  /** Milliseconds since the broker started. */
  readonly uptimeMs?: number;
}

/** One setting of a broker. */
export interface BrokerConfigEntry {
  /** Name, for example "raft.election.ms". */
  readonly name: string;
  /** Value as a string; empty when it is not set. */
  readonly value: string;
  /** The file, variable or flag that sets it; empty for the default. */
  readonly origin: string;
  /** What it means, for display. */
  readonly meaning: string;
  /** Kind of the origin: "default", "file", "environment" or "flag". */
  readonly source: string;
}

/** Asks one broker about the partitions that it leads. */
export interface DescribeReplicationRequest {
}

/** Progress of replicas according to one broker. */
export interface DescribeReplicationResponse {
  /** Number of the broker that answers. */
  readonly answeringBrokerId: number;
  /** Partitions that it leads, without those of internal topics. */
  readonly partitions: readonly LedPartition[];
  /** Number of replicas on this broker that stay closed because their files are damaged. */
  readonly damagedReplicaCount: number;
  /** True while its disk refuses producers. */
  readonly diskFull: boolean;
  /** Number of logs on this broker whose compaction has failed at least twice in a row. */
  readonly failingCompactionCount: number;
  /**
   * Names of the cluster's own groups that it leads and that have a replica out of sync:
   * "controller", and partitions of internal topics.
   */
  readonly underReplicatedInternal: readonly string[];
  /** Why it cannot use its object store, as a sentence; otherwise absent. */
  readonly storeTrouble?: string;
  /**
   * Messages about data that the cluster may have lost, misconfigured brokers, stalled compaction,
   * or certificates and tokens that expire. Several brokers may send the same one.
   */
  readonly warnings: readonly string[];
  /**
   * Those of the warnings that mean that data is lost or in danger, such as a damaged range without
   * a good copy. They need an operator, but do not make it unsafe to restart a broker.
   */
  readonly dangers: readonly string[];
}

/** A partition as its leader sees it. */
export interface LedPartition {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** Epoch in which the answering broker leads it. */
  readonly leaderEpoch: number;
  /** Its replicas without the leader's own. */
  readonly followers: readonly ReplicaProgress[];
  /** Index of the last committed Raft entry. */
  readonly commitIndex: number;
  /** Index of the last entry in the leader's Raft log. */
  readonly lastIndex: number;
  /** Offset of the earliest remaining record. */
  readonly logStartOffset: number;
  /** End of the committed records, without the confirmation of a quorum that ListOffsets has. */
  readonly highWatermark: number;
  /** Size of the leader's replica, in bytes. Compressed segments count with their plain size. */
  readonly sizeBytes: number;
  /** True when the topic is compacted, so that it may have fewer records than offsets. */
  readonly compacted: boolean;
  /** Present when the topic is archived. */
  readonly archive: PartitionArchive | null;
  /** Bytes that the leader's replica takes on its disk. */
  readonly storedBytes?: number;
  /** Plain bytes of the leader's closed segments that wait for compression. */
  readonly compressionBacklogBytes: number;
}

/** Progress of one replica. */
export interface ReplicaProgress {
  /** Number of the broker that holds it. */
  readonly brokerId: number;
  /** Committed batches that are not on its disk yet. */
  readonly lagBatches: number;
  /** True while it is reachable and has what was committed an election timeout ago. */
  readonly inSync: boolean;
}

/** Asks for the state of the upgrade. */
export interface DescribeUpgradeRequest {
}

/** The state of the upgrade. */
export interface DescribeUpgradeResponse {
  /** The state. */
  readonly upgrade: UpgradeDescription | null;
}

/** A change of the upgrade. */
export interface ChangeUpgradeRequest {
  /** What to do. */
  readonly action: UpgradeAction;
  /**
   * For UPGRADE_ACTION_FINISH: fenced brokers whose release does not count, because they are lost.
   */
  readonly withoutBrokerIds: readonly number[];
}

/** The upgrade after the change. */
export interface ChangeUpgradeResponse {
  /** The state. */
  readonly upgrade: UpgradeDescription | null;
}

/** What to do with the feature level. */
export type UpgradeAction =
  | "UPGRADE_ACTION_UNSPECIFIED"
  | "UPGRADE_ACTION_FINISH"
  | "UPGRADE_ACTION_HOLD"
  | "UPGRADE_ACTION_RESUME";

/** The feature level, and what the next one waits for. */
export interface UpgradeDescription {
  /** The level of the cluster. */
  readonly featureLevel: number;
  /** True when the next level begins only on command. */
  readonly held: boolean;
  /**
   * When the next level takes effect automatically, in milliseconds since 1970. Absent while it is
   * held, waits for a broker or has obstacles.
   */
  readonly risesAtMs?: number;
  /** What each broker supports, by number. */
  readonly brokers: readonly BrokerUpgrade[];
  /**
   * Controller voters that have not confirmed that every broker supports the next level. Empty once a
   * majority has, and while a broker does not support it.
   */
  readonly silentVoterIds: readonly number[];
  /** Why the next level does not begin automatically although every broker supports it. */
  readonly obstacles: readonly string[];
}

/** The feature levels of one broker. */
export interface BrokerUpgrade {
  /** Number of the broker. */
  readonly brokerId: number;
  /**
   * Highest level that its release supports; 0 while the answering broker has not heard from it.
   */
  readonly featureLevelMax: number;
  /** Lowest level that its release supports; 0 while the answering broker has not heard from it. */
  readonly featureLevelMin: number;
}

/** Asks a broker about its leaderships. */
export interface DescribeDrainRequest {
  /** Number of the broker; INVALID_REQUEST when another one receives it. */
  readonly brokerId: number;
}

/** The state of the broker. */
export interface DescribeDrainResponse {
  /** The state. */
  readonly drain: DrainDescription | null;
}

/** Drains a broker, or ends that. */
export interface ChangeDrainRequest {
  /** Number of the broker; INVALID_REQUEST when another one receives it. */
  readonly brokerId: number;
  /** How long to drain it from now on, at most 24 hours. 0 ends the drain. */
  readonly durationMs: number;
}

/** The broker after the change. */
export interface ChangeDrainResponse {
  /** The state. */
  readonly drain: DrainDescription | null;
}

/** The leaderships of a broker. */
export interface DrainDescription {
  /** Until when it is drained, in milliseconds since 1970; absent when it is not. */
  readonly untilMs?: number;
  /** Partitions that it leads, with those of internal topics. The controller counts as one. */
  readonly leaderCount: number;
  /**
   * How many of them no other broker can take over now. A successor must be up, have a replica in
   * sync, have free disk space, and not be drained itself.
   */
  readonly stuckCount: number;
  /** The first of these, at most 100: "orders/0", or "controller". */
  readonly stuck: readonly string[];
}

/** Asks who uses a topic. */
export interface ListTopicClientsRequest {
  /** Name of the topic. */
  readonly topic: string;
}

/** The clients of the topic. */
export interface ListTopicClientsResponse {
  /** One for each connection. */
  readonly clients: readonly TopicClient[];
}

/** A connected client. */
export interface TopicClient {
  /** Name that its configuration gives it; may be empty. */
  readonly clientId: string;
  /** IP address, without a port. */
  readonly address: string;
  /** Name of its software, for example "apache-kafka-java"; empty when it does not report one. */
  readonly softwareName: string;
  /** Version of its software; empty when it does not report one. */
  readonly softwareVersion: string;
}

/** Requests a producer id. */
export interface InitProducerIdRequest {
}

/** The producer id. */
export interface InitProducerIdResponse {
  /** Producer id for the headers of its batches, from 1. */
  readonly producerId: number;
  /** Producer epoch for the headers of its batches, from 0. */
  readonly producerEpoch: number;
}

/** A change of a topic to check. */
export interface ValidateTopicChangeRequest {
  /** Which of the fields of this choice is set; absent: none. */
  readonly change?:
    | "deleteTopic"
    | "addPartitions"
    | "alterTopicConfig";
  /** As in DeleteTopic. */
  readonly deleteTopic?: DeleteTopicRequest;
  /** As in AddPartitions. */
  readonly addPartitions?: AddPartitionsRequest;
  /** As in AlterTopicConfig. */
  readonly alterTopicConfig?: AlterTopicConfigRequest;
}

/** What the change would answer. */
export interface ValidateTopicChangeResponse {
  /** The topic as it would be. Absent for a deletion. */
  readonly topic: TopicDescription | null;
  /** As in AddPartitionsResponse. Empty for the other changes. */
  readonly warning: string;
  /** As in DeleteTopicResponse. Absent for the other changes. */
  readonly restorableUntilMs?: number;
}
