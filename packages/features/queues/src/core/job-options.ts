import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import {
  ATTEMPTS_HEADER,
  BACKOFF_HEADER,
  DUE_HEADER,
  JOB_HEADERS,
  parseAttempts,
  parseBackoffMs,
  parseDueMs,
  parsePriority,
  PRIORITY_DEFAULT,
  PRIORITY_HEADER,
  type RecordCursor,
} from "@stratalog/record-batch";
import { INVALID_HEADER, truncateFailure } from "./failures.ts";
import type { JobFailure, JobRetry } from "./job.ts";
import { jobRetry } from "./job-retry.ts";

/** What the headers of a record ask of a queue. */
export interface JobOptions {
  readonly priority: number;
  /** 0 for jobs that are not delayed. */
  readonly dueMs: number;
  readonly retry?: JobRetry | undefined;
  /** Set when the record is invalid as a job. It then becomes a dead letter at once. */
  readonly failure: JobFailure | undefined;
}

const NAMES = [DUE_HEADER, PRIORITY_HEADER, ATTEMPTS_HEADER, BACKOFF_HEADER].map((name) =>
  encodeUtf8(name),
);
const SHOWN_BYTES_MAX = 40;
const PLAIN: JobOptions = {
  priority: PRIORITY_DEFAULT,
  dueMs: 0,
  retry: undefined,
  failure: undefined,
};

/** Reads the options of the cursor's current record. */
export function readJobOptions(cursor: RecordCursor): JobOptions {
  const values = cursor.headersNamed(NAMES);
  return values === undefined ? PLAIN : parseOptions(values);
}

function parseOptions(values: readonly (Uint8Array | null | undefined)[]): JobOptions {
  // An array pattern would create an iterator for each record.
  const { 0: dueValue, 1: priorityValue, 2: attemptsValue, 3: backoffValue } = values;
  const dueMs = parseDueMs(dueValue ?? null);
  const priority = parsePriority(priorityValue ?? null);
  const attempts = parseAttempts(attemptsValue ?? null);
  const backoffMs = parseBackoffMs(backoffValue ?? null);
  const failure =
    failureOf(DUE_HEADER, dueValue, dueMs) ??
    failureOf(PRIORITY_HEADER, priorityValue, priority) ??
    failureOf(ATTEMPTS_HEADER, attemptsValue, attempts) ??
    failureOf(BACKOFF_HEADER, backoffValue, backoffMs);
  return {
    priority: priority ?? PRIORITY_DEFAULT,
    dueMs: failure === undefined ? (dueMs ?? 0) : 0,
    retry: jobRetry(attempts, backoffMs),
    failure,
  };
}

function failureOf(
  name: string,
  value: Uint8Array | null | undefined,
  parsed: number | undefined,
): JobFailure | undefined {
  if (value === undefined || parsed !== undefined) return undefined;
  const shown = value ? JSON.stringify(decodeUtf8(value.subarray(0, SHOWN_BYTES_MAX))) : "null";
  const message = `the header ${name} must be ${JOB_HEADERS.get(name)?.form}, not ${shown}`;
  return truncateFailure({ code: INVALID_HEADER, message });
}
