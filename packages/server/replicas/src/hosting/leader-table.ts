import type { BrokerId, Clock, GroupNumber } from "@stratalog/base";
import type { GroupLeader, Leaders } from "@stratalog/services";
import { decodeLedGroups } from "./led-groups.ts";

/**
 * Leaders publish their groups once a second. After this time without a message a leader is gone or
 * cut off.
 */
const SILENT_MS = 5_000;

/** A broker's last list of the groups that it leads. */
interface Report {
  readonly bytes: Uint8Array;
  receivedMs: number;
}

interface ReportedLeader {
  readonly known: GroupLeader;
  reportedMs: number;
  /** The last list with this group and term. Its repetitions renew the entry. */
  report?: Report;
}

/**
 * The leader of each group, from the latest report of any source. Nothing is stored: the table
 * starts empty, and a wrong entry only costs a redirect.
 * Invariant: only a later term replaces an entry, so delayed messages do not undo newer ones.
 * Bounded by the groups of the cluster: `retain` removes the others.
 */
export class LeaderTable implements Leaders {
  readonly #clock: Clock;
  readonly #leaders = new Map<GroupNumber, ReportedLeader>();
  readonly #reports = new Map<BrokerId, Report>();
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
    const reportedMs = Math.max(entry.reportedMs, entry.report?.receivedMs ?? entry.reportedMs);
    return this.#clock.monotonicMs() - reportedMs < SILENT_MS ? entry.known : undefined;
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

  /**
   * Records a broker's encoded list of groups that it leads; invalid bytes are ignored. Most lists
   * repeat the last one, and are not decoded.
   */
  learnAll(leader: BrokerId, bytes: Uint8Array): void {
    const receivedMs = this.#clock.monotonicMs();
    const last = this.#reports.get(leader);
    if (last !== undefined && Buffer.compare(last.bytes, bytes) === 0) {
      last.receivedMs = receivedMs;
      return;
    }
    // The bytes may be a view of a much larger message.
    const report = { bytes: new Uint8Array(bytes), receivedMs };
    this.#reports.set(leader, report);
    for (const { group, term } of decodeLedGroups(bytes) ?? []) {
      this.learn(group, { leader, term });
      const entry = this.#leaders.get(group);
      if (entry?.known.term === term) entry.report = report;
    }
  }

  /** Removes groups that no longer exist. */
  retain(isKnown: (group: GroupNumber) => boolean): void {
    for (const group of this.#leaders.keys()) {
      if (!isKnown(group)) this.#leaders.delete(group);
    }
    // A list may have been ahead of this broker's metadata, so its repetition has to be read.
    this.#reports.clear();
  }

  onChange(callback: (group: GroupNumber) => void): () => void {
    this.#callbacks.add(callback);
    return () => {
      this.#callbacks.delete(callback);
    };
  }
}
