import type { ConsumedRecord } from "../../core/consumed-record.ts";
import type { JobError } from "../core/job-error.ts";
import type { NewJob } from "../new-job.ts";

/** A schedule to create or replace, with the job that it adds. It needs `cron` or `everyMs`. */
export interface NewSchedule<Key = unknown, Value = unknown>
  extends Pick<NewJob<Key, Value>, "key" | "headers" | "priority" | "attempts" | "backoffMs"> {
  /** Identifies the schedule within its queue. */
  readonly name: string;
  /** A cron pattern, such as "30 2 * * *". It has five fields, or six with the seconds first. */
  readonly cron?: string | undefined;
  /** The IANA time zone of `cron`, such as "Europe/Berlin". Default: "UTC". */
  readonly timeZone?: string | undefined;
  /** The interval between runs, at least 1,000. The first run is one interval from now. */
  readonly everyMs?: number | undefined;
  /** The value of every job. It is serialized once, when you set the schedule. Default: null. */
  readonly value?: Value | null;
}

/** When a schedule runs. */
export interface ScheduleSummary {
  /** Identifies the schedule within its queue. */
  readonly name: string;
  /** The cron pattern, or undefined for an interval. */
  readonly cron: string | undefined;
  /** The time zone of the pattern, or undefined for an interval. */
  readonly timeZone: string | undefined;
  /** The interval, or undefined for a cron pattern. */
  readonly everyMs: number | undefined;
  /**
   * The next scheduled time, in milliseconds since 1970. It is in the past while it waits for the
   * previous job, and undefined if no time is left. In the result of `schedule`, it is also
   * undefined if the partition's leader did not answer.
   */
  readonly nextRunMs: number | undefined;
}

/** A schedule, and what it has done so far. */
export interface Schedule<Key = Uint8Array, Value = Uint8Array> extends ScheduleSummary {
  /** The latest job that the schedule has added, or undefined before the first. */
  readonly lastRun: ScheduleRun | undefined;
  /** The number of jobs that it has added. */
  readonly runCount: number;
  /** The number of times that brokers before 0.12.0 skipped behind an unfinished job. */
  readonly skippedCount: number;
  /** The latest of those times, in milliseconds since 1970. */
  readonly lastSkippedMs: number | undefined;
  /** The number of times that got no job of their own, so that a later job stands for them. */
  readonly missedCount: number;
  /** Why the broker cannot add the job that is due, such as QUEUE_FULL. It keeps trying. */
  readonly error: JobError | undefined;
  /** The content of its jobs. Undefined unless you have permission to read the queue's jobs. */
  readonly job: ScheduledJob<Key, Value> | undefined;
}

/** The content of a schedule's jobs. The key and value are decoded when you access them. */
export type ScheduledJob<Key = Uint8Array, Value = Uint8Array> = Pick<
  ConsumedRecord<Key, Value>,
  "key" | "value" | "headers" | "text" | "json"
>;

/** A job that a schedule has added. You can pass it to the queue's `get` and `cancel`. */
export interface ScheduleRun {
  /** The time that the job was scheduled for, in milliseconds since 1970. */
  readonly scheduledMs: number;
  /** When the job was added, in milliseconds since 1970. */
  readonly addedMs: number;
  /** The topic of the job's record. */
  readonly topic: string;
  /** The partition of the job's record. */
  readonly partition: number;
  /** The offset of the job's record. */
  readonly offset: bigint;
}
