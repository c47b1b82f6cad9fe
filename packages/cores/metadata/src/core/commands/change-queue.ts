import {
  accept,
  ALTERABLE_QUEUE_SETTINGS,
  type Done,
  type Refusal,
  refuse,
  shape,
  type Shaped,
} from "@stratalog/base";
import { topicIdShape } from "../fields.ts";
import type { MetadataImage, TopicImage } from "../image.ts";
import {
  checkQueueNumbers,
  optionalSettingShapes,
  type QueueImage,
  type QueueSettings,
  withQueueSettings,
} from "../queue-image.ts";
import { refuseCombination, refuseLimitsOn } from "../queue-requirements.ts";
import type { MetadataRecord } from "../records.ts";
import type { CommandResult } from "./command-result.ts";

/** Settings to change; absent ones stay, and zero removes a limit. */
export const queueChangesShape = shape.object({
  ...optionalSettingShapes(ALTERABLE_QUEUE_SETTINGS),
  isPaused: shape.optional(shape.flag),
});
export type QueueChangeFields = Shaped<typeof queueChangesShape>;

/** A number names one queue for ever, so a repeated command never meets a later one of its name. */
const addressFields = { topicId: topicIdShape, number: shape.integer(1) };

/** Changes settings of a queue. */
export const alterQueueShape = shape.object({ ...addressFields, changes: queueChangesShape });

/** Deletes a queue. Its topic and the records stay. */
export const deleteQueueShape = shape.object(addressFields);

/** Returns the queue as it is afterwards. */
export function handleAlterQueue(
  image: MetadataImage,
  { topicId, number, changes }: Shaped<typeof alterQueueShape>,
): CommandResult<{ readonly queue: QueueImage }> {
  const topic = image.topics.get(topicId);
  const before = topic?.queues?.find((each) => each.number === number);
  if (topic?.queues === undefined || before === undefined) {
    return refuse("QUEUE_NOT_FOUND", "the queue has been deleted");
  }
  const queue = changedSettings(before, changes);
  if ("code" in queue) return queue;
  const unfit = refuseLimitsOn(topic, queue);
  if (unfit !== undefined) return unfit;
  const queues = topic.queues.map((each) => (each === before ? queue : each));
  return accept([...removeDoneRecords(topic, changes), queuesRecord(topic, queues)], { queue });
}

/** A queue that is gone is no error, so the command can be repeated. */
export function handleDeleteQueue(
  image: MetadataImage,
  { topicId, number }: Shaped<typeof deleteQueueShape>,
): CommandResult<Done> {
  const topic = image.topics.get(topicId);
  const kept = topic?.queues?.filter((each) => each.number !== number) ?? [];
  if (topic?.queues === undefined || kept.length === topic.queues.length) return accept([], {});
  return accept([queuesRecord(topic, kept)], {});
}

/** The settings after a change, or why they are invalid. */
export function changedSettings<Queue extends QueueSettings>(
  before: Queue,
  changes: QueueChangeFields,
): Queue | Refusal {
  const wrong = checkQueueNumbers(changes);
  if (wrong !== undefined) return refuse("INVALID_CONFIG", wrong);
  // The one of the two that is not given follows the other.
  const backoffMaxMs =
    changes.backoffMaxMs ?? Math.max(before.backoffMaxMs, changes.backoffMs ?? 0);
  const backoffMs = changes.backoffMs ?? Math.min(before.backoffMs, backoffMaxMs);
  if (backoffMs > backoffMaxMs) {
    const message = `backoffMs (${backoffMs}) must not exceed backoffMaxMs (${backoffMaxMs})`;
    return refuse("INVALID_CONFIG", message);
  }
  const isPaused = changes.isPaused ?? before.isPaused;
  const after = { ...withQueueSettings(before, changes), backoffMs, backoffMaxMs, isPaused };
  return refuseCombination(after) ?? after;
}

/** The record that gives a topic these queues. */
export function queuesRecord(topic: TopicImage, queues: readonly QueueImage[]): MetadataRecord {
  const nextNumber = Math.max(
    topic.nextQueueNumber ?? 1,
    ...queues.map(({ number }) => number + 1),
  );
  return { type: "queues-changed", topicId: topic.topicId, queues, nextNumber };
}

/** The change of the topic's `remove.done`, if one is asked for. */
export function removeDoneRecords(
  { topicId, config }: TopicImage,
  { removesDone }: QueueChangeFields,
): readonly MetadataRecord[] {
  if (removesDone === undefined) return [];
  const changed = { ...config, "remove.done": String(removesDone) };
  return [{ type: "topic-config-changed", topicId, config: changed }];
}
