import { inertLine } from "@stratalog/base";
import type { Schedule, ScheduleSummary } from "@stratalog/client";
import { formatTable } from "../output/table.ts";
import { durationAsFlag } from "../shared/duration-text.ts";
import { jsonOf } from "../records/record-text.ts";
import { addressOf } from "./queue-text.ts";

/** A table of schedules, followed by a line for each one that cannot add its job. */
export function schedulesText(schedules: readonly Schedule[]): string {
  const table = formatTable(
    ["schedule", "when", "time zone", "next run", "last run", "last job", "runs", "missed"],
    schedules.map((each) => [
      each.name,
      timingText(each),
      each.timeZone ?? "UTC",
      timeText(each.nextRunMs, each),
      timeText(each.lastRun?.scheduledMs, each),
      each.lastRun === undefined ? "-" : addressOf(each.lastRun),
      each.runCount,
      each.skippedCount + each.missedCount,
    ]),
  );
  const problems = schedules.flatMap(({ name, error }) =>
    error === undefined
      ? []
      : inertLine(`${name} cannot add its job: ${error.message} (${error.code})`),
  );
  return [table, ...problems].join("\n");
}

/** Says when a schedule runs, and when next. */
export function summaryText(schedule: ScheduleSummary): string {
  const { nextRunMs, timeZone = "UTC" } = schedule;
  const next = nextRunMs === undefined ? "" : `, next run ${timeText(nextRunMs, schedule)}`;
  return `${timingText(schedule)}${next} (${timeZone})`;
}

/** A schedule for `-o json`, with its job's bytes in the form that records have there. */
export function scheduleAsJson({ job, ...schedule }: Schedule): object {
  if (job === undefined) return schedule;
  const headers = job.headers.map(({ key, value }) => ({ key, value: jsonOf(value) }));
  return { ...schedule, job: { key: jsonOf(job.key), value: jsonOf(job.value), headers } };
}

function timingText({ cron, everyMs = 0 }: ScheduleSummary): string {
  return cron ?? `every ${durationAsFlag(everyMs)}`;
}

function timeText(timeMs: number | undefined, { timeZone = "UTC" }: ScheduleSummary): string {
  if (timeMs === undefined) return "-";
  try {
    // The Swedish format is that of ISO 8601, with a space before the time.
    return new Date(timeMs).toLocaleString("sv-SE", { timeZone });
  } catch {
    // The broker may know a time zone that this version of Node does not.
    return new Date(timeMs).toISOString();
  }
}
