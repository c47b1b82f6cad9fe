import type { BrokerId } from "@stratalog/base";
import type { PlacedGroup } from "../placed-group.ts";
import { brokersOf } from "../replica-set.ts";
import type { BrokerLoads, Tally } from "./broker-loads.ts";
import { bestTarget, lowestBy, rackMates } from "./remedy.ts";
import type { ReplicaChange } from "./replica-change.ts";

/** Counts that differ by at most this share, or by one, are even. */
const MARGIN = 0.05;

/** topic: a change must even out the group's topic as well as the cluster. */
type Scope = "topic" | "cluster";

type Pass = (loads: BrokerLoads, placed: PlacedGroup) => ReplicaChange | undefined;

/** Topics are evened out first, so that a new broker gets a share of each topic. */
const REPLICA_PASSES: readonly Pass[] = [
  (loads, placed) => moveReplica(loads, placed, "topic"),
  (loads, placed) => moveReplica(loads, placed, "cluster"),
];

const LEADER_PASSES: readonly Pass[] = [
  (loads, placed) => moveLeader(loads, placed, "topic"),
  (loads, placed) => moveLeader(loads, placed, "cluster"),
];

/**
 * Changes that spread healthy groups over racks, then even out the counts of replicas, then those
 * of preferred leaders. Each change narrows a difference and never undoes the work of an earlier
 * stage, so repeated balancing comes to an end. Called by `planRepairs`.
 */
export function balance(
  loads: BrokerLoads,
  groups: readonly PlacedGroup[],
): readonly ReplicaChange[] {
  const movable = new Set(
    groups.filter(
      ({ group, set }) =>
        set.wanted === undefined &&
        set.isPinned !== true &&
        set.replicas.every((replica) => loads.health.troubleOf(group, replica) === undefined),
    ),
  );
  const run = (pass: Pass): readonly ReplicaChange[] =>
    [...movable].flatMap((placed) => {
      const change = pass(loads, placed);
      if (change === undefined) return [];
      loads.apply(change);
      movable.delete(placed);
      return change;
    });
  const { brokers, total } = loads;
  const sharesRacks = brokers.some((id) => rackMates(loads, id, brokers) > 0);
  const evenOut = (counts: Tally, passes: readonly Pass[]): readonly ReplicaChange[] =>
    brokers.some((a) => brokers.some((b) => isUneven(counts, a, b))) ? passes.flatMap(run) : [];
  const moves = [
    ...(sharesRacks ? run(spreadRacks) : []),
    ...evenOut(total.replicas, REPLICA_PASSES),
  ];
  return moves.length > 0 ? moves : evenOut(total.leaders, LEADER_PASSES);
}

function spreadRacks(loads: BrokerLoads, placed: PlacedGroup): ReplicaChange | undefined {
  const brokers = brokersOf(placed.set.replicas);
  const crowded = brokers.filter((id) => rackMates(loads, id, brokers) > 0);
  const from = lowestBy(crowded, (id) => [
    -rackMates(loads, id, brokers),
    -loads.total.replicas.of(id),
  ]);
  const to = from && bestTarget(loads, placed, brokers);
  if (from === undefined || to === undefined || isSuspect(loads, to)) return undefined;
  const after = brokers.with(brokers.indexOf(from), to);
  if (rackMates(loads, to, after) >= rackMates(loads, from, brokers)) return undefined;
  return { placed, reason: "rack", brokers: after, renewed: [] };
}

function moveReplica(
  loads: BrokerLoads,
  placed: PlacedGroup,
  scope: Scope,
): ReplicaChange | undefined {
  if (placed.topic === undefined) return undefined;
  const brokers = brokersOf(placed.set.replicas);
  const [total, topic] = [loads.total.replicas, loads.ofTopic(placed).replicas];
  for (const from of brokers.toSorted((a, b) => total.of(b) - total.of(a))) {
    const others = brokers.filter((id) => id !== from);
    const targets = loads.brokers.filter(
      (to) =>
        isUneven(total, from, to) &&
        (scope === "cluster" || isUneven(topic, from, to)) &&
        !others.includes(to) &&
        !isSuspect(loads, to) &&
        rackMates(loads, to, others) <= rackMates(loads, from, others) &&
        loads.hasRoom(to, placed),
    );
    const to = lowestBy(targets, (id) => [total.of(id)]);
    if (to === undefined) continue;
    const after = brokers.with(brokers.indexOf(from), to);
    return { placed, reason: "balance", brokers: after, renewed: [] };
  }
  return undefined;
}

function moveLeader(
  loads: BrokerLoads,
  placed: PlacedGroup,
  scope: Scope,
): ReplicaChange | undefined {
  const [from, ...followers] = brokersOf(placed.set.replicas);
  if (placed.topic === undefined || from === undefined) return undefined;
  const [total, topic] = [loads.total.leaders, loads.ofTopic(placed).leaders];
  const targets = followers.filter(
    (to) => isUneven(total, from, to) && (scope === "cluster" || isUneven(topic, from, to)),
  );
  const to = lowestBy(targets, (id) => [total.of(id)]);
  if (to === undefined) return undefined;
  const brokers = [to, from, ...followers.filter((id) => id !== to)];
  return { placed, reason: "balance", brokers, renewed: [] };
}

function isUneven(counts: Tally, more: BrokerId, fewer: BrokerId): boolean {
  return counts.of(more) - counts.of(fewer) > Math.max(1, MARGIN * counts.of(more));
}

function isSuspect({ health }: BrokerLoads, broker: BrokerId): boolean {
  return health.brokerOf(broker).isSuspect === true;
}
