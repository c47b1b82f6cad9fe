import type { Random } from "./ports/random.ts";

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

/** How far a delay may vary at random, as fractions of the delay. */
export interface Jitter {
  readonly below: number;
  readonly above: number;
  /** The range of the result ends here at the latest. By default there is no limit. */
  readonly maxMs?: number;
}

/** Half of the delay is fixed, and the other half is random. */
export const EQUAL_JITTER: Jitter = { below: 0.5, above: 0 };

/** Varies a delay evenly, so that parties that began to wait together do not continue together. */
export function jitteredMs(delayMs: number, jitter: Jitter, random: Random): number {
  const leastMs = delayMs * (1 - jitter.below);
  const mostMs = Math.min(delayMs * (1 + jitter.above), jitter.maxMs ?? Infinity);
  return leastMs + (mostMs - leastMs) * random.fraction();
}
