// More partitions move most keys to another partition than their earlier records.
import type { TopicImage } from "./image.ts";
import { hasCleanupPolicy, idWindowMsOf, isImporting } from "./topic-config.ts";

export const REPARTITION_ADVICE =
  'Create a topic with more partitions, and copy the records with "strata replay OLD --json | ' +
  'strata produce NEW --json --repartition"';

/**
 * The feature that keeps a topic with records from growing, and what would go wrong. It completes
 * the sentence "The topic has ...". The queue is not named, because the caller may not see it.
 */
export function keyBoundFeature({
  config,
  queues = [],
}: Pick<TopicImage, "config" | "queues">): string | undefined {
  // An import must follow its source, which has moved the keys already.
  if (isImporting(config)) return undefined;
  if (hasCleanupPolicy(config, "compact"))
    return "compaction, so more partitions would bring back old values and deleted keys";
  if (idWindowMsOf(config) > 0)
    return "deduplication, so more partitions would let a message id be stored again";
  if (queues.some(({ isOrderedByKey }) => isOrderedByKey))
    return "a queue with orderBy, so more partitions would run the jobs of a key out of order";
  return undefined;
}
