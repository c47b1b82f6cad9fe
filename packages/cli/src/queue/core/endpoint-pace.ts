import { type OfferedJob, ProbeSearch } from "./probe-search.ts";
import type { PushOutcome } from "./push-outcome.ts";

/** An endpoint counts as down after so many failures in a row. */
export const FAILURES_UNTIL_DOWN = 5;
const FIRST_PAUSE_MS = 1_000;
const PAUSE_MS_MAX = 30_000;
/** One response must not stop all jobs for as long as it may delay its own. */
const ASKED_PAUSE_MS_MAX = 300_000;
/** A job whose failure is forgotten is sent once more before it can become dead. */
const REMEMBERED_JOBS_MAX = 10_000;

/** A request that has ended. */
export interface EndedRequest {
  readonly job: OfferedJob;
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
  /** When the newest request began that has succeeded. */
  #successStartedMs = -Infinity;
  /** By address: the newest attempt of a job that has failed, and when it first did. */
  readonly #failedAttempts = new Map<string, { readonly attempt: number; readonly atMs: number }>();
  #pauseMs = 0;
  #resumeMs = -Infinity;
  #search: ProbeSearch | undefined;

  /**
   * Whether the job is to blame for a failure that looks like an outage. The request that ended
   * last must have succeeded, and so must one that began after the job's previous failure: during a
   * deployment, old requests still succeed while every new one fails.
   */
  blames(address: string): boolean {
    const failedMs = this.#failedAttempts.get(address)?.atMs ?? Infinity;
    return this.#works && this.#successStartedMs >= failedMs;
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

  onEnded(request: EndedRequest, nowMs: number): void {
    const { outcome, isProbe, startedMs, retryAfterMs = 0 } = request;
    this.#search = undefined;
    // An endpoint that refuses a job for good has looked at it.
    const isSuccess = outcome === "done" || outcome === "dead";
    // A request from before the outage does not show that it is over.
    if (isSuccess && this.isDown && startedMs < this.#failedMs) return;
    if (isSuccess) this.#successStartedMs = Math.max(this.#successStartedMs, startedMs);
    else this.#noteFailure(request.job, nowMs);
    this.#works = isSuccess;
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

  #noteFailure({ address, attempt }: OfferedJob, nowMs: number): void {
    this.#failedMs = nowMs;
    if (this.#failedAttempts.get(address)?.attempt === attempt) return;
    if (this.#failedAttempts.size >= REMEMBERED_JOBS_MAX) this.#failedAttempts.clear();
    this.#failedAttempts.set(address, { attempt, atMs: nowMs });
  }
}
