import { type BrokerId, formatBytes, type ReplicaIdentity } from "@stratalog/base";
import type { PlacedGroup } from "../placed-group.ts";
import { compareScores, rackOf } from "../placement.ts";
import { brokersOf, hasReplica, replicaOn, targetReplicas } from "../replica-set.ts";
import { hasMajority, isBeyondUse, isDue, type ReplicaTrouble } from "./cluster-health.ts";
import type { BrokerLoads } from "./broker-loads.ts";
import type { Finding } from "./findings.ts";
import type { DeferredChange, ReplicaChange } from "./replica-change.ts";

type Obstacle = Pick<DeferredChange, "state" | "detail">;

/** Brokers whose room a blocked change lists. */
const LISTED_MAX = 5;

/**
 * The change that mends a finding, or why there is none. A present replica (`set.replicas`) leaves
 * only when a new one replaces it or the replication factor falls. A repair therefore never leaves
 * the group with fewer good copies than before. Called by `planRepairs`.
 */
export function remedy(loads: BrokerLoads, finding: Finding): ReplicaChange | DeferredChange {
  const { placed, reason, factor, unwanted, delay } = finding;
  const { group, set } = placed;
  const pending = { placed, reason, from: brokersOf(unwanted), to: [] };
  if (!hasMajority(loads.health, group, set.replicas)) {
    return { ...pending, ...noMajority(loads, placed) };
  }
  if (delay !== undefined) return { ...pending, state: "waiting", detail: delay };

  const current = targetReplicas(set);
  const kept = brokersOf(keptReplicas(loads, finding));
  const added: BrokerId[] = [];
  while (kept.length + added.length < factor) {
    const target = bestTarget(loads, placed, [...kept, ...added]);
    if (target === undefined) break;
    added.push(target);
  }
  // Where no broker was found for a new replica, present replicas stay to fill up the factor.
  const unreplaced = set.replicas.filter(({ brokerId }) => ![...kept, ...added].includes(brokerId));
  const left = bestReplicas(loads, placed, unreplaced, factor - kept.length - added.length);
  let brokers = inPlaceOf(brokersOf(current), [...kept, ...added, ...brokersOf(left)]);
  // Two voters are less available than one, so a single replica waits until it can grow to three.
  if (set.replicas.length === 1 && brokers.length === 2 && factor > 2) {
    brokers = brokersOf(set.replicas);
  }
  const renewed = added.filter(
    (id) => brokers.includes(id) && isBeyondUse(troubleOn(loads, placed, id)),
  );
  const isSame = renewed.length === 0 && brokers.join() === brokersOf(current).join();
  if (isSame) return { ...pending, ...noTarget(loads, placed, [...kept, ...added]) };
  return { placed, reason, brokers, renewed };
}

/** The replicas that stay in the group, at most `factor` of them. */
function keptReplicas(
  loads: BrokerLoads,
  { placed, factor, unwanted }: Finding,
): readonly ReplicaIdentity[] {
  const { group, set } = placed;
  const isWell = (replica: ReplicaIdentity): boolean =>
    loads.health.troubleOf(group, replica) === undefined;
  const current = targetReplicas(set);
  const staying = current.filter((replica) => !unwanted.includes(replica));
  const copies = set.replicas.filter(isWell);
  // A replica that a change under way gives up still has the records, and needs no copy.
  const spare = copies.filter(
    ({ brokerId }) => !brokersOf(current).includes(brokerId) && loads.brokers.includes(brokerId),
  );
  // A replica in trouble must not take the place of a good copy when the factor falls.
  const absent = staying
    .filter((replica) => !isWell(replica))
    .slice(0, Math.max(0, factor - copies.length));
  return bestReplicas(loads, placed, [...staying.filter(isWell), ...spare, ...absent], factor);
}

/** The broker that should hold another replica beside `others`; undefined when none can. */
export function bestTarget(
  loads: BrokerLoads,
  placed: PlacedGroup,
  others: readonly BrokerId[],
): BrokerId | undefined {
  const able = candidates(loads, placed, others).filter(
    (id) => loads.isAvailable(id) && loads.hasRoom(id, placed),
  );
  return lowestBy(able, (id) => [
    rackMates(loads, id, others),
    // The disk that damaged one replica may damage the next.
    Number(troubleOn(loads, placed, id)?.kind === "damaged"),
    loads.total.replicas.of(id),
    loads.ofTopic(placed).replicas.of(id),
  ]);
}

