import {
  checkedTiming,
  checkScheduledJob,
  refuseMisleadingTiming,
  type ScheduleRequest,
} from "@stratalog/services";
import type { WantedSchedule } from "./cluster-file.ts";
import { scheduleOptions } from "./schedule-options.ts";
import type { Difference, Planning, PlanStep } from "./plan-step.ts";
import type { QueueGoal, TopicGoal } from "./topic-goal.ts";

/** The steps that give a queue exactly the schedules that the file lists for it, if it has a list. */
export function planSchedules(
  { wanted, found }: QueueGoal,
  topic: TopicGoal,
  planning: Planning,
): readonly PlanStep[] {
  if (wanted.schedules === undefined) return [];
  const { value: listed, line } = wanted.schedules;
  const queue = { name: wanted.name, topic: topic.wanted.name };
  const stored = new Map(found?.schedules.map((each) => [each.name, each]));
  const settings = listed.flatMap((schedule): PlanStep[] => {
    const before = stored.get(schedule.name);
    const differences = differencesOf(before, schedule);
    if (differences.length === 0) return [];
    check(schedule, before, topic, planning);
    return [
      {
        phase: "schedules",
        kind: "schedule",
        name: schedule.name,
        line: schedule.line,
        action: before === undefined ? "create" : "change",
        differences,
        isDependent: found === undefined || topic.changes.has("max.message.bytes"),
        needs: [{ right: "write", resource: "topic", pattern: queue.topic }],
        call: { type: "schedule", queue, schedule },
      },
    ];
  });
  const names = new Set(listed.map(({ name }) => name));
  const deletions = [...stored.keys()]
    .filter((name) => !names.has(name))
    .map(
      (name): PlanStep => ({
        phase: "schedules",
        action: "delete",
        kind: "schedule",
        name,
        line,
        differences: [],
        losses: [{ value: "the schedule is not in the list, and adds no more jobs", line }],
        call: { type: "unschedule", queue },
      }),
    );
  return [...settings, ...deletions];
}

function differencesOf(found: ScheduleRequest | undefined, wanted: ScheduleRequest): Difference[] {
  const after = scheduleOptions(wanted);
  if (found === undefined) {
    return Object.entries(after).map(([option, value]) => ({ option, after: value }));
  }
  const before = scheduleOptions(found);
  return Object.keys({ ...before, ...after })
    .map((option) => ({ option, before: before[option] ?? null, after: after[option] ?? null }))
    .filter((each) => JSON.stringify(each.before) !== JSON.stringify(each.after));
}

/** Runs the brokers' own checks, because they have no dry run for a queue that does not exist yet. */
function check(
  schedule: WantedSchedule,
  found: ScheduleRequest | undefined,
  topic: TopicGoal,
  { problems, nowMs }: Planning,
): void {
  const stored =
    found?.cron === undefined
      ? undefined
      : ({ type: "cron", cron: found.cron, timeZone: found.timeZone ?? "UTC" } as const);
  problems.attempt(schedule.line, () => {
    refuseMisleadingTiming(checkedTiming(schedule, nowMs), stored);
    checkScheduledJob(schedule, { name: topic.wanted.name, config: topic.settings }, nowMs);
  });
}
