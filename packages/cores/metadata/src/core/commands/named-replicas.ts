import { type BrokerId, type Refusal, refuse, shape } from "@stratalog/base";
import { brokerStateOf } from "../broker-state.ts";
import type { MetadataImage } from "../image.ts";

/** The brokers that a client names for each new partition, the preferred leader first. */
export const placementShape = shape.list(shape.list(shape.integer()));

/** The brokers of each new partition as the client named them, or why they cannot be taken. */
export function namedReplicas(
  image: MetadataImage,
  placement: readonly (readonly number[])[],
  wanted: {
    readonly firstPartition: number;
    readonly partitionCount: number;
    readonly replicationFactor: number;
  },
): readonly (readonly BrokerId[])[] | Refusal {
  if (placement.length !== wanted.partitionCount) {
    return refuse(
      "INVALID_REPLICA_ASSIGNMENT",
      `${wanted.partitionCount} partitions are new, and replicas are named for ${placement.length}`,
    );
  }
  // An id that is no broker's is in no map of the image, and is refused.
  const placed = placement as readonly (readonly BrokerId[])[];
  for (const [index, brokers] of placed.entries()) {
    const wrong = checkBrokers(image, brokers, wanted.replicationFactor);
    if (wrong === undefined) continue;
    const partition = wanted.firstPartition + index;
    return refuse("INVALID_REPLICA_ASSIGNMENT", `partition ${partition} ${wrong}`, { partition });
  }
  return placed;
}

function checkBrokers(
  image: MetadataImage,
  brokers: readonly BrokerId[],
  replicationFactor: number,
): string | undefined {
  if (brokers.length === 0) return "names no broker";
  for (const [index, id] of brokers.entries()) {
    if (!image.brokers.has(id)) return `names broker ${id}, which is not in the cluster`;
    if (brokerStateOf(image, id).status !== "in") return `names broker ${id}, which is leaving`;
    if (brokers.indexOf(id) < index) return `names broker ${id} twice`;
  }
  if (brokers.length !== replicationFactor) {
    return `names ${brokers.length} brokers, and the topic's replication factor is ${replicationFactor}`;
  }
  const isAnyUp = brokers.some((id) => image.brokers.get(id)?.isFenced === false);
  return isAnyUp ? undefined : "names only brokers that are down";
}
