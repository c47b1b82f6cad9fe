/** How long a close waits for handlers and loop bodies. Kubernetes kills a process after 30 s. */
export const DRAIN_MS_DEFAULT = 25_000;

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
export function drainTimeOf(timeoutMs: number | undefined, drainTimeoutMs?: number): number {
  if (timeoutMs === undefined) return drainTimeoutMs ?? DRAIN_MS_DEFAULT;
  return Math.min(drainTimeoutMs ?? Number.POSITIVE_INFINITY, drainShareOf(timeoutMs));
}
