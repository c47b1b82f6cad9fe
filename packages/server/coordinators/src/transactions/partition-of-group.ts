import type { MetadataImage } from "@stratalog/metadata";

/** A partition by the name of its topic. */
interface PartitionName {
  readonly topic: string;
  readonly partition: number;
}

const indexes = new WeakMap<MetadataImage["topics"], ReadonlyMap<number, PartitionName>>();

/** The partition that a Raft group is; undefined if the image has none. */
export function partitionOfGroup(image: MetadataImage, group: number): PartitionName | undefined {
  let index = indexes.get(image.topics);
  if (index === undefined) {
    index = new Map(
      [...image.topics.values()].flatMap(({ name: topic, partitions }) =>
        partitions.map(({ group: number, partition }) => [number, { topic, partition }]),
      ),
    );
    indexes.set(image.topics, index);
  }
  return index.get(group);
}

/**
 * Whether a Raft group's topic was deleted. An image that has not come to the group's number yet is
 * behind, and finishing without that participant would tear the transaction.
 */
export function isDeleted(image: MetadataImage, group: number): boolean {
  return group < image.nextGroup && partitionOfGroup(image, group) === undefined;
}
