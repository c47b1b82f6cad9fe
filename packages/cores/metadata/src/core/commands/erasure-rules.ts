import { type Refusal, refuse } from "@stratalog/base";
import { type MetadataImage, storedTopic, type TopicImage } from "../image.ts";
import { keyIndexState } from "../key-index-build.ts";
import type { MetadataRecord } from "../records.ts";
import { replayMetadata } from "../replay.ts";
import {
  erasureMsOf,
  type TopicConfigOverrides,
  topicSetting,
  wantsKeyIndex,
} from "../topic-config.ts";

const NAME = "erasure.ms";

/** Refuses erasure without the index that finds its marks. */
export function refuseErasureConfig(config: TopicConfigOverrides) {
  if (erasureMsOf(config) === undefined || wantsKeyIndex(config)) return undefined;
  return refused("a topic with erasure needs a key index: set index.keys=true", "index.keys");
}

/** Refuses to turn erasure or its index off, and to turn erasure on before the index is ready. */
export function refuseErasureChange(topic: TopicImage, config: TopicConfigOverrides) {
  const wantsErasure = erasureMsOf(config) !== undefined;
  if (erasureMsOf(topic.config) !== undefined) {
    if (wantsErasure && wantsKeyIndex(config)) return undefined;
    const name = wantsErasure ? "index.keys" : NAME;
    return refused(
      `topic ${topic.name} has erasure, so ${name} cannot be turned off: a replica that was down ` +
        "may still have records to erase",
      name,
    );
  }
  // A build that fails turns the index off again.
  if (!wantsErasure || keyIndexState(topic) === "ready") return undefined;
  return refused(
    `erasure needs a key index that is ready, and topic ${topic.name} has none yet: set ` +
      "index.keys=true first, wait until the index is built, and then set erasure.ms",
  );
}

/**
 * Refuses metadata records after which retention would take results before their `keepResultsMs`.
 * A topic that has such settings already can be changed in any way that does not widen the gap, so
 * a service that sets them at each start goes on working.
 */
export function refuseShortenedResults(
  image: MetadataImage,
  records: readonly MetadataRecord[],
): Refusal | undefined {
  const ids = records.flatMap((record) =>
    record.type === "queues-changed" || record.type === "topic-config-changed"
      ? record.topicId
      : [],
  );
  if (ids.length === 0) return undefined;
  const next = records.reduce(replayMetadata, image);
  for (const id of new Set(ids)) {
    const [before, after] = [storedTopic(image, id), next.topics.get(id)];
    if (after === undefined) continue;
    const queue = after.queues?.find(
      ({ number }) => gapMsOf(after, number) > gapMsOf(before, number),
    );
    if (queue === undefined) continue;
    const { name } = after;
    return refused(
      `topic ${name} would have erasure and a retention.ms (${retentionMsOf(after)}) below the ` +
        `keepResultsMs (${queue.keepResultsMs}) of a queue. With erasure, a result goes when its ` +
        "job's record is deleted. Lower keepResultsMs first, or run " +
        `\`strata topic alter ${name} --set retention.ms=${queue.keepResultsMs}\``,
      "retention.ms",
    );
  }
  return undefined;
}

/** By how much a queue's results may go too early. */
function gapMsOf(topic: TopicImage | undefined, queue: number): number {
  if (topic === undefined || erasureMsOf(topic.config) === undefined) return 0;
  const { keepResultsMs = 0 } = topic.queues?.find(({ number }) => number === queue) ?? {};
  return Math.max(0, keepResultsMs - retentionMsOf(topic));
}

/** A topic with erasure has a key index, and so inherits no retention from the brokers. */
function retentionMsOf({ config }: TopicImage): number {
  const retentionMs = Number(topicSetting(config, "retention.ms"));
  return retentionMs < 0 ? Infinity : retentionMs;
}

function refused(message: string, name = NAME) {
  return refuse("INVALID_CONFIG", message, { name });
}
