import {
  type Backoff,
  backoffDelayMs,
  type CodedError,
  type ErrorCode,
  jitteredMs,
  type Random,
} from "@stratalog/base";

/** How waiting times between attempts grow. */
export type BackoffLimits = Required<Backoff>;

/** Kafka's numbers: 100 ms doubling to 1 s. */
export const RETRY_BACKOFF: BackoffLimits = { firstMs: 100, maxMs: 1_000, factor: 2 };
/** For failures that a leader election ends soon: 20 ms, growing by a quarter to 500 ms. */
export const LEADER_BACKOFF: BackoffLimits = { firstMs: 20, maxMs: 500, factor: 1.25 };

/**
 * The wait before a retry; `attempt` is 1 for the first retry. The wait varies at random by 20%
 * either way, so that clients that failed together do not retry together, but never exceeds `maxMs`.
 */
export function backoffMs(limits: BackoffLimits, attempt: number, random: Random): number {
  // A handler's first wait may be 0, which a power that has overflowed would turn into NaN.
  const delayMs = backoffDelayMs(limits, Math.min(Math.max(attempt, 1), 31));
  return jitteredMs(delayMs, { below: 0.2, above: 0.2, maxMs: limits.maxMs }, random);
}

/** Errors that pass once the partition has a leader again, or the client knows its leader. */
const LEADERLESS: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "NOT_LEADER",
  "LEADER_NOT_AVAILABLE",
  "BROKER_NOT_AVAILABLE",
  "REQUEST_TIMED_OUT",
  "OUTCOME_UNKNOWN",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_LEADER_EPOCH",
  "STORAGE_DAMAGED",
]);

/** The backoff for an error: an election ends soon, a limit or a full disk lasts longer. */
export function backoffAfter(code: ErrorCode): BackoffLimits {
  return LEADERLESS.has(code) ? LEADER_BACKOFF : RETRY_BACKOFF;
}

/** The wait before a retry: the client's own, or the broker's `retryAfterMs` if that is longer. */
export function waitAfter({ details }: CodedError, ownMs: number): number {
  const { retryAfterMs } = details;
  return typeof retryAfterMs === "number" && retryAfterMs > ownMs ? retryAfterMs : ownMs;
}
