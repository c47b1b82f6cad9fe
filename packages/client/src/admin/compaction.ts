import { toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listTopicOffsets } from "./all-partitions.ts";
import type { AdminCallOptions } from "./admin-types.ts";

/** How far the leader's replica of a partition is compacted. */
export interface PartitionCompaction {
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** Below this offset, each key occurs only once. */
  readonly cleanOffset: bigint;
  /** The size of the replica, in bytes. */
  readonly sizeBytes: number;
  /** The bytes from `cleanOffset` on, which have not been compacted yet. */
  readonly dirtyBytes: number;
  /** How many bytes compaction has removed so far. */
  readonly removedBytes: number;
  /** The progress of a running compaction from 0 to 100, or undefined if none is running. */
  readonly progressPercent: number | undefined;
  /** When the last compaction finished, in milliseconds since 1970. */
  readonly lastCleanedMs: number | undefined;
}

/** Options of `describeCompaction`. */
export interface DescribeCompactionOptions extends AdminCallOptions {
  /** The partitions to describe. Default: all. */
  readonly partitions?: readonly number[];
}

/** Asks the leaders of a topic's partitions. */
export async function describeCompaction(
  cluster: Cluster,
  topic: string,
  { partitions, signal }: DescribeCompactionOptions,
): Promise<readonly PartitionCompaction[]> {
  const found = await listTopicOffsets(cluster, { topic, at: "earliest", partitions }, signal);
  return found.flatMap(({ partition, compaction }) => {
    if (compaction === null) return [];
    return publicResult({
      partition,
      cleanOffset: toPublicOffset(compaction.cleanOffset),
      sizeBytes: compaction.sizeBytes,
      dirtyBytes: compaction.dirtyBytes,
      removedBytes: compaction.removedBytes,
      progressPercent: compaction.progressPercent,
      lastCleanedMs: compaction.lastCleanedMs,
    });
  });
}
