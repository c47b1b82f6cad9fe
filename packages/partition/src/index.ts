export type * from "./ports/partition-service.ts";
export type { ReplicaLog } from "./ports/replica-log.ts";
export type { StoragePressure } from "./io/appender.ts";
export { Deadlines } from "./io/deadlines.ts";
export { PartitionReplica } from "./io/partition-replica.ts";
export { PartStore } from "./io/parts/part-store.ts";
export type { CompactionStatus } from "@stratalog/log-store";
export { Cleaner } from "./io/cleaner.ts";
