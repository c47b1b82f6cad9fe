import type { QueueDefinition } from "./queue-definition.ts";

/** The longest wait is this many times the shortest, so that jobs come back apart. */
const JITTER_FACTOR = 1.25;

/**
 * The range of the wait after a failure; `failedCount` counts the earlier ones. Near the limit the
 * range moves down, so that there is still jitter, but never below the first back-off.
 */
export function backoffRange(
  { backoffMs, backoffMaxMs }: Pick<QueueDefinition, "backoffMs" | "backoffMaxMs">,
  failedCount: number,
): { readonly leastMs: number; readonly mostMs: number } {
  const doubledMs = Math.min(backoffMs * 2 ** failedCount, backoffMaxMs / JITTER_FACTOR);
  const mostMs = Math.min(Math.max(doubledMs, backoffMs) * JITTER_FACTOR, backoffMaxMs);
  return { leastMs: Math.min(Math.max(doubledMs, backoffMs), mostMs), mostMs };
}
