import { accept, refuse, shape, type Shaped, type TopicId } from "@stratalog/base";
import type { MetadataImage } from "../image.ts";
import { isOrphanedResultsTopic } from "../results-topic.ts";
import { noteDeletedArchive } from "./change-archive.ts";
import { changeableTopic, namedTopic } from "./change-topic.ts";
import type { CommandResult } from "./command-result.ts";

/** Deletes a topic with all its records. */
export const deleteTopicShape = shape.object({
  name: shape.text,
  /**
   * Restricts the command to this topic, so that a later topic of the same name is not deleted.
   * Absent: any topic.
   */
  topicId: shape.optional(shape.text),
});
export type DeleteTopic = Shaped<typeof deleteTopicShape>;

/** Refuses an unknown topic, and an id that is not the one of the named topic. */
export function handleDeleteTopic(
  image: MetadataImage,
  command: DeleteTopic,
): CommandResult<{ readonly topicId: TopicId }> {
  const find = isOrphanedResultsTopic(image, command.name) ? namedTopic : changeableTopic;
  const topic = find(image, command.name);
  if ("code" in topic) return topic;
  const { name, topicId } = topic;
  if (command.topicId !== undefined && command.topicId !== topicId) {
    return refuse("UNKNOWN_TOPIC_OR_PARTITION", `topic ${name} has another id now: ${topicId}`, {
      topic: name,
      topicId,
    });
  }
  return accept([{ type: "topic-deleted", topicId }, ...noteDeletedArchive(topic)], { topicId });
}
