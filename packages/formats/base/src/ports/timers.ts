/** A scheduled call. */
export interface Timer {
  /** Cancels the call; does nothing after it ran. */
  cancel(): void;
}

/** Schedules calls. All code uses this instead of the event loop's timers. */
export interface Timers {
  /** Runs `task` once, at least `delayMs` (≥ 0) from now, in its own turn. */
  after(delayMs: number, task: () => void): Timer;
  /** Runs `task` once, at the clock's next multiple of `periodMs`. See {@link afterPeriod}. */
  coalesced?(periodMs: number, task: () => void): Timer;
  /**
   * Runs `task` once at the end of this turn of the event loop, after pending I/O was read. Used to
   * batch the work of a turn.
   */
  endOfTurn(task: () => void): void;
  /**
   * Runs `task` once after the current code and the promises that it settled. Used to batch
   * responses of the same turn.
   */
  endOfStep(task: () => void): void;
  /**
   * Only in a test cluster: runs `task` after each jump of its clock, before the timers that fell
   * due. Returns a function that unsubscribes.
   */
  onSkip?(task: () => void): () => void;
}

/**
 * Schedules the next round of periodic work, at most `periodMs` from now. The rounds of all callers
 * whose periods divide one another share a turn, so an idle process wakes up once for them. A round
 * may follow a late one at once, so rounds are no measure of time.
 */
export function afterPeriod(timers: Timers, periodMs: number, task: () => void): Timer {
  return timers.coalesced?.(periodMs, task) ?? timers.after(periodMs, task);
}

/** Resolves after `delayMs`, or rejects with the signal's reason as soon as it aborts. */
export function sleep(
  timers: Pick<Timers, "after">,
  delayMs: number,
  signal?: SleepSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) {
      reject(signal.reason);
      return;
    }
    const onAbort = (): void => {
      timer.cancel();
      reject(signal?.reason);
    };
    const timer = timers.after(delayMs, () => {
      signal?.removeEventListener("abort", onAbort);
      resolve();
    });
    signal?.addEventListener("abort", onAbort, { once: true });
  });
}

/** The part of `AbortSignal` that {@link sleep} needs. */
export interface SleepSignal {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(type: "abort", listener: () => void, options?: { once?: boolean }): void;
  removeEventListener(type: "abort", listener: () => void): void;
}
