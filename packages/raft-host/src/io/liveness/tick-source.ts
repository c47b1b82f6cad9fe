import type { Clock, Logger, Timer, Timers } from "@stratalog/base";

export interface TickSourceOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly tickMs: number;
  /** A tick later than this means that the process was paused. */
  readonly stallMs: number;
  readonly onTick: () => void;
}

/** Most ticks delivered at once, to catch up after a delay shorter than `stallMs`. */
const CATCH_UP_TICKS_MAX = 2;

/**
 * The one timer of a host. After a pause of the process (stopped, swapped out, a long garbage
 * collection) it skips a tick. Otherwise the election timeout could expire before the process has
 * read its sockets, and the replicas would campaign against leaders that are alive. The event loop
 * reads the sockets before the next tick. Created by `RaftHost`.
 */
export class TickSource {
  readonly #options: TickSourceOptions;
  #timer: Timer | undefined;
  #lastMs = 0;
  /** Elapsed time for which no tick was delivered yet. */
  #owedMs = 0;
  #stallCount = 0;
  /** The previous tick was skipped because of a pause. */
  #isAfterStall = false;

  constructor(options: TickSourceOptions) {
    this.#options = options;
  }

  /** Pauses of the process longer than `stallMs`. */
  get stallCount(): number {
    return this.#stallCount;
  }

  start(): void {
    this.#lastMs = this.#options.clock.monotonicMs();
    this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #schedule(): void {
    this.#timer = this.#options.timers.after(this.#options.tickMs, () => this.#fire());
  }

  #fire(): void {
    const { clock, tickMs, stallMs, logger, onTick } = this.#options;
    const nowMs = clock.monotonicMs();
    const elapsedMs = nowMs - this.#lastMs;
    this.#lastMs = nowMs;
    this.#schedule();
    if (elapsedMs >= stallMs) {
      this.#stallCount++;
      this.#owedMs = 0;
      logger.warn({ elapsedMs: Math.round(elapsedMs) }, "the event loop stood still");
      // Never skips two ticks in a row: a host that is always slow would otherwise never tick.
      this.#isAfterStall = !this.#isAfterStall;
      if (!this.#isAfterStall) onTick();
      return;
    }
    this.#isAfterStall = false;
    this.#owedMs += elapsedMs;
    const due = Math.min(CATCH_UP_TICKS_MAX, Math.floor(this.#owedMs / tickMs));
    this.#owedMs = Math.min(this.#owedMs - due * tickMs, tickMs);
    for (let i = 0; i < due; i++) onTick();
  }
}
