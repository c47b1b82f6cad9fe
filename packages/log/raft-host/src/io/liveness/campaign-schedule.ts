import type { Clock, GroupNumber, Random, Timer, Timers } from "@stratalog/base";

export interface CampaignScheduleOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /**
   * Campaigns for the group unless it has a leader by now. Returns whether to try again after a
   * pause. `attempt` counts from 1.
   */
  readonly campaign: (group: GroupNumber, attempt: number) => "again" | "done";
}

interface Planned {
  dueMs: number;
  /** Pause before the next attempt. */
  retryMs: number;
  attemptCount: number;
}

/** Delay of the due campaigns that exceed CAMPAIGN_COUNT_MAX. */
const OVERFLOW_DELAY_MS = 10;
/** Campaigns per timer call: thousands at once would delay each other. */
const CAMPAIGN_COUNT_MAX = 64;
/**
 * First pause between two attempts. It doubles each time, since more requests would only slow a
 * busy host down. Up to half is added at random, so that two candidates do not split the votes
 * again.
 */
const RETRY_MS = 100;
const ATTEMPT_COUNT_MAX = 6;

/** Campaigns that start before an election timeout. At most one per group. */
export class CampaignSchedule {
  readonly #options: CampaignScheduleOptions;
  readonly #planned = new Map<GroupNumber, Planned>();
  #timer: Timer | undefined;
  #timerMs = 0;

  constructor(options: CampaignScheduleOptions) {
    this.#options = options;
  }

  /** Plans a campaign in `delayMs`, with retries while the group has no leader. */
  plan(group: GroupNumber, delayMs: number): void {
    const dueMs = this.#options.clock.monotonicMs() + delayMs;
    this.#planned.set(group, { dueMs, retryMs: RETRY_MS, attemptCount: 0 });
    this.#wakeAt(dueMs);
  }

  /** Moves a planned campaign forward: it starts within `delayMs`. */
  hasten(group: GroupNumber, delayMs: number): void {
    const plan = this.#planned.get(group);
    if (plan === undefined) return;
    plan.dueMs = Math.min(plan.dueMs, this.#options.clock.monotonicMs() + delayMs);
    this.#wakeAt(plan.dueMs);
  }

  /** Keeps a planned campaign from starting within `delayMs`, since another replica campaigns. */
  postpone(group: GroupNumber, delayMs: number): void {
    const plan = this.#planned.get(group);
    if (plan === undefined) return;
    plan.dueMs = Math.max(plan.dueMs, this.#options.clock.monotonicMs() + delayMs);
  }

  drop(group: GroupNumber): void {
    this.#planned.delete(group);
  }

  /** Repeats the failed campaigns now, since more replicas can vote. */
  retryNow(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const plan of this.#planned.values()) if (plan.attemptCount > 0) plan.dueMs = nowMs;
    this.#schedule();
  }

  stop(): void {
    this.#planned.clear();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Sets the timer for the first campaign. */
  #schedule(): void {
    if (this.#planned.size === 0) return;
    let firstMs = Number.POSITIVE_INFINITY;
    for (const { dueMs } of this.#planned.values()) firstMs = Math.min(firstMs, dueMs);
    this.#wakeAt(firstMs);
  }

  /** Sets the timer, unless it is set for that time or an earlier one. */
  #wakeAt(timeMs: number): void {
    if (this.#timer !== undefined && this.#timerMs <= timeMs) return;
    this.#timer?.cancel();
    this.#timerMs = timeMs;
    const delayMs = Math.max(timeMs - this.#options.clock.monotonicMs(), 0);
    this.#timer = this.#options.timers.after(delayMs, () => this.#fire());
  }

  #fire(): void {
    this.#timer = undefined;
    const { clock, random, campaign } = this.#options;
    const nowMs = clock.monotonicMs();
    let count = 0;
    for (const [group, plan] of this.#planned) {
      if (plan.dueMs > nowMs) continue;
      if (count === CAMPAIGN_COUNT_MAX) {
        plan.dueMs = nowMs + OVERFLOW_DELAY_MS;
        continue;
      }
      count++;
      plan.attemptCount++;
      const isDone = campaign(group, plan.attemptCount) === "done";
      if (isDone || plan.attemptCount === ATTEMPT_COUNT_MAX) this.#planned.delete(group);
      plan.dueMs = nowMs + plan.retryMs + random.below(Math.floor(plan.retryMs / 2) + 1);
      plan.retryMs *= 2;
    }
    this.#schedule();
  }
}
