export type { BatchImport } from "./io/admin/import-batches.ts";
export { CodedError, type ErrorCode } from "@stratalog/base";
export type { Acks } from "@stratalog/base";
export type { Compression, RecordHeader } from "@stratalog/record-batch";
export { ConsumedBatch } from "./core/consumed-batch.ts";
export { ConsumedRecord } from "./core/consumed-record.ts";
export {
  type DeadLetter,
  deadLetterTopicOf,
  originalHeaders,
  readDeadLetter,
  redriveGroupOf,
} from "./core/dead-letter.ts";
export { type ResetRule, resetTarget } from "./core/offset-reset.ts";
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
} from "./core/serde.ts";
export { nonNull, type NonNullSerde } from "./core/non-null.ts";
export type { InferInputs, InferNull, InputOf } from "./core/serde-types.ts";
export type { StandardSchema } from "./core/standard-schema.ts";
export { perRecord, type SerdeContext } from "./core/per-record.ts";
export type { ClientTls } from "./grpc/client-tls.ts";
export { type ConnectOptions, connect } from "./grpc/connect.ts";
export { AccessAdmin } from "./io/access/access-admin.ts";
export type * from "./io/access/access-types.ts";
export type { ClientAuth, PasswordAuth, TokenAuth } from "./io/auth/client-auth.ts";
export { Admin } from "./io/admin/admin.ts";
export type * from "./io/admin/admin-types.ts";
export type * from "./io/admin/archive-types.ts";
export type { DescribeCompactionOptions, PartitionCompaction } from "./io/admin/compaction.ts";
export type { KeyIndexDescription } from "./io/admin/key-index.ts";
export type * from "./io/admin/repair-types.ts";
export type * from "./io/admin/risk-types.ts";
export type * from "./io/admin/transaction-types.ts";
export type {
  FollowerDescription,
  PartitionReplication,
  ReplicationDescription,
} from "./io/admin/replication.ts";
export type { RevokeReason } from "./io/consume/consumer-events.ts";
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
} from "./io/consume/consumer-options.ts";
export { Consumer } from "./io/consume/consumer.ts";
export type {
  DeadLetterOptions,
  HandlerContext,
  RecordHandler,
  RetryOptions,
  RunOptions,
} from "./io/consume/run-options.ts";
export type { Written } from "./core/written.ts";
export type { WaitForGroupOptions } from "./io/admin/wait-for-group.ts";
export type { LiveViewOptions, MaterializeOptions } from "./io/materialize/materialize-options.ts";
export { MaterializedView, type ViewChange } from "./io/materialize/materialized-view.ts";
export {
  MemorySnapshotStore,
  type SnapshotChange,
  type SnapshotStore,
  type StoredSnapshot,
} from "./io/materialize/snapshot-store.ts";
export { Producer } from "./io/producer/producer.ts";
export type { AppendRequest, SendBatch, WaitOptions } from "./io/producer/producer-requests.ts";
export type { SendResult } from "./core/send-result.ts";
export { PartialBatchError, type SendOutcome } from "./core/partial-batch-error.ts";
export type { ProducerOptions } from "./io/producer/producer-options.ts";
export type { HeadersInput, ProducerRecord, RecordContent } from "./io/producer/producer-record.ts";
export type { JobError } from "./core/queue/job-error.ts";
export type { JobProgress } from "./core/queue/job-progress.ts";
export type {
  CancelJobOptions,
  GetJobOptions,
  JobByKey,
  JobReference,
} from "./io/queue/job-reference.ts";
export type {
  AddedJob,
  EndedJob,
  FinishedJob,
  JobOutcome,
  JobLocation,
  JobStatus,
  UnfinishedJob,
} from "./io/queue/job-status.ts";
export type { AddJobOptions } from "./io/queue/add-options.ts";
export type { JobTiming } from "./io/queue/job-timing.ts";
export type { CompletedJob, JobHistoryOptions } from "./io/queue/queue-results.ts";
export { Job } from "./io/queue/job.ts";
export type { JobFilter, JobSelection, PeekOptions } from "./io/queue/job-filter.ts";
export { jobHeaders, type NewJob } from "./io/queue/new-job.ts";
export { Queue } from "./io/queue/queue.ts";
export type { QueueOptions } from "./io/queue/queue-options.ts";
export type * from "./io/queue/queue-types.ts";
export type * from "./io/queue/schedules/schedule-types.ts";
export type {
  JobContext,
  JobErrorContext,
  JobErrorHandler,
  JobHandler,
  JobsOptions,
  WorkOptions,
} from "./io/queue/work-options.ts";
export { Worker } from "./io/queue/worker.ts";
export { Replay } from "./io/replay/replay.ts";
export type { PartitionProgress, ReplayProgress } from "./io/replay/replay-progress.ts";
export type { ReplayEnd, ReplayOptions, ReplayPoint } from "./io/replay/replay-options.ts";
export { EventStream } from "./io/stream/event-stream.ts";
export type * from "./io/stream/stream-transaction-types.ts";
export type * from "./io/stream/stream-types.ts";
export type {
  ClientMetrics,
  CommittedEvent,
  FetchedEvent,
  GivenUpEvent,
  RebalanceEvent,
  StoredEvent,
} from "./io/telemetry.ts";
export type {
  ClientTelemetry,
  SpanOutcome,
  TelemetrySpan,
  TraceCarrier,
  TracedOperation,
} from "./ports/client-telemetry.ts";
export { Transaction } from "./io/transaction/transaction.ts";
export type {
  InitTransactionsOptions,
  TransactionOptions,
} from "./io/transaction/transaction-options.ts";
export type { TransformOptions, TransformResult } from "./io/transaction/transform-options.ts";
export type { StartPoint } from "./io/consume/start-point.ts";
export { type ClientOptions, Stratalog } from "./io/stratalog.ts";
export type { ClientEnvironment } from "./ports/environment.ts";
export type { Connection, OutgoingStream, StreamListener, Transport } from "./ports/transport.ts";
