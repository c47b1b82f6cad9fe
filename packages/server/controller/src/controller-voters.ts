import type { BrokerId } from "@stratalog/base";
import { brokersOf, type MetadataImage, placedReplicas } from "@stratalog/metadata";

/**
 * The brokers that the metadata gives a replica of the controller. Until it names any, these are
 * the `founders`: the brokers that formed the cluster.
 */
export function controllerVoters(
  image: MetadataImage,
  founders: readonly BrokerId[],
): readonly BrokerId[] {
  const placed = placedReplicas(image.controller);
  return placed.length === 0 ? founders : [...new Set(brokersOf(placed))];
}
