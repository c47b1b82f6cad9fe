import { CodedError, type ErrorCode, type Random } from "@stratalog/base";
import { backoffMs, RETRY_BACKOFF } from "../../connection/core/backoff.ts";

/** When a failed handler is called again. */
export interface RetryPolicy {
  /** Calls of the handler for one record, the first one included. */
  readonly attempts: number;
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
  /** Whether another attempt may help. */
  readonly retriable: (error: unknown) => boolean;
}

/** Milliseconds until the next attempt after `attempt` failed; undefined: there is none. */
export function retryDelayMs(
  policy: RetryPolicy,
  failure: { readonly attempt: number; readonly error: unknown },
  random: Random,
): number | undefined {
  if (failure.attempt >= policy.attempts || !policy.retriable(failure.error)) return undefined;
  const { backoffMs: firstMs, maxBackoffMs: maxMs } = policy;
  const limits = { ...RETRY_BACKOFF, firstMs, maxMs };
  return backoffMs(limits, failure.attempt, random);
}

/** These end one call of a handler for good, but the handler's next attempt makes a new call. */
const PASSING: readonly ErrorCode[] = ["QUEUE_FULL", "TRANSACTION_ABORTED"];

/** Whether a handler that threw this gets another attempt. `retriable: false` usually rules it out. */
export function isRetriable(error: unknown): boolean {
  if (CodedError.is(error) && PASSING.includes(error.code)) return true;
  const isFinal =
    typeof error === "object" &&
    error !== null &&
    "retriable" in error &&
    error.retriable === false;
  return !isFinal;
}
