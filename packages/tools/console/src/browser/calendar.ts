import { parseIsoTime } from "@stratalog/base";
import { agoMs, type ZoneChoice } from "../core/time-text.ts";
import { browserClock } from "./browser-time.ts";
import { preferences } from "./preferences.ts";

const isUtc = (): boolean => preferences.value.times === "UTC";

export const preferredZone = (): ZoneChoice => (isUtc() ? "UTC" : "local");

/** A time in UTC by ISO 8601. A producer may have set a number that is no date. */
export function utcText(timeMs: number): string {
  const date = new Date(timeMs);
  return timeMs < 0 || Number.isNaN(date.getTime()) ? `${timeMs}` : date.toISOString();
}

/** "2026-01-31 12:00:00.000", in the preferred zone. */
export function momentText(timeMs: number): string {
  const shiftMs = isUtc() || timeMs < 0 ? 0 : 60_000 * (new Date(timeMs).getTimezoneOffset() || 0);
  return utcText(timeMs - shiftMs)
    .replace("T", " ")
    .replace("Z", "");
}

/** A `TimeReader`. A date without a zone is in the preferred one. */
export function readMoment(text: string): number | undefined {
  const ago = agoMs(text);
  if (ago !== undefined) return Math.max(0, browserClock.wallMs() - ago);
  const timeMs = parseIsoTime(text, preferredZone());
  return timeMs === undefined ? undefined : Math.max(0, timeMs);
}
