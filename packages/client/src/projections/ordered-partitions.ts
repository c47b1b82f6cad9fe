import type { Cluster } from "../connection/cluster.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { Feed } from "../fetch/feed.ts";
import { fetchStored } from "../groups/start-offsets.ts";
import { wholeTopic } from "../replay/newest-topic.ts";
import { UNKNOWN } from "./core/partition-state.ts";
import type { PositionKey } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import { LostPositionWarning } from "./projection-warnings.ts";

/** One partition of a projection in time order. */
export interface OrderedPartition {
  readonly key: PositionKey;
  readonly origin: string;
  /** Of the topic, when it was looked up. */
  readonly partitionCount: number;
  /** Set only at the projection's start, when the group's offset is not this instance's own. */
  readonly lostPosition: LostPositionWarning | undefined;
  /** The offset that the store had last. */
  stored: number;
  /** Where `from: "earliest"` has begun, if the first records were deleted. The store keeps its 0. */
  skippedTo: number;
  /** Set while this instance leads. */
  feed: Feed | undefined;
}

/**
 * Waits for the topics, and returns their partitions. They are sorted by name, so that instances
 * with another order of `topics` lock their positions in the same order.
 */
export async function findPartitions(
  cluster: Cluster,
  { group, topics, from }: Pick<ProjectOptions, "group" | "topics" | "from">,
  { signal, isStart }: { readonly signal: AbortSignal; readonly isStart: boolean },
): Promise<readonly OrderedPartition[]> {
  const names = [...new Set(topics)].toSorted();
  const known = await Promise.all(names.map((topic) => wholeTopic(cluster, topic, signal)));
  const found = known.flatMap(({ name: topic, origin, leaders }) =>
    leaders.map((_leader, partition) => {
      return { key: { group, topic, partition }, origin, partitionCount: leaders.length };
    }),
  );
  const partitions = found.map(({ key }) => key);
  const { committed } = await fetchStored(cluster, group, { partitions, signal });
  return found.map((each) => {
    const offset = committed.get(partitionName(each.key)) ?? 0;
    const lostPosition = isStart
      ? new LostPositionWarning(cluster.environment.logger, each.key, offset, from)
      : undefined;
    return { ...each, lostPosition, stored: UNKNOWN, skippedTo: 0, feed: undefined };
  });
}

/** Whether a topic is still to be created or restored, by the client's metadata. */
export function isAwaited({ cache }: Cluster, topic: string): boolean {
  return cache.topic(topic)?.isRestoring ?? cache.topicError(topic)?.retriable ?? true;
}

/** Whether a topic has been deleted, created again or given more partitions since it was found. */
export function hasTopicChanged(
  cluster: Cluster,
  partitions: readonly OrderedPartition[],
): boolean {
  return partitions.some(({ key, origin, partitionCount, feed }) => {
    const known = cluster.cache.topic(key.topic);
    if (known?.origin !== origin || known.leaders.length > partitionCount) return true;
    if ((feed?.partitionCount ?? 0) <= partitionCount) return false;
    // A leader has reported more partitions than the metadata has.
    cluster.refreshIfOld(known, cluster.environment.clock.monotonicMs(), 0);
    return true;
  });
}
