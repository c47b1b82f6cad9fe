import { CodedError, machineClock } from "@stratalog/base";
import { type OptionSetOf, takeOptions } from "../core/options/option-check.ts";
import { checkedLater } from "../core/options/option-kind.ts";
import { fieldsToWrite } from "../core/read-record.ts";
import { checkTimingHeader, type JobTiming, RETRY_HINTS, timingHeaders } from "./job-timing.ts";
import { headerList, placed, type ProducerRecord } from "../produce/producer-record.ts";
import type { CallPartition } from "../produce/send-options.ts";
import { NOT_FOR_JOBS } from "./add-options.ts";

/** A job to add: the content of a record, with an optional delay, priority and retry settings. */
export interface NewJob<Key = unknown, Value = unknown>
  extends Omit<ProducerRecord<Key, Value>, "topic">,
    JobTiming {}

/** The producer checks these values. */
const ANY = { kind: checkedLater("anything") };

const TIMING_FIELDS: OptionSetOf<JobTiming> = {
  owner: "jobHeaders",
  code: "INVALID_REQUEST",
  rules: { delayMs: ANY, at: ANY, priority: ANY, attempts: ANY, backoffMs: ANY },
  mistakes: RETRY_HINTS,
};

const JOB_FIELDS: OptionSetOf<NewJob> = {
  owner: "a job",
  code: "INVALID_REQUEST",
  rules: {
    key: ANY,
    value: ANY,
    headers: ANY,
    timestamp: ANY,
    id: ANY,
    partition: ANY,
    keepIdHeader: ANY,
    ...TIMING_FIELDS.rules,
  },
  mistakes: { ...NOT_FOR_JOBS, topic: "a job goes to the topic of its queue" },
};

/**
 * Returns the headers that give a record a delay, a priority or retry settings in the queues of its
 * topic. Use it to add jobs with an ordinary producer. `delayMs` counts from `nowMs`. Invalid values
 * and unknown options throw INVALID_REQUEST.
 */
export function jobHeaders(
  timing: JobTiming,
  nowMs: number = machineClock.wallMs(),
): Record<string, string> {
  return timingHeaders(takeOptions(TIMING_FIELDS, timing), nowMs);
}

/**
 * The record of a job, without a topic yet. `defaults` apply where the job has no value of its
 * own. Throws INVALID_REQUEST.
 */
export function recordOf<Key, Value>(
  given: NewJob<Key, Value>,
  nowMs: number,
  defaults: JobTiming & CallPartition = {},
): Omit<ProducerRecord<Key, Value>, "topic"> {
  // The whole check costs more than sending, so it runs only for a job with a strange field.
  const known = hasKnownFields(given) ? given : fieldsToWrite(JOB_FIELDS, given);
  const job = placed(known, defaults.partition);
  if (job.value === undefined) {
    throw new CodedError("INVALID_REQUEST", "a job has no value: write add({ value })");
  }
  if (job.headers === undefined && !hasTiming(job) && !hasTiming(defaults)) return job;
  const { delayMs, at, priority, attempts, backoffMs, ...record } = job;
  const own = job.headers ? headerList(job.headers) : [];
  for (const { key, value } of own) checkTimingHeader(key, value);
  const time = (delayMs ?? at ?? null) === null ? defaults : { delayMs, at };
  const timing = timingHeaders(
    {
      delayMs: time.delayMs,
      at: time.at,
      priority: priority ?? defaults.priority,
      attempts: attempts ?? defaults.attempts,
      backoffMs: backoffMs ?? defaults.backoffMs,
    },
    nowMs,
  );
  // A job that is added again from a record has that record's headers.
  const kept = own.filter(({ key }) => !Object.hasOwn(timing, key));
  return { ...record, headers: [...kept, ...headerList(timing)] };
}

function hasTiming(timing: JobTiming): boolean {
  return (
    "delayMs" in timing ||
    "at" in timing ||
    "priority" in timing ||
    "attempts" in timing ||
    "backoffMs" in timing
  );
}

function hasKnownFields(job: object): boolean {
  if (typeof job !== "object" || job === null) return false;
  // The fields of a class may be getters, which a spread would lose.
  if (Object.getPrototypeOf(job) !== Object.prototype) return false;
  for (const name in job) if (!(name in JOB_FIELDS.rules)) return false;
  return true;
}
