import { type BrokerId, formatBytes, type ReplicaIdentity } from "@stratalog/base";
import type { PlacedGroup } from "../placed-group.ts";
import { compareScores } from "../placement.ts";
import { brokersOf, hasReplica, replicaOn, targetReplicas } from "../replica-set.ts";
import { hasMajority, isBeyondUse, isDue, type ReplicaTrouble } from "./cluster-health.ts";
import type { BrokerLoads } from "./broker-loads.ts";
import type { Finding } from "./findings.ts";
import type { DeferredChange, ReplicaChange } from "./replica-change.ts";

type Obstacle = Pick<DeferredChange, "state" | "detail">;

/** Brokers whose room a blocked change lists. */
const LISTED_MAX = 5;

/**
 * The change that repairs a finding (a fault in a Raft group's replicas), or why there is none.
 *
 * The group's present replicas are `set.replicas`. Its intended replicas are those that it is
 * changing to, or the present ones when no change is under way. A present replica leaves only when
 * a new one replaces it or the replication factor falls, so a repair never costs the group a
 * healthy replica.
 */
export function remedy(loads: BrokerLoads, finding: Finding): ReplicaChange | DeferredChange {
  const { placed, reason, factor, unwanted, delay } = finding;
  const { group, set } = placed;
  const deferred = { placed, reason, from: brokersOf(unwanted), to: [] };
  // Raft needs a majority to commit a change of members.
  if (!hasMajority(loads.health, group, set.replicas)) {
    return { ...deferred, ...noMajority(loads, placed) };
  }
  if (delay !== undefined)
    return { ...deferred, state: "waiting", detail: noSpare(loads, finding) ?? delay };

  const intended = targetReplicas(set);
  const kept = brokersOf(keptReplicas(loads, finding));
  const added: BrokerId[] = [];
  while (kept.length + added.length < factor) {
    const target = bestTarget(loads, placed, [...kept, ...added]);
    if (target === undefined) break;
    added.push(target);
  }
  // Where no broker was found for a new replica, present replicas stay to fill up the factor.
  const unreplaced = set.replicas.filter(({ brokerId }) => ![...kept, ...added].includes(brokerId));
  const fill = bestReplicas(loads, placed, unreplaced, factor - kept.length - added.length);
  let brokers = inPlaceOf(brokersOf(intended), [...kept, ...added, ...brokersOf(fill)]);
  // Two voters are less available than one, so a single replica waits until it can grow to three.
  if (set.replicas.length === 1 && brokers.length === 2 && factor > 2) {
    brokers = brokersOf(set.replicas);
  }
  // Renewed: the broker stays in the group, with an empty replica in place of its unusable one.
  const renewed = added.filter(
    (id) => brokers.includes(id) && isBeyondUse(troubleOn(loads, placed, id)),
  );
  const isSame = renewed.length === 0 && brokers.join() === brokersOf(intended).join();
  if (isSame) return { ...deferred, ...noTarget(loads, placed, [...kept, ...added]) };
  return { placed, reason, brokers, renewed };
}

/** The replicas that stay in the group, at most `factor` of them. */
function keptReplicas(
  loads: BrokerLoads,
  { placed, factor, unwanted }: Finding,
): readonly ReplicaIdentity[] {
  const { group, set } = placed;
  const isHealthy = (replica: ReplicaIdentity): boolean =>
    loads.health.troubleOf(group, replica) === undefined;
  const intended = targetReplicas(set);
  const staying = intended.filter((replica) => !unwanted.includes(replica));
  const healthy = set.replicas.filter(isHealthy);
  // A present replica that the change under way would drop still has the records. Keeping it saves
  // copying them.
  const spare = healthy.filter(
    ({ brokerId }) => !brokersOf(intended).includes(brokerId) && loads.brokers.includes(brokerId),
  );
  // A replica in trouble must not take the place of a healthy one when the factor falls.
  const absent = staying
    .filter((replica) => !isHealthy(replica))
    .slice(0, Math.max(0, factor - healthy.length));
  return bestReplicas(loads, placed, [...staying.filter(isHealthy), ...spare, ...absent], factor);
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
    loads.crowding(id, others),
    // The disk that damaged one replica may damage the next.
    Number(troubleOn(loads, placed, id)?.kind === "damaged"),
    loads.disks.excessWith(id, placed),
    loads.total.replicas.of(id),
    loads.ofTopic(placed).replicas.of(id),
  ]);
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

/** The best `count` of the replicas, found by dropping the worst one at a time. */
function bestReplicas(
  loads: BrokerLoads,
  { group, set }: PlacedGroup,
  replicas: readonly ReplicaIdentity[],
  count: number,
): readonly ReplicaIdentity[] {
  let best = replicas;
  while (best.length > count) {
    const brokers = brokersOf(best);
    // Dropped first, in this order: due for replacement, in trouble, not yet a full member, on a
    // shared machine or rack, on a disk with more than its share, not the first of the list, on
    // the broker with the most replicas.
    const worst = lowestBy(best, (replica) => [
      Number(!isDue(loads.health.troubleOf(group, replica))),
      Number(loads.health.troubleOf(group, replica) === undefined),
      Number(hasReplica(set.replicas, replica)),
      -loads.crowding(replica.brokerId, brokers),
      Number(loads.disks.useOf(replica.brokerId) <= loads.disks.unevenUse),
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
    // A broker runs only one replica of a group. Its replica in trouble makes way for a new one
    // only if it can never run again and is due for replacement.
    const isFree = trouble === undefined || (isBeyondUse(trouble) && isDue(trouble));
    return isFree && !others.includes(id);
  });
}

/** What is wrong with the group's replica on this broker; undefined if healthy or absent. */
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

/** The reason to wait if a broker is down, and the end of the delay would repair nothing. */
function noSpare(loads: BrokerLoads, { placed, factor, unwanted }: Finding): string | undefined {
  const down = brokersOf(unwanted).find((id) => troubleOn(loads, placed, id)?.kind === "away");
  if (down === undefined || loads.brokers.length > factor) return undefined;
  return `broker ${down} is down, and no other broker can take the replica: bring it back, or add one`;
}

/** Why no broker can take a new replica. "waiting" can end by itself; "blocked" needs action. */
function noTarget(loads: BrokerLoads, placed: PlacedGroup, others: readonly BrokerId[]): Obstacle {
  const possible = candidates(loads, placed, others);
  if (possible.length === 0) {
    return { state: "blocked", detail: "no other broker can take the replica: add one" };
  }
  const absent = possible.find((id) => !loads.isAvailable(id));
  if (absent !== undefined) {
    return { state: "waiting", detail: `broker ${absent} can take it, and is down or drained` };
  }
  const rooms = possible
    .slice(0, LISTED_MAX)
    .map((id) => `${id}: ${formatBytes(loads.roomBytes(id))}`);
  const needed = formatBytes(loads.neededBytes(placed));
  return { state: "blocked", detail: `no broker has room for ${needed} (${rooms.join(", ")})` };
}
