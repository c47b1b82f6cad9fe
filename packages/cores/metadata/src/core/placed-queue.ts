import { PersistentMap } from "@stratalog/base";
import type { MetadataImage, TopicImage } from "./image.ts";
import type { QueueImage } from "./queue-image.ts";
import { formerTopicIds, isRestoring } from "./restored-topics.ts";

/** A queue and its topic. */
export interface PlacedQueue {
  readonly topic: TopicImage;
  readonly queue: QueueImage;
}

const queuesByName = PersistentMap.summarizer((topics: Iterable<TopicImage>) => {
  const placed = [...topics].flatMap((topic) =>
    (topic.queues ?? []).map((queue): PlacedQueue => ({ topic, queue })),
  );
  return Map.groupBy(placed, ({ queue }) => queue.name);
});

/** The queues of a name. Only joins can give a name a second topic. */
export function queuesNamed(image: MetadataImage, name: string): readonly PlacedQueue[] {
  return queuesByName(image.topics).flatMap((named) => named.get(name) ?? []);
}

/** Whether a topic's records may be jobs that a queue has finished which no longer exists. */
export function hasFormerQueues({ config, queues = [], nextQueueNumber = 1 }: TopicImage): boolean {
  // A restore leaves out deleted queues, and a copy gets none at all.
  const isRestored = isRestoring(config) || formerTopicIds(config).length > 0;
  return isRestored || queues.length < nextQueueNumber - 1;
}

/** All queues, by name and then by topic. */
export function allQueues(image: MetadataImage): readonly PlacedQueue[] {
  const queues = queuesByName(image.topics).flatMap((named) => [...named.values()].flat());
  return queues.toSorted((a, b) => {
    if (a.queue.name !== b.queue.name) return a.queue.name < b.queue.name ? -1 : 1;
    return a.topic.name < b.topic.name ? -1 : 1;
  });
}
