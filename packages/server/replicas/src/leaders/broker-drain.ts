import type { BrokerId, Clock, Logger, Timer, Timers } from "@stratalog/base";
import type { GossipChannel } from "@stratalog/raft-host";
import type { Drains, DrainView } from "@stratalog/services";
import { DrainedBrokers } from "./drained-brokers.ts";

/** Interval of the reports to other brokers, and of looking for new leaderships. */
const ROUND_MS = 1_000;
/** Rounds to pause after a failed transfer, since a leader accepts no records during an attempt. */
const PAUSE_ROUNDS = 10;

export interface BrokerDrainOptions {
  readonly broker: BrokerId;
  readonly channel: GossipChannel;
  /** A broker's incarnation in the metadata: an id that differs at each of its starts. */
  readonly incarnationOf: (broker: BrokerId) => string | undefined;
  /** The leaderships of this broker. */
  leaderships(): Omit<DrainView, "untilMs">;
  /**
   * Asks brokers that are ready for it to take over. Resolves with the number of leaderships that
   * none of them took.
   */
  handOver(): Promise<{ readonly notTaken: number }>;
  /** Only for the end time that operators see; `clock` times the drain. */
  readonly wallClock: Clock;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Keeps this broker without leaderships for some time. The deadline is not stored, so a restart
 * ends the drain. If the broker stops and never returns, the drain delays the replacement of its
 * replicas until the deadline at most.
 */
export class BrokerDrain implements Drains {
  readonly #options: BrokerDrainOptions;
  readonly #others: DrainedBrokers;
  #endsMs = 0;
  #timer: Timer | undefined;
  #isHandingOver = false;
  #pauseRounds = 0;

  constructor(options: BrokerDrainOptions) {
    this.#options = options;
    this.#others = new DrainedBrokers(options.channel, options.clock, options.incarnationOf);
  }

  /** Whether a broker is drained; it must not get leaderships. */
  isDrained(broker: BrokerId): boolean {
    return this.#leftMs(broker) > 0;
  }

  /** For how long the replicas of a drained broker are not replaced, whether it runs or not. */
  maintenanceLeftMs(broker: BrokerId): number {
    return Math.max(this.#leftMs(broker), this.#others.maintenanceLeftMs(broker));
  }

  /** Wall-clock time at which a broker's drain ends; undefined when it is not drained. */
  untilMs(broker: BrokerId): number | undefined {
    const leftMs = this.#leftMs(broker);
    return leftMs === 0 ? undefined : Math.round(this.#options.wallClock.wallMs() + leftMs);
  }

  describe(): DrainView {
    return { untilMs: this.untilMs(this.#options.broker), ...this.#options.leaderships() };
  }

  /** Drains this broker for `durationMs` from now; 0 ends the drain. */
  change(durationMs: number): DrainView {
    const { clock, logger, broker } = this.#options;
    const wasDrained = this.isDrained(broker);
    this.#endsMs = clock.monotonicMs() + durationMs;
    this.#pauseRounds = 0;
    if (durationMs > 0) {
      logger.info({ durationMs }, "this broker is drained: it hands its leaderships over");
    }
    if (durationMs > 0 || wasDrained) this.#round();
    return this.describe();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #leftMs(broker: BrokerId): number {
    if (broker !== this.#options.broker) return this.#others.leftMs(broker);
    return Math.max(0, this.#endsMs - this.#options.clock.monotonicMs());
  }

  #round(): void {
    const { timers, logger, broker } = this.#options;
    this.#timer?.cancel();
    const leftMs = this.#leftMs(broker);
    this.#others.report(Math.ceil(leftMs));
    if (leftMs === 0) {
      logger.info({}, "this broker is not drained any more");
      return;
    }
    this.#timer = timers.after(Math.min(ROUND_MS, leftMs), () => this.#round());
    if (this.#pauseRounds > 0) this.#pauseRounds--;
    else if (!this.#isHandingOver) void this.#handOver();
  }

  async #handOver(): Promise<void> {
    this.#isHandingOver = true;
    const { notTaken } = await this.#options.handOver();
    this.#isHandingOver = false;
    if (notTaken > 0) this.#pauseRounds = PAUSE_ROUNDS;
  }
}
