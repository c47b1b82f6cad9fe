import type { GroupNumber } from "@stratalog/base";
import type { PartitionKeys } from "@stratalog/key-index";
import type { GroupDescriptor, RecoveredGroup } from "@stratalog/log-store";
import type { PartitionImage, TopicImage } from "@stratalog/metadata";
import type {
  ArchiveChecks,
  ArchivedErasures,
  LeasedReplica,
  PartitionService,
  ReplicaLog,
} from "@stratalog/partition";
import type { PartitionQueues, QueueBackup, ScheduleReports } from "@stratalog/queues";
import type { GroupListener, RaftGroup } from "@stratalog/raft-host";
import type { LogSizes } from "@stratalog/services";
import type { TransactionStatus } from "@stratalog/transactions";
import type { WantedReplica } from "./replica-plan.ts";

// Ports for hosting a replica, implemented by LogStore of log-store and RaftHost of raft-host.

/** A replica's log, created or recovered. */
export interface HostedLog extends ReplicaLog {
  /** Drops entries at or below the index: a snapshot contains their effect. */
  dropPrefix(index: number): void;
  /** Size and age at which the next segment begins, from the topic's configuration. */
  segmentBytes: number;
  segmentMs: number | undefined;
  smallSegmentMs?: number;
  compressionDelayMs?: number | undefined;
}

export interface LogHost {
  groups(): readonly RecoveredGroup[];
  /** Undefined unless the group's log is open. */
  group(group: GroupNumber): LogSizes | undefined;
  /** Resolves when the group is durable. Does nothing when it exists. */
  createGroup(descriptor: GroupDescriptor): Promise<HostedLog>;
  /** With `setAside` the files are renamed, and deleted later; with `keep`, only by an operator. */
  dropGroup(
    group: GroupNumber,
    options?: { readonly setAside: boolean; readonly keep: boolean },
  ): Promise<void>;
}

/**
 * What applies a Raft group's entries on this broker: a partition or a state machine. After it is
 * opened, the group is created with its `listener` and then passed to `attach`.
 */
export interface HostedReplica {
  readonly listener: GroupListener;
  /** The group delivers committed frames after this index. */
  readonly appliedIndex: number;
  /** Operations for clients; absent for replicas of a state machine. */
  readonly service?: PartitionService;
  readonly leased?: LeasedReplica;
  readonly queues?: PartitionQueues;
  readonly queueBackup?: Pick<QueueBackup, "save" | "release">;
  readonly schedules?: ScheduleReports;
  readonly keys?: PartitionKeys;
  readonly archive?: ArchiveChecks & ArchivedErasures;
  attach(group: RaftGroup): void;
  /** Applies a changed configuration of the topic. */
  updateTopic?(topic: TopicImage): void;
  /** Lets a transaction that its coordinator has announced write without a query. */
  admitTransaction?(producerId: number, opened: TransactionStatus): void;
  /** Ends what the coordinator of a transactional producer has decided. Only a leader can. */
  endTransaction?(producerId: number, decided?: TransactionStatus): Promise<void>;
  /** Does periodic work, such as retention. Called about once a second. */
  maintain?(mayExpire?: boolean): void;
  /** Whether retention pauses, because the migration must not delete records. */
  keepsOverdueRecords?(): boolean;
  /** The records below it are deleted or archived, so no replica's disk must keep them. */
  droppableOffset?(): number;
  /** Drops records below the `droppableOffset` of a leader. */
  forgetBelow?(offset: number): void;
  /**
   * The encoded state for a new replica whose copied log ends at `end`; undefined until this
   * replica has applied `end.index`.
   */
  snapshotAt?(end: { readonly index: number; readonly nextOffset: number }): Uint8Array | undefined;
  /** Stores the state, so that no restart reads the entries that are applied by now. */
  saveSnapshot?(): Promise<boolean>;
  /** Whether the topic is compacted now. */
  isCompacted?(): boolean;
  close(reason: "stop" | "deleted"): Promise<void>;
}

/** Opens replicas of one kind of topic. */
export type ReplicaOpener = (place: {
  readonly topic: TopicImage;
  readonly partition: PartitionImage;
  readonly log: HostedLog;
}) => Promise<HostedReplica>;

/** A replica that runs on this broker. */
export interface RunningReplica {
  /** The replica's topic, partition and identity, from the metadata. */
  readonly wanted: WantedReplica;
  readonly replica: HostedReplica;
  readonly group: RaftGroup;
}
