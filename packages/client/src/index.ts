export type { BatchImport } from "./admin/import-batches.ts";
export { CodedError, type ErrorCode } from "@stratalog/base";
export type { Acks } from "@stratalog/base";
export type { Compression, RecordHeader } from "@stratalog/record-batch";
export type { BatchOptions } from "./fetch/core/batch-size.ts";
export { ConsumedBatch } from "./fetch/core/consumed-batch.ts";
export { ConsumedRecord } from "./core/consumed-record.ts";
export {
  type DeadLetter,
  deadLetterTopicOf,
  originalHeaders,
  readDeadLetter,
} from "./groups/core/dead-letter.ts";
export { murmur2, partitionOfKey } from "@stratalog/record-batch";
export type { TopicPartition } from "./core/topic-partition.ts";
export {
  bytes,
  type Deserializer,
  json,
  type JsonOptions,
  type SchemaSerde,
  type Serde,
  type Serializer,
  string,
} from "./core/serdes/serde.ts";
export { nonNull, type NonNullSerde } from "./core/serdes/non-null.ts";
export type { InferInputs, InferNull, InputOf } from "./core/serdes/serde-types.ts";
export type { StandardSchema } from "./core/serdes/standard-schema.ts";
export { perRecord, type SerdeContext } from "./core/serdes/per-record.ts";
export type { ClientTls } from "./grpc/client-tls.ts";
export type { PemSource } from "./grpc/renewed-tls.ts";
export { type ConnectOptions, connect } from "./api/connect.ts";
export { AccessAdmin } from "./access/access-admin.ts";
export type * from "./access/access-types.ts";
export type { ClientAuth, PasswordAuth, TokenAuth } from "./connection/auth/client-auth.ts";
export { Admin } from "./api/admin.ts";
export type * from "./admin/admin-types.ts";
export type * from "./admin/archive-types.ts";
export type { DescribeCompactionOptions, PartitionCompaction } from "./admin/compaction.ts";
export type { KeyIndexDescription } from "./admin/key-index.ts";
export type * from "./admin/repair-types.ts";
export type * from "./admin/risk-types.ts";
export type * from "./admin/erasure-types.ts";
export type * from "./admin/scrub-types.ts";
export type * from "./admin/size-types.ts";
export type * from "./admin/transaction-types.ts";
export type {
  FollowerDescription,
  PartitionReplication,
  ReplicationDescription,
} from "./admin/replication.ts";
export type { RevokeReason } from "./groups/consumer-events.ts";
export type {
  AssignedConsumerOptions,
  AssignedPartition,
  CommitMode,
  ConsumerOffset,
  ConsumerOptions,
  ConsumerPosition,
  GroupConsumerOptions,
  OffsetCommit,
  OffsetReset,
  SeekTime,
} from "./groups/consumer-options.ts";
export type { ConsumerStatus } from "./groups/consumer-status.ts";
export { Consumer } from "./api/consumer.ts";
export type {
  DeadLetterOptions,
  HandlerContext,
  RecordHandler,
  RetryOptions,
  RunOptions,
} from "./groups/run-options.ts";
export type { Written } from "./core/written.ts";
export type { WaitForGroupOptions } from "./groups/admin/wait-for-group.ts";
export type { LiveViewOptions, MaterializeOptions } from "./views/materialize-options.ts";
export { MaterializedView, type ViewChange } from "./views/materialized-view.ts";
export {
  MemorySnapshotStore,
  type SnapshotChange,
  type SnapshotStore,
  type StoredSnapshot,
} from "./views/snapshot-store.ts";
export { Producer } from "./api/producer.ts";
export type { AppendRequest, SendBatch, WaitOptions } from "./produce/producer-requests.ts";
export type { ExactTime, PointInTime } from "./core/public-time.ts";
export type { SendResult } from "./core/send-result.ts";
export { PartialBatchError, type SendOutcome } from "./produce/core/partial-batch-error.ts";
export type { ProducerOptions } from "./produce/producer-options.ts";
export type { HeadersInput, ProducerRecord, RecordContent } from "./produce/producer-record.ts";
export type * from "./projections/offset-store.ts";
export type { ProjectOptions } from "./projections/project-options.ts";
export type { Projection, ProjectionStatus } from "./projections/projection.ts";
export type { JobError } from "./queues/core/job-error.ts";
export type { JobProgress } from "./queues/core/job-progress.ts";
export type {
  CancelJobOptions,
  GetJobOptions,
  JobByKey,
  JobReference,
} from "./queues/job-reference.ts";
export type {
  AddedJob,
  EndedJob,
  FinishedJob,
  JobOutcome,
  JobLocation,
  JobStatus,
  UnfinishedJob,
} from "./queues/job-status.ts";
export type { AddJobOptions } from "./queues/add-options.ts";
export type { JobTiming } from "./queues/job-timing.ts";
export type { CompletedJob, JobHistoryOptions } from "./queues/queue-results.ts";
export { Job } from "./queues/worker/job.ts";
export type { JobFilter, JobSelection, PeekOptions } from "./queues/job-filter.ts";
export { jobHeaders, type NewJob } from "./queues/new-job.ts";
export { Queue } from "./queues/queue.ts";
export type { QueueOptions } from "./queues/queue-options.ts";
export type * from "./queues/queue-types.ts";
export type * from "./queues/schedules/schedule-types.ts";
export type {
  JobContext,
  JobErrorContext,
  JobErrorHandler,
  JobHandler,
  JobsOptions,
  WorkOptions,
} from "./queues/worker/work-options.ts";
export { Worker, type WorkerStatus } from "./queues/worker/worker.ts";
export { Replay } from "./replay/replay.ts";
export type { PartitionProgress, ReplayProgress } from "./replay/replay-progress.ts";
export type { ReplayEnd, ReplayOptions, ReplayPoint } from "./replay/replay-options.ts";
export { EventStream } from "./streams/event-stream.ts";
export type * from "./streams/list-types.ts";
export type * from "./streams/stream-transaction-types.ts";
export type * from "./streams/stream-types.ts";
export type {
  ClientMetrics,
  CommittedEvent,
  FetchedEvent,
  GivenUpEvent,
  RebalanceEvent,
  StoredEvent,
} from "./connection/telemetry.ts";
export type {
  ClientTelemetry,
  SpanOutcome,
  TelemetrySpan,
  TraceCarrier,
  TracedOperation,
} from "./ports/client-telemetry.ts";
export { Transaction } from "./transactions/transaction.ts";
export type {
  InitTransactionsOptions,
  TransactionOptions,
} from "./transactions/transaction-options.ts";
export type {
  ExpiredState,
  SetStateOptions,
  TransformContext,
  TransformStates,
  TransformStatesOptions,
} from "./transactions/states-options.ts";
export type { TransformOptions, TransformResult } from "./transactions/transform-options.ts";
export type { StartPoint } from "./groups/start-point.ts";
export { type ClientOptions, Stratalog } from "./api/stratalog.ts";
