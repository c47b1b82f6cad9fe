// What a queue's optional settings require of each other and of the queue's topic.
import { isQueueSettingOn, type Refusal, refuse, type SomeQueueSettings } from "@stratalog/base";
import type { TopicImage } from "./image.ts";
import type { QueueSettings } from "./queue-image.ts";

/** Refuses settings that exclude each other, or of which one lacks the other. */
export function refuseCombination(settings: QueueSettings): Refusal | undefined {
  const { isOrderedByKey, isUniqueByKey = false, isFairByKey = false } = settings;
  if (isFairByKey && (isOrderedByKey || isUniqueByKey)) {
    const message =
      `fairBy cannot be combined with ${isOrderedByKey ? "orderBy" : "unique"}, because each ` +
      "gives the key a meaning of its own: choose one of the two";
    return refuse("INVALID_CONFIG", message);
  }
  if (settings.keepFirst === true && !isUniqueByKey) {
    const message = 'keepFirst needs a unique queue: create the queue with unique: "key"';
    return refuse("INVALID_CONFIG", message);
  }
  if (isFairByKey || settings.maxRunningPerKey === undefined) return undefined;
  const message = 'maxRunningPerKey needs a fair queue: create the queue with fairBy: "key"';
  return refuse("INVALID_CONFIG", message);
}

/** One leader must see all jobs of a queue to limit their rate or their concurrency. */
export function needsOnePartition({ rate, maxRunning }: SomeQueueSettings): boolean {
  return isQueueSettingOn(rate) || isQueueSettingOn(maxRunning);
}

/** Refuses limits that cannot be enforced on the topic. */
export function refuseLimitsOn(
  { name, partitions }: TopicImage,
  limits: QueueSettings,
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
  const keyed = queues.find((queue) => queue.isUniqueByKey === true || queue.isFairByKey === true);
  if (keyed !== undefined) {
    const setting = keyed.isFairByKey === true ? "fairBy" : "unique keys";
    const message =
      `topic ${name} has a queue with ${setting}, and more partitions would move keys away ` +
      "from their jobs: create a new queue on a topic with more partitions";
    return refuse("INVALID_PARTITIONS", message, details);
  }
  if (!queues.some(needsOnePartition)) return undefined;
  const message =
    `topic ${name} has a queue with rate or maxRunning, which need a single partition: ` +
    "remove these settings first";
  return refuse("INVALID_PARTITIONS", message, details);
}
