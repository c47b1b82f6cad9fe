import type { PushedJob } from "./push-verdict.ts";

/** A search settles for the best that it has seen after half of these, and for any job after all. */
const PASSES_MAX = 32;
/** A queue with a rate limit hands out jobs slowly, and counts those that are given back. */
const SEARCH_MS_MAX = 5_000;

/**
 * Chooses the job that tests an endpoint which may be failing. A queue offers its oldest job
 * again and again, so the search passes over jobs that have failed, for one with fewer failures.
 */
export class ProbeSearch {
  readonly #startMs: number;
  readonly #seen = new Set<string>();
  #passCount = 0;
  #repeatsInRow = 0;
  #leastAttempt = Infinity;

  constructor(nowMs: number) {
    this.#startMs = nowMs;
  }

  /** Whether the search ends with this job. Otherwise it is given back, and the next one is offered. */
  accepts({ address, attempt }: PushedJob, nowMs: number): boolean {
    if (attempt === 1) return true;
    if (this.#passCount >= PASSES_MAX || nowMs - this.#startMs >= SEARCH_MS_MAX) return true;
    // Released jobs alternate with the others, so two repeats in a row mean that no other is ready.
    this.#repeatsInRow = this.#seen.has(address) ? this.#repeatsInRow + 1 : 0;
    this.#seen.add(address);
    this.#leastAttempt = Math.min(this.#leastAttempt, attempt);
    const hasSeenEnough = this.#repeatsInRow >= 2 || this.#passCount >= PASSES_MAX / 2;
    this.#passCount++;
    return hasSeenEnough && attempt === this.#leastAttempt;
  }
}
