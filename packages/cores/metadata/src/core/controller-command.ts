import { accessCommandShape } from "@stratalog/access";
import { type Done, type Shape, shape, type Shaped, unreachable } from "@stratalog/base";
import {
  addPartitionsShape,
  handleAddPartitions,
  type PartitionsAdded,
} from "./commands/add-partitions.ts";
import {
  allocateProducerIdsShape,
  handleAllocateProducerIds,
  type ProducerIdBlock,
} from "./commands/allocate-producer-ids.ts";
import {
  alterReplicationFactorShape,
  handleAlterReplicationFactor,
} from "./commands/alter-replication-factor.ts";
import { alterSettingsShape, handleAlterSettings } from "./commands/alter-settings.ts";
import { alterTopicConfigShape, handleAlterTopicConfig } from "./commands/alter-topic-config.ts";
import { handleReportKeyIndex, reportKeyIndexShape } from "./commands/build-key-index.ts";
import { handleChangeAccess } from "./commands/change-access.ts";
import { changeArchiveShape, handleChangeArchive } from "./commands/change-archive.ts";
import {
  handlePurgeTopics,
  purgeTopicsShape,
  withoutErasableSnapshots,
  withRoom,
} from "./commands/purge-topics.ts";
import { handleReplaceStore, replaceStoreShape } from "./commands/replace-store.ts";
import {
  decommissionBrokersShape,
  handleDecommissionBrokers,
  handleMarkDisk,
  handleRemoveBroker,
  handleReplaceBroker,
  markDiskShape,
  removeBrokerShape,
  replaceBrokerShape,
} from "./commands/change-broker.ts";
import {
  alterQueueShape,
  deleteQueueShape,
  handleAlterQueue,
  handleDeleteQueue,
} from "./commands/change-queue.ts";
import {
  handleSettleReplicas,
  handleWantReplicas,
  settleReplicasShape,
  wantReplicasShape,
} from "./commands/change-replicas.ts";
import {
  handleRemoveSchedule,
  handleSetSchedule,
  removeScheduleShape,
  type ScheduleRemoved,
  scheduleRemovedShape,
  type ScheduleSet,
  scheduleSetShape,
  setScheduleShape,
} from "./commands/change-schedule.ts";
import type { ControllerContext, CommandResult } from "./commands/command-result.ts";
import { createQueueShape, handleCreateQueue, type QueueCreated } from "./commands/create-queue.ts";
import { createTopicShape, handleCreateTopic, type TopicCreated } from "./commands/create-topic.ts";
import {
  deleteTopicShape,
  handleDeleteTopic,
  handleReviseDeletion,
  reviseDeletionShape,
  type TopicDeleted,
  topicDeletedShape,
} from "./commands/delete-topic.ts";
import { refuseShortenedResults } from "./commands/erasure-rules.ts";
import {
  fenceBrokerShape,
  handleFenceBroker,
  handleUnfenceBroker,
} from "./commands/fence-broker.ts";
import { formClusterShape, handleFormCluster } from "./commands/form-cluster.ts";
import { handleMigrate, migrateShape } from "./commands/migrate.ts";
import { handleRaiseFeatureLevel, raiseFeatureLevelShape } from "./commands/raise-feature-level.ts";
import { handleRegisterBroker, registerBrokerShape } from "./commands/register-broker.ts";
import { withSettingHistories } from "./commands/remember-settings.ts";
import { withResultsTopics } from "./commands/results-topics.ts";
import {
  handleUndeleteTopic,
  type TopicUndeleted,
  topicUndeletedShape,
  undeleteTopicShape,
} from "./commands/undelete-topic.ts";
import { textMapShape, topicIdShape } from "./fields.ts";
import { refuseProtectedLoss } from "./deletion-protection.ts";
import { refuseRemovedEvents } from "./event-store.ts";
import type { MetadataImage } from "./image.ts";
import { type QueueImage, queueImageShape } from "./queue-image.ts";
import type { TopicConfigOverrides } from "./topic-config.ts";

/**
 * All commands of the controller. A shape is a schema that validates a value and gives it its type.
 * This one is also the wire format between brokers.
 */
