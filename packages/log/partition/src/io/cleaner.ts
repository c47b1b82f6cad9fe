import {
  type BrokerId,
  type Logger,
  messageOf,
  replicaIdentity,
  type Time,
  type Timer,
} from "@stratalog/base";
import type { CompactionPolicy, LogCleaner } from "@stratalog/log-store";
import { agreedOffset, type CleanReport } from "../core/clean-reports.ts";
import type { RewriteLimit } from "./parts/part.ts";
import { type RewrittenReplica, type RoundTools, roundRequest } from "./round-request.ts";

/** After a failed round a log waits for so many pauses, twice as many each time. */
const FAILURE_PAUSES = { first: 2, max: 64 };

/** A running replica of a compacted topic. */
export interface CleanedReplica {
  readonly self: number;
  /** Every replica of the partition in this broker's metadata, also those that are joining. */
  placed(): readonly number[];
  readonly policy: CompactionPolicy;
  readonly log: LogCleaner;
  readonly replica: RewrittenReplica & RewriteLimit;
}

export interface CleanerOptions extends RoundTools {
  readonly time: Time;
  readonly logger: Logger;
  /** The pause after a sweep that left nothing to continue. */
  readonly backoffMs: number;
  /** Whether the policies are at least as new as this start. A stored one may be withdrawn. */
  hasCurrentPolicies(): boolean;
  /** Calls `reports` of another broker's cleaner. Rejects when that broker does not answer. */
  ask(broker: BrokerId, groups: readonly number[]): Promise<readonly CleanReport[]>;
}

/**
 * Compacts the replicas of one broker, leaders and followers alike. A sweep gives each log that is
 * due one round, so a large log does not starve the others. Then it asks the other replicas how far
 * they are, which decides when tombstones and the ends of transactions go.
 */
export class Cleaner {
  readonly counts = { rounds: 0, failures: 0, removedBytes: 0 };
  readonly #options: CleanerOptions;
  readonly #replicas = new Map<number, CleanedReplica>();
  readonly #failed = new WeakMap<LogCleaner, { pauses: number; retryMs: number; reason: string }>();
  #timer: Timer | undefined;
  #sweeping: Promise<void> | undefined;
  #isAsking = false;
  #isStopped = false;

  constructor(options: CleanerOptions) {
    this.#options = options;
  }

  /** By group. */
  get replicas(): ReadonlyMap<number, CleanedReplica> {
    return this.#replicas;
  }

