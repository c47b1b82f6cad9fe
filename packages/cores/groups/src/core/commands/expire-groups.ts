import { accept, type GroupId, type TopicId } from "@stratalog/base";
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
  /**
   * With this, offsets do not expire by time alone. Unused groups that have some are deleted only
   * to get within these totals, the longest unused first. Groups in use do not count.
   */
  readonly kept?: KeptGroups | undefined;
}

interface KeptGroups {
  readonly groupCount: number;
  readonly offsetCount: number;
}

/** Progress of one run. */
export interface GroupsExpired {
  readonly deletedCount: number;
  /** The groups that have lost offsets. */
  readonly withOffsets: readonly GroupId[];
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
  const { kept } = command;
  for (const group of state.groups.values()) {
    if (records.length >= EXPIRED_PER_RUN_MAX) break;
    if (kept !== undefined && group.offsets.size > 0) continue;
    expireUnsubscribed(records, group, beforeMs, context);
    if (lastUsedMs(group, beforeMs) > beforeMs) continue;
    records.push({ type: "group-deleted", groupId: group.groupId });
  }
  for (const groupId of kept === undefined ? [] : excessGroups(state, beforeMs, kept)) {
    if (records.length >= EXPIRED_PER_RUN_MAX) break;
    records.push({ type: "group-deleted", groupId });
  }
  return accept(records, {
    deletedCount: records.filter(({ type }) => type === "group-deleted").length,
    withOffsets: [...new Set(records.map(({ groupId }) => groupId))].filter(
      (groupId) => state.groups.get(groupId)?.offsets.size !== 0,
    ),
    isComplete: records.length < EXPIRED_PER_RUN_MAX,
  });
}

/** The groups with offsets that were not used after `beforeMs`, and that `kept` has no room for. */
function excessGroups(state: GroupsState, beforeMs: number, kept: KeptGroups): readonly GroupId[] {
  const newestFirst = [...state.groups.values()]
    .map((group) => ({ group, usedMs: lastUsedMs(group, beforeMs) }))
    .filter(({ group, usedMs }) => group.offsets.size > 0 && usedMs <= beforeMs)
    .toSorted((a, b) => b.usedMs - a.usedMs);
  const excess: GroupId[] = [];
  let offsetCount = 0;
  for (const [at, { group }] of newestFirst.entries()) {
    offsetCount += group.offsets.size;
    if (at >= kept.groupCount || offsetCount > kept.offsetCount) excess.push(group.groupId);
  }
  return excess.toReversed();
}

/**
 * For a group with members, adds the records that delete the offsets of each topic with no
 * subscriber and no commit after `beforeMs`. A deleted topic has lost its subscribers only until
 * it is restored, so its offsets stay.
 */
function expireUnsubscribed(
  records: GroupRecord[],
  group: Group,
  beforeMs: number,
  context: GroupContext,
): void {
  const { groupId, members, topics, offsets } = group;
  if (members.size === 0) return;
  const lastCommits = new Map<TopicId, number>();
  for (const [key, { committedMs }] of offsets) {
    const { topicId } = parsePartitionKey(key);
    if (topics.has(topicId) || context.topics.isRestorable?.(topicId) === true) continue;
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

/** When a group last had a member or a commit. A time after `beforeMs` may come as Infinity. */
function lastUsedMs({ emptySinceMs, offsets, pending }: Group, beforeMs: number): number {
  // This check alone excludes most groups. Checking the offsets of 100,000 groups takes a second.
  if (emptySinceMs === undefined || emptySinceMs > beforeMs || pending.length > 0) return Infinity;
  let usedMs = emptySinceMs;
  for (const { committedMs } of offsets.values()) usedMs = Math.max(usedMs, committedMs);
  return usedMs;
}
