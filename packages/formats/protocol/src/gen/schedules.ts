// Generated from proto/stratalog/v1/schedules.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { WireError } from "./error.ts";
import type { WireHeader } from "./record.ts";

/** The record that a schedule adds at each of its times. At most 64 KiB in all. */
export interface ScheduledJob {
  /** Key; absent means null, which differs from empty. */
  readonly key?: Uint8Array;
  /** Value; absent means null. */
  readonly value?: Uint8Array;
  /**
   * At most 32. `deliver.at`, `message.id` and `schedule.*` are refused. The broker adds
   * `schedule.name`, and `schedule.at` in milliseconds since 1970.
   */
  readonly headers: readonly WireHeader[];
}

/** Creates or replaces a schedule. It needs either cron or every_ms. */
export interface SetScheduleRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic. Needed only for a name that share groups use on several topics. */
  readonly topic: string;
  /** Identifies the schedule within the queue. 1 to 200 bytes. */
  readonly name: string;
  /** A cron pattern of five fields, or of six with the seconds first. */
  readonly cron?: string;
  /** The IANA time zone of the pattern, such as "Europe/Berlin". Absent: UTC. */
  readonly timeZone?: string;
  /** Milliseconds between runs, from 1,000 up to 366 days. */
  readonly everyMs?: number;
  /** Absent: a record without a key and a value. */
  readonly job: ScheduledJob | null;
  /** Checks the request without changing anything. */
  readonly dryRun: boolean;
}

/** The result of SetSchedule. */
export interface SetScheduleResponse {
  /** The schedule as it is now. */
  readonly schedule: Schedule | null;
  /** Always empty. */
  readonly warnings: readonly string[];
}

/** Asks for the schedules of a queue. */
export interface ListSchedulesRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in SetScheduleRequest. */
  readonly topic: string;
  /** Leaves out the jobs, which can take 4 MiB together. */
  readonly withoutJobs: boolean;
}

/** The schedules of a queue. */
export interface ListSchedulesResponse {
  /** Sorted by name. */
  readonly schedules: readonly Schedule[];
  /** Partitions whose leaders did not answer. Their schedules have no status. */
  readonly failures: readonly SchedulePartitionFailure[];
}

/** Why the schedules of a partition have no status. */
export interface SchedulePartitionFailure {
  /** Number of the partition. */
  readonly partition: number;
  /** What went wrong. */
  readonly error: WireError | null;
}

/** Deletes a schedule. */
export interface DeleteScheduleRequest {
  /** Name of the queue. */
  readonly queue: string;
  /** Its topic, as in SetScheduleRequest. */
  readonly topic: string;
  /** Name of the schedule. */
  readonly name: string;
  /** Checks the request without changing anything. */
  readonly dryRun: boolean;
  /** As in AlterQueueRequest. */
  readonly queueId: string;
}

/** The result of DeleteSchedule. */
export interface DeleteScheduleResponse {
  /** False if the queue had no schedule of that name. */
  readonly existed: boolean;
}

/** A schedule of a queue. */
export interface Schedule {
  /** Identifies it within the queue. */
  readonly name: string;
  /** Its cron pattern; absent for an interval. */
  readonly cron?: string;
  /** The time zone of the pattern; absent for an interval. */
  readonly timeZone?: string;
  /** Milliseconds between runs; absent for a cron pattern. */
  readonly everyMs?: number;
  /** The partition that gets its jobs. */
  readonly partition: number;
  /** Absent in a list unless the caller may read the queue's jobs. */
  readonly job: ScheduledJob | null;
  /** Absent if the partition's leader did not answer. */
  readonly status: ScheduleStatus | null;
}

/** What a schedule has done. Times are in milliseconds since 1970. */
export interface ScheduleStatus {
  /**
   * The next time. In the past while the previous job is unfinished, or there is a failure; absent
   * if no time is left.
   */
  readonly nextMs?: number;
  /** Absent before the first job. */
  readonly lastRun: ScheduleRun | null;
  /** Number of jobs that it has added. */
  readonly runCount: number;
  /** Number of times that brokers before 0.12.0 dropped because the previous job was unfinished. */
  readonly skippedCount: number;
  /** The latest of those times. */
  readonly lastSkippedMs?: number;
  /** Number of times that got no job of their own, so that a later job stands for them. */
  readonly missedCount: number;
  /** Present while the broker cannot add the job that is due. It keeps trying. */
  readonly failure: ScheduleFailure | null;
}

/** A job that a schedule has added. */
export interface ScheduleRun {
  /** The time that it was scheduled for. */
  readonly scheduledMs: number;
  /** When it was added. */
  readonly addedMs: number;
  /** Its offset in the schedule's partition. */
  readonly offset: number;
}

/** Why a schedule cannot add its job. */
export interface ScheduleFailure {
  /** An error code, such as QUEUE_FULL. */
  readonly code: string;
  /** For people. */
  readonly message: string;
}
