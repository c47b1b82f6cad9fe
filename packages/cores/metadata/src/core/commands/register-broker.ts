import { accept, FIRST_FEATURE_LEVELS, refuse, shape, type Shaped } from "@stratalog/base";
import { brokerStateOf, refuseDirectory } from "../broker-state.ts";
import {
  brokerIdShape,
  clusterIdShape,
  directoryIdShape,
  endpointShape,
  listenerShape,
  uuidShape,
} from "../fields.ts";
import { refuseBuild } from "../feature-level.ts";
import type { MetadataImage } from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import type { CommandResult } from "./command-result.ts";

/** The registration that a broker sends at each start. */
export const registerBrokerShape = shape.object({
  clusterId: clusterIdShape,
  brokerId: brokerIdShape,
  directoryId: directoryIdShape,
  incarnation: uuidShape,
  rack: shape.optional(shape.text),
  machine: shape.optional(shape.text),
  clientListeners: shape.list(listenerShape),
  peerAddress: endpointShape,
  /** Feature levels that the broker's build supports. Not stored. */
  featureLevels: shape.optional(shape.object({ min: shape.integer(1), max: shape.integer(1) })),
});
export type RegisterBroker = Shaped<typeof registerBrokerShape>;

/** Maximum number of brokers per cluster. */
export const BROKERS_MAX = 1_000;

/**
 * Registers a broker. It stays fenced until a heartbeat shows that it has caught up with the
 * metadata.
 */
export function handleRegisterBroker(
  image: MetadataImage,
  command: RegisterBroker,
): CommandResult<{ readonly brokerEpoch: number }> {
  const { clusterId, featureLevels = FIRST_FEATURE_LEVELS, ...fields } = command;
  if (image.clusterId === undefined) {
    return refuse("CLUSTER_NOT_FORMED", "the cluster's id is not written yet; try again");
  }
  if (image.clusterId !== clusterId) {
    return refuse(
      "CLUSTER_ID_MISMATCH",
      `broker ${command.brokerId} belongs to cluster ${clusterId}; ` +
        `this is cluster ${image.clusterId}`,
    );
  }
  const buildProblem = refuseBuild(command.brokerId, featureLevels, image.featureLevel);
  if (buildProblem !== undefined) return refuse("UNSUPPORTED_VERSION", buildProblem);
  const stranger = refuseDirectory(image, command.brokerId, command.directoryId);
  if (stranger !== undefined) return refuse("INVALID_CONFIG", stranger);
  const known = image.brokers.get(command.brokerId);
  // The incarnation differs at each start, so the same one means a repeated request.
  if (known?.incarnation === command.incarnation) {
    return accept([], { brokerEpoch: known.brokerEpoch });
  }
  if (known === undefined && image.brokers.size >= BROKERS_MAX) {
    return refuse("INVALID_REQUEST", `a cluster has at most ${BROKERS_MAX} brokers`);
  }
  const brokerEpoch = image.nextEpoch;
  const record = { type: "broker-registered", ...fields, brokerEpoch, isFenced: true } as const;
  return accept([...returnRecords(image, command), record], { brokerEpoch });
}

/** Makes a removed id a member again. Its earlier directories and replicas stay retired. */
function returnRecords(image: MetadataImage, { brokerId }: RegisterBroker): MetadataRecord[] {
  const { mayReturn, ...state } = brokerStateOf(image, brokerId);
  if (mayReturn !== true) return [];
  return [{ type: "broker-state-changed", ...state, status: "in", isFull: false }];
}
