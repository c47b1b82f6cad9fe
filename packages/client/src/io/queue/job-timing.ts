import { CodedError, encodeUtf8 } from "@stratalog/base";
import {
  DUE_HEADER,
  DUE_MS_MAX,
  PRIORITY_HEADER,
  PRIORITY_MAX,
  parseDueMs,
  parsePriority,
} from "@stratalog/record-batch";

/** When a job becomes due, and its priority. */
export interface JobTiming {
  /** Delays the job by this many milliseconds, measured with the client's clock. */
  readonly delayMs?: number | undefined;
  /**
   * Delays the job until this time: a Date, milliseconds since 1970, or an ISO 8601 string with a
   * time zone.
   */
  readonly at?: Date | number | string | undefined;
  /** An integer from 0 to 9. Jobs with a higher priority run first. Default: 4. */
  readonly priority?: number | undefined;
}

/** As milliseconds these are days of 1970, so they are seconds, and the job would run at once. */
const SECONDS = { min: 1e9, max: 1e10 };

/** The headers that stand for a timing. Throws INVALID_REQUEST for what cannot be read. */
export function timingHeaders(timing: JobTiming, nowMs: number): Record<string, string> {
  const { delayMs, at, priority } = timing;
  const headers: Record<string, string> = {};
  if (isGiven(delayMs) && isGiven(at)) throw invalid("pass delayMs or at, not both");
  if (isGiven(at)) headers[DUE_HEADER] = String(dueAt(at));
  if (isGiven(delayMs) && delayMs !== 0) headers[DUE_HEADER] = String(dueAfter(delayMs, nowMs));
  if (!isGiven(priority)) return headers;
  if (!Number.isInteger(priority) || priority < 0 || priority > PRIORITY_MAX) {
    throw invalid(`priority is ${shown(priority)}; it must be an integer from 0 to 9`);
  }
  headers[PRIORITY_HEADER] = String(priority);
  return headers;
}

/** Throws INVALID_REQUEST for a header of time or priority that a broker could not read. */
export function checkTimingHeader(name: string, value: string | Uint8Array | null): void {
  if (name !== DUE_HEADER && name !== PRIORITY_HEADER) return;
  const parse = name === DUE_HEADER ? parseDueMs : parsePriority;
  const bytes = typeof value === "string" ? encodeUtf8(value) : value;
  if (bytes instanceof Uint8Array && parse(bytes) !== undefined) return;
  const option = name === DUE_HEADER ? "at or delayMs" : "priority";
  throw invalid(`the header ${name} cannot be read: set ${option} on the job instead`);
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

function dueAt(at: Date | number | string): number {
  const dueMs = typeof at === "string" ? parseDueMs(encodeUtf8(at)) : at.valueOf();
  if (typeof dueMs !== "number" || !(dueMs >= 0 && dueMs <= DUE_MS_MAX)) {
    throw invalid(
      `at is ${shown(at)}; it must be a Date, milliseconds since 1970, or ISO 8601 with a zone, ` +
        "up to the year 2500",
    );
  }
  if (typeof at !== "object" && dueMs >= SECONDS.min && dueMs < SECONDS.max) {
    throw invalid(`at is ${shown(at)}, which looks like seconds: pass milliseconds since 1970`);
  }
  return Math.ceil(dueMs);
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
