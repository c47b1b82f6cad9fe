export type { EarlierJobs } from "./core/earlier-jobs.ts";
export { combinedOutcome } from "./core/cancellation.ts";
export { isQueueCommand } from "./core/command-codec.ts";
export { redactQueueCommand } from "./core/redact-command.ts";
export * from "./core/job.ts";
export type { TopicQueues } from "./core/queue-definition.ts";
export * from "./core/queue-limits.ts";
export type * from "./ports/partition-queues.ts";
export { QueuePart } from "./io/queue-part.ts";
export type { QueueOptions } from "./io/queue-leader-state.ts";
export { initialQueueChunks, QUEUES_PART } from "./core/initial-queues.ts";
export type { SavedJobs } from "./core/saved-jobs.ts";
export type { QueueBackup } from "./io/queue-backup.ts";
export type {
  PartitionSchedules,
  ScheduleDefinition,
  ScheduledJob,
  ScheduleOutcome,
  ScheduleStatus,
  ScheduleTiming,
} from "./core/schedules/schedule.ts";
export { scheduleKey } from "./core/schedules/schedule.ts";
export { scheduledBatch } from "./core/schedules/scheduled-batch.ts";
export { timetableOf } from "./io/schedules/timetable-of.ts";
export { mergeUsedTimes } from "./core/schedules/used-times.ts";
export type { ScheduleOptions } from "./io/schedules/leader-schedule.ts";
export { SchedulePart } from "./io/schedules/schedule-part.ts";
export type * from "./ports/schedule-reports.ts";
