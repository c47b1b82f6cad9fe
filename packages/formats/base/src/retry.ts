import { type Backoff, backoffDelayMs } from "./backoff.ts";
import type { Clock } from "./ports/clock.ts";
import { sleep, type SleepSignal, type Timers } from "./ports/timers.ts";

/** Which failures {@link retry} retries, how long it waits, and when it gives up. */
export interface RetryRules {
  readonly timers: Pick<Timers, "after">;
  /** How the delays grow, or a function that returns each delay in milliseconds. */
  readonly backoff: Backoff | ((error: unknown, failureCount: number) => number);
  /** The limit on attempts, including the first. By default there is none. */
  readonly maxAttempts?: number;
  /** `retry` gives up when the next attempt would begin at or after this monotonic time. */
  readonly deadline?: { readonly clock: Clock; readonly atMs: number };
  /**
   * Ends the wait between attempts, and `retry` rejects with the signal's reason. An attempt is
   * interrupted only if the action watches the signal itself.
   */
  readonly signal?: SleepSignal | undefined;
  /** Called after every failure, including the last, before `shouldRetry`. */
  readonly onFailure?: (error: unknown, failureCount: number) => void;
  /** When this returns false, `retry` rejects with the error. By default all errors are retried. */
  readonly shouldRetry?: (error: unknown, failureCount: number) => boolean;
  /** Replaces the last error when `maxAttempts` or `deadline` prevents a retry. */
  readonly errorAtLimit?: (lastError: unknown) => unknown;
}

/** Runs an action until it succeeds, with growing delays. The first attempt begins at once. */
export async function retry<T>(action: () => Promise<T>, options: RetryRules): Promise<T> {
  const { timers, backoff, maxAttempts = Infinity, deadline, signal, errorAtLimit } = options;
  for (let attempt = 1; ; attempt++) {
    try {
      return await action();
    } catch (error) {
      options.onFailure?.(error, attempt);
      if (options.shouldRetry?.(error, attempt) === false) throw error;
      const delayMs =
        typeof backoff === "function" ? backoff(error, attempt) : backoffDelayMs(backoff, attempt);
      const isTooLate =
        deadline !== undefined && deadline.clock.monotonicMs() + delayMs >= deadline.atMs;
      if (attempt >= maxAttempts || isTooLate) throw errorAtLimit?.(error) ?? error;
      await sleep(timers, delayMs, signal);
    }
  }
}
