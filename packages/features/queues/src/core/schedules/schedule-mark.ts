import { type ScheduleDefinition, type ScheduleHistory, scheduleKey } from "./schedule.ts";
import type { Timetable } from "./timetable.ts";
import { CLOCK_SKEW_MS, type UsedTimes, usedUpTo, withUsedTime } from "./used-times.ts";

/** The replicated state of one schedule. It outlives the schedule, for a later one of its name. */
export interface ScheduleMark {
  readonly key: string;
  /** The `timingRevision` of the definition that the mark was last started for. */
  readonly timingRevision: number;
  readonly usedTimes: UsedTimes;
  readonly history: ScheduleHistory;
}

export type DueTime = ReturnType<Timetable["latest"]>;

const NO_HISTORY: ScheduleHistory = { runCount: 0, skippedCount: 0, missedCount: 0 };

/**
 * The time after which the schedule's next time lies. Undefined if the mark must be started first:
 * the timing is new, or the clock has gone back to before the schedule's start.
 */
export function positionOf(
  mark: ScheduleMark,
  { timingRevision }: ScheduleDefinition,
  nowMs: number,
): number | undefined {
  return mark.timingRevision === timingRevision ? usedUpTo(mark.usedTimes, nowMs) : undefined;
}

/** The first unused time after a position. */
export function nextUnusedTime(timetable: Timetable, used: UsedTimes, positionMs: number): number {
  let timeMs = timetable.next(positionMs);
  for (const { fromMs, endMs } of used) {
    if (timeMs >= fromMs && timeMs < endMs) timeMs = timetable.next(endMs - 1);
  }
  return timeMs;
}

/**
 * The mark from which a definition runs. It keeps the times that its predecessors have used, and
 * their last job, which may still be running.
 */
export function startedMark(
  before: ScheduleMark | undefined,
  definition: ScheduleDefinition,
  nowMs: number,
): ScheduleMark {
  const { timingRevision, createdRevision, sinceMs = nowMs } = definition;
  // The broker that took the definition may have had a clock that is far ahead.
  const startMs = sinceMs > nowMs + CLOCK_SKEW_MS ? nowMs : sinceMs;
  const isSameSchedule = before !== undefined && before.timingRevision >= createdRevision;
  return {
    key: scheduleKey(definition),
    timingRevision,
    usedTimes: withUsedTime([...(before?.usedTimes ?? []), ...definition.usedTimes], startMs),
    history: isSameSchedule ? before.history : { ...NO_HISTORY, lastRun: before?.history.lastRun },
  };
}

/** The history that users see. It has a predecessor's job only while a due time waits for that. */
export function shownHistory(
  { history }: ScheduleMark,
  { isDue }: { readonly isDue: boolean },
): ScheduleHistory {
  return history.runCount > 0 || isDue ? history : { ...history, lastRun: undefined };
}

export function firedMark(
  mark: ScheduleMark,
  due: DueTime,
  job: { readonly addedMs: number; readonly offset: number },
): ScheduleMark {
  const history = {
    ...mark.history,
    runCount: mark.history.runCount + 1,
    missedCount: mark.history.missedCount + due.missedCount,
    lastRun: { scheduledMs: due.timeMs, ...job },
  };
  return { ...mark, usedTimes: withUsedTime(mark.usedTimes, due.timeMs), history };
}
