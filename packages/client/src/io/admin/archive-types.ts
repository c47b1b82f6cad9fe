import type { TopicPartition } from "../../core/topic-partition.ts";
import type { AdminCallOptions } from "./admin-types.ts";

/** How far a partition is in the object store, as its leader sees it. */
export interface PartitionArchive {
  readonly partition: number;
  /** The records from here to `endOffset` are in the store. */
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  /** The first offset on the leader's disk. */
  readonly localStartOffset: bigint;
  /** Size of the leader's replica. */
  readonly localBytes: number;
  /** Undefined until a new leader has listed its objects. */
  readonly archivedBytes: number | undefined;
  /** About so many committed bytes are not in the store yet. */
  readonly pendingBytes: number;
  /** For how long the oldest of them has waited; 0 without any. */
  readonly pendingMs: number;
  /** That is a minute more than `remote.upload.interval.ms` allows, and uploads are not paused. */
  readonly isOverdue: boolean;
  /** The topic has `remote.log.copy.disable`. */
  readonly isPaused: boolean;
  /** The disks keep all records too: the topic is compacted or indexed. */
  readonly isWhole: boolean;
  /** Why the leader cannot upload, delete or read, as a sentence. */
  readonly trouble: string | undefined;
}

/** The object store, as one broker sees it. */
export interface BrokerStore {
  readonly brokerId: number;
  /** Without keys. Undefined when the broker has no `remote.storage.url`. */
  readonly url: string | undefined;
  /** The store has last answered with this cluster's id. */
  readonly isUsable: boolean;
  /** What is wrong with the store or with the cluster's backups, as a sentence. */
  readonly trouble: string | undefined;
  /** How long the store took for its last answer, or has taken for an open one. */
  readonly answerMs: number;
  /** For how long the objects of a deleted topic stay. */
  readonly deleteDelayMs: number | undefined;
}

/** A topic with `remote.storage.enable`. */
export interface TopicArchive {
  readonly name: string;
  readonly partitionCount: number;
  /** Those whose leader has answered. */
  readonly partitions: readonly PartitionArchive[];
}

/** The archive of a cluster. */
export interface ArchiveDescription {
  readonly brokers: readonly BrokerStore[];
  /** Brokers that gave no answer, with the reason. */
  readonly silentBrokers: readonly { readonly brokerId: number; readonly reason: string }[];
  readonly topics: readonly TopicArchive[];
}

/** Options of `describeArchive`. */
export interface DescribeArchiveOptions extends AdminCallOptions {
  /** Default: all archived topics. */
  readonly topic?: string;
}

/** Options of `describeTopicArchive`. */
export interface DescribeTopicArchiveOptions extends AdminCallOptions {
  /** Default: all. */
  readonly partitions?: readonly number[];
}

/** Options of `verifyArchive`. */
export interface VerifyArchiveOptions extends AdminCallOptions {
  /** The brokers also download every object, and compare its checksums. Default false. */
  readonly deep?: boolean;
  /** Called after each step. `fraction` is the share of the topic that is checked, from 0 to 1. */
  readonly onProgress?: (progress: VerifiedAmount & { readonly fraction: number }) => void;
}

/** The objects that a check has found. */
export interface VerifiedAmount {
  readonly objectCount: number;
  readonly sizeBytes: number;
}

/** An object that is missing or damaged. */
export interface ArchiveFault extends TopicPartition {
  /** Its name below the store's URL. Of a missing one, what is known of the name's beginning. */
  readonly object: string;
  /** Otherwise it is damaged. */
  readonly isMissing: boolean;
  /** The mark has no records. It tells a restore where the partition begins. */
  readonly isMark: boolean;
  /** The records from here to `endOffset` cannot be read from the store. */
  readonly fromOffset: bigint;
  readonly endOffset: bigint;
  readonly message: string;
}

/** The result of a check of one topic. */
export interface ArchiveVerification extends VerifiedAmount {
  readonly topic: string;
  /** Every partition was checked to its end, and has no fault. */
  readonly isIntact: boolean;
  readonly faults: readonly ArchiveFault[];
  /** Partitions whose leader or store did not answer. */
  readonly unchecked: readonly { readonly partition: number; readonly reason: string }[];
}
