import type { PersistentMap } from "@stratalog/base";
import type { RecordHeader } from "@stratalog/record-batch";
import type { UsedTimes } from "./used-times.ts";

/** When a schedule fires. An interval counts from `anchorMs`. */
export type ScheduleTiming =
  | { readonly type: "cron"; readonly cron: string; readonly timeZone: string }
  | { readonly type: "every"; readonly everyMs: number; readonly anchorMs: number };

/** The record that a schedule adds at each of its times. */
export interface ScheduledJob {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/** What a partition must know of one of its schedules. */
export interface ScheduleDefinition {
  readonly queue: number;
  /** For logs and metrics. */
  readonly queueName: string;
  readonly name: string;
  readonly timing: ScheduleTiming;
  /** Tells the schedule from an earlier one of the same name. */
  readonly createdRevision: number;
  /** The revision at which the timing was set. */
  readonly timingRevision: number;
  /** When the timing was set. Default: when the partition learns of it. */
  readonly sinceMs?: number | undefined;
  /** The times that earlier schedules of this name have used up in other partitions. */
  readonly usedTimes: UsedTimes;
  readonly job: ScheduledJob;
}

/** The schedules of a partition, as of this broker's metadata, which may be behind its log. */
export interface PartitionSchedules {
  /** Grows with every change of a schedule of the topic. */
  readonly revision: number;
  /** By `scheduleKey`. A leader reads only what differs from the previous version. */
  readonly schedules: PersistentMap<string, ScheduleDefinition>;
}

/** A job that a schedule has added. */
export interface ScheduleRun {
  readonly scheduledMs: number;
  readonly addedMs: number;
  readonly offset: number;
}

/** What has become of a schedule's times since it was created. */
export interface ScheduleHistory {
  readonly lastRun?: ScheduleRun | undefined;
  readonly runCount: number;
  /** Times that a leader before 0.12.0 dropped, because the previous job was unfinished. */
  readonly skippedCount: number;
  readonly lastSkippedMs?: number | undefined;
  /** Times that a later one replaced, because no job could be added before that was due too. */
  readonly missedCount: number;
}

export interface ScheduleStatus extends ScheduleHistory {
  /** In the past while it waits for the previous job, or fails. Undefined if no time is left. */
  readonly nextMs?: number | undefined;
  /** Why the job cannot be added at the moment. */
  readonly failure?: { readonly code: string; readonly message: string } | undefined;
}

export type ScheduleOutcome = "added" | "missed";

/** Identifies a schedule within its partition. */
export function scheduleKey({ queue, name }: Pick<ScheduleDefinition, "queue" | "name">): string {
  return `${queue}/${name}`;
}
