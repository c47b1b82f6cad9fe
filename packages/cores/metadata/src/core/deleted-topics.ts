// Which deleted topics there are, and which of them go first when room is needed.
import { PersistentMap, shape, type Shaped } from "@stratalog/base";
import type { DeletedTopicImage, MetadataImage, TopicImage } from "./image.ts";
import type { QueueImage } from "./queue-image.ts";
import { isResultsTopic, resultsTopicName, resultsTopicOf } from "./results-topic.ts";
import { topicSetting } from "./topic-config.ts";

export const DELETED_TOPIC_LIMITS = {
  /** For how long a deleted topic can be restored. */
  keptMs: 86_400_000,
  /** A topic is minor if it existed for less than this time, and is smaller than the next. */
  minorLifetimeMs: 3_600_000,
  minorSizeBytes: 10 * 1024 * 1024,
  /** The partitions of minor topics that are kept, besides those of the latest deletion. */
  minorPartitions: 200,
} as const;

/** What counts for a topic whose lifetime or size is not known. */
const ASSUMED = { lifetimeMs: 365 * 86_400_000, sizeBytes: 1024 ** 3 };

/**
 * Why a deleted topic is purged. requested: a client asked for it. minor: there are too many minor
 * topics. limit: the cluster needs its partitions or schedules. disk: a broker needs the space.
 * erasure: it cannot carry out an erasure in time. snapshots: erasures of its events would miss it.
 * brokers: its replicas are lost, or cannot move.
 */
export const purgeReasonShape = shape.oneOf([
  "expired",
  "requested",
  "minor",
  "limit",
  "disk",
  "erasure",
  "snapshots",
  "brokers",
]);
export type PurgeReason = Shaped<typeof purgeReasonShape>;

const summariesOf = PersistentMap.summarizer((values: Iterable<DeletedTopicImage>) => {
  const topics = [...values];
  return {
    byName: Map.groupBy(topics, ({ name }) => name),
    byOwner: Map.groupBy(topics, ({ config }) => topicSetting(config, "snapshots.of")),
    minor: topics.filter((topic) => !isResultsTopic(topic.name) && isMinor(topic)),
  };
});

/** The deleted topics, without the results topics, which come and go with their queues' topics. */
export function restorableTopics({ deletedTopics }: MetadataImage): readonly DeletedTopicImage[] {
  return [...deletedTopics.values()].filter(({ name }) => !isResultsTopic(name));
}

/** The deleted topics that had a name, the latest deletion first. */
export function deletedTopicsNamed(
  image: MetadataImage,
  name: string,
): readonly DeletedTopicImage[] {
  return summariesOf(image.deletedTopics)
    .flatMap(({ byName }) => byName.get(name) ?? [])
    .toSorted((a, b) => b.deletion.deletedMs - a.deletion.deletedMs);
}

/** The deleted topics that hold snapshots of the event topic with this name. */
export function deletedSnapshotsOf(
  image: MetadataImage,
  owner: string,
): readonly DeletedTopicImage[] {
  return summariesOf(image.deletedTopics).flatMap(({ byOwner }) => byOwner.get(owner) ?? []);
}

/** The topic with a queue's results, which is deleted if the queue's topic is. */
export function storedResultsOf(image: MetadataImage, queue: QueueImage): TopicImage | undefined {
  if (queue.keepResultsMs === undefined) return undefined;
  return resultsTopicOf(image, queue) ?? deletedTopicsNamed(image, resultsTopicName(queue))[0];
}

/** A deleted topic, followed by the results topics of its queues. */
export function withResults(
  image: MetadataImage,
  topic: DeletedTopicImage,
): readonly DeletedTopicImage[] {
  const keeping = topic.queues?.filter(({ keepResultsMs }) => keepResultsMs !== undefined) ?? [];
  return [topic, ...keeping.flatMap((queue) => deletedTopicsNamed(image, resultsTopicName(queue)))];
}

/** The deleted topics that are small and were short-lived, as those of a test suite are. */
export function minorTopics(image: MetadataImage): readonly DeletedTopicImage[] {
  return summariesOf(image.deletedTopics).flatMap(({ minor }) => minor);
}

/** Sorts by the product of size and lifetime, the lowest first. Among equals the oldest deletion leads. */
export function inPurgeOrder(topics: readonly DeletedTopicImage[]): readonly DeletedTopicImage[] {
  const worthOf = (topic: DeletedTopicImage): number => sizeBytesOf(topic) * lifetimeMsOf(topic);
  return topics.toSorted(
    (a, b) =>
      Number(isMinor(b)) - Number(isMinor(a)) ||
      worthOf(a) - worthOf(b) ||
      a.deletion.deletedMs - b.deletion.deletedMs,
  );
}

/**
 * Chooses topics in the order of `inPurgeOrder` until they free the needed amount. It then spares
 * those that the later ones have made unnecessary. If all together are not enough, it chooses all.
 */
export function chooseToFree(
  topics: readonly DeletedTopicImage[],
  needed: number,
  amountOf: (topic: DeletedTopicImage) => number,
): readonly DeletedTopicImage[] {
  const chosen: DeletedTopicImage[] = [];
  let surplus = -needed;
  for (const topic of inPurgeOrder(topics)) {
    if (surplus >= 0) break;
    chosen.push(topic);
    surplus += amountOf(topic);
  }
  return chosen.toReversed().filter((topic) => {
    const amount = amountOf(topic);
    if (amount > Math.max(0, surplus)) return true;
    surplus -= amount;
    return false;
  });
}

function isMinor(topic: DeletedTopicImage): boolean {
  const { minorLifetimeMs, minorSizeBytes } = DELETED_TOPIC_LIMITS;
  return lifetimeMsOf(topic) < minorLifetimeMs && sizeBytesOf(topic) < minorSizeBytes;
}

function sizeBytesOf({ deletion }: DeletedTopicImage): number {
  return deletion.sizeBytes ?? ASSUMED.sizeBytes;
}

/** A negative lifetime comes from a wrong clock, and says nothing. */
function lifetimeMsOf({ createdMs, deletion: { deletedMs } }: DeletedTopicImage): number {
  const isKnown = createdMs !== undefined && createdMs <= deletedMs;
  return isKnown ? deletedMs - createdMs : ASSUMED.lifetimeMs;
}
