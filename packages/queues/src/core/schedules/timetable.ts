import { CodedError } from "@stratalog/base";
import { Cron } from "croner";
import type { ScheduleTiming } from "./schedule.ts";

/** A pattern's times must be counted one by one, so the count for one outage stops here. */
const MISSED_COUNT_MAX = 100;

/** The times of a schedule. */
export interface Timetable {
  /** The first time after `afterMs`; Infinity if there is none. */
  next(afterMs: number): number;
  /** The latest time up to `nowMs`, and how many lie before it from the time `firstMs` on. */
  latest(firstMs: number, nowMs: number): { readonly timeMs: number; readonly missedCount: number };
}

/** Throws INVALID_REQUEST for an invalid pattern or an unknown time zone. */
export function timetableOf(timing: ScheduleTiming): Timetable {
  if (timing.type === "every") return intervalTimetable(timing.everyMs, timing.anchorMs);
  return cronTimetable(parseCron(timing.cron, timing.timeZone));
}

function intervalTimetable(everyMs: number, anchorMs: number): Timetable {
  return {
    next: (afterMs) => anchorMs + (Math.floor((afterMs - anchorMs) / everyMs) + 1) * everyMs,
    latest(firstMs, nowMs) {
      const missedCount = Math.floor((nowMs - firstMs) / everyMs);
      return { timeMs: firstMs + missedCount * everyMs, missedCount };
    },
  };
}

function cronTimetable(cron: Cron): Timetable {
  const next = (afterMs: number): number => cron.nextRun(new Date(afterMs))?.getTime() ?? Infinity;
  return {
    next,
    latest(firstMs, nowMs) {
      let timeMs = firstMs;
      for (let missedCount = 0; missedCount < MISSED_COUNT_MAX; missedCount++) {
        const nextMs = next(timeMs);
        if (nextMs > nowMs) return { timeMs, missedCount };
        timeMs = nextMs;
      }
      return { timeMs: bisectLatest(next, timeMs, nowMs), missedCount: MISSED_COUNT_MAX };
    },
  };
}

/** The latest time up to `nowMs`, given an earlier or the same one. */
function bisectLatest(next: Timetable["next"], knownMs: number, nowMs: number): number {
  let [timeMs, highMs] = [knownMs, nowMs];
  while (timeMs < highMs) {
    const middleMs = Math.floor((timeMs + highMs) / 2);
    const nextMs = next(middleMs);
    if (nextMs > nowMs) highMs = middleMs;
    else timeMs = nextMs;
  }
  return timeMs;
}

/** Without a callback, a `Cron` only computes times and starts no timer. */
function parseCron(pattern: string, timezone: string): Cron {
  checkTimeZone(timezone);
  const invalid = (reason: string): CodedError =>
    new CodedError("INVALID_REQUEST", `invalid cron pattern ${JSON.stringify(pattern)}: ${reason}`);
  // The library would also take a single date, or a seventh field with years.
  if (!/^(@\w+|[\w*?,/#+-]+( [\w*?,/#+-]+){4,5})$/.test(pattern)) {
    throw invalid(
      "it needs five fields (minute, hour, day, month, weekday), or six with seconds first",
    );
  }
  try {
    // The two options allow steps such as 0/5, and treat daylight saving as Unix cron does.
    return new Cron(pattern, { timezone, sloppyRanges: true, fixedTimeRule: "no-wildcard" });
  } catch (error) {
    throw invalid(CodedError.from(error).message.replace("CronPattern: ", ""));
  }
}

function checkTimeZone(timeZone: string): void {
  try {
    new Date(0).toLocaleString("en-US", { timeZone });
    // Only some versions of Node take an offset such as +01:00, and any broker may have to fire.
    if (/^[a-z]/i.test(timeZone)) return;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  const name = JSON.stringify(timeZone.slice(0, 64));
  const message = `unknown time zone ${name}; use an IANA name such as Europe/Berlin`;
  throw new CodedError("INVALID_REQUEST", message);
}