  /** Logs whose last two or more sweeps have failed. */
  get failingCount(): number {
    return [...this.#replicas.values()].filter((one) => this.failureOf(one) !== undefined).length;
  }

  /** The last error of such a log. */
  failureOf({ log }: CleanedReplica): string | undefined {
    const failed = this.#failed.get(log);
    return failed !== undefined && failed.pauses > FAILURE_PAUSES.first ? failed.reason : undefined;
  }

  /** Adds a replica, or changes its policy. */
  set(group: number, replica: CleanedReplica): void {
    this.#replicas.set(group, replica);
    this.#sweepAfter(this.#options.backoffMs);
  }

  /** Ends the compaction of a replica. A round under way ends at its next read or write. */
  delete(group: number): void {
    this.#replicas.delete(group);
  }

  /** The reports of those groups that are compacted here. */
  reports(groups: readonly number[]): readonly CleanReport[] {
    return groups.flatMap((group) => {
      const cleaned = this.#replicas.get(group);
      if (cleaned === undefined) return [];
      const cleanOffset = cleaned.log.durableCleanOffset;
      return { group, replica: cleaned.self, cleanOffset, placed: cleaned.placed() };
    });
  }

  /** Resolves when no log is in use any more. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#replicas.clear();
    await this.#sweeping;
  }

  #sweepAfter(delayMs: number): void {
    if (this.#isStopped || this.#replicas.size === 0) return;
    this.#timer ??= this.#options.time.timers.after(delayMs, () => {
      this.#sweeping = this.#sweep();
    });
  }

  async #sweep(): Promise<void> {
    const startMs = this.#options.time.clock.monotonicMs();
    // Each step runs for all logs before the next, so that they share their checkpoints.
    await this.#forEach(({ log, policy }) => log.sealOverdue(policy));
    let isUnfinished = false;
    await this.#forEach(async (cleaned, group) => {
      if ((await this.#clean(cleaned, group)) && cleaned.log.isInPass) isUnfinished = true;
    });
    await this.#forEach(async ({ log }) => {
      await log.persist();
      // A log whose pause ended during this sweep has skipped the earlier steps.
      if ((this.#failed.get(log)?.retryMs ?? 0) <= startMs) this.#failed.delete(log);
    });
    // A silent broker must not hold up the next sweep.
    if (!this.#isAsking) void this.#agree();
    this.#timer = undefined;
    this.#sweepAfter(isUnfinished ? 0 : this.#options.backoffMs);
  }

  /** A failure concerns one log alone, which is tried again later. */
  async #forEach(work: (cleaned: CleanedReplica, group: number) => Promise<void>): Promise<void> {
    const { time, backoffMs, logger } = this.#options;
    if (!this.#options.hasCurrentPolicies()) return;
    for (const [group, cleaned] of this.#replicas) {
      const failed = this.#failed.get(cleaned.log);
      if (failed !== undefined && time.clock.monotonicMs() < failed.retryMs) continue;
      try {
        await work(cleaned, group);
      } catch (error) {
        if (!this.#has(group, cleaned)) continue;
        const { first, max } = FAILURE_PAUSES;
        const pauses = failed === undefined ? first : Math.min(max, 2 * failed.pauses);
        const retryMs = time.clock.monotonicMs() + pauses * backoffMs;
        this.#failed.set(cleaned.log, { pauses, retryMs, reason: messageOf(error) });
        this.counts.failures++;
        logger.warn({ group, error }, "a log could not be compacted; retrying later");
      }
    }
  }

  /** Whether a replica is still compacted, by a policy that keeps no more than it did. */
  #has(group: number, { log, policy }: CleanedReplica): boolean {
    const current = this.#replicas.get(group);
    if (this.#isStopped || current?.log !== log) return false;
    const { minLagMs, deleteRetentionMs } = current.policy;
    return minLagMs <= policy.minLagMs && deleteRetentionMs <= policy.deleteRetentionMs;
  }

  async #clean(cleaned: CleanedReplica, group: number): Promise<boolean> {
    const { semaphore, logger } = this.#options;
    const { log, policy, replica } = cleaned;
    const isCleaned = await semaphore.run(() =>
      log.clean({
        ...roundRequest(this.#options, replica, replica, () => this.#has(group, cleaned)),
        policy,
        onRemoved: (sizeBytes) => (this.counts.removedBytes += sizeBytes),
      }),
    );
    if (!isCleaned) return false;
    this.counts.rounds++;
    logger.debug({ group, ...log.status() }, "compacted a log");
    return true;
  }

  async #agree(): Promise<void> {
    const waiting = [...this.#replicas].filter(([, { log }]) => log.awaitsAgreement);
    const groupsByBroker = new Map<BrokerId, number[]>();
    const reportsByGroup = new Map<number, CleanReport[]>();
    for (const [group, cleaned] of waiting) {
      reportsByGroup.set(group, [...this.reports([group])]);
      for (const { brokerId } of cleaned.placed().map(replicaIdentity)) {
        if (brokerId === replicaIdentity(cleaned.self).brokerId) continue;
        groupsByBroker.getOrInsert(brokerId, []).push(group);
      }
    }
    this.#isAsking = true;
    const answers = await Promise.all(
      [...groupsByBroker].map(([to, groups]) => this.#options.ask(to, groups).catch(() => [])),
    );
    this.#isAsking = false;
    for (const report of answers.flat()) reportsByGroup.get(report.group)?.push(report);
    for (const [group, cleaned] of waiting) {
      const offset = agreedOffset(reportsByGroup.get(group) ?? []);
      if (offset === undefined || !this.#has(group, cleaned)) continue;
      cleaned.log.agree(offset, cleaned.policy);
    }
  }
}
