import type { BrokerId } from "@stratalog/base";
import { brokersOf, type MetadataImage } from "@stratalog/metadata";

/** Brokers that fetch the metadata from one broker, while all are up. */
const CHILDREN_MAX = 3;

/**
 * The broker from which one that does not vote fetches the metadata. The brokers form a tree below
 * each voter, in the order of their ids: the traffic of a voter that fed them all would grow with
 * brokers times partitions. A parent that is down is skipped for its own parent.
 *
 * Undefined for a voter, for a broker that is not registered, and when no ancestor is up.
 */
export function feedParent(
  image: MetadataImage,
  self: BrokerId,
  peersUp: readonly BrokerId[],
): BrokerId | undefined {
  const voters = brokersOf(image.controller.replicas);
  const others = [...image.brokers.keys()].filter((id) => !voters.includes(id));
  const order = [...voters, ...others.toSorted((a, b) => a - b)];
  let position = order.indexOf(self);
  while (voters.length > 0 && position >= voters.length) {
    position = Math.floor((position - voters.length) / CHILDREN_MAX);
    const parent = order[position];
    if (parent !== undefined && peersUp.includes(parent)) return parent;
  }
  return undefined;
}
