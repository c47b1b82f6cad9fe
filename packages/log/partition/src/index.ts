export type * from "./ports/partition-service.ts";
export type * from "./ports/archive-checks.ts";
export type * from "./ports/rack-routes.ts";
export type { ArchivedRecords } from "./ports/archived-records.ts";
export type { ReplicaLog } from "./ports/replica-log.ts";
export type { StoragePressure } from "./io/overload-errors.ts";
export { type Deadline, Deadlines } from "./io/deadlines.ts";
export type { DeletedTimes } from "./core/deleted-times.ts";
export { type Chunks, encodePartitionSnapshot } from "./core/partition-snapshot.ts";
export { ProducerBudget } from "./core/producer-budget.ts";
export {
  type RetentionPolicy,
  type RetentionSegment,
  retentionStart,
  retentionTimeMs,
} from "./core/retention.ts";
export { checkLeader, offsetOutOfRange } from "./io/partition-errors.ts";
export type {
  CompactionHold,
  ErasureHold,
  RewriteLimit,
  CloseReason,
  KeyedPart,
  PartContext,
  PartDefinition,
  PartOwner,
} from "./io/parts/part.ts";
export type { PartitionReplicaOptions } from "./io/replica-options.ts";
export { PartitionReplica } from "./io/partition-replica.ts";
export { PartStore } from "./io/parts/part-store.ts";
export type { CompactionStatus } from "@stratalog/log-store";
export { type CleanedReplica, Cleaner } from "./io/cleaner.ts";
export {
  type ErasedReplica,
  Eraser,
  type EraserOptions,
  type ErasureMark,
} from "./io/eraser.ts";
export { TransactionScan } from "./core/transaction-scan.ts";
