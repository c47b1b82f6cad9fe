import type { Agent } from "node:http";
import { decodeUtf8Strict, machineClock, machineTimers, parseRetryAfterMs } from "@stratalog/base";
import { bytes, type Job, type JobError, type Serde } from "@stratalog/client";
import { RESULT_BYTES_MAX } from "@stratalog/record-batch";
import type { Output } from "../output/output.ts";
import { durationAsFlag } from "../shared/duration-text.ts";
import { type SuccessDoubt, doubtAbout } from "./core/doubtful-success.ts";
import { EndpointPace } from "./core/endpoint-pace.ts";
import { FAILURES_IN_ROW } from "./core/failure-history.ts";
import type { JobVerdict } from "./core/job-verdict.ts";
import { type PushReply, replyKindOf } from "./core/push-verdict.ts";
import { pushedHeaders } from "./core/pushed-headers.ts";
import { responseReason } from "./core/response-reason.ts";
import { type AttemptPlan, type JobRunner, onInterruption } from "./job-attempt.ts";
import { post, type PostContent, type PostFailure, type PostResponse } from "./post-request.ts";
import { pushAgent } from "./push-agent.ts";
import { type PushOptions, type PushTarget, readPushTarget } from "./push-target.ts";
import { signatureHeaders, webhookId } from "./webhook-signature.ts";

/** A worker at the endpoint's limit gets a 429 every second, so the note on it is not repeated. */
const THROTTLED_NOTE_INTERVAL_MS = 60_000;
/** Servers close the connection on far less, which would look like an outage. */
const HEADERS_BYTES_MAX = 64 * 1024;
const HEADERS_TOO_LARGE: JobError = {
  code: "HEADERS_TOO_LARGE",
  message: "the job's key and headers take more than 64 KiB in a request",
};

/** A body that cannot be stored still completes its job, whose result then names the problem. */
const RESPONSE_RESULT: Serde<unknown> = {
  ...bytes,
  serialize(response) {
    const { body, isComplete } = response as PostResponse;
    if (body.length > RESULT_BYTES_MAX) {
      throw new Error(`the response has more than ${RESULT_BYTES_MAX} bytes`);
    }
    if (!isComplete) throw new Error("the response was cut off");
    return body;
  },
};

/** Makes a signed POST for each job. Errors: INVALID_CONFIG. */
export async function pushRunner(
  options: PushOptions & { readonly concurrency: number },
): Promise<JobRunner> {
  const target = await readPushTarget(options, process.env);
  const pace = new EndpointPace(options.concurrency);
  return new PushRunner(target, pushAgent(target.url), pace);
}

class PushRunner implements JobRunner {
  readonly noun = "request";
  readonly result = RESPONSE_RESULT;
  readonly pace: EndpointPace;
  readonly #target: PushTarget;
  readonly #agent: Agent;
  #nextThrottledNoteMs = -Infinity;

  constructor(target: PushTarget, agent: Agent, pace: EndpointPace) {
    this.#target = target;
    this.#agent = agent;
    this.pace = pace;
  }