/** How many other brokers of a list are in the rack of this one. */
export function rackMates(
  { image }: BrokerLoads,
  broker: BrokerId,
  brokers: readonly BrokerId[],
): number {
  const rack = rackOf(image, broker);
  return brokers.filter((other) => other !== broker && rackOf(image, other) === rack).length;
}

/** The first of the items with the lowest score. */
export function lowestBy<T>(items: readonly T[], scoreOf: (item: T) => number[]): T | undefined {
  let best: { readonly item: T; readonly score: number[] } | undefined;
  for (const item of items) {
    const score = scoreOf(item);
    if (best === undefined || compareScores(score, best.score) < 0) best = { item, score };
  }
  return best?.item;
}

/** At most `count` of the replicas: those that have the records, in different racks. */
function bestReplicas(
  loads: BrokerLoads,
  { group, set }: PlacedGroup,
  replicas: readonly ReplicaIdentity[],
  count: number,
): readonly ReplicaIdentity[] {
  let best = replicas;
  while (best.length > count) {
    const brokers = brokersOf(best);
    // Dropped first, in this order: due for replacement, in trouble, not yet a full member, in a
    // shared rack, not the first of the list, on the broker with the most replicas.
    const worst = lowestBy(best, (replica) => [
      Number(!isDue(loads.health.troubleOf(group, replica))),
      Number(loads.health.troubleOf(group, replica) === undefined),
      Number(hasReplica(set.replicas, replica)),
      -rackMates(loads, replica.brokerId, brokers),
      Number(replica === replicas[0]),
      -loads.total.replicas.of(replica.brokerId),
    ]);
    best = best.filter((replica) => replica !== worst);
  }
  return best;
}

/**
 * Orders `brokers` so that each new one takes the position of one that left. The first position is
 * that of the preferred leader.
 */
function inPlaceOf(before: readonly BrokerId[], brokers: readonly BrokerId[]): BrokerId[] {
  const successors = brokers.filter((id) => !before.includes(id));
  const placed = before.flatMap((id) => (brokers.includes(id) ? id : (successors.shift() ?? [])));
  return [...placed, ...successors];
}

/** Brokers that could hold another replica when they are up and have room. */
function candidates(
  loads: BrokerLoads,
  placed: PlacedGroup,
  others: readonly BrokerId[],
): readonly BrokerId[] {
  return loads.brokers.filter((id) => {
    const trouble = troubleOn(loads, placed, id);
    // A broker runs one replica of a group, so one that may vote again is not replaced in place.
    const isFree = trouble === undefined || (isBeyondUse(trouble) && isDue(trouble));
    return isFree && !others.includes(id);
  });
}

/** The trouble of the replica that a broker has of a group. */
function troubleOn(
  { health }: BrokerLoads,
  { group, set }: PlacedGroup,
  broker: BrokerId,
): ReplicaTrouble | undefined {
  const replica = replicaOn(set, broker);
  return replica && health.troubleOf(group, replica);
}

function noMajority({ health }: BrokerLoads, { group, set }: PlacedGroup): Obstacle {
  const gone = set.replicas.filter((replica) => health.troubleOf(group, replica) !== undefined);
  const isOverdue = gone.some((replica) => isDue(health.troubleOf(group, replica)));
  const detail = `no majority without the replica on broker ${brokersOf(gone).join(" or ")}`;
  if (!isOverdue) return { state: "waiting", detail };
  return {
    state: "blocked",
    detail: `${detail}: bring it back, or see \`strata cluster recover\``,
  };
}

function noTarget(loads: BrokerLoads, placed: PlacedGroup, others: readonly BrokerId[]): Obstacle {
  const possible = candidates(loads, placed, others);
  if (possible.length === 0) {
    return { state: "blocked", detail: "no other broker can take the replica: add one" };
  }
  const absent = possible.find((id) => !loads.isAvailable(id));
  if (absent !== undefined) {
    return { state: "waiting", detail: `broker ${absent} can take it, and is away or drained` };
  }
  const rooms = possible
    .slice(0, LISTED_MAX)
    .map((id) => `${id}: ${formatBytes(loads.roomBytes(id))}`);
  const needed = formatBytes(loads.neededBytes(placed));
  return { state: "blocked", detail: `no broker has room for ${needed} (${rooms.join(", ")})` };
}
