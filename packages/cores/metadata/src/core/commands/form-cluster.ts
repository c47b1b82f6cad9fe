import { ACCESS_MODES, verifierShape } from "@stratalog/access";
import { accept, refuse, shape, type Shaped } from "@stratalog/base";
import { STORED_LEVEL } from "../feature-level.ts";
import { brokerIdShape, clusterIdShape } from "../fields.ts";
import type { MetadataImage } from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import { handleChangeAccess } from "./change-access.ts";
import type { CommandResult, ControllerContext } from "./command-result.ts";

/** Writes the result of the cluster's formation as the first record of the log. */
export const formClusterShape = shape.object({
  clusterId: clusterIdShape,
  /** The initial voters of the controller's group. */
  voters: shape.list(brokerIdShape),
  /** The feature level to begin at; absent: the first one. */
  featureLevel: shape.optional(shape.integer(1)),
  /** The first administrator and the mode. */
  administrator: shape.optional(
    shape.object({
      name: shape.text,
      verifiers: shape.list(verifierShape),
      mode: shape.oneOf(ACCESS_MODES),
    }),
  ),
});
export type FormCluster = Shaped<typeof formClusterShape>;

/** Repeating the command with the same id changes nothing. */
export function handleFormCluster(
  image: MetadataImage,
  command: FormCluster,
  context: ControllerContext,
): CommandResult<{ readonly clusterId: string }> {
  const { clusterId, voters, featureLevel: level = image.featureLevel } = command;
  if (image.clusterId === clusterId) return accept([], { clusterId });
  if (image.clusterId !== undefined) {
    return refuse("CLUSTER_ID_MISMATCH", `this cluster is ${image.clusterId}, not ${clusterId}`);
  }
  const mark = level >= STORED_LEVEL.relay && { formedAtLevel: level };
  const records: MetadataRecord[] = [{ type: "cluster-formed", clusterId, voters, ...mark }];
  // Access and level come first, so that no image shows the formed cluster without them.
  if (command.administrator !== undefined) {
    const change = { ...command.administrator, type: "init" } as const;
    const decision = handleChangeAccess({ ...image, featureLevel: level }, { change }, context);
    if (!decision.ok) return decision;
    records.unshift(...decision.records);
  }
  if (level > image.featureLevel) records.unshift({ type: "feature-level-raised", level });
  return accept(records, { clusterId });
}
