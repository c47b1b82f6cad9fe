import { afterPeriod, type Clock, type Logger, type Timer, type Timers } from "@stratalog/base";

export interface TickSourceOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly tickMs: number;
  /** A tick later than this means that the process was paused. */
  readonly stallMs: number;
  readonly onTick: () => void;
  /** How many ticks may pass before the next call; 1 while a group needs each of them. */
  readonly restTicks: () => number;
  /** Ticks that passed during a rest. `onTick` follows with the last one. */
  readonly onRested: (tickCount: number) => void;
}

/** Most ticks delivered at once, to catch up after a delay shorter than `stallMs`. */
const CATCH_UP_TICKS_MAX = 2;

/**
 * The one timer of a host. After a pause of the process (stopped, swapped out, a long garbage
 * collection) it skips a tick. Otherwise the election timeout could expire before the process has
 * read its sockets, and the replicas would campaign against leaders that are alive. The event loop
 * reads the sockets before the next tick.
 *
 * A host whose groups all hibernate rests: its timer fires once for several ticks.
 */
export class TickSource {
  readonly #options: TickSourceOptions;
  #timer: Timer | undefined;
  #lastMs = 0;
  /** Elapsed time for which no tick was delivered yet. */
  #owedMs = 0;
  /** Ticks that the timer was set for. */
  #plannedTicks = 1;
  #isResting = false;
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
    this.#isResting = false;
  }

  /** A group woke up: the next tick comes in time for it. */
  endRest(): void {
    if (!this.#isResting) return;
    this.#isResting = false;
    this.#timer?.cancel();
    const { clock, timers, tickMs } = this.#options;
    const leftMs = this.#lastMs + this.#plannedTicks * tickMs - clock.monotonicMs();
    this.#timer = timers.after(Math.max(0, Math.min(tickMs, leftMs)), () => this.#fire());
  }

  #schedule(): void {
    const { timers, tickMs, restTicks } = this.#options;
    this.#plannedTicks = restTicks();
    this.#isResting = this.#plannedTicks > 1;
    this.#timer = this.#isResting
      ? afterPeriod(timers, this.#plannedTicks * tickMs, () => this.#fire())
      : timers.after(tickMs, () => this.#fire());
  }

  #fire(): void {
    const { clock, tickMs, onRested } = this.#options;
    const nowMs = clock.monotonicMs();
    const elapsedMs = nowMs - this.#lastMs;
    const restedTicks = Math.min(this.#plannedTicks, Math.floor(elapsedMs / tickMs)) - 1;
    this.#lastMs = nowMs;
    this.#isResting = false;
    if (restedTicks > 0) onRested(restedTicks);
    this.#deliver(elapsedMs - Math.max(0, restedTicks) * tickMs);
    // A tick may have stopped the host.
    if (this.#timer !== undefined) this.#schedule();
  }

  #deliver(elapsedMs: number): void {
    const { tickMs, stallMs, logger, onTick } = this.#options;
    if (elapsedMs >= stallMs) {
      this.#stallCount++;
      this.#owedMs = 0;
      logger.warn({ elapsedMs: Math.round(elapsedMs) }, "the event loop stalled");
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
