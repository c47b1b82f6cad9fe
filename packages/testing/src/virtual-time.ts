import {
  type Clock,
  machineTime,
  sleep,
  type Time,
  type Timer,
  type Timers,
} from "@stratalog/base";

/** Longest time for one `advance`: a century. */
const ADVANCE_MS_MAX = 100 * 366 * 86_400_000;
/** `advance` moves in steps. Each covers this share of the time left, but at least STEP_MS_MIN. */
const STEP_SHARE = 1 / 8;
const STEP_MS_MIN = 250;
/** Real time to wait after each step, so that the timers that fell due can fire. */
const STEP_PAUSE_MS = 2;
const LISTEN_MS = 20;

interface PendingTimer {
  /** On the virtual monotonic clock. */
  readonly dueMs: number;
  readonly task: () => void;
  /** The machine's timer that runs `task`. Each step replaces it. */
  real: Timer;
}

/**
 * The machine's time plus an offset that `advance` increases. The wall clock and the monotonic
 * clock share the offset, because brokers distrust a wall clock that jumps alone.
 */
export class VirtualTime implements Time {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly #pending = new Set<PendingTimer>();
  readonly #skipTasks = new Set<() => void>();
  #aheadMs = 0;

  /** The wall clock starts at `startMs`, by default at the machine's time. */
  constructor(startMs?: number) {
    const shiftMs = startMs === undefined ? 0 : startMs - machineTime.clock.wallMs();
    this.clock = {
      monotonicMs: () => machineTime.clock.monotonicMs() + this.#aheadMs,
      wallMs: () => machineTime.clock.wallMs() + shiftMs + this.#aheadMs,
      // Brokers trust this clock, so an `advance` also counts in full for one that is stopped.
      slowestWallMs: () => this.clock.wallMs(),
    };
    this.timers = {
      after: (delayMs, task) => this.#after(delayMs, task),
      endOfTurn: (task) => machineTime.timers.endOfTurn(task),
      endOfStep: (task) => machineTime.timers.endOfStep(task),
      onSkip: (task) => {
        this.#skipTasks.add(task);
        return () => void this.#skipTasks.delete(task);
      },
    };
  }

  /**
   * Advances time and runs the timers that fall due. Throws RangeError if `durationMs` is negative
   * or more than a century.
   *
   * Stopping at every timer would be too slow for days of periodic tasks. One jump would look like
   * a stalled process to the brokers. So time moves in shrinking steps, and a periodic task runs
   * about once per step. The last steps are short enough to look like normal operation.
   *
   * `settle` runs before and after each step, and resolves with a time that the next must not pass.
   */
  async advance(durationMs: number, settle = () => Promise.resolve(Infinity)): Promise<void> {
    if (!(durationMs >= 0 && durationMs <= ADVANCE_MS_MAX)) {
      throw new RangeError(
        `the clock can advance by 0 to ${ADVANCE_MS_MAX} ms, not by ${durationMs}`,
      );
    }
    // Brokers first hear what is on its way, such as the end of a worker's connection.
    if (this.#skipTasks.size > 0) await sleep(machineTime.timers, LISTEN_MS);
    let leftMs = Math.ceil(durationMs);
    for (let stopMs = await settle(); leftMs > 0; stopMs = await settle()) {
      const usualMs = Math.max(STEP_MS_MIN, Math.ceil(leftMs * STEP_SHARE));
      const stepMs = Math.min(leftMs, usualMs, Math.max(0, stopMs - this.clock.wallMs()));
      leftMs -= stepMs;
      this.#step(stepMs);
      await sleep(machineTime.timers, STEP_PAUSE_MS);
    }
  }

  #after(delayMs: number, task: () => void): Timer {
    const dueMs = this.clock.monotonicMs() + delayMs;
    const fire = (): void => {
      this.#pending.delete(pending);
      task();
    };
    const real = machineTime.timers.after(delayMs, fire);
    const pending: PendingTimer = { dueMs, task: fire, real };
    this.#pending.add(pending);
    return {
      cancel: () => {
        this.#pending.delete(pending);
        pending.real.cancel();
      },
    };
  }

  /** Moves the clocks forward, and restarts each timer with its remaining time, earliest first. */
  #step(stepMs: number): void {
    this.#aheadMs += stepMs;
    const nowMs = this.clock.monotonicMs();
    for (const pending of [...this.#pending].toSorted((a, b) => a.dueMs - b.dueMs)) {
      pending.real.cancel();
      pending.real = machineTime.timers.after(Math.max(0, pending.dueMs - nowMs), pending.task);
    }
    for (const task of this.#skipTasks) task();
  }
}
