import { afterPeriod, type Clock, type Logger, type Timer, type Timers } from "@stratalog/base";
import { type AwayGroup, LeaderReturns } from "./leader-returns.ts";
import { type BrokerReadiness, StableBrokers } from "./stable-brokers.ts";

/** Interval at which leaderships are compared with the preferred ones. */
const CHECK_MS = 1_000;

export interface PreferredLeadersOptions {
  /** How long a broker must be ready before it gets its leaderships back. */
  readonly stableAfterMs: number;
  /** No transfer before this much time has passed since the start. */
  readonly firstDelayMs: number;
  /** All other registered brokers. */
  brokers(): readonly BrokerReadiness[];
  /** Groups led here whose preferred leader is another broker. */
  awayGroups(): readonly AwayGroup[];
  /** Asks the preferred leader to take over. Resolves with whether it did, in bounded time. */
  transfer(group: AwayGroup): Promise<boolean>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Gives leaderships back to the preferred leaders, one at a time. Each leader does so for the
 * groups that it leads, from what it knows of the other brokers.
 */
export class PreferredLeaders {
  readonly #options: PreferredLeadersOptions;
  /** Tracks which brokers have been ready for long enough to lead again. */
  readonly #stable: StableBrokers;
  /** Chooses the next group to give back. */
  readonly #returns: LeaderReturns;
  /** Monotonic time of the earliest transfer. */
  readonly #firstMs: number;
  /** Listing the groups reads every replica, so transfers in quick succession share a list. */
  #away: { readonly groups: readonly AwayGroup[]; readonly listedMs: number } | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: PreferredLeadersOptions) {
    this.#options = options;
    this.#stable = new StableBrokers(options.stableAfterMs);
    this.#returns = new LeaderReturns(options.stableAfterMs);
    this.#firstMs = options.clock.monotonicMs() + options.firstDelayMs;
  }

  start(): void {
    this.#timer = afterPeriod(this.#options.timers, CHECK_MS, () => {
      void this.#returnAll().then(() => {
        if (!this.#isStopped) this.start();
      });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #returnAll(): Promise<void> {
    const { logger } = this.#options;
    this.#away = undefined;
    for (;;) {
      const next = this.#next();
      if (next === undefined) return;
      const { group, preferred } = next;
      const isTaken = await this.#options.transfer(next);
      if (!isTaken) logger.info({ group, preferred }, "a preferred leader did not take over");
    }
  }

  #next(): AwayGroup | undefined {
    const options = this.#options;
    const nowMs = options.clock.monotonicMs();
    this.#stable.observe(options.brokers(), nowMs);
    if (this.#isStopped || nowMs < this.#firstMs) return undefined;
    const stableSince = (broker: AwayGroup["preferred"]): number | undefined =>
      this.#stable.stableSinceMs(broker, nowMs);
    if (this.#away === undefined || nowMs - this.#away.listedMs >= CHECK_MS) {
      this.#away = { groups: options.awayGroups(), listedMs: nowMs };
    }
    return this.#returns.next(this.#away.groups, stableSince, nowMs);
  }
}
