import { PersistentMap } from "@stratalog/base";
import type { MetadataImage, TopicImage } from "./image.ts";
import type { QueueImage } from "./queue-image.ts";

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

/** All queues, by name and then by topic. */
export function allQueues(image: MetadataImage): readonly PlacedQueue[] {
  const queues = queuesByName(image.topics).flatMap((named) => [...named.values()].flat());
  return queues.toSorted((a, b) => {
    if (a.queue.name !== b.queue.name) return a.queue.name < b.queue.name ? -1 : 1;
    return a.topic.name < b.topic.name ? -1 : 1;
  });
}
