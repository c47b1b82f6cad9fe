import { DRY_RUN_RULES } from "../../core/options/dry-run.ts";
import { forbid, guardSpelling } from "../../core/options/mistakes.ts";
import type { OptionSet, OptionSetOf } from "../../core/options/option-check.ts";
import { aName, checkedLater, wholeNumberFrom } from "../../core/options/option-kind.ts";
import { conditionWords, idWords, wordsWith } from "../../core/options/write-words.ts";
import { changeCall, readCall } from "../../admin/admin-options.ts";
import type { NewSchedule } from "./schedule-types.ts";

/** These values are checked as those of any job. */
const OF_A_JOB = { kind: checkedLater("anything") };
const NO_ID = 'the "name" identifies a schedule, and its jobs have no message id';

/** Ignoring one of these words of `add` and of other libraries would run other jobs than intended. */
const REFUSED = {
  ...conditionWords("schedule creates or replaces, and an unchanged definition changes nothing"),
  ...idWords(NO_ID),
  ...wordsWith(["jobId", "keepIdHeader"], NO_ID),
  ...wordsWith(
    [
      "delayMs",
      "delay",
      "at",
      "runAt",
      "startAt",
      "startAfter",
      "startDate",
      "immediately",
      "offset",
    ],
    'only "cron" or "everyMs" decides when a schedule runs; use add for a single job',
  ),
  ...wordsWith(["limit", "endDate", "endAt", "until"], "a schedule runs until you call unschedule"),
  ...wordsWith(["repeat", "schedule"], 'write "cron" or "everyMs" beside "name"'),
  ...wordsWith(["tz", "zone"], 'write "timeZone"'),
  ...wordsWith(["every", "interval", "intervalMs"], 'write "everyMs"'),
  ...wordsWith(["data", "payload", "body"], 'write "value"'),
  ...wordsWith(["opts", "job"], 'write "value", "priority" and "attempts" beside "name"'),
  pattern: 'write "cron"',
  backoff: 'write "backoffMs"',
  timestamp: "the broker sets the timestamp of each job",
  partition: "the key, or else the schedule's name, decides the partition",
  topic: "a job goes to the topic of its queue",
};

/** These fields are refused when they are misspelt, or put into the last argument. */
const GUARDED = [
  "name",
  "cron",
  "timeZone",
  "everyMs",
  "key",
  "value",
  "headers",
  "priority",
  "attempts",
  "backoffMs",
];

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
  mistakes: { ...forbid(REFUSED), ...guardSpelling(...GUARDED) },
};

/** The rules of the last argument of `Queue.schedule`. */
export const SCHEDULE_OPTIONS = changeCall(
  "schedule",
  {},
  forbid({ ...REFUSED, ...wordsWith(GUARDED, "set it on the schedule itself") }),
);

/** The rules of the argument of `Queue.schedules`. */
export const SCHEDULES_OPTIONS = readCall("schedules");

/** The rules of the last argument of `Queue.unschedule`. */
export const UNSCHEDULE_OPTIONS = changeCall("unschedule");
