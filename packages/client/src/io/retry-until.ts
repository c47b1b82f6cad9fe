import type { CodedError, Random } from "@stratalog/base";
import { type BackoffLimits, backoffMs, waitAfter } from "../core/backoff.ts";
import type { Scope } from "./scope.ts";

/** The outcome of one attempt. `error` is a failure to retry; attempts throw all others. */
export type Outcome<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: CodedError };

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
}

/** First timeout of one request. */
const ANSWER_MS = 2_000;

/**
 * Calls `ask` with the attempt's number, from 1, until it succeeds, with growing waits in between.
 * Throws the last failure when the next attempt would begin after the deadline.
 */
export async function retryUntil<T>(
  { environment, scope }: RetryContext,
  { backoff, leftMs, signal }: RetryLimits,
  ask: (attempt: number) => Promise<Outcome<T>>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const outcome = await ask(attempt);
    if (outcome.ok) return outcome.value;
    const waitMs = waitAfter(outcome.error, backoffMs(backoff, attempt, environment.random));
    if (waitMs >= leftMs()) throw outcome.error;
    await scope.sleep(waitMs, signal);
  }
}

/**
 * Timeout of one attempt. It starts short, so that a broker that hangs does not use up the whole
 * deadline. It doubles with each attempt, because the broker may only be slow.
 */
export function answerTimeoutMs(attempt: number, leftMs: number): number {
  return Math.max(1, Math.min(leftMs, ANSWER_MS * 2 ** (attempt - 1)));
}
