import { CodedError, SUBCODE } from "@stratalog/base";
import { hasPartition, type KnownTopic, unknownPartition } from "./metadata-cache.ts";

/** What a call needs of its topic. The client checks it by the metadata, before it sends anything. */
export interface TopicNeeds {
  readonly partition?: number | undefined;
  readonly idWindow?: boolean;
  readonly keyIndex?: boolean;
  readonly erasure?: boolean;
  /** An atomic append to any keys, whose success must not depend on what they hash to. */
  readonly severalKeys?: boolean;
}

/** Whether a topic has all that a call needs. An index that is being built counts. */
export function meetsNeeds(topic: KnownTopic, needs: TopicNeeds): boolean {
  return (
    hasPartition(topic, needs.partition ?? 0) &&
    (needs.idWindow !== true || topic.hasIdWindow) &&
    (needs.keyIndex !== true || topic.keyIndex !== "off") &&
    (needs.erasure !== true || topic.hasErasure) &&
    (needs.severalKeys !== true || topic.leaders.length === 1)
  );
}

/** The error for a topic that lacks something. */
export function unmetNeed(topic: KnownTopic, needs: TopicNeeds): CodedError {
  const { partition = 0, idWindow, severalKeys = false } = needs;
  if (!meetsNeeds(topic, { severalKeys })) return refuseSeveralKeys(topic);
  if (!hasPartition(topic, partition)) return unknownPartition(topic, partition);
  const advice =
    needs.erasure === true && !topic.hasErasure
      ? "does not have erasure turned on: set erasure.ms on it"
      : idWindow === true && !topic.hasIdWindow
        ? "does not have deduplication turned on: set message.id.window.ms on it"
        : "has no key index: set index.keys=true on it";
  return new CodedError("INVALID_REQUEST", `topic ${topic.name} ${advice}`, {
    details: { topic: topic.name, subcode: SUBCODE.settingMissing },
  });
}

function refuseSeveralKeys({ name, leaders }: KnownTopic): CodedError {
  const message =
    `topic ${name} has ${leaders.length} partitions, and an append to several keys is atomic ` +
    "only within one: use a topic with one partition";
  return new CodedError("INVALID_REQUEST", message, { details: { topic: name } });
}
