import type { BrokerId, GroupNumber } from "@stratalog/base";
import type { PartitionKeys } from "@stratalog/key-index";
import type { ArchiveChecks, PartitionService, PartitionStatus } from "@stratalog/partition";
import type { PartitionQueues } from "@stratalog/queues";

/**
 * Location of a partition.
 * local: this broker has a replica, which refuses requests with a hint when it does not lead.
 * elsewhere: other brokers have it, or this one has not opened it yet; `leader` is the last known
 * one.
 */
export type ReplicaPlace =
  | {
      readonly kind: "local";
      readonly replica: PartitionService;
      readonly queues?: PartitionQueues | undefined;
      readonly keys?: PartitionKeys | undefined;
      readonly archive?: ArchiveChecks | undefined;
    }
  | {
      readonly kind: "elsewhere";
      readonly leader: BrokerId | undefined;
      readonly leaderEpoch: number | undefined;
    }
  | { readonly kind: "unknown" };

/** A partition that this broker leads, and the progress of its followers. */
export interface LedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly term: number;
  readonly commitIndex: number;
  readonly lastIndex: number;
  readonly followers: readonly FollowerProgress[];
}

/** Progress of a follower as its leader knows it. */
export interface FollowerProgress {
  readonly brokerId: BrokerId;
  /** Committed entries not known to be durable there. */
  readonly lagEntries: number;
  /** Whether it runs, is connected, and has what was committed an election timeout ago. */
  readonly isInSync: boolean;
}

export type LogSizes = Pick<
  PartitionStatus,
  "sizeBytes" | "storedBytes" | "compressionBacklogBytes"
>;

interface MeasuredLog extends LogSizes {
  /** Why none of the segments that are due for compression can be begun, if none can. */
  readonly compressionPause?: "disk-full" | "damaged" | "failed" | undefined;
}

/** Finds partitions for services; never throws. Missing topics are `unknown`. */
export interface ReplicaLookup {
  lookup(topic: string, partition: number): ReplicaPlace;
  /** Partitions that this broker leads, without internal topics. */
  ledPartitions(): readonly LedPartition[];
  /** Measures a group's log on this broker. Undefined if there is none, or it could not be opened. */
  sizesOf(group: GroupNumber): MeasuredLog | undefined;
  /** Replicas that stay closed on this broker because their files are damaged. */
  readonly damagedCount: number;
}
