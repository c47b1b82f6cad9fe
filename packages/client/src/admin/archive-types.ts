import type { TopicPartition } from "../core/topic-partition.ts";
import type { AdminCallOptions } from "./admin-types.ts";

/** The state of one partition in tiered storage, as its leader sees it. */
export interface PartitionArchive {
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The first offset in the object store. */
  readonly startOffset: bigint;
  /** The offset after the last record in the object store. */
  readonly endOffset: bigint;
  /** The first offset on the leader's disk. */
  readonly localStartOffset: bigint;
  /** The size of the leader's replica on disk, in bytes. */
  readonly localBytes: number;
  /**
   * The size in the object store, in bytes. It is undefined until a new leader has listed the
   * objects.
   */
  readonly archivedBytes: number | undefined;
  /** Roughly how many committed bytes have not been uploaded yet. */
  readonly pendingBytes: number;
  /**
   * How long the oldest of those bytes has been waiting, in milliseconds, or 0 if there are none.
   * Records that a new leader finds waiting count as at least one upload interval old.
   */
  readonly pendingMs: number;
  /**
   * True if uploads are a minute later than `remote.upload.interval.ms` allows, and are not paused.
   */
  readonly isOverdue: boolean;
  /** What overdue uploads are waiting for. */
  readonly overdueReason?: string;
  /** True if uploads are paused by the topic's `remote.log.copy.disable`. */
  readonly isPaused: boolean;
  /**
   * True if all records also stay on local disk, because the topic is compacted or has a key index.
   */
  readonly isWhole: boolean;
  /** Why the leader cannot upload, delete or read objects, or undefined if there is no problem. */
  readonly trouble: string | undefined;
}

/** The object store, as one broker sees it. */
export interface BrokerStore {
  /** The id of the broker. */
  readonly brokerId: number;
  /**
   * The store's URL without credentials, or undefined if the broker has no `remote.storage.url`.
   */
  readonly url: string | undefined;
  /** True if the store's last response had this cluster's id. */
  readonly isUsable: boolean;
  /** What is wrong with the store or the cluster's backups, or undefined if there is no problem. */
  readonly trouble: string | undefined;
  /**
   * How long the store's last response took, or how long a pending one has taken, in milliseconds.
   */
  readonly answerMs: number;
  /** How long the objects of a deleted topic are kept, in milliseconds. */
  readonly deleteDelayMs: number | undefined;
  /** Set if the cluster had its store before 0.11.0, and this broker lacks `remote.storage.default`. */
  readonly needsDefault?: true;
}

/** A topic that uses tiered storage. */
export interface TopicArchive {
  /** The name of the topic. */
  readonly name: string;
  /** The number of partitions. */
  readonly partitionCount: number;
  /** The partitions whose leader responded. */
  readonly partitions: readonly PartitionArchive[];
}

/** The state of a cluster's tiered storage. */
export interface ArchiveDescription {
  /** The object store as each broker sees it. */
  readonly brokers: readonly BrokerStore[];
  /** The brokers that did not respond, with the reason. */
  readonly silentBrokers: readonly { readonly brokerId: number; readonly reason: string }[];
  /** The topics that use tiered storage. */
  readonly topics: readonly TopicArchive[];
}

/** Options of `describeArchive`. */
export interface DescribeArchiveOptions extends AdminCallOptions {
  /** The topic to describe. Default: all topics that use tiered storage. */
  readonly topic?: string;
}

/** Options of `describeTopicArchive`. */
export interface DescribeTopicArchiveOptions extends AdminCallOptions {
  /** The partitions to describe. Default: all. */
  readonly partitions?: readonly number[];
}

/** Options of `verifyArchive`. */
export interface VerifyArchiveOptions extends AdminCallOptions {
  /** Also downloads every object and verifies its checksums. Default: false. */
  readonly deep?: boolean;
  /** Called after each step. `fraction` is the share of the topic that is checked, from 0 to 1. */
  readonly onProgress?: (progress: VerifiedAmount & { readonly fraction: number }) => void;
}

/** How much a verification has checked. */
export interface VerifiedAmount {
  /** The number of objects. */
  readonly objectCount: number;
  /** The total size of the objects, in bytes. */
  readonly sizeBytes: number;
}

/** An object that is missing or damaged. */
export interface ArchiveFault extends TopicPartition {
  /**
   * The object's name, relative to the store's URL. For a missing object, only the start of the
   * name is known.
   */
  readonly object: string;
  /** True if the object is missing, and false if it is damaged. */
  readonly isMissing: boolean;
  /** True if the object holds no records, but tells a restore where the partition starts. */
  readonly isMark: boolean;
  /** The first offset that cannot be read from the store. */
  readonly fromOffset: bigint;
  /** The offset after the last one that cannot be read from the store. */
  readonly endOffset: bigint;
  /** A description of the problem. */
  readonly message: string;
}

/** The result of verifying one topic in tiered storage. */
export interface ArchiveVerification extends VerifiedAmount {
  /** The name of the topic. */
  readonly topic: string;
  /** True if every partition was checked completely and no fault was found. */
  readonly isIntact: boolean;
  /** The missing and damaged objects. */
  readonly faults: readonly ArchiveFault[];
  /** The partitions that could not be checked because the leader or the store did not respond. */
  readonly unchecked: readonly { readonly partition: number; readonly reason: string }[];
}

/** What is left of a partition when its object store is lost. */
export interface ReplacedPartition extends TopicPartition {
  /** The partition's first offset before the replacement. */
  readonly startOffset: bigint;
  /** The first offset that a replica has on its disk. The records below it are gone. */
  readonly firstKeptOffset: bigint;
  /** The offset after the partition's last record. */
  readonly endOffset: bigint;
}

/** The result of replacing a lost object store. */
export interface ArchiveReplacement {
  /** The URL of the store that the brokers are configured with, without credentials. */
  readonly url: string;
  /** False if that store already is the cluster's own. Nothing is changed then. */
  readonly isNeeded: boolean;
  /**
   * The partitions of all topics with a backup, or none if no replacement is needed. A deleted
   * topic that can still be restored is named as in `orders(deleted)`.
   */
  readonly partitions: readonly ReplacedPartition[];
}
