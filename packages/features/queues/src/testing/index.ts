export { isQueueCommand, readChanges } from "../core/command-codec.ts";
export { RUN_STATES, type RunState } from "../core/job-run.ts";
export type { JobChange, QueueChange } from "../core/queue-change.ts";
export type { QueueDefinition } from "../core/queue-definition.ts";
export type { QueueSet } from "../core/queue-set.ts";
export { restoreQueues } from "../core/queue-snapshot.ts";
export { decodeScheduleCommand, isScheduleCommand } from "../core/schedules/schedule-codec.ts";
