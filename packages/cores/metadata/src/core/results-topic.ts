import { type MetadataImage, topicByName, type TopicImage } from "./image.ts";
import { allQueues } from "./placed-queue.ts";
import type { QueueImage } from "./queue-image.ts";

/** No client can create a topic with this prefix. */
const PREFIX = "__stratalog_results.";

/** The queue's name is for operators. Its id keeps a later queue of that name from the results. */
export function resultsTopicName({ name, queueId }: QueueImage): string {
  return `${PREFIX}${name.replaceAll(/[^\w.-]/g, "-").slice(0, 100)}.${queueId.slice(0, 8)}`;
}

/** Whether a topic has the results of a queue. Only brokers read, write and change such a topic. */
export function isResultsTopic(name: string): boolean {
  return name.startsWith(PREFIX);
}

/** The topic with a queue's results, which has one partition. Undefined if it keeps none. */
export function resultsTopicOf(image: MetadataImage, queue: QueueImage): TopicImage | undefined {
  if (queue.keepResultsMs === undefined) return undefined;
  return topicByName(image, resultsTopicName(queue));
}

/** Whether this is a results topic whose queue a recovery has lost. Users may only delete it. */
export function isOrphanedResultsTopic(image: MetadataImage, name: string): boolean {
  if (!isResultsTopic(name)) return false;
  return !allQueues(image).some(({ queue }) => resultsTopicOf(image, queue)?.name === name);
}
