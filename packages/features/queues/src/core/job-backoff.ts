import type { QueueDefinition } from "./queue-definition.ts";

/** The longest delay is this many times the shortest, which spreads out the retries. */
const JITTER_FACTOR = 1.25;

/**
 * Returns the range from which a retry's delay is drawn. `failedCount` is the number of earlier
 * failures. Near `backoffMaxMs` the range shifts down to leave room for jitter, but never below
 * `backoffMs`.
 */
export function backoffRange(
  { backoffMs, backoffMaxMs }: Pick<QueueDefinition, "backoffMs" | "backoffMaxMs">,
  failedCount: number,
): { readonly leastMs: number; readonly mostMs: number } {
  const doubledMs = Math.min(backoffMs * 2 ** failedCount, backoffMaxMs / JITTER_FACTOR);
  const mostMs = Math.min(Math.max(doubledMs, backoffMs) * JITTER_FACTOR, backoffMaxMs);
  return { leastMs: Math.min(Math.max(doubledMs, backoffMs), mostMs), mostMs };
}
