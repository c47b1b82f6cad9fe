import type { BrokerId } from "@stratalog/base";
import type { PlacedGroup } from "../placed-group.ts";
import { brokersOf } from "../replica-set.ts";
import type { BrokerLoads, Tally } from "./broker-loads.ts";
import { USE_MARGIN } from "./disk-loads.ts";
import { bestTarget, lowestBy } from "./remedy.ts";
import type { ReplicaChange } from "./replica-change.ts";

/** Two brokers are even when their counts differ by at most 1, or by this share of the larger. */
const MARGIN = 0.05;
/** No disk is filled beyond this use to relieve another. Such a cluster needs more space. */
const TARGET_USE_MAX = 0.9;
/** Moving a replica with fewer bytes, or a smaller share of its disk, is no relief. */
const RELIEF_MIN = { bytes: 1024 * 1024, share: 0.000_1 };

/**
 * Which counts must be uneven to justify a change. cluster: the counts over all topics. topic: both
 * those and the counts of the group's own topic.
 */
type Scope = "topic" | "cluster";

/** Proposes a change for one Raft group. `balance` tries each pass on every movable group. */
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
 * Changes that spread healthy groups over machines and racks, then relieve the disks whose use is
 * above `useMax`, then even out the counts of replicas, then those of preferred leaders. Each
 * change narrows a difference and never undoes the work of an earlier stage, so repeated balancing
 * comes to an end.
 */
export function balance(
  loads: BrokerLoads,
  groups: readonly PlacedGroup[],
  useMax: number,
): readonly ReplicaChange[] {
  // Movable: no change is under way, no operator has pinned the replicas, and all are healthy.
  const movable = new Set(
    groups.filter(
      ({ group, set }) =>
        set.wanted === undefined &&
        set.isPinned !== true &&
        set.replicas.every((replica) => loads.health.troubleOf(group, replica) === undefined),
    ),
  );
  const run = (pass: Pass, order = [...movable]): readonly ReplicaChange[] =>
    order.flatMap((placed) => {
      const change = pass(loads, placed);
      if (change === undefined) return [];
      loads.apply(change);
      // A plan has at most one change for each group.
      movable.delete(placed);
      return change;
    });
  const { brokers, total } = loads;
  const canCrowd = brokers.some((id) => loads.crowding(id, brokers) > 0);
  const evenOut = (counts: Tally, passes: readonly Pass[]): readonly ReplicaChange[] =>
    brokers.some((a) => brokers.some((b) => isUneven(counts, a, b)))
      ? passes.flatMap((pass) => run(pass))
      : [];
  const relieveDisks = (mayOvershoot: boolean): readonly ReplicaChange[] =>
    run(
      (_, placed) => relieve(loads, placed, { useMax, mayOvershoot }),
      reliefOrder(loads, [...movable]),
    );
  const needsRelief = brokers.some((id) => loads.disks.useOf(id) > useMax);
  const moves = [
    ...(canCrowd ? run(spread) : []),
    ...(needsRelief ? [...relieveDisks(false), ...relieveDisks(true)] : []),
    ...evenOut(total.replicas, REPLICA_PASSES),
  ];
  // Moving a replica can change a preferred leader, so leaders wait until no replica has to move.
  return moves.length > 0 ? moves : evenOut(total.leaders, LEADER_PASSES);
}

/** Moves a replica from the machine or rack with most of the group's replicas to one with fewer. */
function spread(loads: BrokerLoads, placed: PlacedGroup): ReplicaChange | undefined {
  const brokers = brokersOf(placed.set.replicas);
  const crowded = brokers.filter((id) => loads.crowding(id, brokers) > 0);
  const from = lowestBy(crowded, (id) => [
    -loads.crowding(id, brokers),
    -loads.total.replicas.of(id),
  ]);
  const to = from && bestTarget(loads, placed, brokers);
  if (from === undefined || to === undefined || isSuspect(loads, to)) return undefined;
  const after = brokers.with(brokers.indexOf(from), to);
  if (loads.crowding(to, after) >= loads.crowding(from, brokers)) return undefined;
  // Machines have no reason of their own: brokers and command lines of 0.11.0 know only this one.
  return { placed, reason: "rack", brokers: after, renewed: [] };
}

