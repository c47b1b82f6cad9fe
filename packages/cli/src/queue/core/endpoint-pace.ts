import { backoffDelayMs } from "@stratalog/base";
import { FailureHistory, type NumberedRequest } from "./failure-history.ts";
import type { JobVerdict } from "./job-verdict.ts";
import { ProbeSearch } from "./probe-search.ts";
import {
  type PushedJob,
  type PushReply,
  pushVerdictOf,
  type ReplyKind,
  replyKindOf,
} from "./push-verdict.ts";

const GROWING_PAUSE = { firstMs: 1_000, maxMs: 30_000 };
/** A failing endpoint gets an untried job this often, so broken jobs do not block good ones long. */
const UNTRIED_PAUSE_MS = 1_000;
/** One response must not stop all jobs for as long as it may delay its own. */
const ASKED_PAUSE_MS_MAX = 300_000;
/** A 429 for the only request cannot lower the concurrency, so the next request waits instead. */
const THROTTLED_PAUSE_MS = 250;
/** The concurrency rises again once there has been no 429 for this long. */
const THROTTLED_HOLD_MS = 1_000;

/** All of the worker's concurrency is in use. */
interface Healthy {
  readonly name: "healthy";
}

/** The endpoint has responded with 429, so fewer requests run at a time. */
interface Throttled {
  readonly name: "throttled";
  readonly concurrency: number;
  readonly resumeMs: number;
  readonly riseMs: number;
}

/**
 * Requests have failed in a row, so one request at a time, the probe, tests the endpoint after a
 * growing pause. While it is "failing", the jobs may be the cause, so an untried job goes sooner.
 * While it is "down", even an untried job has not reached the application.
 */
interface Probing {
  readonly name: "failing" | "down";
  readonly failedProbeCount: number;
  readonly resumeMs: number;
  readonly untriedResumeMs: number;
}

type PaceState = Healthy | Throttled | Probing;

/** A request that the pace has allowed. */
export interface PacedRequest extends NumberedRequest {
  readonly attempt: number;
  readonly isProbe: boolean;
}

/** Decides how many requests an endpoint gets, and when. */
export class EndpointPace {
  readonly #concurrencyMax: number;
  readonly #history = new FailureHistory();
  readonly #running = new Set<PacedRequest>();
  #state: PaceState = { name: "healthy" };
  #sentCount = 0;
  #hasJustWorked = false;
  #search: ProbeSearch | undefined;

  constructor(concurrencyMax: number) {
    this.#concurrencyMax = concurrencyMax;
  }

  get state(): PaceState["name"] {
    return this.#state.name;
  }

