import type { BrokerId, GroupNumber, ReplicaIdentity } from "@stratalog/base";

/** Why a replica does not keep up with its group. */
export interface ReplicaTrouble {
  /**
   * away: its broker does not answer. behind: its broker answers, and it is out of sync. damaged:
   * its files cannot be trusted. retired: its data directory has been replaced.
   */
  readonly kind: "away" | "behind" | "damaged" | "retired";
  /** Why it is not replaced yet, for people; undefined when it is to be replaced now. */
  readonly delay: string | undefined;
}

/** A file system that holds the data of one or more brokers. */
export interface DiskCondition {
  readonly id: string;
  /** What replicas take, plus what they could still take. It is above 0. */
  readonly capacityBytes: number;
  /** The lowest capacity lately, as the files of other programs come and go. It is above 0. */
  readonly lowCapacityBytes: number;
}

/** A broker as the controller sees it. */
export interface BrokerCondition {
  /**
   * - steady: running for long enough to take part in balancing.
   * - up: running, but not steady yet.
   * - drained: running, and about to be stopped.
   * - away: not answering.
   * - lost: away for so long that the cluster does not wait for it.
   */
  readonly state: "steady" | "up" | "drained" | "away" | "lost";
  /** Bytes that new replicas may take on its disk. */
  readonly roomBytes: number;
  /** A replica has failed on it lately, so one that balancing moved there would likely fail too. */
  readonly isSuspect?: boolean;
  /** Unknown until the broker has measured it. */
  readonly disk?: DiskCondition | undefined;
}

/** What the controller knows besides the metadata. Nothing of it is stored. */
export interface ClusterHealth {
  brokerOf(broker: BrokerId): BrokerCondition;
  /** Undefined for a replica that is in sync, or is new and catching up. */
  troubleOf(group: GroupNumber, replica: ReplicaIdentity): ReplicaTrouble | undefined;
  /** Size of the group's largest replica; 0 when unknown. */
  sizeBytesOf(group: GroupNumber): number;
  /** The highest `sizeBytesOf` lately, including the present one. */
  peakBytesOf(group: GroupNumber): number;
  /** Bytes that the new replicas of a group have on their disks already. */
  copiedBytesOf(group: GroupNumber): number;
}

/**
 * Whether a replica never runs again, so that a new, empty replica may take its place on its
 * broker.
 */
export function isBeyondUse(trouble: ReplicaTrouble | undefined): boolean {
  return trouble?.kind === "damaged" || trouble?.kind === "retired";
}

/** Whether a replica is to be replaced now. */
export function isDue(trouble: ReplicaTrouble | undefined): boolean {
  return trouble !== undefined && trouble.delay === undefined;
}

/** Whether a majority of these replicas can vote. One that is only behind still can. */
export function hasMajority(
  health: ClusterHealth,
  group: GroupNumber,
  replicas: readonly ReplicaIdentity[],
): boolean {
  const voting = replicas.filter((replica) => {
    const trouble = health.troubleOf(group, replica);
    return trouble === undefined || trouble.kind === "behind";
  });
  return 2 * voting.length > replicas.length;
}
