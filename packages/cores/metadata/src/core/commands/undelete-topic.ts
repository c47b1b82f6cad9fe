import { accept, type Refusal, refuse, shape, type Shaped } from "@stratalog/base";
import { deletedSnapshotsOf, deletedTopicsNamed } from "../deleted-topics.ts";
import { topicIdShape } from "../fields.ts";
import { type DeletedTopicImage, type MetadataImage, topicByName } from "../image.ts";
import { queuesNamed } from "../placed-queue.ts";
import type { QueueImage } from "../queue-image.ts";
import type { MetadataRecord } from "../records.ts";
import { isResultsTopic, resultsTopicName } from "../results-topic.ts";
import { checkQueueName } from "../topic-name.ts";
import type { CommandResult } from "./command-result.ts";
import { refuseCollision, refuseName } from "./create-topic.ts";

/** Brings a deleted topic back as it was. */
export const undeleteTopicShape = shape.object({
  name: shape.text,
  /** Absent: the latest deletion of the name. */
  topicId: shape.optional(shape.text),
  /** Absent: the name that it had. */
  newName: shape.optional(shape.text),
});
type UndeleteTopic = Shaped<typeof undeleteTopicShape>;

/** The topic that is back, and its queues whose names other queues had taken meanwhile. */
export const topicUndeletedShape = shape.object({
  topicId: topicIdShape,
  renamedQueues: shape.list(shape.object({ from: shape.text, to: shape.text })),
});
export type TopicUndeleted = Shaped<typeof topicUndeletedShape>;

/** Refuses a name that is taken. Only a topic that gets another name has its queues renamed. */
export function handleUndeleteTopic(
  image: MetadataImage,
  command: UndeleteTopic,
): CommandResult<TopicUndeleted> {
  const topic = deletedTopicOf(image, command);
  if ("code" in topic) return topic;
  const { topicId, queues = [], nextQueueNumber: nextNumber = 1 } = topic;
  const { newName: name = topic.name } = command;
  const wrong =
    refuseName(name, false) ?? refuseTakenName(image, topic, name) ?? refuseCollision(image, name);
  if (wrong !== undefined) return wrong;

  const records: MetadataRecord[] = [{ type: "topic-undeleted", topicId, name }];
  const restored: QueueImage[] = [];
  const renamedQueues: { from: string; to: string }[] = [];
  for (const queue of queues) {
    const named = namedQueue(image, topic, queue, name);
    if ("code" in named) return named;
    restored.push(named);
    if (named !== queue) renamedQueues.push({ from: queue.name, to: named.name });
    for (const { topicId: id } of deletedTopicsNamed(image, resultsTopicName(queue))) {
      records.push({ type: "topic-undeleted", topicId: id, name: resultsTopicName(named) });
    }
  }
  if (renamedQueues.length > 0) {
    records.push({ type: "queues-changed", topicId, queues: restored, nextNumber });
  }
  if (name !== topic.name) records.push(...renamedOwnerRecords(image, topic, name));
  return accept(records, { topicId, renamedQueues });
}

/**
 * Lets deleted snapshot topics follow their event topic to a new name, so that they are purged if
 * it gets erasure. Those that were deleted under a later topic of the old name may be that one's.
 */
function renamedOwnerRecords(
  image: MetadataImage,
  owner: DeletedTopicImage,
  name: string,
): readonly MetadataRecord[] {
  const laterMs = topicByName(image, owner.name)?.createdMs ?? Infinity;
  return deletedSnapshotsOf(image, owner.name)
    .filter(({ topicId, deletion }) => topicId !== owner.topicId && deletion.deletedMs <= laterMs)
    .map(({ topicId, config }) => {
      return { type: "topic-config-changed", topicId, config: { ...config, "snapshots.of": name } };
    });
}

function deletedTopicOf(
  image: MetadataImage,
  { name, topicId }: UndeleteTopic,
): DeletedTopicImage | Refusal {
  const named = isResultsTopic(name) ? [] : deletedTopicsNamed(image, name);
  const found = named.find((topic) => topicId === undefined || topic.topicId === topicId);
  if (found !== undefined) return found;
  const message =
    `there is no deleted topic ${JSON.stringify(name.slice(0, 249))}` +
    `${topicId === undefined ? "" : " with that id"}; ` +
    "`strata topic list --deleted` shows those that can be restored";
  return refuse("UNKNOWN_TOPIC_OR_PARTITION", message);
}

function refuseTakenName(
  image: MetadataImage,
  topic: DeletedTopicImage,
  name: string,
): Refusal | undefined {
  if (!image.topicIds.has(name)) return undefined;
  const message = `another topic has the name ${name} now: ${adviceFor(topic)}`;
  return refuse("TOPIC_ALREADY_EXISTS", message, { topic: name });
}

/** The queue with a name that is free. Queues that share groups have made need no unique name. */
function namedQueue(
  image: MetadataImage,
  topic: DeletedTopicImage,
  queue: QueueImage,
  topicName: string,
): QueueImage | Refusal {
  const isTaken = (name: string): boolean => queuesNamed(image, name).length > 0;
  if (queue.origin === "joined" || !isTaken(queue.name)) return queue;
  const name = queue.name === topic.name ? topicName : `${topicName}.${queue.name}`;
  const isUsable =
    topicName !== topic.name &&
    checkQueueName(name) === undefined &&
    !isTaken(name) &&
    topic.queues?.some((each) => each.name === name) !== true;
  if (isUsable) return { ...queue, name };
  const message = `another topic has a queue ${queue.name} now: ${adviceFor(topic)}`;
  return refuse("QUEUE_ALREADY_EXISTS", message, { queue: queue.name });
}

function adviceFor({ name }: DeletedTopicImage): string {
  return `choose a free name with \`strata topic restore ${name} --as NAME\``;
}
