import {
  archiveFlag,
  erasureMsOf,
  isArchived,
  queueRetention,
  type TopicImage,
} from "@stratalog/metadata";
import type { PartDefinition, RetentionPolicy } from "@stratalog/partition";
import { type QueueOptions, QueuePart, type TopicQueues } from "@stratalog/queues";

interface CurrentSettings {
  readonly topic: () => TopicImage;
  readonly retention: () => RetentionPolicy;
}

/** The queues of a replica. */
export function defineQueuePart(
  options: QueueOptions,
  partition: number,
  { topic, retention }: CurrentSettings,
): PartDefinition<QueuePart> {
  const awaitsBackup = (): boolean => {
    const { config } = topic();
    return isArchived(config) && !archiveFlag(config, "remote.log.copy.disable");
  };
  return {
    create: (context) => new QueuePart(context, options),
    settings: () => ({
      topic: topicQueuesOf(topic(), partition),
      retention: retention(),
      awaitsBackup,
    }),
  };
}

/** What one partition must know of its topic's queues. */
function topicQueuesOf(topic: TopicImage, partition: number): TopicQueues {
  const { queues = [], nextQueueNumber: nextNumber = 1, config } = topic;
  return {
    queues: queues.map((queue) => ({
      ...queue,
      // A producer may reach a new partition before its leader opens the queue.
      from: partition < queue.firstPartitionCount ? queue.from : "earliest",
      isPaused: queue.isPaused || topic.deletion !== undefined,
    })),
    nextNumber,
    ...queueRetention(config),
    hasErasure: erasureMsOf(config) !== undefined,
  };
}
