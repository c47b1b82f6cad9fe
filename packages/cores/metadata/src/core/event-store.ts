// The rules by which a topic with a key index keeps its events.
import { acceptedStartIn, type Refusal, refuse } from "@stratalog/base";
import { type MetadataImage, storedTopic } from "./image.ts";
import type { MetadataRecord } from "./records.ts";
import {
  hasCleanupPolicy,
  keepsEveryRecord,
  queueRetention,
  type TopicConfigOverrides,
  topicSetting,
  wantsKeyIndex,
} from "./topic-config.ts";

/** The setting with which an operator accepts that a topic's first records are gone. */
export const ACCEPTED_STARTS = "accepted.start.offsets";

const NO_RETENTION = { "retention.ms": "-1", "retention.bytes": "-1" };

/** A broker's defaults as they apply to a topic. One with a key index inherits no retention. */
export function inheritedSettings(
  own: TopicConfigOverrides,
  defaults: TopicConfigOverrides,
): TopicConfigOverrides {
  return wantsKeyIndex(own) ? { ...defaults, ...NO_RETENTION } : defaults;
}

/** Whether a partition that begins at `startOffset` may lack events that its readers count on. */
export function hasLostEvents(
  own: TopicConfigOverrides,
  { partition, startOffset }: { readonly partition: number; readonly startOffset: number },
): boolean {
  if (startOffset === 0 || !wantsKeyIndex(own) || !keepsEveryRecord(own)) return false;
  return startOffset > acceptedStartIn(topicSetting(own, ACCEPTED_STARTS), partition);
}

/**
 * Refuses metadata records that give a topic both a key index and `remove.done`. A topic that got
 * both from an earlier release can still be changed.
 */
export function refuseRemovedEvents(
  image: MetadataImage,
  records: readonly MetadataRecord[],
): Refusal | undefined {
  for (const record of records) {
    if (record.type !== "topic-created" && record.type !== "topic-config-changed") continue;
    const before = storedTopic(image, record.topicId)?.config ?? {};
    if (!removesEvents(record.config) || removesEvents(before)) continue;
    const message =
      "a topic cannot have both a key index and removeDone (remove.done), which would delete " +
      "finished events from their streams: leave removeDone off, or use a topic without an index";
    return refuse("INVALID_CONFIG", message, { name: "remove.done" });
  }
  return undefined;
}

function removesEvents(own: TopicConfigOverrides): boolean {
  return wantsKeyIndex(own) && queueRetention(own).removesDone;
}

/** Whether a change turns compaction on for a topic that has a key index and keeps it. */
export function compactsEvents(before: TopicConfigOverrides, after: TopicConfigOverrides): boolean {
  const isTurnedOn = !hasCleanupPolicy(before, "compact") && hasCleanupPolicy(after, "compact");
  return isTurnedOn && wantsKeyIndex(before) && wantsKeyIndex(after);
}
