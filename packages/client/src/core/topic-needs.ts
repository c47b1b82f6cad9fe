import { CodedError, SUBCODE } from "@stratalog/base";
import { hasPartition, type KnownTopic, unknownPartition } from "./metadata-cache.ts";

/**
 * What a call needs of its topic. The client checks it by the metadata, because brokers before
 * 0.3.0 would ignore an id or an expected revision.
 */
export interface TopicNeeds {
  readonly partition?: number | undefined;
  readonly idWindow?: boolean;
  readonly keyIndex?: boolean;
}

/** Whether a topic has all that a call needs. An index that is being built counts. */
export function meetsNeeds(topic: KnownTopic, needs: TopicNeeds): boolean {
  return (
    hasPartition(topic, needs.partition ?? 0) &&
    (needs.idWindow !== true || topic.hasIdWindow) &&
    (needs.keyIndex !== true || topic.keyIndex !== "off")
  );
}

/** The error for a topic that lacks something. */
export function unmetNeed(topic: KnownTopic, { partition = 0, idWindow }: TopicNeeds): CodedError {
  if (!hasPartition(topic, partition)) return unknownPartition(topic, partition);
  const advice =
    idWindow === true && !topic.hasIdWindow
      ? "does not have deduplication turned on: set message.id.window.ms on it"
      : "has no key index: set index.keys=true on it";
  return new CodedError("INVALID_REQUEST", `topic ${topic.name} ${advice}`, {
    details: { topic: topic.name, subcode: SUBCODE.settingMissing },
  });
}
