import type { MetadataImage } from "@stratalog/metadata";

/** A partition by the name of its topic. */
interface PartitionName {
  readonly topic: string;
  readonly partition: number;
}

const indexes = new WeakMap<MetadataImage["topics"], ReadonlyMap<number, PartitionName>>();

/** The partition that a Raft group is; undefined if the image has none. */
export function partitionOfGroup(image: MetadataImage, group: number): PartitionName | undefined {
  const index = indexes.getOrInsertComputed(
    image.topics,
    () =>
      new Map(
        [...image.topics.values()].flatMap(({ name: topic, partitions }) =>
          partitions.map(({ group: number, partition }) => [number, { topic, partition }]),
        ),
      ),
  );
  return index.get(group);
}

/**
 * Whether a Raft group's topic is gone for good. Finishing without any other participant would tear
 * the transaction: a deleted topic may be restored, and an image may be behind the group's number.
 */
export function isDeleted(image: MetadataImage, group: number): boolean {
  if (group >= image.nextGroup || partitionOfGroup(image, group) !== undefined) return false;
  return ![...image.deletedTopics.values()].some(({ partitions }) =>
    partitions.some((partition) => partition.group === group),
  );
}
