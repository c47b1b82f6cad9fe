import type { BrokerId } from "@stratalog/base";
import {
  allGroups,
  brokerStateOf,
  type ControllerCommand,
  isRetiredReplica,
  type MetadataImage,
  type PlacedGroup,
  purgeCommand,
  replicaOn,
  restorableTopics,
  stayingBrokers,
  withResults,
} from "@stratalog/metadata";
import type { BrokerReport } from "./broker-report.ts";
import type { ClusterDisks } from "./cluster-disks.ts";

/** Replication factor of `growsWithCluster` topics once the cluster has this many brokers. */
const GROWN_FACTOR = 3;
/** Most topics whose replication factor is raised in one call. */
const TOPICS_MAX = 100;

/**
 * The controller's routine commands besides moves of replicas. They remove a decommissioned broker
 * once it is empty, mark full and heavy disks, and raise replication factors in a cluster that has
 * grown.
 */
export function upkeepCommands(
  image: MetadataImage,
  reports: ReadonlyMap<BrokerId, BrokerReport>,
  disks: ClusterDisks,
): readonly ControllerCommand[] {
  const ofBrokers = [...image.brokers.keys()].flatMap(
    (id) => brokerCommand(image, id, reports.get(id), disks) ?? [],
  );
  return [...ofBrokers, ...factorCommands(image)];
}

/**
 * Purges the deleted topics whose blocked repair waiting cannot end: they hold up a decommission,
 * or have lost a majority for good. An operator could otherwise only wait for a day.
 */
export function purgesOfStranded(
  image: MetadataImage,
  blocked: readonly { readonly placed: PlacedGroup }[],
): readonly ControllerCommand[] {
  const isStranded = ({ topic, set: { replicas } }: PlacedGroup): boolean =>
    topic?.deletion !== undefined &&
    (replicas.some(({ brokerId }) => brokerStateOf(image, brokerId).status === "leaving") ||
      2 * replicas.filter((replica) => !isRetiredReplica(image, replica)).length <=
        replicas.length);
  const ids = new Set(
    blocked.flatMap(({ placed }) => (isStranded(placed) ? placed.topic?.topicId : [])),
  );
  if (ids.size === 0) return [];
  const topics = restorableTopics(image).filter((topic) =>
    withResults(image, topic).some(({ topicId }) => ids.has(topicId)),
  );
  return [purgeCommand(topics, "brokers")];
}

function brokerCommand(
  image: MetadataImage,
  brokerId: BrokerId,
  report: BrokerReport | undefined,
  disks: ClusterDisks,
): ControllerCommand | undefined {
  const { status, isFull, isHeavy = false } = brokerStateOf(image, brokerId);
  // A leaving broker is removed once it has deleted its logs and the metadata places no replica on
  // it. A broker without a report may be gone for good, so its logs are not waited for.
  const isEmptied =
    status === "leaving" &&
    (report?.logCount ?? 0) === 0 &&
    allGroups(image).every(({ set }) => replicaOn(set, brokerId) === undefined);
  if (isEmptied) return { type: "remove-broker", brokerId };
  if (report === undefined) return undefined;
  // The mark is cleared only with room to spare. A disk that hovers at its limit would otherwise
  // flood the controller's log with changes.
  const shouldBeFull = report.isFull || (isFull && report.roomBytes === 0);
  if (disks.isHeavy(brokerId, isHeavy) !== isHeavy) {
    return { type: "mark-disk", brokerId, isFull: shouldBeFull, isHeavy: !isHeavy };
  }
  return shouldBeFull === isFull
    ? undefined
    : { type: "mark-disk", brokerId, isFull: shouldBeFull };
}

function factorCommands(image: MetadataImage): readonly ControllerCommand[] {
  if (stayingBrokers(image).length < GROWN_FACTOR) return [];
  return [...image.topics.values()]
    .filter(({ growsWithCluster }) => growsWithCluster === true)
    .slice(0, TOPICS_MAX)
    .map(({ name }) => ({
      type: "alter-replication-factor",
      name,
      replicationFactor: GROWN_FACTOR,
    }));
}
