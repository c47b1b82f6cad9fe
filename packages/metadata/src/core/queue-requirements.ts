// What a queue's optional settings require of the cluster and of the queue's topic.
import { type Refusal, refuse } from "@stratalog/base";
import { LEVEL } from "./feature-level.ts";
import type { MetadataImage, TopicImage } from "./image.ts";
import { limitsOf, type QueueImage, type LimitSettings } from "./queue-image.ts";

/** Refuses unique keys and limits until every broker knows them. */
export function refuseEarlyQueueOptions(
  { featureLevel }: MetadataImage,
  wanted: LimitSettings & Pick<QueueImage, "isUniqueByKey">,
): Refusal | undefined {
  if (featureLevel >= LEVEL.queueOptions) return undefined;
  const name = wanted.isUniqueByKey === true ? "unique" : Object.keys(limitsOf(wanted))[0];
  if (name === undefined) return undefined;
  return refuse(
    "UNSUPPORTED_VERSION",
    `the queue setting ${name} needs feature level ${LEVEL.queueOptions}, and the cluster is at ` +
      `${featureLevel}: upgrade every broker, then run \`strata cluster upgrade finish\``,
  );
}

/** One leader must see all jobs of a queue to limit their rate or their concurrency. */
export function needsOnePartition(limits: LimitSettings): boolean {
  const { rate, maxRunning } = limitsOf(limits);
  return rate !== undefined || maxRunning !== undefined;
}

/** Refuses limits that cannot be enforced on the topic. */
export function refuseLimitsOn(
  { name, partitions }: TopicImage,
  limits: LimitSettings,
): Refusal | undefined {
  if (partitions.length === 1 || !needsOnePartition(limits)) return undefined;
  return refuse(
    "INVALID_CONFIG",
    `rate and maxRunning need a topic with one partition, not ${partitions.length}, because one ` +
      "broker must count all jobs of the queue: create the queue on a topic with one partition",
    { topic: name },
  );
}

/**
 * Refuses more partitions if they would break a setting of one of the topic's queues. The queue is
 * not named, because the caller may have no right to see it.
 */
export function refuseGrowthForQueues(topic: TopicImage): Refusal | undefined {
  const { name, partitions, queues = [] } = topic;
  const details = { partitionCount: partitions.length };
  if (queues.some(({ isUniqueByKey }) => isUniqueByKey === true)) {
    const message =
      `topic ${name} has a queue with unique keys, and more partitions would move keys away ` +
      "from their jobs: create a new queue on a topic with more partitions";
    return refuse("INVALID_PARTITIONS", message, details);
  }
  if (!queues.some(needsOnePartition)) return undefined;
  const message =
    `topic ${name} has a queue with rate or maxRunning, which need a single partition: ` +
    "remove these settings first";
  return refuse("INVALID_PARTITIONS", message, details);
}
