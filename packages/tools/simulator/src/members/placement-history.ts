import {
  type BrokerId,
  present,
  type ReplicaEpoch,
  replicaIdentity,
  replicaNumber,
} from "@stratalog/base";

/** One version of a group's metadata. */
export interface PlacementVersion {
  /** The replicas after the last completed change, then each set wanted since, oldest first. */
  readonly sets: readonly (readonly number[])[];
  /** Number of the decision for the newest set; undefined when no change is in progress. */
  readonly revision: number | undefined;
}

/**
 * What the controller decides about one group, and how much of it each broker knows. A broker's
 * view may be stale for any time, and never goes back.
 */
export class PlacementHistory {
  /** The replicas that the group was created with. */
  readonly founders: readonly number[];
  readonly #history: PlacementVersion[];
  readonly #knownVersions = new Map<BrokerId, number>();
  /** Replicas that were wiped. */
  readonly #lost = new Set<number>();
  /** The source of both revisions and replica epochs. */
  #counter = 0;
  settledCount = 0;

  constructor(brokers: readonly BrokerId[]) {
    this.founders = brokers.map((broker) => replicaOf(broker, 0));
    this.#history = [{ sets: [this.founders], revision: undefined }];
  }

  get newest(): PlacementVersion {
    return present(this.#history.at(-1), "placement");
  }

  /** The replicas that the group should have. */
  get target(): readonly number[] {
    return present(this.newest.sets.at(-1), "replicas");
  }

  viewOf(broker: BrokerId): PlacementVersion {
    return present(this.#history[this.#knownVersions.get(broker) ?? 0], "placement");
  }

  /** A broker gets the newest metadata. */
  inform(broker: BrokerId): void {
    this.#knownVersions.set(broker, this.#history.length - 1);
  }

  /** The replica that a broker must run; it deletes any other. */
  replicaAt(broker: BrokerId, { sets } = this.viewOf(broker)): number | undefined {
    for (const set of sets) {
      const found = set.find((id) => brokerOf(id) === broker && !this.#lost.has(id));
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Whether a broker may have deleted the replica. */
  isGone(replica: number): boolean {
    return this.replicaAt(brokerOf(replica), this.newest) !== replica;
  }

  /**
   * Decides that the group should have its replicas on these brokers. A broker that still has one
   * keeps it, with its log.
   */
  want(brokers: readonly BrokerId[]): void {
    const { newest } = this;
    const set = brokers.map((id) => this.replicaAt(id, newest) ?? replicaOf(id, ++this.#counter));
    this.#history.push({ sets: [...newest.sets, set], revision: ++this.#counter });
  }

  /** Records a leader's report that a change is complete; false when the report is outdated. */
  settle(revision: number): boolean {
    if (this.newest.revision !== revision) return false;
    this.#history.push({ sets: [this.target], revision: undefined });
    this.settledCount++;
    return true;
  }

  /**
   * Wipes a broker's replica for good. False when there is none, or when one of the newest `sets`
   * would lose its majority. Any of those sets may be the current voters.
   */
  wipe(broker: BrokerId): boolean {
    const replica = this.replicaAt(broker, this.newest);
    const keepsMajority = (set: readonly number[]): boolean =>
      set.filter((id) => id !== replica && !this.#lost.has(id)).length * 2 > set.length;
    if (replica === undefined || !this.newest.sets.every(keepsMajority)) return false;
    this.#lost.add(replica);
    return true;
  }
}

/** The broker of a replica. */
export function brokerOf(replica: number): BrokerId {
  return replicaIdentity(replica).brokerId;
}

function replicaOf(brokerId: BrokerId, epoch: number): number {
  return replicaNumber({ brokerId, replicaEpoch: epoch as ReplicaEpoch });
}
