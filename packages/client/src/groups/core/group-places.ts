import { type GroupPlace, groupPlaceOf } from "@stratalog/base";
import { partitionName, type TopicPartition, ungroup } from "../../core/topic-partition.ts";

/** What a group's description says about its progress. */
interface DescribedProgress {
  readonly offsets: readonly (TopicPartition & { offset: number; metadata: string })[];
  readonly fromFirst: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

/**
 * Tells where a group goes on in a partition, which is what its lag and its resets count from. That
 * is undefined where only the options of its next consumer decide.
 */
export function groupPlaces({
  offsets,
  fromFirst,
}: DescribedProgress): (partition: TopicPartition) => GroupPlace | undefined {
  const places = new Map(offsets.map((each) => [partitionName(each), groupPlaceOf(each)]));
  for (const each of ungroup(fromFirst)) places.set(partitionName(each), "first");
  return (partition) => places.get(partitionName(partition));
}
