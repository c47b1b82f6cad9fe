// More partitions move most keys to another partition than their earlier records.
import { type Refusal, refuse } from "@stratalog/base";
import type { TopicImage } from "./image.ts";
import type { QueueImage } from "./queue-image.ts";
import { hasCleanupPolicy, idWindowMsOf, type TopicConfigOverrides } from "./topic-config.ts";

const COPY =
  'copy the records with "strata replay OLD --order-by time --json | ' +
  'strata produce NEW --json --repartition"';

export const REPARTITION_ADVICE = `Create a topic with more partitions, and ${COPY}`;

/**
 * The feature that keeps a topic with records from growing, and what would go wrong. It completes
 * the sentence "The topic has ...". The queue is not named, because the caller may not see it.
 */
export function keyBoundFeature({
  config,
  queues = [],
}: Pick<TopicImage, "config" | "queues">): string | undefined {
  if (hasCleanupPolicy(config, "compact"))
    return "compaction, so more partitions would bring back old values and deleted keys";
  if (idWindowMsOf(config) > 0)
    return "deduplication, so more partitions would let a message id be stored again";
  if (queues.some(({ isOrderedByKey }) => isOrderedByKey))
    return "a queue with orderBy, so more partitions would run the jobs of a key out of order";
  return undefined;
}

/** Refuses to turn compaction on for a topic that has a key's records in several partitions. */
export function refuseCompactionAfterGrowth(
  { name, config, hasMovedKeys = false }: TopicImage,
  after: TopicConfigOverrides,
): Refusal | undefined {
  const isTurnedOn = hasCleanupPolicy(after, "compact") && !hasCleanupPolicy(config, "compact");
  if (!hasMovedKeys || !isTurnedOn) return undefined;
  const message =
    `${grownText(name)}, so compaction would keep old values and deleted keys. Create a ` +
    `compacted topic, and ${COPY}`;
  return refuse("INVALID_CONFIG", message, { name: "cleanup.policy" });
}

/** Refuses a queue that goes by keys, and would find a key's old jobs in several partitions. */
export function refuseQueueAfterGrowth(
  { name, hasMovedKeys = false }: TopicImage,
  queue: Pick<QueueImage, "from" | "isOrderedByKey" | "isUniqueByKey" | "isFairByKey">,
): Refusal | undefined {
  const goesByKeys =
    queue.isOrderedByKey || queue.isUniqueByKey === true || queue.isFairByKey === true;
  if (!hasMovedKeys || !goesByKeys || queue.from !== "earliest") return undefined;
  const message =
    `${grownText(name)}, so a queue with orderBy, unique or fairBy cannot take its old records. ` +
    `Pass from: "latest", or create another topic and ${COPY}`;
  return refuse("INVALID_CONFIG", message, { topic: name });
}

function grownText(name: string): string {
  return `topic ${name} got more partitions while it had records, which has moved its keys`;
}
