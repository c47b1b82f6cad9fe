import {
  accept,
  FIXED_QUEUE_SETTINGS,
  type Refusal,
  refuse,
  shape,
  type Shaped,
  type TopicId,
} from "@stratalog/base";
import { uuidShape } from "../fields.ts";
import { type MetadataImage, topicByName, type TopicImage } from "../image.ts";
import { refuseQueueAfterGrowth } from "../moved-keys.ts";
import { queuesNamed } from "../placed-queue.ts";
import {
  optionalSettingShapes,
  QUEUE_DEFAULTS,
  type QueueImage,
  queueOriginShape,
  QUEUES_PER_TOPIC_MAX,
  queueStartShape,
  withQueueSettings,
} from "../queue-image.ts";
import { refuseLimitsOn } from "../queue-requirements.ts";
import type { MetadataRecord } from "../records.ts";
import { replayMetadata } from "../replay.ts";
import { queueNumbersOf } from "../share-group-settings.ts";
import { hasCleanupPolicy } from "../topic-config.ts";
import { checkQueueName } from "../topic-name.ts";
import {
  changedSettings,
  queueChangesShape,
  queuesRecord,
  removeDoneRecords,
} from "./change-queue.ts";
import { changeableTopic } from "./change-topic.ts";
import type { CommandResult, ControllerContext } from "./command-result.ts";
import { createTopicShape, handleCreateTopic } from "./create-topic.ts";

/** Creates a queue, and its topic with it when that is missing. */
export const createQueueShape = shape.object({
  queueId: uuidShape,
  name: shape.text,
  topic: shape.text,
  origin: queueOriginShape,
  from: queueStartShape,
  ...optionalSettingShapes(FIXED_QUEUE_SETTINGS),
  /** A controller of 0.11.0 requires this one. */
  isOrderedByKey: shape.flag,
  /** What differs from the defaults of the origin. */
  changes: queueChangesShape,
  /** Absent: a missing topic is refused. */
  newTopic: shape.optional(createTopicShape),
});
type CreateQueue = Shaped<typeof createQueueShape>;

/** The queue that was created, or that a join has found. */
export interface QueueCreated {
  readonly topicId: TopicId;
  readonly queue: QueueImage;
}

/**
 * Creates both the topic and the queue, or neither. Repeating the command with the same queue id
 * changes nothing, and neither does a join that finds its queue.
 */
export function handleCreateQueue(
  image: MetadataImage,
  command: CreateQueue,
  context: ControllerContext,
): CommandResult<QueueCreated> {
  const { queueId, name, origin, from, changes, newTopic } = command;
  const found = queuesNamed(image, name).find(({ topic, queue }) =>
    origin === "joined" ? topic.name === command.topic : queue.queueId === queueId,
  );
  if (found !== undefined) return accept([], { topicId: found.topic.topicId, queue: found.queue });
  const wrong = refuseName(image, command);
  if (wrong !== undefined) return wrong;
  const groupSettings = image.settings.group.get(name) ?? {};
  const ofGroup = queueNumbersOf(groupSettings);
  const initial = withQueueSettings(QUEUE_DEFAULTS[origin], { ...ofGroup, ...command });
  const settings = changedSettings(initial, changes);
  if ("code" in settings) return settings;

  const records: MetadataRecord[] = [];
  if (newTopic !== undefined && topicByName(image, command.topic) === undefined) {
    const created = handleCreateTopic(image, newTopic, context);
    if (!created.ok) return created;
    records.push(...created.records);
  }
  const topic = changeableTopic(records.reduce(replayMetadata, image), command.topic);
  if ("code" in topic) return topic;
  const unfit = refuseTopic(topic) ?? refuseLimitsOn(topic, settings);
  if (unfit !== undefined) return unfit;
  // The broker that sends a join may not have seen the group's newest settings yet.
  const isGroupFromStart =
    origin === "joined" && groupSettings["share.auto.offset.reset"] === "earliest";
  const queue = {
    number: topic.nextQueueNumber ?? 1,
    queueId,
    name,
    origin,
    // A leader may open the queue after the first producer has found the new topic.
    from: records.length > 0 || isGroupFromStart ? "earliest" : from,
    firstPartitionCount: topic.partitions.length,
    ...settings,
  };
  const scattered = refuseQueueAfterGrowth(topic, queue);
  if (scattered !== undefined) return scattered;
  const queues = [...(topic.queues ?? []), queue];
  records.push(...removeDoneRecords(topic, changes), queuesRecord(topic, queues));
  return accept(records, { topicId: topic.topicId, queue });
}

/** A join brings the name of its group, which Kafka's clients choose freely. */
function refuseName(image: MetadataImage, command: CreateQueue): Refusal | undefined {
  const { name, origin } = command;
  if (origin === "joined") return undefined;
  const invalid = checkQueueName(name);
  if (invalid !== undefined) return refuse("INVALID_GROUP_ID", invalid);
  const taken = queuesNamed(image, name);
  if (taken.length === 0) return undefined;
  // Another topic is not named, because the caller may have no right to see it.
  const here = taken.find(({ topic }) => topic.name === command.topic);
  const message =
    here === undefined
      ? `queue ${name} exists already, on another topic`
      : here.queue.origin === "joined"
        ? `queue ${name} exists already: a share group created it by joining. Change its ` +
          "settings (holdsRecords makes retention wait for it), or delete it and create it " +
          "again"
        : `queue ${name} exists already`;
  return refuse("QUEUE_ALREADY_EXISTS", message, { queue: name });
}

function refuseTopic({ name, config, queues = [] }: TopicImage): Refusal | undefined {
  if (hasCleanupPolicy(config, "compact")) {
    const message = `topic ${name} is compacted, so a job could be removed before it runs; use another topic`;
    return refuse("INVALID_CONFIG", message, { topic: name });
  }
  if (queues.length < QUEUES_PER_TOPIC_MAX) return undefined;
  return refuse(
    "INVALID_REQUEST",
    `topic ${name} has ${QUEUES_PER_TOPIC_MAX} queues, the most that it can have; delete one first`,
    { topic: name },
  );
}
