import { afterPeriod, type Timer, type Timers } from "@stratalog/base";

const TICK_MS = 250;
/** A new leader opens its queues a little after its election, so a change causes several checks. */
const CHECKS_PER_CHANGE = 4;
/** A queue that opens even later is announced only if a worker waits for it. */
const QUIET_TICKS_MAX = 20;

/** Makes all work sessions check their layouts: soon after a change, and rarely without one. */
export class LayoutWatch {
  readonly #timers: Timers;
  readonly #checks = new Set<() => void>();
  #timer: Timer | undefined;
  #ticksSinceChange = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  noteChange(): void {
    this.#ticksSinceChange = 0;
  }

  /** Returns a function that removes the check. */
  add(check: () => void): () => void {
    if (this.#checks.size === 0) this.#schedule();
    this.#checks.add(check);
    return () => {
      this.#checks.delete(check);
      if (this.#checks.size === 0) this.#timer?.cancel();
    };
  }

  #schedule(): void {
    this.#timer = afterPeriod(this.#timers, TICK_MS, () => {
      this.#schedule();
      const ticks = ++this.#ticksSinceChange;
      if (ticks > CHECKS_PER_CHANGE && ticks % QUIET_TICKS_MAX !== 0) return;
      for (const check of this.#checks) check();
    });
  }
}
