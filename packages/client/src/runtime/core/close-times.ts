/** How a worker or a consumer divides the time of its `close`. */
export interface CloseTimes {
  /** Milliseconds that running handlers get. */
  readonly drainMs: number;
  /** Milliseconds for the whole close, which includes telling the brokers what is done. */
  readonly totalMs: number;
}

/** Ends the warning about handlers that did not finish in time. */
export const MORE_TIME_ADVICE =
  "To give handlers more time, pass a longer timeoutMs to close(), or raise drainTimeoutMs";

/** Handlers get at least this share of a timeout. */
const DRAIN_SHARE_MIN = 0.6;
/** The part of a long timeout that is kept for the last commits, acknowledgements and sends. */
const RESERVE_MS = 1_000;

/** The part of the timeout of a `close` that the application's own code may use. */
export function drainShareOf(timeoutMs: number): number {
  return Math.max(timeoutMs * DRAIN_SHARE_MIN, timeoutMs - RESERVE_MS);
}

/**
 * Handlers get their `drainTimeoutMs`, or without one as much as the caller's `timeoutMs` allows.
 * A close never outlasts its `timeoutMs`, because the process may be killed soon after it.
 */
export function closeTimes(
  given: { readonly timeoutMs: number | undefined; readonly drainTimeoutMs: number | undefined },
  defaults: CloseTimes,
): CloseTimes {
  const { timeoutMs, drainTimeoutMs } = given;
  if (timeoutMs !== undefined) {
    const drainMs = Math.min(drainTimeoutMs ?? Number.POSITIVE_INFINITY, drainShareOf(timeoutMs));
    return { drainMs, totalMs: timeoutMs };
  }
  const drainMs = drainTimeoutMs ?? defaults.drainMs;
  return { drainMs, totalMs: defaults.totalMs + Math.max(0, drainMs - defaults.drainMs) };
}
