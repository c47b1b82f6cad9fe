import { PersistentMap } from "@stratalog/base";
import type { MetadataImage, TopicImage } from "./image.ts";
import { topicSetting } from "./topic-config.ts";

const claimsOf = PersistentMap.summarizer((topics: Iterable<TopicImage>) =>
  [...topics].filter(({ config }) => topicSetting(config, "snapshots.of") !== ""),
);

/**
 * The event topic whose snapshots a topic holds. One that was deleted does not count, so that its
 * copy under another name can take the snapshot topic over.
 */
export function snapshotOwnerOf(image: MetadataImage, topic: TopicImage): string | undefined {
  const owner = topicSetting(topic.config, "snapshots.of");
  return owner !== topic.name && image.topicIds.has(owner) ? owner : undefined;
}

/** The names of the topics that hold snapshots of an event topic. */
export function snapshotTopicsOf(image: MetadataImage, owner: string): readonly string[] {
  return claimsOf(image.topics)
    .flatMap((topics) => topics.filter((topic) => snapshotOwnerOf(image, topic) === owner))
    .map(({ name }) => name)
    .toSorted();
}
