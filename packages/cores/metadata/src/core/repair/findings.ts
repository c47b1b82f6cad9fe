import type { ReplicaIdentity } from "@stratalog/base";
import { brokerStateOf, expectedBrokerCount } from "../broker-state.ts";
import { defaultReplicationFactor } from "../commands/create-topic.ts";
import type { MetadataImage } from "../image.ts";
import type { PlacedGroup } from "../placed-group.ts";
import { compareScores } from "../placement.ts";
import { CHANGE_REASONS, type ChangeReason, foundersOf, targetReplicas } from "../replica-set.ts";
import { type ClusterHealth, isDue, type ReplicaTrouble } from "./cluster-health.ts";

/** What is wrong with the replicas that a group has, or is changing to. */
export interface Finding {
  readonly placed: PlacedGroup;
  readonly reason: ChangeReason;
  /** How many replicas the group should have. */
  readonly factor: number;
  /** Replicas that should go, those in trouble first. */
  readonly unwanted: readonly ReplicaIdentity[];
  /** Why nothing is done yet; undefined when the group should change now. */
  readonly delay: string | undefined;
}

/**
 * The Raft groups that need other replicas, most urgent first: the controller's group, then groups
 * with a lost or damaged replica, then the rest. Within each class, fewer healthy replicas come
 * first. Findings with a `delay` come last of all.
 */
export function findFaults(
  image: MetadataImage,
  health: ClusterHealth,
  groups: readonly PlacedGroup[],
): readonly Finding[] {
  const urgencyOf = ({ placed: { group, topic, set }, reason, delay }: Finding): number[] => [
    Number(delay !== undefined),
    Number(topic !== undefined),
    Number(!isRepair(reason)),
    set.replicas.filter((replica) => health.troubleOf(group, replica) === undefined).length,
    CHANGE_REASONS.indexOf(reason),
    group,
  ];
  return groups
    .flatMap((placed) => examine(image, health, placed) ?? [])
    .map((finding) => ({ finding, urgency: urgencyOf(finding) }))
    .toSorted((a, b) => compareScores(a.urgency, b.urgency))
    .map(({ finding }) => finding);
}

/** Whether a change replaces a lost or damaged replica. */
export function isRepair(reason: ChangeReason): boolean {
  return reason === "lost" || reason === "damaged";
}

function examine(
  image: MetadataImage,
  health: ClusterHealth,
  placed: PlacedGroup,
): Finding | undefined {
  const factor = placed.topic?.replicationFactor ?? voterCount(image);
  const replicas = targetReplicas(placed.set);
  const troubleOf = (replica: ReplicaIdentity): ReplicaTrouble | undefined =>
    health.troubleOf(placed.group, replica);
  // Due: in trouble, and to be replaced without further delay.
  const due = replicas.filter((replica) => isDue(troubleOf(replica)));
  const leaving = replicas.filter(
    (replica) => !due.includes(replica) && brokerStateOf(image, replica.brokerId).status !== "in",
  );
  const finding = { placed, factor, unwanted: [...due, ...leaving], delay: undefined };
  if (due[0] !== undefined) return { ...finding, reason: reasonOf(troubleOf(due[0])) };
  if (leaving.length > 0) return { ...finding, reason: "decommission" };
  if (replicas.length !== factor) return { ...finding, reason: "factor" };
  // Nothing is to change yet. Trouble that is not due is reported with its delay, for operators to
  // see. Replicas that are only behind are left out: followers lag and catch up all the time.
  const absent = replicas.filter((replica) => (troubleOf(replica)?.kind ?? "behind") !== "behind");
  const trouble = absent[0] && troubleOf(absent[0]);
  return (
    trouble && { ...finding, reason: reasonOf(trouble), unwanted: absent, delay: trouble.delay }
  );
}

function reasonOf(trouble: ReplicaTrouble | undefined): ChangeReason {
  return trouble?.kind === "damaged" ? "damaged" : "lost";
}

/** The controller has five voters only in a cluster that was formed with five. */
function voterCount(image: MetadataImage): number {
  const hasFive = foundersOf(image.controller).length >= 5 && expectedBrokerCount(image) >= 5;
  return hasFive ? 5 : defaultReplicationFactor(image);
}
