import type { BrokerId, DirectoryId, ReplicaIdentity } from "@stratalog/base";
import type { BrokerRegistration, BrokerState, MetadataImage } from "./image.ts";

/** The state of a broker id. An id whose state never changed has no entry, and gets the default. */
export function brokerStateOf(image: MetadataImage, brokerId: BrokerId): BrokerState {
  const state = image.brokerStates.get(brokerId);
  return state ?? { brokerId, status: "in", firstEpoch: 0, retiredDirectories: [], isFull: false };
}

/** The registered brokers that are not being decommissioned, fenced or not, sorted by id. */
export function stayingBrokers(image: MetadataImage): readonly BrokerRegistration[] {
  return [...image.brokers.values()]
    .filter(({ brokerId }) => brokerStateOf(image, brokerId).status === "in")
    .toSorted((a, b) => a.brokerId - b.brokerId);
}

/**
 * Number of `stayingBrokers`, plus the controller's voters that have not registered yet, as in a
 * cluster that has just formed.
 */
export function expectedBrokerCount(image: MetadataImage): number {
  const missing = image.controller.replicas.filter(({ brokerId }) => !image.brokers.has(brokerId));
  return stayingBrokers(image).length + missing.length;
}

/** Whether a replica was in a data directory that has been replaced. It never runs again. */
export function isRetiredReplica(image: MetadataImage, replica: ReplicaIdentity): boolean {
  return replica.replicaEpoch < (image.brokerStates.get(replica.brokerId)?.firstEpoch ?? 0);
}

/** Whether a broker was replaced and has not registered with a new data directory yet. */
export function awaitsDirectory(image: MetadataImage, broker: BrokerId): boolean {
  const known = image.brokers.get(broker)?.directoryId;
  return known !== undefined && brokerStateOf(image, broker).retiredDirectories.includes(known);
}

/**
 * Why a data directory cannot take part under a broker id; undefined when it can. With another
 * directory a known broker would forget its votes and could vote twice in the same term.
 */
export function refuseDirectory(
  image: MetadataImage,
  broker: BrokerId,
  directory: DirectoryId,
): string | undefined {
  const { status, mayReturn, retiredDirectories } = brokerStateOf(image, broker);
  if (status === "removed" && mayReturn !== true) {
    return (
      `broker ${broker} was decommissioned; start this machine with an empty data directory and ` +
      "a node.id that was never used"
    );
  }
  if (retiredDirectories.includes(directory)) {
    if (status === "removed") {
      return `broker ${broker} was decommissioned; it can join again with an empty data directory`;
    }
    return (
      `data directory ${directory} of broker ${broker} was replaced and cannot rejoin the ` +
      "cluster; start the broker with its new directory, or with an empty one"
    );
  }
  const known = image.brokers.get(broker)?.directoryId;
  if (known === undefined || known === directory || awaitsDirectory(image, broker)) {
    return undefined;
  }
  return (
    `broker ${broker} is registered with data directory ${known}, not ${directory}; start it with ` +
    `its own data directory, or run \`strata cluster replace ${broker}\` if that is gone for good`
  );
}
