import { accept, refuse, shape, type Shaped } from "@stratalog/base";
import { brokerIdShape, clusterIdShape } from "../fields.ts";
import type { MetadataImage } from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import type { CommandResult } from "./command-result.ts";

/** Writes the result of the cluster's formation as the first record of the log. */
export const formClusterShape = shape.object({
  clusterId: clusterIdShape,
  /** The initial voters of the controller's group. */
  voters: shape.list(brokerIdShape),
  /** The feature level to begin at; absent: the first one. */
  featureLevel: shape.optional(shape.integer(1)),
});
export type FormCluster = Shaped<typeof formClusterShape>;

/** Repeating the command with the same id changes nothing. */
export function handleFormCluster(
  image: MetadataImage,
  command: FormCluster,
): CommandResult<{ readonly clusterId: string }> {
  const { clusterId, voters, featureLevel: level = image.featureLevel } = command;
  if (image.clusterId === clusterId) return accept([], { clusterId });
  if (image.clusterId !== undefined) {
    return refuse("CLUSTER_ID_MISMATCH", `this cluster is ${image.clusterId}, not ${clusterId}`);
  }
  const records: MetadataRecord[] = [{ type: "cluster-formed", clusterId, voters }];
  // The level comes first, so that no image shows the formed cluster at a lower level.
  if (level > image.featureLevel) records.unshift({ type: "feature-level-raised", level });
  return accept(records, { clusterId });
}
