import { CodedError, FIRST_RECORD_METADATA } from "@stratalog/base";
import { listTopics } from "../admin/list-topics.ts";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import { Committer } from "./committer.ts";
import type { ConsumerSettings } from "./consumer-options.ts";

type Subscription = Pick<ConsumerSettings, "topics" | "topicPrefixes"> & { readonly group: string };

/**
 * Resolves with whether a group has no offsets yet. Stores that the topics which are new to it are
 * read from their first record. A member can commit only for its own partitions, so this comes
 * before the join. Otherwise the first member's commits would make the group look old to the next.
 * The join itself begins the further topics of an older group, unless the broker is of 0.11.0.
 */
export async function claimNewTopics(
  cluster: Cluster,
  subscription: Subscription,
  signal: AbortSignal,
): Promise<boolean> {
  const { group, topicPrefixes } = subscription;
  const before = await committedTopics(cluster, group, signal);
  if (before.length > 0 && topicPrefixes.length === 0) return false;
  const topics = await subscribedTopics(cluster, subscription, signal);
  // Another member may have come and gone meanwhile, and its commits must stay.
  const known = await committedTopics(cluster, group, signal);
  const offsets = [...topics]
    .filter(([topic]) => isNewTo(subscription, known, topic))
    .flatMap(([topic, length]) =>
      Array.from({ length }, (_, partition) => {
        return { topic, partition, offset: 0, metadata: FIRST_RECORD_METADATA };
      }),
    );
  try {
    await new Committer(cluster, group).commit(offsets, signal);
  } catch (thrown) {
    // The group has a member already, or the join will fail for the same reason and explain it.
    if (CodedError.from(thrown).retriable) throw thrown;
  }
  return before.length === 0;
}

/**
 * Whether a group that has offsets in the `known` topics can never have skipped records of `topic`:
 * it is a new group, or the topic has appeared under a prefix that it already reads.
 */
export function isNewTo(
  { topics, topicPrefixes }: Omit<Subscription, "group">,
  known: readonly string[],
  topic: string,
): boolean {
  if (known.length === 0) return true;
  if (known.includes(topic) || topics.includes(topic)) return false;
  return topicPrefixes.some(
    (prefix) => topic.startsWith(prefix) && known.some((each) => each.startsWith(prefix)),
  );
}

/** The topics in which a group has offsets. */
export async function committedTopics(
  cluster: Cluster,
  groupId: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const call = { method: "fetchOffsets", request: { groupId }, signal } as const;
  const { offsets } = await callCoordinator(cluster, groupId, call);
  return [...new Set(offsets.map(({ topic }) => topic))];
}

/** The number of partitions in each topic that exists. */
async function subscribedTopics(
  cluster: Cluster,
  { topics, topicPrefixes }: Subscription,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, number>> {
  if (topics.length > 0) await cluster.refresh(topics, signal);
  const counts = new Map(
    topics.map((name) => [name, cluster.cache.topic(name)?.leaders.length ?? 0]),
  );
  for (const prefix of topicPrefixes) {
    for (const { name, partitionCount } of await listTopics(cluster, { prefix }, signal)) {
      counts.set(name, partitionCount);
    }
  }
  return counts;
}
