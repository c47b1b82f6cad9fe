/** How the delay between attempts grows. */
export interface Backoff {
  /** The delay after the first failure. It must be above zero. */
  readonly firstMs: number;
  /** The longest delay. By default there is no limit. */
  readonly maxMs?: number;
  /** Each delay is this many times as long as the previous one. The default is 2. */
  readonly factor?: number;
}

/** The delay after `failureCount` failures in a row, counted from 1. It has no jitter. */
export function backoffDelayMs(backoff: Backoff, failureCount: number): number {
  const { firstMs, maxMs = Infinity, factor = 2 } = backoff;
  return Math.min(maxMs, firstMs * factor ** (failureCount - 1));
}