/** The groups of the fullest disk first, and of those the largest, so that few have to move. */
function reliefOrder(
  { disks, health }: BrokerLoads,
  groups: readonly PlacedGroup[],
): PlacedGroup[] {
  return groups
    .map((placed) => ({
      placed,
      use: Math.max(...placed.set.replicas.map(({ brokerId }) => disks.useOf(brokerId))),
      bytes: health.sizeBytesOf(placed.group),
    }))
    .filter(({ placed, bytes }) => placed.topic !== undefined && bytes >= RELIEF_MIN.bytes)
    .toSorted((a, b) => b.use - a.use || b.bytes - a.bytes)
    .map(({ placed }) => placed);
}

/**
 * Moves a replica from a disk above `useMax` to one that stays clearly emptier than the first one
 * was. A move overshoots if it makes the target the fuller of the two, which is the last resort.
 */
function relieve(
  loads: BrokerLoads,
  placed: PlacedGroup,
  { useMax, mayOvershoot }: { readonly useMax: number; readonly mayOvershoot: boolean },
): ReplicaChange | undefined {
  const { disks } = loads;
  const brokers = brokersOf(placed.set.replicas);
  for (const from of brokers.toSorted((a, b) => disks.useOf(b) - disks.useOf(a))) {
    const [use, share] = [disks.useOf(from), disks.shareOf(from, placed)];
    if (use <= useMax || share < RELIEF_MIN.share) continue;
    const limit = Math.min(TARGET_USE_MAX, use - Math.max(USE_MARGIN, mayOvershoot ? 0 : share));
    const targets = loads.brokers.filter(
      (to) => disks.peakUseWith(to, placed) <= limit && canMove(loads, placed, from, to),
    );
    const to = lowestBy(targets, (id) => [
      disks.peakUseWith(id, placed),
      loads.total.replicas.of(id),
    ]);
    if (to === undefined) continue;
    const after = brokers.with(brokers.indexOf(from), to);
    return { placed, reason: "balance", brokers: after, renewed: [] };
  }
  return undefined;
}

/** Whether a broker can take over a replica without worsening the spread. */
function canMove(loads: BrokerLoads, placed: PlacedGroup, from: BrokerId, to: BrokerId): boolean {
  const others = brokersOf(placed.set.replicas).filter((id) => id !== from);
  return (
    !others.includes(to) &&
    !isSuspect(loads, to) &&
    loads.crowding(to, others) <= loads.crowding(from, others) &&
    loads.hasRoom(to, placed)
  );
}

/** Moves a replica to a broker that has fewer, unless its disk would then need relief. */
function moveReplica(
  loads: BrokerLoads,
  placed: PlacedGroup,
  scope: Scope,
): ReplicaChange | undefined {
  // The group without a topic is the controller's, which is never moved to even out counts.
  if (placed.topic === undefined) return undefined;
  const brokers = brokersOf(placed.set.replicas);
  const [total, topic] = [loads.total.replicas, loads.ofTopic(placed).replicas];
  for (const from of brokers.toSorted((a, b) => total.of(b) - total.of(a))) {
    // Most groups stay, and looking at every broker for each would cost partitions times brokers.
    if (!isUneven(total, from, loads.emptiest ?? from)) break;
    const targets = loads.brokers.filter(
      (to) =>
        isUneven(total, from, to) &&
        (scope === "cluster" || isUneven(topic, from, to)) &&
        (loads.disks.areShared(from, to) || loads.disks.excessWith(to, placed) === 0) &&
        canMove(loads, placed, from, to),
    );
    const to = lowestBy(targets, (id) => [total.of(id)]);
    if (to === undefined) continue;
    const after = brokers.with(brokers.indexOf(from), to);
    return { placed, reason: "balance", brokers: after, renewed: [] };
  }
  return undefined;
}

/** Makes a follower the preferred leader by putting it first in the list. Nothing is copied. */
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

/** Whether a replica has failed on this broker lately. Balancing moves no replica to it. */
function isSuspect({ health }: BrokerLoads, broker: BrokerId): boolean {
  return health.brokerOf(broker).isSuspect === true;
}
