/** 422 Unprocessable Content: the job is wrong, so another attempt is of no use. */
const STATUS_DEAD = 422;
/** What a proxy responds when the endpoint behind it is down. */
const GATEWAY_STATUSES = new Set([502, 503, 504]);

/** How a request has ended: with a response's status, or without a response. */
export type RequestEnd = number | "unsent" | "disconnected" | "timed out";

/** What that means. "unavailable" is a failure that looks like an outage, though the job was sent. */
export type PushOutcome = "done" | "dead" | "failed" | "unavailable" | "unsent";

/** What the end of a request says about its job and its endpoint. */
export function pushOutcomeOf(end: RequestEnd): PushOutcome {
  if (end === "unsent") return "unsent";
  if (end === "timed out") return "failed";
  // A TCP proxy accepts the connection, and closes it when nothing is behind it.
  if (end === "disconnected" || GATEWAY_STATUSES.has(end)) return "unavailable";
  if (end === STATUS_DEAD) return "dead";
  return end >= 200 && end < 300 ? "done" : "failed";
}

/**
 * Whether a job is given back after an "unavailable", which costs an attempt like any failure. Its
 * last attempt is kept unless the endpoint works for other jobs, so an outage of any length leaves
 * it alive. A job with a single attempt must never start twice.
 */
export function keepsLastAttempt(
  { attempt, attempts }: { readonly attempt: number; readonly attempts: number },
  isToBlame: boolean,
): boolean {
  return !isToBlame && attempts > 1 && attempt >= attempts;
}
