import { looksLikeSeconds, parseIsoTime } from "@stratalog/base";
import { badLine } from "./bad-line.ts";
import { isLikelyTime } from "./time-text.ts";

const SHOWN_LENGTH = 50;
const FORMS =
  "write ISO 8601 with an offset, such as 2027-01-31T09:00Z, or milliseconds since 1970";

/**
 * The timestamp in a field or column. It refuses what has several readings, because a wrong time
 * cannot be corrected once it is stored. Errors: INVALID_REQUEST with the line's number.
 */
export function timeInField(value: unknown, field: string, line: number): number {
  const refuse = (problem: string): never => {
    const shown = JSON.stringify(value).slice(0, SHOWN_LENGTH);
    throw badLine(line, `has ${shown} in "${field}", which ${problem}`);
  };
  const text = typeof value === "string" || typeof value === "number" ? String(value).trim() : "";
  if (/^\d+(?:\.\d+)?$/.test(text)) {
    const timeMs = Number(text);
    if (looksLikeSeconds(timeMs)) refuse("looks like seconds; multiply it by 1000");
    if (timeMs === 0 || !isLikelyTime(timeMs)) refuse(`may be in another unit; ${FORMS}`);
    return Math.floor(timeMs);
  }
  const timeMs = parseIsoTime(text);
  if (timeMs !== undefined) return timeMs < 0 ? refuse("is before 1970") : timeMs;
  const lacksZone = parseIsoTime(text, "UTC") !== undefined;
  return refuse(`${lacksZone ? "has no time zone" : "is not a time"}; ${FORMS}`);
}
