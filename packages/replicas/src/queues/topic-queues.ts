import { queueRetention, type TopicImage } from "@stratalog/metadata";
import type { TopicQueues } from "@stratalog/queues";

/** What one partition must know of its topic's queues. */
export function topicQueuesOf(topic: TopicImage, partition: number): TopicQueues {
  const { queues = [], nextQueueNumber: nextNumber = 1, config } = topic;
  return {
    queues: queues.map((queue) =>
      // A producer may reach a new partition before its leader opens the queue.
      partition < queue.firstPartitionCount ? queue : { ...queue, from: "earliest" },
    ),
    nextNumber,
    ...queueRetention(config),
  };
}
