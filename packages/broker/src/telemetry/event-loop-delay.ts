import { type IntervalHistogram, monitorEventLoopDelay } from "node:perf_hooks";
import type { Timer, Timers } from "@stratalog/base";

/** Coarse, because the sampling is itself a timer of the event loop. */
const RESOLUTION_MS = 50;
const SLOT_MS = 1_000;
const SLOT_COUNT = 10;
const NANOSECONDS_PER_MILLISECOND = 1e6;

/**
 * The longest delay of the event loop in the last ten seconds. Reading changes nothing, so any
 * number of readers see the same value. Created by `addProcessMetrics`.
 */
export class EventLoopDelay {
  readonly #timers: Timers;
  readonly #histogram: IntervalHistogram;
  /** Longest time between two samples per slot, newest last. */
  readonly #slots: number[] = [];
  #timer: Timer;

  constructor(
    timers: Timers,
    histogram: IntervalHistogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS }),
  ) {
    this.#timers = timers;
    this.#histogram = histogram;
    histogram.enable();
    this.#timer = this.#schedule();
  }

  get maxMs(): number {
    const longest = Math.max(this.#histogram.max, ...this.#slots) / NANOSECONDS_PER_MILLISECOND;
    // The histogram has the time between samples, of which the sampling interval is no delay.
    return Math.max(0, longest - RESOLUTION_MS);
  }

  stop(): void {
    this.#timer.cancel();
    this.#histogram.disable();
  }

  #schedule(): Timer {
    return this.#timers.after(SLOT_MS, () => {
      this.#slots.push(this.#histogram.max);
      if (this.#slots.length > SLOT_COUNT) this.#slots.shift();
      this.#histogram.reset();
      this.#timer = this.#schedule();
    });
  }
}
