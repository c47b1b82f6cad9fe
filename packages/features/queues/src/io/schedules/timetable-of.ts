import { CodedError } from "@stratalog/base";
import { Cron } from "croner";
import type { ScheduleTiming } from "../../core/schedules/schedule.ts";
import {
  cronTimetable,
  intervalTimetable,
  type Timetable,
} from "../../core/schedules/timetable.ts";

/** A parsed pattern takes 80 KB, so schedules share a few and parse the others again. */
const PARSED_MAX = 32;
const parsed = new Map<string, Cron>();

/** Throws INVALID_REQUEST for an invalid pattern or an unknown time zone. */
export function timetableOf(timing: ScheduleTiming): Timetable {
  if (timing.type === "every") return intervalTimetable(timing.everyMs, timing.anchorMs);
  return cronTimetable(cronTimes(timing.cron, timing.timeZone));
}

function cronTimes(pattern: string, timeZone: string): Timetable["next"] {
  cronOf(pattern, timeZone);
  return (afterMs) => cronOf(pattern, timeZone).nextRun(new Date(afterMs))?.getTime() ?? Infinity;
}

function cronOf(pattern: string, timeZone: string): Cron {
  const key = JSON.stringify([timeZone, pattern]);
  const known = parsed.get(key);
  if (known !== undefined) return known;
  checkTimeZone(timeZone);
  const cron = parseCron(pattern, timeZone);
  if (parsed.size >= PARSED_MAX) parsed.clear();
  parsed.set(key, cron);
  return cron;
}

/** Without a callback, a `Cron` only computes times and starts no timer. */
function parseCron(pattern: string, timezone: string): Cron {
  const invalid = (reason: string): CodedError =>
    new CodedError("INVALID_REQUEST", `invalid cron pattern ${JSON.stringify(pattern)}: ${reason}`);
  // The library would also take a single date, or a seventh field with years.
  if (
    !/^(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|[\w*?,/#+-]+( [\w*?,/#+-]+){4,5})$/i.test(
      pattern,
    )
  ) {
    throw invalid(
      "it needs five fields (minute, hour, day, month, weekday), six with seconds first, " +
        "or a name such as @daily",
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
    // A schedule needs a named zone. An offset such as +01:00 would ignore daylight saving time.
    if (/^[a-z]/i.test(timeZone)) return;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  const name = JSON.stringify(timeZone.slice(0, 64));
  const message = `unknown time zone ${name}; use an IANA name such as Europe/Berlin`;
  throw new CodedError("INVALID_REQUEST", message);
}
