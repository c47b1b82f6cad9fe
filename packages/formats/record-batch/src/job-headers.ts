/** The header that keeps a job from workers until a time. See {@link parseDueMs}. */
export const DUE_HEADER = "deliver.at";
/** The header that lets a job go before others. See {@link parsePriority}. */
export const PRIORITY_HEADER = "deliver.priority";
/** The header that overrides the queue's attempts. See {@link parseAttempts}. */
export const ATTEMPTS_HEADER = "deliver.attempts";
/** The header that overrides the queue's first backoff. See {@link parseBackoffMs}. */
export const BACKOFF_HEADER = "deliver.backoff.ms";

export const PRIORITY_MAX = 9;
export const PRIORITY_DEFAULT = 4;
/** The year 2500. A larger number is a time in another unit, such as microseconds. */
export const DUE_MS_MAX = Date.UTC(2500, 0);
export const JOB_ATTEMPTS_MAX = 10_000;
export const JOB_BACKOFF_MS_MAX = 366 * 86_400_000;

interface JobHeader {
  readonly parse: (value: Uint8Array | null) => number | undefined;
  /** Describes the valid values, for error messages. */
  readonly form: string;
}

/** The headers that a queue reads, by name. */
export const JOB_HEADERS: ReadonlyMap<string, JobHeader> = new Map([
  [
    DUE_HEADER,
    { parse: parseDueMs, form: "milliseconds since 1970, or an ISO 8601 time with a zone" },
  ],
  [PRIORITY_HEADER, { parse: parsePriority, form: "a digit from 0 to 9" }],
  [ATTEMPTS_HEADER, { parse: parseAttempts, form: `an integer from 1 to ${JOB_ATTEMPTS_MAX}` }],
  [BACKOFF_HEADER, { parse: parseBackoffMs, form: "whole milliseconds, up to 366 days" }],
]);

const ZERO = 0x30;
/** A time without a zone would mean another moment on each broker. */
const ISO_TIME = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d:\d\d)$/;
const ISO_TIME_BYTES_MAX = 35;

/** Reads one digit; larger goes first. Undefined for anything else. */
export function parsePriority(value: Uint8Array | null): number | undefined {
  return value?.length === 1 ? parseDigits(value) : undefined;
}

/**
 * Reads milliseconds since 1970 in decimal digits, or an ISO 8601 time with its zone. Undefined for
 * anything else.
 */
export function parseDueMs(value: Uint8Array | null): number | undefined {
  if (value === null || value.length === 0) return undefined;
  const dueMs = parseDigits(value) ?? parseIsoTime(value);
  return dueMs !== undefined && dueMs >= 0 && dueMs <= DUE_MS_MAX ? dueMs : undefined;
}

/** Reads a number of attempts in decimal digits. Undefined for anything else. */
export function parseAttempts(value: Uint8Array | null): number | undefined {
  return parseWithin(value, 1, JOB_ATTEMPTS_MAX);
}

/** Reads milliseconds in decimal digits. Undefined for anything else. */
export function parseBackoffMs(value: Uint8Array | null): number | undefined {
  return parseWithin(value, 0, JOB_BACKOFF_MS_MAX);
}

function parseWithin(value: Uint8Array | null, min: number, max: number): number | undefined {
  const number = value === null || value.length === 0 ? undefined : parseDigits(value);
  return number !== undefined && number >= min && number <= max ? number : undefined;
}

function parseDigits(bytes: Uint8Array): number | undefined {
  let number = 0;
  for (let at = 0; at < bytes.length; at++) {
    const digit = (bytes[at] ?? 0) - ZERO;
    if (digit < 0 || digit > 9) return undefined;
    number = number * 10 + digit;
  }
  return number;
}

function parseIsoTime(bytes: Uint8Array): number | undefined {
  if (bytes.length > ISO_TIME_BYTES_MAX) return undefined;
  const text = String.fromCharCode(...bytes);
  const day = ISO_TIME.exec(text)?.[1];
  // `Date.parse` takes 30 February for a day in March.
  if (day === undefined || new Date(day).getUTCDate() !== Number(day.slice(-2))) return undefined;
  return Date.parse(text);
}
