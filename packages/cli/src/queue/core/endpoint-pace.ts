import { type OfferedJob, ProbeSearch } from "./probe-search.ts";
import type { PushOutcome } from "./push-outcome.ts";

/** An endpoint counts as down after so many failures in a row. */
export const FAILURES_UNTIL_DOWN = 5;
const FIRST_PAUSE_MS = 1_000;
const PAUSE_MS_MAX = 30_000;
/** One response must not stop all jobs for as long as it may delay its own. */
const ASKED_PAUSE_MS_MAX = 300_000;

/** A request that has ended. */
export interface EndedRequest {
  readonly outcome: PushOutcome;
  /** The endpoint was down when the request began. */
  readonly isProbe: boolean;
  readonly retryAfterMs: number | undefined;
}

/** Decides when an endpoint is down, and then allows one request at a time, with growing pauses. */
export class EndpointPace {
  #works = false;
  #failuresInRow = 0;
  #pauseMs = 0;
  #resumeMs = -Infinity;
  #search: ProbeSearch | undefined;

  /** Whether the request that ended last has succeeded. A new worker does not know that yet. */
  get works(): boolean {
    return this.#works;
  }

  get isDown(): boolean {
    return this.#failuresInRow >= FAILURES_UNTIL_DOWN;
  }

  /** The time until another request may start, or Infinity if one has to end first. */
  waitMs(runningCount: number, nowMs: number): number {
    if (!this.isDown) return 0;
    return runningCount > 0 ? Infinity : Math.max(0, Math.ceil(this.#resumeMs - nowMs));
  }

  /** Whether to send this job now that a request may start, or to give it back for another. */
  accepts(job: OfferedJob, nowMs: number): boolean {
    return !this.isDown || (this.#search ??= new ProbeSearch(nowMs)).accepts(job, nowMs);
  }

  onEnded({ outcome, isProbe, retryAfterMs = 0 }: EndedRequest, nowMs: number): void {
    this.#search = undefined;
    // An endpoint that refuses a job for good has looked at it.
    this.#works = outcome === "done" || outcome === "dead";
    this.#failuresInRow = this.#works ? 0 : this.#failuresInRow + 1;
    if (!this.isDown) {
      [this.#pauseMs, this.#resumeMs] = [FIRST_PAUSE_MS, -Infinity];
      return;
    }
    // The requests that were running when the outage began are no sign that it lasts.
    if (isProbe) this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS_MAX);
    const pauseMs = Math.max(this.#pauseMs, Math.min(retryAfterMs, ASKED_PAUSE_MS_MAX));
    this.#resumeMs = Math.max(this.#resumeMs, nowMs + pauseMs);
  }
}
