import { backoffDelayMs } from "@stratalog/base";
import { FailureHistory, type NumberedRequest } from "./failure-history.ts";
import type { JobVerdict } from "./job-verdict.ts";
import { ProbeSearch } from "./probe-search.ts";
import { type PushedJob, type PushReply, pushVerdictOf, replyKindOf } from "./push-verdict.ts";

const GROWING_PAUSE = { firstMs: 1_000, maxMs: 30_000 };
/** One response must not stop all jobs for as long as it may delay its own. */
const ASKED_PAUSE_MS_MAX = 300_000;
/** The window grows again once there has been no 429 for this long. */
const THROTTLED_HOLD_MS = 1_000;

/** While the endpoint is at fault, one request at a time, the probe, tests it after a pause. */
interface Outage {
  readonly failedProbeCount: number;
  readonly resumeMs: number;
  /** An untried job may go sooner, so that broken jobs do not block good ones for long. */
  readonly untriedResumeMs: number;
}

/** A request that the pace has allowed. */
export interface PacedRequest extends NumberedRequest {
  readonly attempt: number;
  readonly isProbe: boolean;
}

/**
 * Decides how many requests an endpoint gets, and when. Only a 429 shrinks the window, because
 * failing jobs would otherwise slow the others. Other failures matter only as an outage.
 */
export class EndpointPace {
  readonly #concurrency: number;
  readonly #history = new FailureHistory();
  readonly #running = new Set<PacedRequest>();
  /** How many requests may run at a time. */
  #window: number;
  #growMs = 0;
  #outage: Outage | undefined;
  #search: ProbeSearch | undefined;
  #sentCount = 0;
  #hasJustWorked = false;

  constructor(concurrency: number) {
    this.#concurrency = this.#window = concurrency;
  }

  get state(): "healthy" | "throttled" | "failing" {
    if (this.#outage !== undefined) return "failing";
    return this.#window < this.#concurrency ? "throttled" : "healthy";
  }

  /** The time until the worker may take a job, or Infinity if a request has to end first. */
  waitMs(nowMs: number): number {
    if (this.#outage === undefined) return this.#running.size < this.#window ? 0 : Infinity;
    if ([...this.#running].some(({ isProbe }) => isProbe)) return Infinity;
    const { resumeMs, untriedResumeMs } = this.#outage;
    return Math.max(0, Math.ceil(Math.min(resumeMs, untriedResumeMs) - nowMs));
  }

  /** Whether to send a job that the worker has taken. If not, the worker gives it back. */
  accepts(job: PushedJob, nowMs: number): boolean {
    const outage = this.#outage;
    if (this.waitMs(nowMs) > 0) return false;
    // A queue without a backoff would let each job die before the next one shows an outage.
    const isAtRisk = job.attempt >= job.attempts && this.#history.isInDoubt(job.address);
    const looksFurther = outage !== undefined || isAtRisk;
    if (looksFurther && !(this.#search ??= new ProbeSearch(nowMs)).accepts(job, nowMs))
      return false;
    this.#search = undefined;
    if (outage === undefined) return true;
    // A job with one attempt would die of a failed probe, so it never goes sooner.
    if (nowMs >= outage.resumeMs || (job.attempt === 1 && job.attempts > 1)) return true;
    this.#outage = { ...outage, untriedResumeMs: nowMs + GROWING_PAUSE.firstMs };
    return false;
  }

  onSent({ address, attempt }: Omit<PushedJob, "attempts">): PacedRequest {
    const isProbe = this.#outage !== undefined;
    const request = { number: this.#sentCount++, address, attempt, isProbe };
    this.#running.add(request);
    return request;
  }

  /** Learns from a reply, and returns the verdict on the request's job, which has `attempts`. */
  onReply(request: PacedRequest, reply: PushReply, attempts: number, nowMs: number): JobVerdict {
    const history = this.#history;
    const kind = replyKindOf(reply);
    const isJobAtFault = history.isJobAtFault(request.address);
    const worksForOthers = isJobAtFault && this.#hasJustWorked;
    const verdict = pushVerdictOf(reply, { ...request, attempts }, worksForOthers);
    this.#running.delete(request);
    if (kind === "interrupted") return verdict;
    // An endpoint that rejects a job for good has looked at it, so it works.
    this.#hasJustWorked = kind === "success" || kind === "rejected";
    if (this.#hasJustWorked) {
      history.onSuccess(request);
      if (!history.isEndpointAtFault) this.#outage = undefined;
      if (nowMs >= this.#growMs) this.#window = Math.min(this.#concurrency, this.#window + 1);
      return verdict;
    }
    // While other requests run, a 429 only says that they are enough.
    if (kind === "throttled" && this.#running.size > 0) {
      history.remember(request, nowMs);
      if (isJobAtFault) return verdict;
      this.#window = this.#running.size;
      this.#growMs = nowMs + THROTTLED_HOLD_MS;
      return verdict;
    }
    const earlier = [...this.#running].filter(({ number }) => number < request.number);
    history.onFailure(request, earlier.length, nowMs);
    if (history.isEndpointAtFault) this.#pause(request, reply, nowMs);
    if (verdict.action !== "spare") return verdict;
    // A job that keeps its attempt comes back without end, and a few such jobs are no outage.
    const maxMs = kind === "throttled" ? GROWING_PAUSE.firstMs : GROWING_PAUSE.maxMs;
    const delayMs = Math.min(Math.ceil(history.failingMs(request.address, nowMs)), maxMs);
    return { ...verdict, delayMs: Math.max(verdict.delayMs ?? 0, delayMs) };
  }

  #pause({ attempt, isProbe }: PacedRequest, reply: PushReply, nowMs: number): void {
    const before = this.#outage;
    // The requests that were running when the outage began are no sign that it lasts.
    const failedProbeCount = (before?.failedProbeCount ?? 0) + Number(isProbe);
    const askedMs = Math.min(reply.retryAfterMs ?? 0, ASKED_PAUSE_MS_MAX);
    const after = (pauseMs: number, earliestMs = nowMs): number =>
      Math.max(earliestMs, nowMs + Math.max(pauseMs, askedMs));
    const resumeMs = after(backoffDelayMs(GROWING_PAUSE, failedProbeCount + 1), before?.resumeMs);
    const kind = replyKindOf(reply);
    const isUnreachable = kind === "unsent" || (kind === "unavailable" && attempt === 1);
    const untriedResumeMs = isUnreachable
      ? resumeMs
      : after(GROWING_PAUSE.firstMs, before?.untriedResumeMs);
    this.#outage = { failedProbeCount, resumeMs, untriedResumeMs };
  }
}
