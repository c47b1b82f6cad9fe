import { toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import type { Cluster } from "../cluster.ts";
import { listOffsets } from "../list-offsets.ts";
import type { AdminCallOptions } from "./admin-types.ts";

/** How far the leader's replica of a partition is compacted. */
export interface PartitionCompaction {
  readonly partition: number;
  /** Below this offset each key occurs once. */
  readonly cleanOffset: bigint;
  readonly sizeBytes: number;
  /** Bytes from `cleanOffset` on, which wait for compaction. */
  readonly dirtyBytes: number;
  /** Bytes that compaction has removed so far. */
  readonly removedBytes: number;
  /** From 0 to 100 while a compaction runs. */
  readonly progressPercent: number | undefined;
  /** End of the last compaction, in milliseconds since 1970. */
  readonly lastCleanedMs: number | undefined;
}

/** Options of `describeCompaction`. */
export interface DescribeCompactionOptions extends AdminCallOptions {
  /** Default: all. */
  readonly partitions?: readonly number[];
}

/** Asks the leaders of a topic's partitions. */
export async function describeCompaction(
  cluster: Cluster,
  topic: string,
  { partitions, signal }: DescribeCompactionOptions,
): Promise<readonly PartitionCompaction[]> {
  const numbers = partitions ?? [...(await cluster.topic(topic, signal)).leaders.keys()];
  const questions = numbers.map((partition) => ({ topic, partition, at: "earliest" as const }));
  return (await listOffsets(cluster, questions, signal)).flatMap(({ partition, compaction }) => {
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
