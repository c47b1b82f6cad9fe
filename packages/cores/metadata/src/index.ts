export {
  defaultReplicationFactor,
  PARTITIONS_PER_TOPIC_MAX,
  refuseConfig,
} from "./core/commands/create-topic.ts";
export {
  ARCHIVE_TOPIC_CONFIG,
  archiveFlag,
  archiveNumbers,
  defaultSegmentBytes,
  hasDefaultBackup,
  isArchived,
  withoutDefaultBackup,
} from "./core/archive-topic-config.ts";
export { lacksDefaultBackup, staysWhole } from "./core/commands/change-archive.ts";
export { handleDeleteTopic } from "./core/commands/delete-topic.ts";
export { purgeCommand, withoutDeletedTopics } from "./core/commands/purge-topics.ts";
export type { DeletedArchive } from "./core/cluster-archive.ts";
export * from "./core/deleted-topics.ts";
export { markGrowingTopics } from "./core/commands/migrate.ts";
export { explainRefusal, migratedMsOf, refusePeer } from "./core/migration.ts";
export {
  CONTROLLER_RESPONSE_SHAPES,
  type ControllerCommand,
  type ControllerResponse,
  controllerCommandShape,
  handleControllerCommand,
  type ControllerResponseOf,
} from "./core/controller-command.ts";
export {
  BASE_LEVEL,
  BUILD_FEATURE_LEVELS,
  foundingLevel,
  MOVED_KEYS_LEVEL,
  refuseBuild,
  STORED_LEVEL,
  TOMBSTONE_CHECK_LEVEL,
} from "./core/feature-level.ts";
export * from "./core/broker-state.ts";
export { PINNED_SETTINGS, pinnedDefaults } from "./core/deletion-protection.ts";
export {
  ACCEPTED_STARTS,
  compactsEvents,
  hasLostEvents,
  inheritedSettings,
} from "./core/event-store.ts";
export * from "./core/image.ts";
export {
  machineAt,
  machineOf,
  type VitalMachine,
  Machines,
  type VitalRack,
  vitalRacks,
} from "./core/machines.ts";
export { type ClusterView, MetadataView } from "./core/metadata-view.ts";
export * from "./core/placed-group.ts";
export * from "./core/replica-set.ts";
export { type MetadataRecord, metadataRecordShape } from "./core/records.ts";
export { replayMetadata } from "./core/replay.ts";
export type { TopicSettingType } from "./core/topic-setting-rule.ts";
export { metadataFormat, recordsOf } from "./core/snapshot.ts";
export type { SettingHistory } from "./core/setting-history.ts";
export { queueValueOf } from "./core/share-group-settings.ts";
export * from "./core/stored-settings.ts";
export * from "./core/topic-config.ts";
export { isCompacted, topicLosses } from "./core/topic-losses.ts";
export { checkQueueName, checkTopicName, nameForMetrics } from "./core/topic-name.ts";
export {
  type BrokerSupport,
  type BuildClaim,
  type UpgradeReadiness,
  upgradeReadiness,
} from "./core/upgrade-readiness.ts";
export { PRODUCER_ID_BLOCK } from "./core/commands/allocate-producer-ids.ts";
export { brokerIdShape, groupShape, reasonShape, replicaShape } from "./core/fields.ts";
export { Tally } from "./core/repair/broker-loads.ts";
export {
  type BrokerCondition,
  type ClusterHealth,
  type DiskCondition,
  hasMajority,
  type ReplicaTrouble,
} from "./core/repair/cluster-health.ts";
export { FILLING_USE, USE_MARGIN } from "./core/repair/disk-loads.ts";
export { planRepairs, type RepairPlan, type RepairPolicy } from "./core/repair/repair-plan.ts";
export { waitingChange, wantCommand } from "./core/repair/replica-change.ts";
export { requestedMove } from "./core/repair/requested-move.ts";
export * from "./core/restored-topics.ts";
export * from "./core/snapshot-owners.ts";
export { sharedAddressWarnings } from "./core/shared-addresses.ts";
export { metricsTwinOf } from "./core/topic-totals.ts";
export type { QueueChangeFields } from "./core/commands/change-queue.ts";
export * from "./core/placed-queue.ts";
export {
  checkQueueNumbers,
  type QueueImage,
  QUEUES_PER_TOPIC_MAX,
  type QueueSettings,
} from "./core/queue-image.ts";
export { keyBoundFeature, REPARTITION_ADVICE } from "./core/moved-keys.ts";
export { needsOnePartition } from "./core/queue-requirements.ts";
export {
  keyIndexState,
  type KeyIndexState,
  type MisplacedKeyImage,
} from "./core/key-index-build.ts";
export {
  SCHEDULE_LIMITS,
  type ScheduledJobImage,
  type ScheduleImage,
} from "./core/schedules/schedule-image.ts";
export { restartedSchedules } from "./core/schedules/schedule-records.ts";
export { findSchedule, schedulesOf, schedulesOfQueue } from "./core/schedules/topic-schedules.ts";
export { isResultsTopic, resultsTopicOf } from "./core/results-topic.ts";
