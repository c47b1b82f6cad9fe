import type { BrokerId, ReplicaIdentity } from "@stratalog/base";

/** Why the replicas of a group change, the most urgent reason first. */
export const CHANGE_REASONS = [
  "lost",
  "damaged",
  "factor",
  "decommission",
  "moved",
  "rack",
  "balance",
] as const;
export type ChangeReason = (typeof CHANGE_REASONS)[number];

/** The replicas that a group is changing to. */
export interface WantedReplicas {
  /** The first one will be the preferred leader. */
  readonly replicas: readonly ReplicaIdentity[];
  readonly reason: ChangeReason;
  /**
   * Replicas that only an earlier, unfinished change wanted. They may vote by now, so they keep
   * their files until this change ends.
   */
  readonly superseded: readonly ReplicaIdentity[];
}

/**
 * The replicas of one Raft group: a partition or the controller. A change has three steps: the
 * controller commits `wanted`, the group's leader changes the Raft members, and the controller
 * commits the wanted replicas as `replicas`. After the third step the change and those replicas are
 * called settled. Invariant: every member of the Raft group is among `placedReplicas`.
 */
export interface ReplicaSet {
  /** The settled replicas. The first one is the preferred leader. */
  readonly replicas: readonly ReplicaIdentity[];
  /** Present while a change is under way. */
  readonly wanted?: WantedReplicas;
  /** Identifies the latest change, and grows with each; absent before the first change. */
  readonly revision?: number;
  /** The group's initial voters. Absent until the first change, while they equal `replicas`. */
  readonly founders?: readonly ReplicaIdentity[];
  /** An operator chose these replicas, so balancing leaves them where they are. */
  readonly isPinned?: boolean;
}

/** The group's initial voters. Every replica applies the log's membership changes to these. */
export function foundersOf(set: ReplicaSet): readonly ReplicaIdentity[] {
  return set.founders ?? set.replicas;
}

/** The replicas that the group has once it has settled. */
export function targetReplicas(set: ReplicaSet): readonly ReplicaIdentity[] {
  return set.wanted?.replicas ?? set.replicas;
}

/** Wanted replicas that are not settled yet. */
export function joiningReplicas({ replicas, wanted }: ReplicaSet): readonly ReplicaIdentity[] {
  return wanted?.replicas.filter((replica) => !hasReplica(replicas, replica)) ?? [];
}

/** Every replica that may be a member of the group now, the settled ones first. */
export function placedReplicas(set: ReplicaSet): readonly ReplicaIdentity[] {
  const { replicas, wanted } = set;
  if (wanted === undefined) return replicas;
  return [...replicas, ...joiningReplicas(set), ...wanted.superseded];
}

/**
 * The replica that a broker runs. While a broken replica is replaced on the same broker, the set
 * has both, and the one with the higher epoch counts.
 */
export function replicaOn(set: ReplicaSet, broker: BrokerId): ReplicaIdentity | undefined {
  let newest: ReplicaIdentity | undefined;
  for (const replica of placedReplicas(set)) {
    if (replica.brokerId !== broker) continue;
    if (newest === undefined || replica.replicaEpoch > newest.replicaEpoch) newest = replica;
  }
  return newest;
}

/** Whether a list has this replica: the same broker in the same epoch. */
export function hasReplica(
  replicas: readonly ReplicaIdentity[],
  { brokerId, replicaEpoch }: ReplicaIdentity,
): boolean {
  return replicas.some((each) => each.brokerId === brokerId && each.replicaEpoch === replicaEpoch);
}

/** The brokers of some replicas, in their order. */
export function brokersOf(replicas: readonly ReplicaIdentity[]): BrokerId[] {
  return replicas.map(({ brokerId }) => brokerId);
}
