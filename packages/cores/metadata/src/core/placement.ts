import { assert, type BrokerId, present, type Random } from "@stratalog/base";
import { brokerStateOf, stayingBrokers } from "./broker-state.ts";
import type { BrokerRegistration, MetadataImage } from "./image.ts";
import { machineOf } from "./machines.ts";
import { replicaTotals } from "./topic-totals.ts";

/**
 * Places replicas. For each partition in turn it chooses first the leader, then the followers. Each
 * time the broker with the lowest score wins; scores are compared field by field:
 *
 *   leader    full disk; heavy disk (much fuller than the others); leaders, then replicas of this
 *             topic; leaders, then replicas of all topics
 *   follower  full disk; fenced (down or stopping), if that costs the majority; replicas of this
 *             partition on the same machine; fenced; replicas of this partition in the same rack;
 *             heavy disk; replicas of this topic; replicas of all topics
 *
 * A machine that is being restarted still gets its replica: with two on another machine, the
 * partition would stop when that one is restarted next. Machines come before racks, since a rack
 * with few machines would otherwise get two replicas on one of them.
 *
 * Spread comes before balance. Balance within a topic comes before balance of the cluster,
 * because otherwise a new, empty broker would get every partition of the next topic. Ties are
 * broken randomly, so that the followers of one leader differ. A fenced broker never leads. A
 * broker that is leaving the cluster gets nothing.
 */

interface Candidate {
  readonly brokerId: BrokerId;
  readonly machine: string;
  readonly rack: string;
  readonly isFenced: boolean;
  readonly isFull: boolean;
  readonly isHeavy: boolean;
  topicLeaders: number;
  topicReplicas: number;
  allLeaders: number;
  allReplicas: number;
}

export interface PlacementRequest {
  readonly image: MetadataImage;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  /** Existing replicas of the topic, when partitions are added. */
  readonly existing: readonly (readonly BrokerId[])[];
  readonly random: Random;
}

/**
 * The replicas of each new partition, preferred leader first; undefined when all brokers are
 * fenced. There must be at least `replicationFactor` brokers.
 */
export function placePartitions(
  request: PlacementRequest,
): readonly (readonly BrokerId[])[] | undefined {
  const { image, partitionCount, replicationFactor, existing, random } = request;
  assert(replicationFactor >= 1, "at least one replica");
  const candidates = stayingBrokers(image).map((broker) => candidateOf(image, broker));
  assert(replicationFactor <= candidates.length, "a broker for every replica");
  for (const replicas of existing) count(candidates, replicas, "topic");
  if (candidates.every((candidate) => candidate.isFenced)) return undefined;
  const placed: (readonly BrokerId[])[] = [];
  for (let i = 0; i < partitionCount; i++) {
    const replicas = placeOne(candidates, replicationFactor, random);
    count(candidates, replicas, "topic");
    count(candidates, replicas, "all");
    placed.push(replicas);
  }
  return placed;
}

/** The rack of a broker. One without a rack counts as its own. */
export function rackOf(image: MetadataImage, broker: BrokerId): string {
  return image.brokers.get(broker)?.rack ?? `broker ${broker}`;
}

function candidateOf(image: MetadataImage, broker: BrokerRegistration): Candidate {
  const { leaderCount, replicaCount } = replicaTotals(image, broker.brokerId);
  return {
    brokerId: broker.brokerId,
    machine: machineOf(broker),
    rack: rackOf(image, broker.brokerId),
    isFenced: broker.isFenced,
    isFull: brokerStateOf(image, broker.brokerId).isFull,
    isHeavy: brokerStateOf(image, broker.brokerId).isHeavy === true,
    topicLeaders: 0,
    topicReplicas: 0,
    allLeaders: leaderCount,
    allReplicas: replicaCount,
  };
}

/** Adds one partition's replicas to the counters of their brokers. The first replica leads. */
function count(
  candidates: readonly Candidate[],
  replicas: readonly BrokerId[],
  scope: "topic" | "all",
): void {
  for (const candidate of candidates) {
    const position = replicas.indexOf(candidate.brokerId);
    if (position < 0) continue;
    if (scope === "topic") {
      candidate.topicReplicas += 1;
      if (position === 0) candidate.topicLeaders += 1;
    } else {
      candidate.allReplicas += 1;
      if (position === 0) candidate.allLeaders += 1;
    }
  }
}

function placeOne(
  candidates: readonly Candidate[],
  replicationFactor: number,
  random: Random,
): readonly BrokerId[] {
  const unfenced = candidates.filter((candidate) => !candidate.isFenced);
  // Leading takes no more space than following, so a heavy disk that gets a replica anyway leads.
  const avoidsHeavy = candidates.filter(({ isHeavy }) => !isHeavy).length >= replicationFactor;
  const leader = lowest(unfenced, (candidate) => leaderScore(candidate, avoidsHeavy), random);
  const chosen = [leader];
  while (chosen.length < replicationFactor) {
    const rest = candidates.filter((candidate) => !chosen.includes(candidate));
    const fencedCount = chosen.filter(({ isFenced }) => isFenced).length;
    const mayBeFenced = 2 * (fencedCount + 1) < replicationFactor;
    chosen.push(lowest(rest, (candidate) => followerScore(candidate, chosen, mayBeFenced), random));
  }
  return chosen.map((candidate) => candidate.brokerId);
}

function leaderScore(candidate: Candidate, avoidsHeavy: boolean): readonly number[] {
  const { topicLeaders, topicReplicas, allLeaders, allReplicas } = candidate;
  return [
    Number(candidate.isFull),
    Number(avoidsHeavy && candidate.isHeavy),
    topicLeaders,
    topicReplicas,
    allLeaders,
    allReplicas,
  ];
}

function followerScore(
  candidate: Candidate,
  chosen: readonly Candidate[],
  mayBeFenced: boolean,
): readonly number[] {
  const sameMachine = chosen.filter((other) => other.machine === candidate.machine).length;
  const sameRack = chosen.filter((other) => other.rack === candidate.rack).length;
  const { isFull, isFenced, topicReplicas, allReplicas } = candidate;
  return [
    Number(isFull),
    Number(isFenced && !mayBeFenced),
    sameMachine,
    Number(isFenced),
    sameRack,
    Number(candidate.isHeavy),
    topicReplicas,
    allReplicas,
  ];
}

function lowest(
  candidates: readonly Candidate[],
  scoreOf: (candidate: Candidate) => readonly number[],
  random: Random,
): Candidate {
  let best: Candidate[] = [];
  let bestScore: readonly number[] = [];
  for (const candidate of candidates) {
    const score = scoreOf(candidate);
    const order = best.length === 0 ? -1 : compareScores(score, bestScore);
    if (order < 0) {
      best = [candidate];
      bestScore = score;
    } else if (order === 0) best.push(candidate);
  }
  return present(best[random.below(best.length)], "a broker to place on");
}

/** Orders two scores by the first field in which they differ. */
export function compareScores(a: readonly number[], b: readonly number[]): number {
  for (const [index, value] of a.entries()) {
    const other = b[index] ?? 0;
    if (value !== other) return value - other;
  }
  return 0;
}
