import { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator } from "../connection/group-calls.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import { groupPlaces } from "../groups/core/group-places.ts";
import { newestTopic } from "../replay/newest-topic.ts";
import { notesIn } from "./core/offset-notes.ts";

/** The end of a partition at some moment. */
type PartitionEnd = TopicPartition & { readonly offset: number };

/** How far the group of a transform has come. */
export interface TransformProgress {
  /** Its inputs, without those that its members have given up. */
  readonly topics: readonly string[];
  /** The groups in front of it, if it has states. */
  readonly after: readonly string[];
  /** When its `onExpiry` is due next. */
  readonly nextExpiryMs: number;
  /** Whether the user may not describe some of its inputs, which are then left out. */
  readonly hasHiddenTopics: boolean;
  hasPassed(ends: readonly PartitionEnd[]): boolean;
}

/** Undefined if there is no such group. */
export async function describeProgress(
  cluster: Cluster,
  groupId: string,
  signal: AbortSignal,
): Promise<TransformProgress | undefined> {
  const call = { method: "describeGroup", request: { groupId }, signal } as const;
  const group = await callCoordinator(cluster, groupId, call).catch((error: unknown) => {
    if (CodedError.from(error).code !== "GROUP_NOT_FOUND") throw error;
  });
  if (group === undefined) return undefined;
  const { members, offsets, hasHiddenTopics } = group;
  const isRead = (topic: string): boolean =>
    members.length === 0 ||
    members.some(
      ({ topics, topicPrefixes }) =>
        topics.includes(topic) || topicPrefixes.some((prefix) => topic.startsWith(prefix)),
    );
  const topics = [...new Set(offsets.map(({ topic }) => topic))].filter(isRead);
  const notes = offsets.flatMap(({ topic, metadata }) =>
    topics.includes(topic) ? notesIn(metadata) : [],
  );
  const placeIn = groupPlaces(group);
  const hasPassed = (end: PartitionEnd): boolean => {
    const place = placeIn(end);
    return !topics.includes(end.topic) || (typeof place === "number" && place >= end.offset);
  };
  return {
    topics,
    after: notes.flatMap(({ after }) => after),
    nextExpiryMs: Math.min(...notes.map(({ nextExpiryMs }) => nextExpiryMs ?? Infinity)),
    hasHiddenTopics,
    hasPassed: (ends) => ends.every(hasPassed),
  };
}

/** The present ends of a group's inputs. A group may never commit in a partition without records. */
export async function unreadEnds(
  cluster: Cluster,
  { topics }: TransformProgress,
  signal: AbortSignal,
): Promise<readonly PartitionEnd[]> {
  const known = await Promise.all(topics.map((topic) => newestTopic(cluster, topic, signal)));
  const partitions = known.flatMap(({ name, leaders }) =>
    leaders.map((_, partition) => ({ topic: name, partition })),
  );
  const queries = (["earliest", "latest"] as const).flatMap((at) =>
    partitions.map((each) => ({ ...each, at })),
  );
  const found = await listOffsets(cluster, queries, signal);
  return found
    .slice(partitions.length)
    .filter(({ offset }, at) => offset > (found[at]?.offset ?? 0));
}
