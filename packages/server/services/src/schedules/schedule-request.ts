import { CodedError, encodeUtf8 } from "@stratalog/base";
import {
  resolveTopicConfig,
  SCHEDULE_LIMITS,
  schedulesOf,
  type TopicImage,
} from "@stratalog/metadata";
import {
  scheduledBatch,
  type ScheduledJob,
  type ScheduleTiming,
  timetableOf,
} from "@stratalog/queues";
import {
  DUE_HEADER,
  ERASE_HEADER,
  JOB_HEADERS,
  MESSAGE_ID_HEADER,
  type RecordHeader,
  SCHEDULE_AT_HEADER,
  SCHEDULE_NAME_HEADER,
} from "@stratalog/record-batch";
import { patternMistake, zoneMistake } from "./cron-mistakes.ts";
import { jobOfImage } from "./job-image.ts";

/** A schedule to create or replace. It has either `cron` or `everyMs`. */
export interface ScheduleRequest {
  readonly name: string;
  readonly cron?: string | undefined;
  /** Only with `cron`. Default: UTC. */
  readonly timeZone?: string | undefined;
  readonly everyMs?: number | undefined;
  readonly job: ScheduledJob;
}

/** The headers that a schedule's job cannot have, with the reason. */
const RESERVED_HEADERS: ReadonlyMap<string, string> = new Map([
  [DUE_HEADER, "the schedule decides when its jobs are due"],
  [ERASE_HEADER, "a schedule cannot erase"],
  [MESSAGE_ID_HEADER, "all of its jobs would have the same id"],
  [SCHEDULE_NAME_HEADER, "the broker sets it"],
  [SCHEDULE_AT_HEADER, "the broker sets it"],
]);

export function checkScheduleName(name: string): void {
  const { nameBytes } = SCHEDULE_LIMITS;
  if (name === "" || encodeUtf8(name).length > nameBytes || /[\p{Cc}\p{Cs}]/u.test(name)) {
    throw invalid(`a schedule's name must have 1 to ${nameBytes} bytes and no control characters`);
  }
}

/** The timing of a schedule that is set at `nowMs`. Throws INVALID_REQUEST. */
export function checkedTiming(
  { cron, timeZone, everyMs }: ScheduleRequest,
  nowMs: number,
): ScheduleTiming {
  const { everyMsMin, everyMsMax } = SCHEDULE_LIMITS;
  if (cron !== undefined) {
    if (everyMs !== undefined) throw invalid("a schedule takes either cron or everyMs, not both");
    return checkedCron(cron, timeZone ?? "UTC", nowMs);
  }
  if (everyMs === undefined) throw invalid("a schedule needs either cron or everyMs");
  if (timeZone !== undefined) throw invalid("timeZone applies only to cron, not to everyMs");
  if (!Number.isInteger(everyMs) || everyMs < everyMsMin || everyMs > everyMsMax) {
    throw invalid(`everyMs must be an integer from ${everyMsMin} to ${everyMsMax}, not ${everyMs}`);
  }
  return { type: "every", everyMs, anchorMs: nowMs };
}

/**
 * Refuses a timing that may run at other times than its author thinks. What the stored schedule
 * already has is never refused, so that a service which sets it at each start still starts.
 */
export function refuseMisleadingTiming(
  timing: ScheduleTiming,
  stored: ScheduleTiming | undefined,
): void {
  if (timing.type !== "cron") return;
  const before = stored?.type === "cron" ? stored : undefined;
  const mistake =
    (timing.cron === before?.cron ? undefined : patternMistake(timing.cron)) ??
    (timing.timeZone === before?.timeZone ? undefined : zoneMistake(timing.timeZone));
  if (mistake !== undefined) throw invalid(mistake);
}

/** Refuses a job that the metadata or the topic would not take, or that would be dead at once. */
export function checkScheduledJob(
  request: ScheduleRequest,
  topic: Pick<TopicImage, "name" | "config">,
  nowMs: number,
): void {
  const { key, value, headers } = request.job;
  if (headers.length > SCHEDULE_LIMITS.headers) {
    throw invalid(
      `a schedule's job can have ${SCHEDULE_LIMITS.headers} headers, not ${headers.length}`,
    );
  }
  for (const header of headers) checkHeader(header);
  const fields = [key, value, ...headers.flatMap((each) => [encodeUtf8(each.key), each.value])];
  const jobBytes = fields.reduce((sum, field) => sum + (field?.length ?? 0), 0);
  checkSize(jobBytes, SCHEDULE_LIMITS.jobBytes, "the limit for schedules");
  checkSize(
    scheduledBatch(request, nowMs, nowMs).length,
    resolveTopicConfig(topic.config).maxMessageBytes,
    `max.message.bytes of topic ${topic.name}`,
  );
}

/** Refuses a lower `max.message.bytes` with which one of a topic's schedules could add no job. */
export function refuseOversizedSchedules(
  topic: TopicImage,
  after: TopicImage["config"],
  nowMs: number,
): void {
  const { maxMessageBytes } = resolveTopicConfig(after);
  if (maxMessageBytes >= resolveTopicConfig(topic.config).maxMessageBytes) return;
  for (const { name, job } of schedulesOf(topic).byKey.values()) {
    const { length } = scheduledBatch({ name, job: jobOfImage(job) }, nowMs, nowMs);
    if (length <= maxMessageBytes) continue;
    // The schedule is not named, because the caller may have no right to see it.
    const message =
      `topic ${topic.name} has a schedule whose job has ${length} bytes, so max.message.bytes ` +
      "cannot be lower: make that job smaller first, or delete the schedule";
    throw new CodedError("INVALID_CONFIG", message, { details: { name: "max.message.bytes" } });
  }
}

function checkedCron(pattern: string, timeZone: string, nowMs: number): ScheduleTiming {
  if (pattern.length > SCHEDULE_LIMITS.cronLength) {
    throw invalid(`a cron pattern can have at most ${SCHEDULE_LIMITS.cronLength} characters`);
  }
  const timing = { type: "cron", cron: pattern.trim().replaceAll(/\s+/g, " "), timeZone } as const;
  if (timetableOf(timing).next(nowMs) < Infinity) return timing;
  throw invalid(`the cron pattern ${JSON.stringify(timing.cron)} never matches a date`);
}

function checkHeader({ key, value }: RecordHeader): void {
  const reason = RESERVED_HEADERS.get(key);
  if (reason !== undefined) throw invalid(`a schedule cannot have the header ${key}: ${reason}`);
  const rule = JOB_HEADERS.get(key);
  if (rule !== undefined && rule.parse(value) === undefined) {
    throw invalid(`the header ${key} must be ${rule.form}`);
  }
}

function checkSize(sizeBytes: number, maxBytes: number, limit: string): void {
  if (sizeBytes <= maxBytes) return;
  const message = `the schedule's job has ${sizeBytes} bytes, and ${limit} is ${maxBytes}`;
  throw new CodedError("MESSAGE_TOO_LARGE", message, { details: { maxBytes } });
}

function invalid(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}
