import { decodeUtf8Strict, machineClock, machineTimers, parseRetryAfterMs } from "@stratalog/base";
import { bytes, type Job, type JobError, type Serde } from "@stratalog/client";
import { RESULT_BYTES_MAX } from "@stratalog/record-batch";
import type { Output } from "../output/output.ts";
import { durationAsFlag } from "../shared/duration-text.ts";
import { type EndedRequest, EndpointPace, FAILURES_UNTIL_DOWN } from "./core/endpoint-pace.ts";
import { pushedHeaders } from "./core/pushed-headers.ts";
import { keepsLastAttempt, pushOutcomeOf, type RequestEnd } from "./core/push-outcome.ts";
import { responseReason } from "./core/response-reason.ts";
import {
  type AttemptPlan,
  type JobRunner,
  onInterruption,
  type JobVerdict,
} from "./job-attempt.ts";
import { post, type PostFailure, type PostResponse } from "./post-request.ts";
import { type PushOptions, type PushTarget, readPushTarget } from "./push-target.ts";
import { signatureHeaders, webhookId } from "./webhook-signature.ts";

const RETRY_AFTER_MS_MAX = 3_600_000;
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
export async function pushRunner(options: PushOptions): Promise<JobRunner> {
  return new PushRunner(await readPushTarget(options, process.env));
}

class PushRunner implements JobRunner {
  readonly noun = "request";
  readonly result = RESPONSE_RESULT;
  readonly pace = new EndpointPace();
  readonly #target: PushTarget;

  constructor(target: PushTarget) {
    this.#target = target;
  }

  async run(job: Job, plan: AttemptPlan): Promise<JobVerdict> {
    const body = job.valueBytes ?? new Uint8Array();
    const headers = this.#headersOf(job, plan.queue, body);
    if (Object.entries(headers).join().length > HEADERS_BYTES_MAX) {
      return { action: "fail", error: HEADERS_TOO_LARGE };
    }
    const isProbe = this.pace.isDown;
    const startedMs = machineClock.monotonicMs();
    const { timeoutMs = 0 } = plan;
    const abort = new AbortController();
    let imposed: JobVerdict | undefined;
    const timer = machineTimers.after(timeoutMs, () => abort.abort());
    const forget = onInterruption(job, plan, (verdict) => {
      if (!abort.signal.aborted) imposed = verdict;
      abort.abort();
    });
    const reply = await post(this.#target.url, { headers, body, signal: abort.signal });
    timer.cancel();
    forget();

    if (imposed !== undefined && !("status" in reply)) {
      if (reply.isSent || imposed.action !== "release") return imposed;
      return { action: "spare", error: { code: "CLOSED", message: "" } };
    }
    const { end, error } = this.#describe(reply, abort.signal.aborted ? timeoutMs : undefined);
    const outcome = pushOutcomeOf(end);
    const delayMs = "status" in reply ? askedDelayMs(reply) : undefined;
    const isToBlame = this.pace.blames(job.address);
    this.#track({ job, outcome, isProbe, startedMs, retryAfterMs: delayMs }, plan.output);
    // The queue removes a cancelled job whatever its outcome.
    if (imposed?.action === "abort") return imposed;
    if (outcome === "done") return { action: "done", result: resultOf(reply, plan) };
    if (outcome === "dead") return { action: "fail", error };
    const isSpared =
      outcome === "unsent" ||
      (outcome === "unavailable" &&
        keepsLastAttempt(
          { attempt: job.attempt, attempts: await plan.attemptsOf(job) },
          isToBlame,
        ));
    return { action: isSpared ? "spare" : "retry", error, delayMs };
  }

  #headersOf(job: Job, queue: string, body: Uint8Array): Record<string, string> {
    const { authorization, keys } = this.#target;
    const message = { id: webhookId(job, queue), wallMs: machineClock.wallMs(), body };
    return {
      "content-type": isJson(body) ? "application/json" : "application/octet-stream",
      "user-agent": "strata",
      ...(authorization !== undefined && { authorization }),
      ...signatureHeaders(message, keys),
      ...pushedHeaders(job, queue),
    };
  }

  /** `expiredMs` is the timeout, if that has ended the request. */
  #describe(
    reply: PostResponse | PostFailure,
    expiredMs: number | undefined,
  ): { readonly end: RequestEnd; readonly error: JobError } {
    if ("status" in reply) {
      const { status, body } = reply;
      const message =
        pushOutcomeOf(status) === "done" ? "" : responseReason(body, this.#target.secrets);
      return { end: status, error: { code: `HTTP_${status}`, message } };
    }
    if (!reply.isSent) {
      const code = expiredMs === undefined ? reply.code : "ETIMEDOUT";
      return { end: "unsent", error: { code, message: "" } };
    }
    if (expiredMs === undefined) {
      const message = "the connection ended without an HTTP response";
      return { end: "disconnected", error: { code: reply.code, message } };
    }
    const message = `the endpoint did not respond within ${durationAsFlag(expiredMs)}`;
    return { end: "timed out", error: { code: "HANDLER_TIMED_OUT", message } };
  }

  #track(request: EndedRequest, output: Output): void {
    const { pace } = this;
    const wasDown = pace.isDown;
    pace.onEnded(request, machineClock.monotonicMs());
    if (pace.isDown === wasDown) return;
    const news = wasDown
      ? "works again"
      : `has failed ${FAILURES_UNTIL_DOWN} times in a row, so it gets one job at a time`;
    output.note(`${this.#target.url.origin} ${news}.`);
  }
}

function resultOf(reply: PostResponse | PostFailure, { hasResult }: AttemptPlan): unknown {
  const isEmpty = "status" in reply && reply.isComplete && reply.body.length === 0;
  return hasResult && !isEmpty ? reply : undefined;
}

function askedDelayMs({ retryAfter }: PostResponse): number | undefined {
  const delayMs = parseRetryAfterMs(retryAfter, machineClock.wallMs());
  return delayMs === undefined ? undefined : Math.min(delayMs, RETRY_AFTER_MS_MAX);
}

function isJson(body: Uint8Array): boolean {
  try {
    JSON.parse(decodeUtf8Strict(body) ?? "");
    return true;
  } catch {
    return false;
  }
}