  /** The time until the worker may take a job, or Infinity if a request has to end first. */
  waitMs(nowMs: number): number {
    const state = this.#state;
    const until = (atMs: number): number => Math.max(0, Math.ceil(atMs - nowMs));
    if (state.name === "healthy") return 0;
    if (state.name === "throttled") {
      return this.#running.size < state.concurrency ? until(state.resumeMs) : Infinity;
    }
    if ([...this.#running].some(({ isProbe }) => isProbe)) return Infinity;
    return until(Math.min(state.resumeMs, state.untriedResumeMs));
  }

  /** Whether to send a job that the worker has taken. If not, the worker gives it back. */
  accepts(job: PushedJob, nowMs: number): boolean {
    const state = this.#state;
    if (this.waitMs(nowMs) > 0) return false;
    if (!isProbing(state)) return true;
    if (!(this.#search ??= new ProbeSearch(nowMs)).accepts(job, nowMs)) return false;
    this.#search = undefined;
    // A job with one attempt would die of a failed probe, so it never goes sooner.
    if (nowMs >= state.resumeMs || (job.attempt === 1 && job.attempts > 1)) return true;
    this.#state = { ...state, untriedResumeMs: nowMs + UNTRIED_PAUSE_MS };
    return false;
  }

  onSent({ address, attempt }: Omit<PushedJob, "attempts">): PacedRequest {
    const isProbe = isProbing(this.#state);
    const request = { number: this.#sentCount++, address, attempt, isProbe };
    this.#running.add(request);
    this.#history.onSent(request);
    return request;
  }

  /** Moves to the next state, and returns the verdict on the request's job, which has `attempts`. */
  onReply(request: PacedRequest, reply: PushReply, attempts: number, nowMs: number): JobVerdict {
    const kind = replyKindOf(reply);
    const isJobAtFault = this.#history.isJobAtFault(request.address);
    const worksForOthers = isJobAtFault && this.#hasJustWorked;
    const verdict = pushVerdictOf(reply, { ...request, attempts }, worksForOthers);
    this.#running.delete(request);
    if (kind === "interrupted") {
      this.#history.leaveOut(request);
      return verdict;
    }
    // An endpoint that rejects a job for good has looked at it, so it works.
    this.#hasJustWorked = kind === "success" || kind === "rejected";
    if (this.#hasJustWorked) {
      this.#history.onSuccess(request);
      this.#state = this.#afterSuccess(nowMs);
      return verdict;
    }
    if (this.#counts(request, kind, verdict)) {
      const earlier = [...this.#running].filter(({ number }) => number < request.number);
      this.#history.onEndpointFailure(request, earlier.length);
    } else {
      this.#history.onJobFailure(request);
    }
    if (this.#history.isEndpointAtFault) {
      this.#state = this.#probing(request, kind, reply.retryAfterMs ?? 0, nowMs);
    } else if (kind === "throttled" && !isJobAtFault) {
      // A job that gets 429 again and again would otherwise bring all others down to one at a time.
      this.#state = this.#throttled(nowMs);
    }
    return verdict;
  }

  /** Whether a failure counts against the endpoint. */
  #counts({ address, attempt }: PacedRequest, kind: ReplyKind, { action }: JobVerdict): boolean {
    // While other requests run, a 429 only says that they are enough.
    if (kind === "throttled") return this.#running.size === 0;
    if (attempt === 1 || kind === "unsent") return true;
    // A retry says less than a first attempt, because its job has failed before, perhaps elsewhere.
    if ([...this.#running].some((other) => other.attempt === 1)) return false;
    // A job that keeps its last attempt comes back without end, so only the pace can slow it.
    if (action === "spare") return true;
    const history = this.#history;
    // An application that has worked is not taken for broken because one job fails again and again.
    if (kind === "error" && history.hasEverSucceeded) return !history.hasFailed(address);
    return !history.isJobAtFault(address);
  }

  #afterSuccess(nowMs: number): PaceState {
    const state = this.#state;
    if (this.#history.isEndpointAtFault) return state;
    this.#search = undefined;
    if (state.name !== "throttled") return { name: "healthy" };
    if (nowMs < state.riseMs) return state;
    const concurrency = state.concurrency + 1;
    return concurrency < this.#concurrencyMax ? { ...state, concurrency } : { name: "healthy" };
  }

  #throttled(nowMs: number): Throttled {
    const { size } = this.#running;
    return {
      name: "throttled",
      concurrency: Math.max(1, size),
      resumeMs: size === 0 ? nowMs + THROTTLED_PAUSE_MS : nowMs,
      riseMs: nowMs + THROTTLED_HOLD_MS,
    };
  }

  #probing(request: PacedRequest, kind: ReplyKind, retryAfterMs: number, nowMs: number): Probing {
    const before = isProbing(this.#state) ? this.#state : undefined;
    // The requests that were running when the outage began are no sign that it lasts.
    const failedProbeCount = (before?.failedProbeCount ?? 0) + Number(request.isProbe);
    const askedMs = Math.min(retryAfterMs, ASKED_PAUSE_MS_MAX);
    const after = (pauseMs: number, earliestMs = nowMs): number =>
      Math.max(earliestMs, nowMs + Math.max(pauseMs, askedMs));
    const pauseMs = backoffDelayMs(GROWING_PAUSE, failedProbeCount + 1);
    const resumeMs = after(pauseMs, before?.resumeMs);
    if (kind === "unsent" || (kind === "unavailable" && request.attempt === 1)) {
      return { name: "down", failedProbeCount, resumeMs, untriedResumeMs: resumeMs };
    }
    const untriedResumeMs = after(UNTRIED_PAUSE_MS, before?.untriedResumeMs);
    return { name: "failing", failedProbeCount, resumeMs, untriedResumeMs };
  }
}

function isProbing(state: PaceState): state is Probing {
  return state.name === "failing" || state.name === "down";
}
