import { accept, type TopicId } from "@stratalog/base";
import type { Group, GroupsState } from "../group.ts";
import { parsePartitionKey, partitionsByTopic } from "../partition-key.ts";
import { pendingKeys } from "../pending-offsets.ts";
import type { GroupRecord } from "../records.ts";
import type { GroupContext, GroupResult } from "./command-result.ts";

/**
 * Deletes unused groups with their offsets. In a group with members it deletes the offsets of
 * topics without subscribers, one retention time after their last commit.
 */
export interface ExpireGroups {
  /** How long a group without members is kept after its last member or commit. */
  readonly retentionMs: number;
}

/** Progress of one run. */
export interface GroupsExpired {
  readonly deletedCount: number;
  /** When false, another run may find more. */
  readonly isComplete: boolean;
}

/** Maximum deletions per run, because a run blocks the coordinator. */
const EXPIRED_PER_RUN_MAX = 500;

/** Never deletes a group with members, nor a group or topic with pending offsets. */
export function handleExpireGroups(
  state: GroupsState,
  command: ExpireGroups,
  context: GroupContext,
): GroupResult<GroupsExpired> {
  const records: GroupRecord[] = [];
  // In any order: sorting all groups would take longer than the run itself.
  const beforeMs = context.nowMs - command.retentionMs;
  for (const group of state.groups.values()) {
    if (records.length >= EXPIRED_PER_RUN_MAX) break;
    expireUnsubscribed(records, group, beforeMs);
    if (!isUnusedSince(group, beforeMs)) continue;
    records.push({ type: "group-deleted", groupId: group.groupId });
  }
  const deletedCount = records.filter(({ type }) => type === "group-deleted").length;
  return accept(records, { deletedCount, isComplete: records.length < EXPIRED_PER_RUN_MAX });
}

/**
 * For a group with members, adds the records that delete the offsets of each topic with no
 * subscriber and no commit after `beforeMs`.
 */
function expireUnsubscribed(records: GroupRecord[], group: Group, beforeMs: number): void {
  const { groupId, members, topics, offsets } = group;
  if (members.size === 0) return;
  const lastCommits = new Map<TopicId, number>();
  for (const [key, { committedMs }] of offsets) {
    const { topicId } = parsePartitionKey(key);
    if (topics.has(topicId)) continue;
    lastCommits.set(topicId, Math.max(committedMs, lastCommits.get(topicId) ?? 0));
  }
  for (const key of pendingKeys(group)) lastCommits.delete(parsePartitionKey(key).topicId);
  const topicIds = [...lastCommits].flatMap(([topicId, ms]) => (ms <= beforeMs ? [topicId] : []));
  if (topicIds.length === 0) return;
  const dead = [...offsets.keys()].filter((key) => {
    return topicIds.includes(parsePartitionKey(key).topicId);
  });
  records.push({ type: "offsets-deleted", groupId, partitions: partitionsByTopic(dead) });
  records.push({ type: "topics-forgotten", groupId, topicIds: topicIds.toSorted() });
}

function isUnusedSince({ emptySinceMs, offsets, pending }: Group, ms: number): boolean {
  // This check alone excludes most groups. Checking the offsets of 100,000 groups takes a second.
  if (emptySinceMs === undefined || emptySinceMs > ms || pending.length > 0) return false;
  for (const { committedMs } of offsets.values()) if (committedMs > ms) return false;
  return true;
}
