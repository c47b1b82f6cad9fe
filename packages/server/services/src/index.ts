export type { LogInListener } from "./access/access.ts";
export * from "./access/principal.ts";
export type { UserView } from "./access/user-service.ts";
export type * from "./ports/access-host.ts";
export type { Call } from "./call.ts";
export type { BrokerLoad, TopicAnswer } from "./cluster/cluster-service.ts";
export type { ConnectedClient } from "./cluster/connected-clients.ts";
export type { ElectionOutcome } from "./cluster/election-service.ts";
export type { SettingsOwner, StoredSettingDetails } from "./cluster/settings-service.ts";
export { checkFormed, waitForChange } from "./cluster/metadata-wait.ts";
export { type LedPartitionView, underReplicatedCount } from "./cluster/replication-view.ts";
export type { ConsumeSessionLimits } from "./fetch/consume-limits.ts";
export {
  ConsumeSession,
  type ReadPartition,
} from "./fetch/consume-session.ts";
export type { RecordsFetch } from "./fetch/fetch-service.ts";
export type { OffsetAnswer } from "./fetch/offsets-service.ts";
export type { PolledResult, PollSession } from "./fetch/poll-session.ts";
export type { RackReader } from "./fetch/rack-reader.ts";
export type { ConsumePush } from "./fetch/subscription.ts";
export type { LocalBrokerInfo, BrokerSetting, ExplainedSetting } from "./ports/broker-info.ts";
export type { BatchRecoder } from "./ports/batch-recoder.ts";
export type * from "./ports/cluster-upgrade.ts";
export type * from "./ports/deletion-backups.ts";
export type * from "./ports/drains.ts";
export type * from "./ports/erasures.ts";
export type * from "./ports/scrub.ts";
export type * from "./ports/elections.ts";
export type { ClusterMetadata, Controller, GroupLeader, Leaders } from "./ports/cluster.ts";
export type * from "./ports/group-coordinator.ts";
export type { GroupOffset } from "./ports/group-offset.ts";
export type * from "./ports/group-states.ts";
export type * from "./ports/health.ts";
export type { Availability } from "./cluster/availability.ts";
export type * from "./ports/kafka-groups.ts";
export type * from "./ports/partition-contents.ts";
export type * from "./ports/queue-leaders.ts";
export type * from "./ports/repairs.ts";
export type * from "./ports/replica-lookup.ts";
export type { ServiceMetrics } from "./ports/service-metrics.ts";
export type * from "./ports/store-replacements.ts";
export type { ProduceOptions } from "./produce/produce-service.ts";
export { type AppendOutcome, ProduceSession } from "./produce/produce-session.ts";
export { BackpressurePause } from "./produce/produce-backpressure.ts";
export type {
  JobAddress,
  JobChoice,
  JobQuery,
} from "./queues/job-query.ts";
export type { ActivityCounts, ActivityWindow, QueueActivity } from "./ports/queue-activity.ts";
export { queueIdOf, type QueueInfo, type QueueName, type QueueRef } from "./queues/queue-info.ts";
export type { PartitionFailure } from "./queues/queue-partitions.ts";
export type { QueueChanges } from "./queues/queue-changes.ts";
export type { QueueCreation } from "./queues/queue-service.ts";
export { type QueueDetails, sumOfStatuses } from "./queues/whole-queue.ts";
export type { JobSource } from "./queues/work-request.ts";
export type { JobTarget } from "./queues/targeted-job.ts";
export type { WorkSession } from "./queues/work-session.ts";
export type { WorkNews } from "./queues/work-stream.ts";
export { followSchedules } from "./schedules/partition-schedules.ts";
export {
  checkedTiming,
  checkScheduledJob,
  checkScheduleName,
  refuseMisleadingTiming,
  type ScheduleRequest,
} from "./schedules/schedule-request.ts";
export type { ScheduleInfo } from "./schedules/schedule-service.ts";
export { createServices, type Services } from "./services.ts";
export type { ShareGroupListing } from "./share/share-group-service.ts";
export { checkShareMemberId } from "./share/share-heartbeats.ts";
export type { ShareMember } from "./share/share-members.ts";
export { RefusedRecords } from "./produce/refused-records.ts";
export { type SettingEdit, TOPIC_SETTINGS_MAX } from "./topics/topic-config-service.ts";
export type { TopicCreation } from "./topics/topic-service.ts";
export type { SettingSource, TopicSettingDetails } from "./topics/topic-settings.ts";
export {
  isInternal,
  partitionView,
  type PartitionView,
  type TopicDetails,
} from "./topics/topic-view.ts";
export type * from "./ports/transaction-coordinator.ts";
export { recordsOfRead } from "./streams/stream-service.ts";
export type { ResultEntry } from "./ports/result-log.ts";
export { LocalResultLog } from "./queues/results/local-result-log.ts";
export { RESULT_FIELDS, withResultValue } from "./queues/results/result-record.ts";
export { notLoggedIn } from "./access/access-errors.ts";
export { checkUnprotected } from "./topics/check-unprotected.ts";
