import { afterPeriod, type Clock, type Logger, type Timer, type Timers } from "@stratalog/base";
import type { BrokerUpgrade } from "./cluster-upgrade.ts";
import type { UpgradeWatch } from "./upgrade-watch.ts";

export interface FeatureLevelRaiserOptions {
  readonly upgrade: BrokerUpgrade;
  /** Keeps this broker's note of when the day of waiting began. */
  readonly watch: UpgradeWatch;
  readonly isController: () => boolean;
  /** The clock by which the notes are dated. */
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

const CHECK_MS = 1_000;
const RAISE_TIMEOUT_MS = 5_000;

/** Until its own day of waiting is over, the controller collects notes once in this many checks. */
const EXCHANGE_CHECKS = 10;

/**
 * Raises the feature level a day after every broker supports the next one. Each voter stores a note
 * of when that day began, which this class keeps up to date. On the controller it also collects the
 * notes, and raises the level once the day is over for a majority and no operator holds it.
 */
export class FeatureLevelRaiser {
  readonly #options: FeatureLevelRaiserOptions;
  #timer: Timer | undefined;
  #isStopped = false;
  #checkCount = 0;

  constructor(options: FeatureLevelRaiserOptions) {
    this.#options = options;
  }

  start(): void {
    this.#timer = afterPeriod(this.#options.timers, CHECK_MS, () => {
      this.#options.watch.check();
      void this.#maybeRaise().finally(() => {
        if (!this.#isStopped) this.start();
      });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #maybeRaise(): Promise<void> {
    const { upgrade, watch, isController, clock, logger } = this.#options;
    if (!isController() || !upgrade.isPossible) return;
    this.#checkCount += 1;
    if (watch.leftMs() !== 0 && this.#checkCount % EXCHANGE_CHECKS !== 0) return;
    try {
      // `describe` collects the voters' notes.
      const { risesAtMs } = await upgrade.describe();
      if (risesAtMs === undefined || risesAtMs > clock.wallMs()) return;
      await upgrade.raise({ timeoutMs: RAISE_TIMEOUT_MS });
    } catch (error) {
      logger.debug({ error }, "the feature level was not raised");
    }
  }
}
