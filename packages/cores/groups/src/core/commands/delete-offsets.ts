import { accept, type GroupId, refuse, type TopicId } from "@stratalog/base";
import { type Group, type GroupsState, wantsTopic } from "../group.ts";
import { type PartitionKey, parsePartitionKey, partitionsByTopic } from "../partition-key.ts";
import type { GroupRecord } from "../records.ts";
import type { GroupContext, GroupResult } from "./command-result.ts";

/** Deletes committed offsets, but none of a topic that a member reads or that has pending ones. */
export interface DeleteOffsets {
  readonly groupId: GroupId;
  readonly partitions: readonly {
    readonly topic: string;
    readonly partitions: readonly number[];
  }[];
  /**
   * Topics read by members that use Kafka's classic protocol. The caller supplies them, because the
   * state holds those subscriptions only as opaque bytes.
   */
  readonly readByClassic: readonly string[];
  /** Whether to give the answer without deleting anything. */
  readonly validateOnly?: boolean;
}

/** The topics whose offsets were kept. */
export interface OffsetsDeleted {
  readonly subscribed: readonly string[];
}

/** Refuses with GROUP_NOT_FOUND. */
export function handleDeleteOffsets(
  state: GroupsState,
  command: DeleteOffsets,
  context: GroupContext,
): GroupResult<OffsetsDeleted> {
  const { groupId, partitions, readByClassic } = command;
  const group = state.groups.get(groupId);
  if (group === undefined) return refuse("GROUP_NOT_FOUND", `there is no group ${groupId}`);
  const members = [...group.members.values()];
  const pending = new Set(
    group.pending.flatMap(({ offsets }) => Array.from(offsets.values(), ({ topic }) => topic)),
  );
  const isRead = (topic: string): boolean => {
    return (
      pending.has(topic) ||
      readByClassic.includes(topic) ||
      members.some((member) => wantsTopic(member, topic, context.topics))
    );
  };
  const free = partitions.filter(({ topic }) => !isRead(topic));
  const keys = committedKeys(group, free, context);
  const subscribed = partitions.flatMap(({ topic }) => (isRead(topic) ? [topic] : []));
  if (keys.length === 0 || command.validateOnly === true) return accept([], { subscribed });
  const deleted: GroupRecord = {
    type: "offsets-deleted",
    groupId,
    partitions: partitionsByTopic(keys),
  };
  return accept([deleted, ...forgetEmptied(group, keys)], { subscribed });
}

/** A topic that loses all its offsets is new to the group again, or no consumer could begin it. */
function forgetEmptied(group: Group, deleted: readonly PartitionKey[]): readonly GroupRecord[] {
  const topicsOf = (keys: Iterable<PartitionKey>): Set<TopicId> =>
    new Set(Array.from(keys, (key) => parsePartitionKey(key).topicId));
  const kept = topicsOf(new Set(group.offsets.keys()).difference(new Set(deleted)));
  const topicIds = [...topicsOf(deleted).difference(kept).intersection(group.begun)].toSorted();
  if (topicIds.length === 0) return [];
  return [{ type: "topics-forgotten", groupId: group.groupId, topicIds }];
}

/**
 * Those of the partitions that have a committed offset. A deleted topic of the same name keeps its
 * offsets, because it may be restored. A name that this coordinator does not know matches by name.
 */
function committedKeys(
  group: Group,
  wanted: DeleteOffsets["partitions"],
  { topics }: GroupContext,
): readonly PartitionKey[] {
  const numbers = new Map(
    wanted.map(({ topic, partitions }) => [
      topics.byName(topic)?.topicId ?? topic,
      new Set(partitions),
    ]),
  );
  return [...group.offsets].flatMap(([key, { topic }]) => {
    const { topicId, partition } = parsePartitionKey(key);
    return (numbers.get(topicId) ?? numbers.get(topic))?.has(partition) === true ? [key] : [];
  });
}
