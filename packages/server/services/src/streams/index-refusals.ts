import { CodedError, SUBCODE } from "@stratalog/base";
import {
  erasureMsOf,
  hasCleanupPolicy,
  hasLostEvents,
  idWindowMsOf,
  keyIndexState,
  type TopicImage,
} from "@stratalog/metadata";

/** Why a topic cannot answer by key now; undefined when it can. */
export function refuseKeys(topic: TopicImage): CodedError | undefined {
  const { name } = topic;
  const state = keyIndexState(topic);
  if (state === "ready") return undefined;
  if (state !== "building") return missing(name, "has no key index: set index.keys=true on it");
  const message = `the key index of topic ${name} is being built; retry later`;
  return new CodedError("INDEX_NOT_READY", message, { details: { topic: name } });
}

/** Why a partition cannot say what its entities are. The log does not show whose events are gone. */
export function refuseLostEvents(
  { name: topic, config }: TopicImage,
  { partition, startOffset }: { readonly partition: number; readonly startOffset: number },
): CodedError | undefined {
  if (!hasLostEvents(config, { partition, startOffset })) return undefined;
  const message =
    `the records of ${topic}/${partition} before offset ${startOffset} are gone, so its entities ` +
    `may lack events. Restore the topic, or run \`strata stream accept-loss ${topic}\` to go on ` +
    "with the events that are left. A topic whose events should expire needs its own retention.ms";
  const details = { topic, partition, logStartOffset: startOffset, subcode: SUBCODE.eventsRemoved };
  return new CodedError("OFFSET_OUT_OF_RANGE", message, { details });
}

/** Why a topic takes no message ids; undefined when it does. */
export function refuseIds({ name, config }: TopicImage): CodedError | undefined {
  if (idWindowMsOf(config) > 0) return undefined;
  return missing(name, "does not remember message ids: set message.id.window.ms on it");
}

/** Why a topic erases nothing; undefined when it has erasure. */
export function refuseErasure({ name, config }: TopicImage): CodedError | undefined {
  if (erasureMsOf(config) !== undefined) return undefined;
  return missing(name, "does not have erasure turned on: set erasure.ms on it");
}

/** Why a topic's entities cannot be listed now; undefined when they can. */
export function refuseListing(topic: TopicImage): CodedError | undefined {
  if (!hasCleanupPolicy(topic.config, "compact")) return refuseKeys(topic);
  // Compaction could remove a listed revision between two pages, although its key lives on.
  const message = `topic ${topic.name} is compacted, so it cannot be listed: replay it to get its keys`;
  return new CodedError("INVALID_REQUEST", message, { details: { topic: topic.name } });
}

/** Why a topic takes no append to several keys. Success must not depend on what they hash to. */
export function refusePartitions({ name, partitions }: TopicImage): CodedError | undefined {
  if (partitions.length === 1) return undefined;
  const message =
    `topic ${name} has ${partitions.length} partitions, and an append to several keys is atomic ` +
    "only within one: use a topic with one partition";
  return new CodedError("INVALID_REQUEST", message, { details: { topic: name } });
}

function missing(topic: string, advice: string): CodedError {
  return new CodedError("INVALID_REQUEST", `topic ${topic} ${advice}`, {
    details: { topic, subcode: SUBCODE.settingMissing },
  });
}
