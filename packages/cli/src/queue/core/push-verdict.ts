import type { JobError } from "@stratalog/client";
import type { SuccessDoubt } from "./doubtful-success.ts";
import type { JobVerdict } from "./job-verdict.ts";

/** 422 Unprocessable Content: the job is wrong, so another attempt is of no use. */
const STATUS_REJECTED = 422;
const STATUS_THROTTLED = 429;
/** What a proxy responds when it cannot reach the application. Those from 520 are Cloudflare's. */
const STATUSES_UNAVAILABLE = new Set([502, 503, 504, 520, 521, 522, 523, 524, 525, 526, 530]);
/** The queue has no backoff for a job that keeps its attempt, so it would come straight back. */
const SPARED_DELAY_MS = 1_000;
const RETRY_AFTER_MS_MAX = 3_600_000;

/** What has come of a request. */
export interface PushReply {
  /** The response's status, the doubt about a 2xx status, or why there is no response. */
  readonly end: number | SuccessDoubt | "unsent" | "disconnected" | "timed out" | "malformed";
  /** What is stored with the job if the reply is a failure. */
  readonly error: JobError;
  /** What is stored with the job if the reply is a success. */
  readonly result?: unknown;
  readonly retryAfterMs?: number | undefined;
  /** The verdict of a shutdown, a cancellation or a lost lock that has cut the request short. */
  readonly interruption?: JobVerdict | undefined;
}

/** The kinds of replies. Only "interrupted" says nothing about the endpoint. */
export type ReplyKind =
  "success" | "rejected" | "throttled" | "error" | "unavailable" | "unsent" | "interrupted";

/** A job that is pushed. */
export interface PushedJob {
  readonly address: string;
  /** The number of this attempt, from 1. */
  readonly attempt: number;
  /** How many attempts the job has in all. */
  readonly attempts: number;
}

/** Sorts a reply into its kind. */
export function replyKindOf({ end, interruption }: PushReply): ReplyKind {
  if (typeof end !== "number" && interruption !== undefined) return "interrupted";
  if (end === "unsent") return "unsent";
  // A TCP proxy accepts the connection, and closes it when nothing is behind it. A login page also
  // stands in front of the application, and would use up the attempts of every job.
  if (end === "disconnected" || end === "web page") return "unavailable";
  if (typeof end !== "number") return "error";
  if (STATUSES_UNAVAILABLE.has(end)) return "unavailable";
  if (end === STATUS_THROTTLED) return "throttled";
  if (end === STATUS_REJECTED) return "rejected";
  return end >= 200 && end < 300 ? "success" : "error";
}

/**
 * Decides what becomes of a pushed job. `worksForOthers` says that the endpoint is known to work
 * for other jobs. Until then an unavailable endpoint does not take a job's last attempt, so an
 * outage of any length leaves the job alive.
 */
export function pushVerdictOf(
  reply: PushReply,
  { attempt, attempts }: PushedJob,
  worksForOthers: boolean,
): JobVerdict {
  const { end, error, result, retryAfterMs, interruption } = reply;
  // The response to a cancelled job does not matter, because the queue removes that job.
  if (interruption?.action === "abort") return interruption;
  const delayMs =
    retryAfterMs === undefined ? undefined : Math.min(retryAfterMs, RETRY_AFTER_MS_MAX);
  const retry: JobVerdict = { action: "retry", error, delayMs };
  const spare: JobVerdict = { action: "spare", error, delayMs: delayMs ?? SPARED_DELAY_MS };
  // A job with one attempt is never sent twice: even after an error status, it may have run.
  const maySendAgain = attempts > 1;
  switch (replyKindOf(reply)) {
    case "success":
      return { action: "done", result };
    case "rejected":
      return { action: "fail", error };
    case "throttled":
      return maySendAgain ? spare : retry;
    case "error":
      return retry;
    case "unavailable":
      return maySendAgain && attempt >= attempts && !worksForOthers ? spare : retry;
    case "unsent":
      return { action: "spare", error };
    case "interrupted":
      if (end !== "unsent") return interruption ?? retry;
      return { action: "spare", error: { code: "CLOSED", message: "" } };
  }
}
