import { assert, type GroupId, PersistentMap, present, unreachable } from "@stratalog/base";
import { replayClassic } from "./classic/classic-records.ts";
import type { Group, GroupsState, Member, StoredOffset } from "./group.ts";
import { ownedFromList } from "./owned-partitions.ts";
import { keysOf, type PartitionKey, toPartitionKey } from "./partition-key.ts";
import {
  withoutKeys,
  withPending,
  withPendingEnded,
  writerFields,
  writersAfter,
} from "./pending-offsets.ts";
import type { GroupRecord, OffsetFields } from "./records.ts";

type RecordOf<T extends GroupRecord["type"]> = Extract<GroupRecord, { readonly type: T }>;

/**
 * Applies one record to the state of the consumer groups. Throws when the record contradicts the
 * state, which means that the log is damaged.
 *
 * Brokers of different releases replay the same log, so the effect of a record must never change.
 */
export function replayGroups(state: GroupsState, record: GroupRecord): GroupsState {
  const { groupId } = record;
  if (record.type === "group-created") {
    assert(!state.groups.has(groupId), () => `group ${groupId} exists`);
    return { ...state, groups: state.groups.with(groupId, newGroup(record)) };
  }
  if (record.type === "group-deleted") {
    assert(!state.groups.get(groupId)?.pending.length, "a deleted group has no pending offsets");
    return { ...state, groups: state.groups.without(groupId) };
  }
  const group = present(state.groups.get(groupId), `group ${groupId}`);
  const changed = replayOnGroup(group, record);
  return {
    groups: state.groups.with(groupId, changed),
    pendingWriters: writersAfter(state.pendingWriters, group, changed),
  };
}

function newGroup(record: RecordOf<"group-created">): Group {
  const groupId: GroupId = record.groupId;
  return {
    groupId,
    assignor: record.assignor,
    groupEpoch: 0,
    assignmentEpoch: 0,
    topics: new Map(),
    begun: new Map(),
    members: PersistentMap.empty(),
    targets: new Map(),
    offsets: PersistentMap.empty(),
    pending: [],
    emptySinceMs: record.atMs,
  };
}

function replayOnGroup(
  group: Group,
  record: Exclude<GroupRecord, { readonly type: "group-created" | "group-deleted" }>,
): Group {
  switch (record.type) {
    case "assignor-changed":
      return { ...group, assignor: record.assignor };
    case "group-changed": {
      assert(record.epoch >= group.groupEpoch, "a group's epoch only grows");
      const topics = new Map(record.topics.map((topic) => [topic.topicId, topic]));
      return { ...group, groupEpoch: record.epoch, topics };
    }
    // The number of partitions when the group began to read a topic, see `Group.begun`.
    case "topics-begun": {
      const begun = new Map(group.begun);
      for (const { topicId, partitionCount } of record.topics) begun.set(topicId, partitionCount);
      return { ...group, begun };
    }
    case "topics-forgotten": {
      const begun = new Map(group.begun);
      for (const topicId of record.topicIds) begun.delete(topicId);
      return { ...group, begun };
    }
    case "member-joined":
      return withJoined(group, record);
    case "member-left": {
      const { memberId } = record;
      const targets = new Map(group.targets);
      assert(group.members.has(memberId), () => `member ${memberId} leaves once`);
      targets.delete(memberId);
      return { ...group, members: group.members.without(memberId), targets };
    }
    case "target-assigned": {
      const targets = new Map(group.targets);
      for (const { memberId, partitions } of record.targets) {
        assert(group.members.has(memberId), "a target is of a member");
        targets.set(memberId, keysOf(partitions));
      }
      return { ...group, assignmentEpoch: record.epoch, targets };
    }
    case "member-assigned":
      return withAssigned(group, record);
    case "group-emptied":
      return { ...group, emptySinceMs: record.atMs };
    case "offsets-committed":
      return withOffsets(group, record);
    case "offsets-deleted": {
      let { offsets } = group;
      const keys = keysOf(record.partitions);
      for (const key of keys) offsets = offsets.without(key);
      return { ...group, offsets, pending: withoutKeys(group.pending, keys) };
    }
    case "offsets-pending":
      return withPending(group, { ...writerFields(record), offsets: byKey(record.offsets) });
    case "pending-ended":
      return withPendingEnded(group, record.producerId, record.outcome === "committed");
    case "classic-generation":
    case "classic-assigned":
    case "classic-member-replaced":
      return replayClassic(group, record);
    default:
      return unreachable(record, "group record");
  }
}

/** Adds a member, or replaces the subscription of a known one, which keeps its partitions. */
function withJoined(group: Group, record: RecordOf<"member-joined">): Group {
  const { type: _, groupId: __, ...subscription } = record;
  const known = group.members.get(record.memberId);
  const fresh: Omit<Member, keyof typeof subscription> = {
    memberEpoch: 0,
    revision: 0,
    state: "stable",
    assigned: new Map(),
    revoking: new Map(),
  };
  const { memberEpoch, revision, state, assigned, revoking } = known ?? fresh;
  const member = { ...subscription, memberEpoch, revision, state, assigned, revoking };
  const members = group.members.with(record.memberId, member);
  const targets = group.targets.has(record.memberId)
    ? group.targets
    : new Map(group.targets).set(record.memberId, new Set<PartitionKey>());
  return { ...group, members, targets, emptySinceMs: undefined, classic: undefined };
}

function withAssigned(group: Group, record: RecordOf<"member-assigned">): Group {
  const known = present(group.members.get(record.memberId), `member ${record.memberId}`);
  const member: Member = {
    ...known,
    memberEpoch: record.memberEpoch,
    revision: record.revision,
    state: record.state,
    assigned: ownedFromList(record.assigned),
    revoking: ownedFromList(record.revoking),
  };
  return { ...group, members: group.members.with(record.memberId, member) };
}

function withOffsets(group: Group, record: RecordOf<"offsets-committed">): Group {
  const committed = byKey(record.offsets);
  const offsets = group.offsets.withAll(committed);
  if (group.pending.length === 0) return { ...group, offsets };
  return { ...group, offsets, pending: withoutKeys(group.pending, committed) };
}

function byKey(offsets: readonly OffsetFields[]): ReadonlyMap<PartitionKey, StoredOffset> {
  return new Map(
    offsets.map(({ topicId, partition, ...one }) => [toPartitionKey(topicId, partition), one]),
  );
}
