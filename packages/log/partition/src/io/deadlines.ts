import { type Clock, type DueEntry, DueQueue, type Timer, type Timers } from "@stratalog/base";

/** A callback with its due time on the monotonic clock. */
export type Deadline = DueEntry<() => void>;

/** Deadlines that are due within this time of each other share one timer. */
const RESOLUTION_MS = 5;

/**
 * Many deadlines that share one timer, so a request that is answered in time costs only an
 * insertion and a removal in constant time. Unlike `DeadlineHeap` it needs no keys, and grants no extra
 * time after the process was blocked.
 *
 * Invariant: while there is a deadline, a timer fires at or before the earliest one (within the
 * resolution).
 */
export class Deadlines {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #held = new DueQueue<() => void>();
  #timer: Timer | undefined;
  #timerDueMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock, timers: Timers) {
    this.#clock = clock;
    this.#timers = timers;
  }

  get count(): number {
    return this.#held.size;
  }

  /** Calls `onDue` once, after `delayMs`, unless the deadline is removed before. */
  add(delayMs: number, onDue: () => void): Deadline {
    const deadline = this.#held.add(this.#clock.monotonicMs() + delayMs, onDue);
    if (deadline.dueMs < this.#timerDueMs) this.#arm(deadline.dueMs);
    return deadline;
  }

  remove(deadline: Deadline): void {
    this.#held.remove(deadline);
  }

  /** Removes all deadlines without calling them. */
  close(): void {
    this.#held.clear();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #arm(dueMs: number): void {
    this.#timer?.cancel();
    this.#timerDueMs = dueMs;
    const delayMs = Math.max(RESOLUTION_MS, dueMs - this.#clock.monotonicMs());
    this.#timer = this.#timers.after(delayMs, () => this.#expire());
  }

  #expire(): void {
    this.#timer = undefined;
    this.#timerDueMs = Number.POSITIVE_INFINITY;
    const nowMs = this.#clock.monotonicMs();
    // A deadline that a callback adds waits for the next round, even if it is due at once.
    const { addedCount } = this.#held;
    for (let first = this.#held.first; first !== undefined; first = this.#held.first) {
      if (first.dueMs > nowMs || first.sequence >= addedCount) {
        if (first.dueMs < this.#timerDueMs) this.#arm(first.dueMs);
        return;
      }
      this.#held.remove(first);
      first.value();
    }
  }
}
