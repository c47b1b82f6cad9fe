import {
  type BrokerId,
  groupNumber,
  type PartitionNumber,
  type ReplicaEpoch,
} from "@stratalog/base";
import type { MetadataImage, PartitionImage } from "../image.ts";

/**
 * Builds the metadata of new partitions, numbered from `firstPartition`. Each gets a new Raft
 * group, and all replicas get the same new epoch. `image.nextGroup` and `image.nextEpoch` rise only
 * when the record with these partitions is replayed.
 */
export function partitionImages(request: {
  readonly image: MetadataImage;
  /** For each new partition, the brokers of its replicas. */
  readonly placed: readonly (readonly BrokerId[])[];
  readonly firstPartition: number;
  /** A client named these brokers, so balancing must leave the replicas there. */
  readonly isPinned: boolean;
}): readonly PartitionImage[] {
  const { image, placed, firstPartition, isPinned } = request;
  // The counter is a checked number below 2^32, and the record's reader checks it again.
  const replicaEpoch = image.nextEpoch as ReplicaEpoch;
  return placed.map((brokers, index) => ({
    partition: (firstPartition + index) as PartitionNumber,
    group: groupNumber(image.nextGroup + index),
    replicas: brokers.map((brokerId) => ({ brokerId, replicaEpoch })),
    ...(isPinned && { isPinned }),
  }));
}
