export * from "./core/job.ts";
export type { QueueDefinition, TopicQueues } from "./core/queue-definition.ts";
export * from "./core/queue-limits.ts";
export type * from "./ports/partition-queues.ts";
