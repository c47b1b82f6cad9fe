import { machineTimers } from "../node/machine-timers.ts";
import type { Clock } from "../ports/clock.ts";
import type { Timer, Timers } from "../ports/timers.ts";

interface Scheduled {
  readonly dueMs: number;
  readonly sequence: number;
  readonly task: () => void;
  cancelled: boolean;
}

/**
 * A clock and timers that the test moves. Tasks that are due at the same time run in the order of
 * scheduling.
 */
export class ManualTime implements Clock, Timers {
  #nowMs: number;
  readonly #wallStartMs: number;
  #sequence = 0;
  #scheduled: Scheduled[] = [];

  constructor(options: { readonly wallStartMs?: number } = {}) {
    this.#nowMs = 0;
    this.#wallStartMs = options.wallStartMs ?? 1_700_000_000_000;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#wallStartMs + Math.floor(this.#nowMs);
  }

  after(delayMs: number, task: () => void): Timer {
    const entry: Scheduled = {
      dueMs: this.#nowMs + Math.max(0, delayMs),
      sequence: this.#sequence++,
      task,
      cancelled: false,
    };
    this.#scheduled.push(entry);
    return {
      cancel: () => {
        entry.cancelled = true;
      },
    };
  }

  endOfTurn(task: () => void): void {
    this.after(0, task);
  }

  endOfStep(task: () => void): void {
    this.after(0, task);
  }

  /** Timers for code on real sockets: delays follow this clock, and turns follow the event loop. */
  withRealTurns(): Timers {
    return {
      after: (delayMs, task) => this.after(delayMs, task),
      endOfTurn: (task) => machineTimers.endOfTurn(task),
      endOfStep: (task) => machineTimers.endOfStep(task),
    };
  }

  /** Number of pending tasks. */
  get pendingCount(): number {
    return this.#scheduled.filter((entry) => !entry.cancelled).length;
  }

  /**
   * Moves the time forward and runs all due tasks in order, including those that other tasks
   * schedule.
   */
  advance(durationMs: number): void {
    const endMs = this.#nowMs + durationMs;
    for (let next = this.#takeDue(endMs); next !== undefined; next = this.#takeDue(endMs)) {
      this.#nowMs = Math.max(this.#nowMs, next.dueMs);
      next.task();
    }
    this.#nowMs = endMs;
  }

  /** Like {@link advance}, but promises settle between tasks. */
  async advanceAsync(durationMs: number): Promise<void> {
    const endMs = this.#nowMs + durationMs;
    await settle();
    for (let next = this.#takeDue(endMs); next !== undefined; next = this.#takeDue(endMs)) {
      this.#nowMs = Math.max(this.#nowMs, next.dueMs);
      next.task();
      await settle();
    }
    this.#nowMs = endMs;
  }

  #takeDue(endMs: number): Scheduled | undefined {
    this.#scheduled = this.#scheduled.filter((entry) => !entry.cancelled);
    let best: Scheduled | undefined;
    for (const entry of this.#scheduled) {
      if (entry.dueMs > endMs) continue;
      const earlier =
        best === undefined ||
        entry.dueMs < best.dueMs ||
        (entry.dueMs === best.dueMs && entry.sequence < best.sequence);
      if (earlier) best = entry;
    }
    if (best !== undefined) this.#scheduled.splice(this.#scheduled.indexOf(best), 1);
    return best;
  }
}

/** Lets pending promises settle: one macrotask runs after all microtasks. */
export function settle(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