export const controllerCommandShape = shape.tagged({
  "form-cluster": formClusterShape,
  "register-broker": registerBrokerShape,
  "fence-broker": fenceBrokerShape,
  "unfence-broker": fenceBrokerShape,
  "create-topic": createTopicShape,
  "delete-topic": deleteTopicShape,
  "undelete-topic": undeleteTopicShape,
  "revise-deletion": reviseDeletionShape,
  "purge-topics": purgeTopicsShape,
  "add-partitions": addPartitionsShape,
  "alter-topic-config": alterTopicConfigShape,
  "alter-settings": alterSettingsShape,
  "allocate-producer-ids": allocateProducerIdsShape,
  migrate: migrateShape,
  "raise-feature-level": raiseFeatureLevelShape,
  "want-replicas": wantReplicasShape,
  "settle-replicas": settleReplicasShape,
  "alter-replication-factor": alterReplicationFactorShape,
  "decommission-brokers": decommissionBrokersShape,
  "remove-broker": removeBrokerShape,
  "replace-broker": replaceBrokerShape,
  "mark-disk": markDiskShape,
  "change-access": accessCommandShape,
  "create-queue": createQueueShape,
  "alter-queue": alterQueueShape,
  "delete-queue": deleteQueueShape,
  "set-schedule": setScheduleShape,
  "remove-schedule": removeScheduleShape,
  "report-key-index": reportKeyIndexShape,
  "change-archive": changeArchiveShape,
  "replace-store": replaceStoreShape,
});

/** One request to the controller. */
export type ControllerCommand = Shaped<typeof controllerCommandShape>;

/** The response to each command. */
export interface ControllerResponses {
  readonly "form-cluster": { readonly clusterId: string };
  readonly "register-broker": { readonly brokerEpoch: number };
  readonly "fence-broker": Done;
  readonly "unfence-broker": Done;
  readonly "create-topic": TopicCreated;
  readonly "delete-topic": TopicDeleted;
  readonly "undelete-topic": TopicUndeleted;
  readonly "revise-deletion": Done;
  readonly "purge-topics": Done;
  readonly "add-partitions": PartitionsAdded;
  readonly "alter-topic-config": { readonly config: TopicConfigOverrides };
  readonly "alter-settings": Done;
  readonly "allocate-producer-ids": ProducerIdBlock;
  readonly migrate: { readonly featureLevel: number };
  readonly "raise-feature-level": { readonly featureLevel: number };
  readonly "want-replicas": Done;
  readonly "settle-replicas": Done;
  readonly "alter-replication-factor": Done;
  readonly "decommission-brokers": Done;
  readonly "remove-broker": Done;
  readonly "replace-broker": Done;
  readonly "mark-disk": Done;
  readonly "change-access": { readonly revision: number };
  readonly "create-queue": QueueCreated;
  readonly "alter-queue": { readonly queue: QueueImage };
  readonly "delete-queue": Done;
  readonly "set-schedule": ScheduleSet;
  readonly "remove-schedule": ScheduleRemoved;
  readonly "report-key-index": Done;
  readonly "change-archive": Done;
  readonly "replace-store": Done;
}

/** The response to one command. */
export type ControllerResponseOf<C extends ControllerCommand> = ControllerResponses[C["type"]];

/** The response to any command. */
export type ControllerResponse = ControllerResponses[ControllerCommand["type"]];

const doneShape: Shape<Done> = shape.converted(shape.object({}), () => ({}), "an empty object");

/** The wire format of responses between brokers. */
export const CONTROLLER_RESPONSE_SHAPES: {
  readonly [K in keyof ControllerResponses]: Shape<ControllerResponses[K]>;
} = {
  "form-cluster": shape.object({ clusterId: shape.text }),
  "register-broker": shape.object({ brokerEpoch: shape.integer(0) }),
  "fence-broker": doneShape,
  "unfence-broker": doneShape,
  "create-topic": shape.object({
    topicId: shape.text,
    name: shape.text,
    partitionCount: shape.integer(1),
    replicationFactor: shape.integer(1),
  }),
  "delete-topic": topicDeletedShape,
  "undelete-topic": topicUndeletedShape,
  "revise-deletion": doneShape,
  "purge-topics": doneShape,
  "add-partitions": shape.object({
    previousPartitionCount: shape.integer(1),
    partitionCount: shape.integer(1),
  }),
  "alter-topic-config": shape.object({ config: textMapShape }),
  "alter-settings": doneShape,
  "allocate-producer-ids": shape.object({
    firstProducerId: shape.integer(1),
    count: shape.integer(1),
  }),
  migrate: shape.object({ featureLevel: shape.integer(1) }),
  "raise-feature-level": shape.object({ featureLevel: shape.integer(1) }),
  "want-replicas": doneShape,
  "settle-replicas": doneShape,
  "alter-replication-factor": doneShape,
  "decommission-brokers": doneShape,
  "remove-broker": doneShape,
  "replace-broker": doneShape,
  "mark-disk": doneShape,
  "change-access": shape.object({ revision: shape.integer(1) }),
  "create-queue": shape.object({ topicId: topicIdShape, queue: queueImageShape }),
  "alter-queue": shape.object({ queue: queueImageShape }),
  "delete-queue": doneShape,
  "set-schedule": scheduleSetShape,
  "remove-schedule": scheduleRemovedShape,
  "report-key-index": doneShape,
  "change-archive": doneShape,
  "replace-store": doneShape,
};

