import { CodedError, type Random } from "@stratalog/base";
import { type BackoffLimits, backoffMs, waitAfter } from "./core/backoff.ts";
import type { Scope } from "../runtime/scope.ts";

/** The outcome of one attempt. `error` is a failure to retry; attempts throw all others. */
export type Outcome<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: CodedError };

/** How to retry. */
export interface RetryLimits {
  readonly backoff: BackoffLimits;
  /** Milliseconds until the deadline. */
  readonly leftMs: () => number;
  readonly signal: AbortSignal | undefined;
}

/** What the waits between attempts need. */
interface RetryContext {
  readonly environment: { readonly random: Random };
  readonly scope: Scope;
  noteSetback?(error: CodedError): void;
}

/** First timeout of one request. */
const ANSWER_MS = 2_000;
/** An attempt that begins with less than this share of the time may time out for that reason. */
const LATE_SHARE = 0.1;

/**
 * Calls `ask` with the attempt's number, from 1, until it succeeds, with growing waits in between.
 * Throws the last failure when the next attempt would begin after the deadline. The timeout of an
 * attempt that began just before the deadline does not replace the reason of the earlier ones.
 */
export async function retryUntil<T>(
  context: RetryContext,
  { backoff, leftMs, signal }: RetryLimits,
  ask: (attempt: number) => Promise<Outcome<T>>,
): Promise<T> {
  const { environment, scope } = context;
  const lateMs = leftMs() * LATE_SHARE;
  let failure: CodedError | undefined;
  for (let attempt = 1; ; attempt++) {
    const earlier: CodedError | undefined =
      failure !== undefined && leftMs() < lateMs ? failure : undefined;
    const outcome = await ask(attempt);
    if (outcome.ok) return outcome.value;
    context.noteSetback?.(outcome.error);
    failure = reasonOf(outcome.error, earlier);
    const waitMs = waitAfter(outcome.error, backoffMs(backoff, attempt, environment.random));
    if (waitMs >= leftMs()) throw failure;
    await scope.sleep(waitMs, signal);
  }
}

function reasonOf(last: CodedError, earlier: CodedError | undefined): CodedError {
  if (earlier === undefined || last.code !== "REQUEST_TIMED_OUT") return last;
  return last.outcomeUnknown ? earlier.withOutcomeUnknown() : earlier;
}

/**
 * Timeout of one attempt. It starts short, so that a broker that hangs does not use up the whole
 * deadline. It doubles with each attempt, because the broker may only be slow.
 */
export function answerTimeoutMs(attempt: number, leftMs: number): number {
  return Math.max(1, Math.min(leftMs, ANSWER_MS * 2 ** (attempt - 1)));
}

/** Whether waiting can cure a failure, for a caller that also waits for a missing topic. */
export function isTemporary(error: unknown): boolean {
  return CodedError.is(error) && (error.retriable || error.code === "REQUEST_TIMED_OUT");
}

/** Whether waiting can cure a failure. A missing topic is retriable only just after its creation. */
export function isOutage(error: unknown): boolean {
  return isTemporary(error) && CodedError.from(error).code !== "UNKNOWN_TOPIC_OR_PARTITION";
}

/** The pause of a reader without a deadline, before it tries again during an outage. */
export const OUTAGE_PAUSE_MS = 250;
