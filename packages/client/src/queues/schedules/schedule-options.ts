import { DRY_RUN_RULES } from "../../core/options/dry-run.ts";
import type { OptionSet, OptionSetOf } from "../../core/options/option-check.ts";
import { aName, checkedLater, wholeNumberFrom } from "../../core/options/option-kind.ts";
import { ID_NAMES, type Mistakes, sameAdvice } from "../../core/options/mistakes.ts";
import { changeCall, readCall } from "../../admin/admin-options.ts";
import type { NewSchedule } from "./schedule-types.ts";

/** These values are checked as those of any job. */
const OF_A_JOB = { kind: checkedLater("anything") };

/** Advice for the options of `add`, and of other libraries' repeated jobs. */
const MISTAKES: Mistakes = {
  ...sameAdvice(ID_NAMES, 'the "name" identifies a schedule, and its jobs have no message id'),
  ...sameAdvice(
    ["delayMs", "at", "startDate", "immediately"],
    'only "cron" or "everyMs" decides when a schedule runs; use add for a single job',
  ),
  ...sameAdvice(["limit", "endDate"], "a schedule runs until you call unschedule"),
  repeat: 'write "cron" or "everyMs" beside "name"',
  opts: 'write "value", "priority" and "attempts" beside "name"',
  partition: "the key, or else the schedule's name, decides the partition",
  topic: "a job goes to the topic of its queue",
};

const DEFINITION_RULES: OptionSetOf<NewSchedule>["rules"] = {
  name: { kind: aName, isRequired: true },
  cron: { kind: aName },
  timeZone: { kind: aName },
  everyMs: { kind: wholeNumberFrom(0, Number.MAX_SAFE_INTEGER) },
  key: OF_A_JOB,
  value: OF_A_JOB,
  headers: OF_A_JOB,
  priority: OF_A_JOB,
  attempts: OF_A_JOB,
  backoffMs: OF_A_JOB,
};

/** The rules of the first argument of `Queue.schedule`. */
export const SCHEDULE_FIELDS: OptionSet = {
  owner: "a schedule",
  code: "INVALID_REQUEST",
  rules: { ...DEFINITION_RULES, ...DRY_RUN_RULES },
  mistakes: MISTAKES,
};

/** The rules of the last argument of `Queue.schedule`. */
export const SCHEDULE_OPTIONS = changeCall(
  "schedule",
  {},
  sameAdvice(Object.keys(DEFINITION_RULES), "set it on the schedule itself"),
);

/** The rules of the argument of `Queue.schedules`. */
export const SCHEDULES_OPTIONS = readCall("schedules");

/** The rules of the last argument of `Queue.unschedule`. */
export const UNSCHEDULE_OPTIONS = changeCall("unschedule");