/** Returns the records that a command adds to this image, or a refusal. Changes nothing. */
export function handleControllerCommand(
  image: MetadataImage,
  command: ControllerCommand,
  context: ControllerContext,
): CommandResult<ControllerResponse> {
  const decided = withResultsTopics(image, decide(image, command, context), context);
  const result = withSettingHistories(image, decided);
  // A failed build must turn the key index off again, also on a protected topic.
  if (!result.ok || command.type === "report-key-index") return result;
  const { records } = result;
  const refusal =
    refuseRemovedEvents(image, records) ??
    refuseProtectedLoss(image, records) ??
    refuseShortenedResults(image, records);
  return refusal ?? withRoom(image, withoutErasableSnapshots(image, result));
}

function decide(
  image: MetadataImage,
  command: ControllerCommand,
  context: ControllerContext,
): CommandResult<ControllerResponse> {
  switch (command.type) {
    case "form-cluster":
      return handleFormCluster(image, command, context);
    case "register-broker":
      return handleRegisterBroker(image, withoutType(command));
    case "fence-broker":
      return handleFenceBroker(image, command);
    case "unfence-broker":
      return handleUnfenceBroker(image, command);
    case "create-topic":
      return handleCreateTopic(image, command, context);
    case "delete-topic":
    case "undelete-topic":
    case "revise-deletion":
    case "purge-topics":
      return decideDeletion(image, command, context);
    case "add-partitions":
      return handleAddPartitions(image, command, context);
    case "alter-topic-config":
      return handleAlterTopicConfig(image, command);
    case "alter-settings":
      return handleAlterSettings(image, command);
    case "allocate-producer-ids":
      return handleAllocateProducerIds(image, context);
    case "migrate":
      return handleMigrate(image, command);
    case "raise-feature-level":
      return handleRaiseFeatureLevel(image, command);
    case "want-replicas":
      return handleWantReplicas(image, command);
    case "settle-replicas":
      return handleSettleReplicas(image, command);
    case "alter-replication-factor":
      return handleAlterReplicationFactor(image, command);
    case "decommission-brokers":
      return handleDecommissionBrokers(image, command);
    case "remove-broker":
      return handleRemoveBroker(image, command);
    case "replace-broker":
      return handleReplaceBroker(image, command);
    case "mark-disk":
      return handleMarkDisk(image, command);
    case "change-access":
      return handleChangeAccess(image, command, context);
    case "create-queue":
      return handleCreateQueue(image, command, context);
    case "alter-queue":
      return handleAlterQueue(image, command);
    case "delete-queue":
      return handleDeleteQueue(image, command);
    case "set-schedule":
      return handleSetSchedule(image, command);
    case "remove-schedule":
      return handleRemoveSchedule(image, command);
    case "report-key-index":
      return handleReportKeyIndex(image, command);
    case "replace-store":
      return handleReplaceStore(image, command);
    case "change-archive":
      return handleChangeArchive(image, withoutType(command));
    default:
      return unreachable(command, "controller command");
  }
}

function decideDeletion(
  image: MetadataImage,
  command: Extract<
    ControllerCommand,
    { type: "delete-topic" | "undelete-topic" | "revise-deletion" | "purge-topics" }
  >,
  context: ControllerContext,
): CommandResult<ControllerResponse> {
  switch (command.type) {
    case "delete-topic":
      return handleDeleteTopic(image, command, context);
    case "undelete-topic":
      return handleUndeleteTopic(image, command);
    case "revise-deletion":
      return handleReviseDeletion(image, command);
    case "purge-topics":
      return handlePurgeTopics(image, command);
    default:
      return unreachable(command, "controller command");
  }
}

/** For handlers that copy all of a command's fields into a record. */
function withoutType<Command extends ControllerCommand>(command: Command): Omit<Command, "type"> {
  const { type: _, ...fields } = command;
  return fields;
}
