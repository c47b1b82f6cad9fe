// The rules by which a topic with a key index keeps its events.
import { type Refusal, refuse } from "@stratalog/base";
import { type MetadataImage, storedTopic } from "./image.ts";
import type { MetadataRecord } from "./records.ts";
import {
  hasCleanupPolicy,
  queueRetention,
  resolveTopicConfig,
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

/** Whether a topic has a key index, and no setting of its own that asks to forget old events. */
function keepsEveryEvent(own: TopicConfigOverrides): boolean {
  if (!wantsKeyIndex(own) || hasCleanupPolicy(own, "compact")) return false;
  const { retentionMs, retentionBytes } = resolveTopicConfig(own);
  // Kafka's tools write the largest number for "no limit".
  return [retentionMs, retentionBytes].every((max) => max < 0 || max === Number.MAX_SAFE_INTEGER);
}

/** Whether a partition that begins at `startOffset` may lack events that its readers count on. */
export function hasLostEvents(
  own: TopicConfigOverrides,
  { partition, startOffset }: { readonly partition: number; readonly startOffset: number },
): boolean {
  if (startOffset === 0 || !keepsEveryEvent(own)) return false;
  const accepted = new RegExp(`(?:^|,)\\s*${partition}:(\\d+)`).exec(
    topicSetting(own, ACCEPTED_STARTS),
  );
  return startOffset > Number(accepted?.[1] ?? 0);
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
