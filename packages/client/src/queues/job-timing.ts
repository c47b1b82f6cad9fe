import { CodedError, encodeUtf8 } from "@stratalog/base";
import {
  ATTEMPTS_HEADER,
  BACKOFF_HEADER,
  DUE_HEADER,
  DUE_MS_MAX,
  JOB_ATTEMPTS_MAX,
  JOB_BACKOFF_MS_MAX,
  JOB_HEADERS,
  PRIORITY_HEADER,
  PRIORITY_MAX,
} from "@stratalog/record-batch";
import { fromPublicTime, invalidTime, type PointInTime } from "../core/public-time.ts";

/** When a job becomes due, its priority, and how it is retried. */
export interface JobTiming {
  /** Delays the job by this many milliseconds. */
  readonly delayMs?: number | undefined;
  /** Delays the job until this time. */
  readonly at?: PointInTime | undefined;
  /** An integer from 0 to 9. Jobs with a higher priority run first. Default: 4. */
  readonly priority?: number | undefined;
  /** The number of attempts, including the first, from 1 to 10,000. Default: the queue's. */
  readonly attempts?: number | undefined;
  /**
   * The delay after the first failure, in milliseconds. It doubles after each further failure, up
   * to the queue's `maxBackoffMs`. A value above that maximum is used as it is. Default: the
   * queue's.
   */
  readonly backoffMs?: number | undefined;
}

/** Advice for other ways to write a job's retries, such as BullMQ's. */
export const RETRY_HINTS = {
  backoff: 'write "backoffMs", the first delay in milliseconds, which doubles after each failure',
  retry: 'write "attempts" and "backoffMs"',
  retries: 'write "attempts", which includes the first one',
  retryLimit: 'write "attempts", which includes the first one',
  retryDelay: 'write "backoffMs", in milliseconds',
  maxAttempts: 'write "attempts"',
  maxBackoffMs: "it is a setting of the queue: pass it to createQueue or alterQueue",
};

const OPTION_OF_HEADER: Readonly<Record<string, string>> = {
  [DUE_HEADER]: "at or delayMs",
  [PRIORITY_HEADER]: "priority",
  [ATTEMPTS_HEADER]: "attempts",
  [BACKOFF_HEADER]: "backoffMs",
};

/** The headers that stand for a timing. Throws INVALID_REQUEST for what cannot be read. */
export function timingHeaders(timing: JobTiming, nowMs: number): Record<string, string> {
  const { delayMs, at, priority, attempts, backoffMs } = timing;
  const headers: Record<string, string> = {};
  if (isGiven(delayMs) && isGiven(at)) throw invalid("pass delayMs or at, not both");
  if (isGiven(at)) headers[DUE_HEADER] = String(dueAt(at));
  if (isGiven(delayMs) && delayMs !== 0) headers[DUE_HEADER] = String(dueAfter(delayMs, nowMs));
  if (isGiven(priority)) {
    headers[PRIORITY_HEADER] = integerText("priority", priority, 0, PRIORITY_MAX);
  }
  if (isGiven(attempts)) {
    headers[ATTEMPTS_HEADER] = integerText("attempts", attempts, 1, JOB_ATTEMPTS_MAX);
  }
  if (isGiven(backoffMs)) headers[BACKOFF_HEADER] = backoffText(backoffMs);
  return headers;
}

/** Throws INVALID_REQUEST for a job's header that a broker could not read. */
export function checkTimingHeader(name: string, value: string | Uint8Array | null): void {
  const parse = JOB_HEADERS.get(name)?.parse;
  if (parse === undefined) return;
  const bytes = typeof value === "string" ? encodeUtf8(value) : value;
  if (ArrayBuffer.isView(bytes) && parse(bytes) !== undefined) return;
  const option = OPTION_OF_HEADER[name];
  throw invalid(`the header ${name} cannot be read: set ${option} on the job instead`);
}

function integerText(name: string, value: number, min: number, max: number): string {
  if (Number.isInteger(value) && value >= min && value <= max) return String(value);
  throw invalid(`${name} is ${shown(value)}; it must be an integer from ${min} to ${max}`);
}

function backoffText(backoffMs: number): string {
  if (typeof backoffMs === "number" && backoffMs >= 0 && backoffMs <= JOB_BACKOFF_MS_MAX) {
    return String(Math.ceil(backoffMs));
  }
  throw invalid(
    `backoffMs is ${shown(backoffMs)}; it must be a number from 0 to ${JOB_BACKOFF_MS_MAX} (366 days)`,
  );
}

function dueAfter(delayMs: number, nowMs: number): number {
  if (typeof delayMs === "number" && delayMs >= 0 && nowMs + delayMs <= DUE_MS_MAX) {
    return Math.ceil(nowMs + delayMs);
  }
  throw invalid(
    `delayMs is ${shown(delayMs)}; it must be a number of at least 0, ` +
      "and must not reach beyond the year 2500",
  );
}

function dueAt(at: PointInTime): number {
  const dueMs = fromPublicTime(at, "a job: at");
  if (dueMs >= 0 && dueMs <= DUE_MS_MAX) return Math.ceil(dueMs);
  throw invalidTime("a job: at", at, "it must lie between 1970 and the year 2500");
}

function isGiven<T>(value: T | undefined): value is T {
  return value !== undefined && value !== null;
}

function shown(value: unknown): string {
  return typeof value === "string" ? JSON.stringify(value.slice(0, 50)) : String(value);
}

function invalid(problem: string): CodedError {
  return new CodedError("INVALID_REQUEST", `a job: ${problem}`);
}
