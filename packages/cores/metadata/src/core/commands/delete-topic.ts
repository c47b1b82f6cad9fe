import { accept, type Done, shape, type Shaped } from "@stratalog/base";
import { DELETED_TOPIC_LIMITS, deletedTopicsNamed } from "../deleted-topics.ts";
import { counterShape, topicIdShape } from "../fields.ts";
import {
  type DeletedTopicImage,
  type MetadataImage,
  topicByName,
  type TopicImage,
} from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import { isOrphanedResultsTopic, isResultsTopic, resultsTopicOf } from "../results-topic.ts";
import { erasureMsOf, topicSetting } from "../topic-config.ts";
import { noteDeletedArchive } from "./change-archive.ts";
import { changeableTopic, namedTopic, refuseOtherTopic } from "./change-topic.ts";
import type { CommandResult, ControllerContext } from "./command-result.ts";
import { purgeRecords } from "./purge-topics.ts";

/** Deletes a topic. Unless the deletion is final, the topic can be restored until it is purged. */
export const deleteTopicShape = shape.object({
  name: shape.text,
  /**
   * Restricts the command to this topic, so that a later topic of the same name is not deleted.
   * Absent: any topic.
   */
  topicId: shape.optional(shape.text),
  /** Without an existing topic of this name and id, it purges the deleted ones that have them. */
  isFinal: shape.optional(shape.flag),
  /** For these two, see `DeletionImage`. */
  sizeBytes: shape.optional(counterShape),
  erasureDueMs: shape.optional(shape.integer()),
});
export type DeleteTopic = Shaped<typeof deleteTopicShape>;

/** Changes `erasureDueMs` of a deleted topic, unless it was restored or purged meanwhile. */
export const reviseDeletionShape = shape.object({
  topicId: topicIdShape,
  deletedMs: shape.integer(),
  erasureDueMs: shape.optional(shape.integer()),
});

/** The topic that was deleted. A final deletion has no time. */
export const topicDeletedShape = shape.object({
  topicId: topicIdShape,
  restorableUntilMs: shape.optional(shape.integer()),
});
export type TopicDeleted = Shaped<typeof topicDeletedShape>;

/** Refuses an unknown topic, and an id that is not the one of the named topic. */
export function handleDeleteTopic(
  image: MetadataImage,
  command: DeleteTopic,
  { nowMs = 0 }: Pick<ControllerContext, "nowMs">,
): CommandResult<TopicDeleted> {
  const purged = deletedTopicsMeant(image, command);
  if (purged[0] !== undefined) {
    const records = purged.flatMap((topic) => purgeRecords(image, topic, "requested"));
    return accept(records, { topicId: purged[0].topicId });
  }
  const find = isOrphanedResultsTopic(image, command.name) ? namedTopic : changeableTopic;
  const topic = find(image, command.name);
  if ("code" in topic) return topic;
  const { name, topicId, queues = [] } = topic;
  const other = refuseOtherTopic(topic, command.topicId);
  if (other !== undefined) return other;
  const { sizeBytes, erasureDueMs } = command;
  if (command.isFinal === true || !canBeKept(image, topic)) {
    const archive = noteDeletedArchive(topic, erasureDueMs);
    return accept([{ type: "topic-deleted", topicId }, ...archive], { topicId });
  }
  const earlierMs = deletedTopicsNamed(image, name)[0]?.deletion.deletedMs ?? -Infinity;
  const deletedMs = Math.max(Math.floor(nowMs), earlierMs + 1);
  const due = erasureDueMs !== undefined && { erasureDueMs };
  const type = "topic-soft-deleted";
  const records: MetadataRecord[] = [
    { type, topicId, deletedMs, ...(sizeBytes !== undefined && { sizeBytes }), ...due },
  ];
  for (const results of queues.flatMap((queue) => resultsTopicOf(image, queue) ?? [])) {
    records.push({ type, topicId: results.topicId, deletedMs });
  }
  return accept(records, { topicId, restorableUntilMs: deletedMs + DELETED_TOPIC_LIMITS.keptMs });
}

export function handleReviseDeletion(
  image: MetadataImage,
  { topicId, deletedMs, erasureDueMs }: Shaped<typeof reviseDeletionShape>,
): CommandResult<Done> {
  const deletion = image.deletedTopics.get(topicId)?.deletion;
  if (deletion?.deletedMs !== deletedMs) return accept([], {});
  const { erasureDueMs: _, ...kept } = deletion;
  const due = erasureDueMs !== undefined && { erasureDueMs };
  return accept([{ type: "topic-soft-deleted", topicId, ...kept, ...due }], {});
}

function deletedTopicsMeant(
  image: MetadataImage,
  { name, topicId, isFinal = false }: DeleteTopic,
): readonly DeletedTopicImage[] {
  if (!isFinal || isResultsTopic(name)) return [];
  const named = deletedTopicsNamed(image, name);
  if (topicId !== undefined) return named.filter((topic) => topic.topicId === topicId);
  return image.topicIds.has(name) ? [] : named;
}

function canBeKept(image: MetadataImage, topic: TopicImage): boolean {
  if (isResultsTopic(topic.name)) return false;
  // Later erasures of events would not reach their snapshots, which a restore would bring back.
  const name = topicSetting(topic.config, "snapshots.of");
  const owners = [topicByName(image, name) ?? [], deletedTopicsNamed(image, name)].flat();
  return owners.every((owner) => owner === topic || erasureMsOf(owner.config) === undefined);
}
