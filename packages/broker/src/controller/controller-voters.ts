import type { BrokerId } from "@stratalog/base";
import { brokersOf, type MetadataImage, placedReplicas } from "@stratalog/metadata";

/** The brokers that may vote on the controller now; the founders until there is metadata. */
export function controllerVoters(
  image: MetadataImage,
  founders: readonly BrokerId[],
): readonly BrokerId[] {
  const placed = placedReplicas(image.controller);
  return placed.length === 0 ? founders : [...new Set(brokersOf(placed))];
}
