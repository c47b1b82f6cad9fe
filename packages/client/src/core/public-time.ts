import { CodedError, looksLikeSeconds, parseIsoTime } from "@stratalog/base";

/** The forms of a time, for messages. */
export const TIME_FORMS = "a Date, milliseconds since 1970, or ISO 8601 with a zone";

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
  const isObject = typeof time === "object" && time !== null && !Array.isArray(time);
  return isObject || typeof time === "bigint" ? Number(time) : Number.NaN;
}
