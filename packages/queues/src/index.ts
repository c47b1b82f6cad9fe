export * from "./core/job.ts";
export type { QueueDefinition, TopicQueues } from "./core/queue-definition.ts";
export * from "./core/queue-limits.ts";
export type * from "./ports/partition-queues.ts";
export { QueuePart } from "./io/queue-part.ts";
export type { QueueOptions } from "./io/queue-leader.ts";
export { initialQueueChunks, QUEUES_PART } from "./core/initial-queues.ts";
export type { SavedJobs } from "./core/saved-jobs.ts";
export type { QueueBackup } from "./io/queue-backup.ts";
