import type { BrokerId, Clock, GroupNumber } from "@stratalog/base";
import type { GroupLeader, Leaders } from "@stratalog/services";
import type { LedGroup } from "./led-groups.ts";

/**
 * Leaders publish their groups once a second. After this time without a message a leader is gone or
 * cut off.
 */
const SILENT_MS = 5_000;

interface ReportedLeader {
  readonly known: GroupLeader;
  reportedMs: number;
}

/**
 * The leader of each group, from the latest report of any source. Nothing is stored: the table
 * starts empty, and a wrong entry only costs a redirect.
 * Invariant: only a later term replaces an entry, so delayed messages do not undo newer ones.
 * Bounded by the groups of the cluster: `retain` removes the others. Created by `startBroker`.
 */
export class LeaderTable implements Leaders {
  readonly #clock: Clock;
  readonly #leaders = new Map<GroupNumber, ReportedLeader>();
  readonly #callbacks = new Set<(group: GroupNumber) => void>();
  #changeCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Number of changes to a later term among groups with a known leader, since the start. */
  get changeCount(): number {
    return this.#changeCount;
  }

  /** The last known leader, however old its report is. */
  leaderOf(group: GroupNumber): GroupLeader | undefined {
    return this.#leaders.get(group)?.known;
  }

  /** Like `leaderOf`, but undefined when the leader has not been reported for `SILENT_MS`. */
  currentLeaderOf(group: GroupNumber): GroupLeader | undefined {
    const entry = this.#leaders.get(group);
    if (entry === undefined) return undefined;
    return this.#clock.monotonicMs() - entry.reportedMs < SILENT_MS ? entry.known : undefined;
  }

  /**
   * Records a report. True for a new group or a later term; the same term only renews the entry.
   */
  learn(group: GroupNumber, leader: GroupLeader): boolean {
    const entry = this.#leaders.get(group);
    const reportedMs = this.#clock.monotonicMs();
    if (entry !== undefined && entry.known.term >= leader.term) {
      if (entry.known.term === leader.term) entry.reportedMs = reportedMs;
      return false;
    }
    this.#leaders.set(group, { known: leader, reportedMs });
    if (entry !== undefined) this.#changeCount++;
    for (const callback of this.#callbacks) callback(group);
    return true;
  }

  /** Records a broker's report of the groups that it leads. Most of them only renew their entry. */
  learnAll(leader: BrokerId, groups: readonly LedGroup[]): void {
    const reportedMs = this.#clock.monotonicMs();
    for (const { group, term } of groups) {
      const entry = this.#leaders.get(group);
      if (entry?.known.term === term) entry.reportedMs = reportedMs;
      else this.learn(group, { leader, term });
    }
  }

  /** Removes groups that no longer exist. */
  retain(isKnown: (group: GroupNumber) => boolean): void {
    for (const group of this.#leaders.keys()) {
      if (!isKnown(group)) this.#leaders.delete(group);
    }
  }

  onChange(callback: (group: GroupNumber) => void): () => void {
    this.#callbacks.add(callback);
    return () => {
      this.#callbacks.delete(callback);
    };
  }
}
