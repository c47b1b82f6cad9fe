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
  readonly startedMs: number;
  readonly retryAfterMs: number | undefined;
}

/** Decides when an endpoint is down, and then allows one request at a time, with growing pauses. */
export class EndpointPace {
  #works = false;
  #failuresInRow = 0;
  #failedMs = -Infinity;
  #pauseMs = 0;
  #resumeMs = -Infinity;
  #search: ProbeSearch | undefined;

  /** Whether a request has begun and succeeded since the last failure. */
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

  onEnded({ outcome, isProbe, startedMs, retryAfterMs = 0 }: EndedRequest, nowMs: number): void {
    this.#search = undefined;
    // An endpoint that refuses a job for good has looked at it.
    const isSuccess = outcome === "done" || outcome === "dead";
    // During a deployment, old requests still succeed while every new one fails.
    const isOutdated = startedMs < this.#failedMs;
    if (isSuccess && isOutdated && this.isDown) return;
    if (!isSuccess) this.#failedMs = nowMs;
    this.#works = isSuccess && (this.#works || !isOutdated);
    this.#failuresInRow = isSuccess ? 0 : this.#failuresInRow + 1;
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
