import { CodedError, looksLikeSeconds, parseIsoTime, timeMsOfObject } from "@stratalog/base";

/**
 * A `Date`, a `Temporal.Instant` or a `Temporal.ZonedDateTime`. Fractions of a millisecond are
 * dropped.
 */
export type ExactTime = Date | { readonly epochMilliseconds: number };

/** A point in time: an {@link ExactTime}, milliseconds since 1970, or ISO 8601 with a zone. */
export type PointInTime = ExactTime | number | string;

/** The forms of a time, for messages. */
export const TIME_FORMS =
  "a Date, a Temporal.Instant or ZonedDateTime, milliseconds since 1970, or ISO 8601 with a zone";

/**
 * The milliseconds since 1970 of a time from the application. `name` is its option, for the error.
 * Throws INVALID_REQUEST, also for a number that looks like seconds. A Date is never ambiguous.
 */
export function fromPublicTime(time: unknown, name: string): number {
  const timeMs = typeof time === "number" ? time : millisecondsOf(time);
  if (!Number.isFinite(timeMs)) throw invalidTime(name, time, `it must be ${TIME_FORMS}`);
  if (looksLikeSeconds(timeMs) && typeof time !== "object" && Number(time) === timeMs) {
    const advice = "multiply it by 1000, or pass a Date if you mean a day in 1970";
    throw invalidTime(name, time, `that looks like seconds: ${advice}`);
  }
  return timeMs;
}

/** The error for a time that cannot be used. */
export function invalidTime(name: string, time: unknown, problem: string): CodedError {
  const shown = typeof time === "string" ? JSON.stringify(time.slice(0, 50)) : String(time);
  return new CodedError("INVALID_REQUEST", `${name} is ${shown}; ${problem}`);
}

/** NaN for null, booleans, lists and blank text too, which `Number` would convert to 0. */
function millisecondsOf(time: unknown): number {
  if (typeof time === "string") {
    return /^\s*-?\d+(?:\.\d+)?\s*$/.test(time) ? Number(time) : (parseIsoTime(time) ?? Number.NaN);
  }
  if (typeof time === "bigint") return Number(time);
  return typeof time === "object" && time !== null ? timeMsOfObject(time) : Number.NaN;
}
