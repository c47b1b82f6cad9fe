import { parseAmount, parseIsoTime } from "@stratalog/base";

/** 20260131120000, which as milliseconds lies after every record. */
const DATE_IN_DIGITS = /^(?:19|20)\d\d[01]\d[0-3]\d[0-2]\d[0-5]\d[0-5]\d$/;
/** Between 1980 and 2286. Seconds, microseconds and dates in digits lie outside. */
const LIKELY_MS_MIN = 315_532_800_000;
const LIKELY_MS_MAX = 1e13;

/**
 * Reads a time as milliseconds since 1970: `-1h`, such milliseconds, or ISO 8601, which is local
 * unless it has a zone.
 */
export function parseTime(text: string, nowMs: number): number | undefined {
  const agoMs = text.startsWith("-") ? parseAmount("duration", text.slice(1)) : undefined;
  if (agoMs !== undefined) return nowMs - agoMs;
  if (/^\d{1,15}$/.test(text)) return DATE_IN_DIGITS.test(text) ? undefined : Number(text);
  return parseIsoTime(text.trim(), "local");
}

/** A local time with the name of its month: 12 January 2024 at 09:30:00 GMT+01:00. */
export function timeInWords(timestampMs: number): string {
  const date = new Date(timestampMs);
  if (Number.isNaN(date.getTime())) return `${timestampMs} ms after 1970`;
  const digits = { hour: "2-digit", minute: "2-digit", second: "2-digit" } as const;
  return date.toLocaleString("en-GB", {
    day: "numeric",
    month: "long",
    year: "numeric",
    ...digits,
    ...(timestampMs % 1000 === 0 ? {} : { fractionalSecondDigits: 3 }),
    timeZoneName: "longOffset",
  });
}

/** Whether a number was probably meant as milliseconds since 1970. */
export function isLikelyTime(timestampMs: number): boolean {
  return timestampMs <= 0 || (timestampMs >= LIKELY_MS_MIN && timestampMs < LIKELY_MS_MAX);
}

/** Says how a number is read as a time. */
export function unitText(timestampMs: number): string {
  return `${timestampMs} is read as milliseconds since 1970, which is ${timeInWords(timestampMs)}`;
}
