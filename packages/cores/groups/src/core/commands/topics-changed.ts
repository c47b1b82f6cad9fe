import { accept, type GroupId, type TopicId } from "@stratalog/base";
import { Draft } from "../draft.ts";
import { type Group, type GroupsState, groupsByName } from "../group.ts";
import { parsePartitionKey, partitionsByTopic } from "../partition-key.ts";
import { pendingKeys } from "../pending-offsets.ts";
import { rebalance } from "../rebalance.ts";
import type { GroupContext, GroupResult } from "./command-result.ts";

/** Topics were created, deleted or got more partitions. The context has the current topics. */
export interface TopicsChanged {
  /** Deleted topics. Omitting one only leaves unused offsets behind, as ids are never reused. */
  readonly deleted: readonly TopicId[];
  /** First group of this run, by name. Absent: the first of all. */
  readonly from?: GroupId;
}

/** Progress of one run. */
export interface TopicsFollowed {
  /** First group of the next run; absent when all groups are up to date. */
  readonly next?: GroupId;
}

/**
 * Limit of the partitions and offsets that one run of the command changes. A run blocks the
 * coordinator, and its records form one log entry. It ends after the group that reaches the limit.
 */
const CHANGED_PER_RUN_MAX = 1_000;
/**
 * What scanning the offsets of one group counts towards that limit, even if nothing changes.
 * Scanning 100,000 groups takes a second.
 */
const GROUP_SCAN_COST = 0.1;

/** Updates groups for changed topics and deletes the offsets of deleted ones. */
export function handleTopicsChanged(
  state: GroupsState,
  command: TopicsChanged,
  context: GroupContext,
): GroupResult<TopicsFollowed> {
  const draft = new Draft(state);
  const deleted = new Set(command.deleted);
  let changedCount = 0;
  for (const group of groupsByName(state)) {
    const { groupId } = group;
    if (command.from !== undefined && groupId < command.from) continue;
    if (changedCount >= CHANGED_PER_RUN_MAX) return accept(draft.records, { next: groupId });
    if (group.members.size > 0) {
      rebalance(draft, groupId, { ...context, reason: "topics" });
      const { topics } = draft.group(groupId);
      // Lost partitions cost as much as gained ones, since members are notified of both.
      if (topics !== group.topics) {
        changedCount += Math.max(partitionCount(group.topics), partitionCount(topics));
      }
    }
    if (deleted.size > 0) changedCount += GROUP_SCAN_COST + forgetDeleted(draft, group, deleted);
  }
  return accept(draft.records, {});
}

function partitionCount(topics: Group["topics"]): number {
  let count = 0;
  for (const topic of topics.values()) count += topic.partitionCount;
  return count;
}

/**
 * Removes deleted topics from the group's offsets, pending ones too, and from `begun`, the topics
 * that it has started to read. Returns the number of deleted offsets.
 */
function forgetDeleted(draft: Draft, group: Group, deleted: ReadonlySet<TopicId>): number {
  const { groupId, offsets, begun } = group;
  const topicIds = [...begun.keys()].filter((topicId) => deleted.has(topicId));
  if (topicIds.length > 0) draft.add({ type: "topics-forgotten", groupId, topicIds });
  const onlyPending = [...pendingKeys(group)].filter((key) => !offsets.has(key));
  const dead = [...offsets.keys(), ...onlyPending].filter((key) =>
    deleted.has(parsePartitionKey(key).topicId),
  );
  if (dead.length > 0) {
    draft.add({ type: "offsets-deleted", groupId, partitions: partitionsByTopic(dead) });
  }
  return dead.length;
}