  async run(job: Job, plan: AttemptPlan): Promise<JobVerdict> {
    const { attemptLimits, output } = plan;
    const body = job.valueBytes ?? new Uint8Array();
    const jobHeaders = this.#headersOf(job, plan.queue, body);
    if (Object.entries(jobHeaders).join().length > HEADERS_BYTES_MAX) {
      return { action: "fail", error: HEADERS_TOO_LARGE };
    }
    const headers = { "user-agent": "strata", ...this.#target.headers, ...jobHeaders };
    const request = this.pace.onSent(job);
    const reply = await this.#send(job, { headers, body }, plan);
    // Reading the queue's settings for each failed job would slow a healthy application.
    const kind = replyKindOf(reply);
    const isRoutine = kind === "success" || (kind === "error" && this.pace.state === "healthy");
    const attempts = isRoutine ? attemptLimits.lastKnown(job) : await attemptLimits.current(job);
    const before = this.pace.state;
    const verdict = this.pace.onReply(request, reply, attempts, machineClock.monotonicMs());
    this.#noteChange(before, output);
    return verdict;
  }

  async #send(job: Job, content: PostContent, plan: AttemptPlan): Promise<PushReply> {
    const { timeoutMs = 0 } = plan;
    const abort = new AbortController();
    let interruption: JobVerdict | undefined;
    const timer = machineTimers.after(timeoutMs, () => abort.abort());
    const forget = onInterruption(job, plan, (verdict) => {
      if (!abort.signal.aborted) interruption = verdict;
      abort.abort();
    });
    const options = { agent: this.#agent, signal: abort.signal, timeout: timeoutMs };
    const response = await post(this.#target.url, content, options);
    timer.cancel();
    forget();
    const reply =
      "status" in response
        ? replyOfResponse(response, plan.hasResult, this.#target)
        : replyOfFailure(response, abort.signal.aborted ? timeoutMs : undefined);
    return { ...reply, interruption };
  }

  #headersOf(job: Job, queue: string, body: Uint8Array): Record<string, string> {
    const { keys } = this.#target;
    const message = { id: webhookId(job, queue), wallMs: machineClock.wallMs(), body };
    return {
      "content-type": isJson(body) ? "application/json" : "application/octet-stream",
      ...signatureHeaders(message, keys),
      ...pushedHeaders(job, queue),
    };
  }

  #noteChange(before: EndpointPace["state"], output: Output): void {
    const { state } = this.pace;
    const note = (news: string): void => output.note(`${this.#target.url.origin} ${news}.`);
    const nowMs = machineClock.monotonicMs();
    if (state === before) return;
    if (state === "failing") {
      note(`has failed for ${FAILURES_IN_ROW} jobs in a row, so it gets one job at a time`);
    } else if (before === "failing") {
      note("works again");
    } else if (state === "throttled" && nowMs >= this.#nextThrottledNoteMs) {
      this.#nextThrottledNoteMs = nowMs + THROTTLED_NOTE_INTERVAL_MS;
      note("responds with 429, so the worker slows down");
    }
  }
}

function replyOfResponse(
  response: PostResponse,
  hasResult: boolean,
  { secrets, doneStatus }: PushTarget,
): PushReply {
  const { status, body, isComplete, retryAfter } = response;
  const isEmpty = isComplete && body.length === 0;
  const isCutOff = !isComplete && body.length <= RESULT_BYTES_MAX;
  const doubt = status < 300 ? doubtAbout({ status, body, isCutOff }, doneStatus) : undefined;
  const reason = status < 300 && doubt === undefined ? "" : responseReason(body, secrets);
  const message = doubt === undefined ? reason : `${doubtText(doubt, status)}${reason}`;
  return {
    end: doubt ?? status,
    error: { code: `HTTP_${status}`, message },
    result: hasResult && !isEmpty ? response : undefined,
    retryAfterMs: parseRetryAfterMs(retryAfter, machineClock.wallMs()),
  };
}

function doubtText(doubt: SuccessDoubt, status: number): string {
  if (doubt === "web page") return `a web page completes a job only with --done-status ${status}: `;
  return doubt === "cut off" ? "the response was cut off: " : "";
}

/** `expiredMs` is the timeout, if that has ended the request. */
function replyOfFailure({ code, isSent }: PostFailure, expiredMs: number | undefined): PushReply {
  if (!isSent) {
    const error = { code: expiredMs === undefined ? code : "ETIMEDOUT", message: "" };
    return { end: "unsent", error };
  }
  // The codes of Node's HTTP parser show that the endpoint is up, and may have run the job.
  if (code.startsWith("HPE_")) {
    const message = "the response is not valid HTTP, or its headers are too large";
    return { end: "malformed", error: { code, message } };
  }
  if (expiredMs === undefined) {
    const message = "the connection ended without an HTTP response";
    return { end: "disconnected", error: { code, message } };
  }
  const message = `the endpoint did not respond within ${durationAsFlag(expiredMs)}`;
  return { end: "timed out", error: { code: "HANDLER_TIMED_OUT", message } };
}

function isJson(body: Uint8Array): boolean {
  try {
    JSON.parse(decodeUtf8Strict(body) ?? "");
    return true;
  } catch {
    return false;
  }
}
