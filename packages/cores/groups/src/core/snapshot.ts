import { stateFormat } from "@stratalog/base";
import { classicRecordsOf } from "./classic/classic-records.ts";
import {
  emptyGroups,
  type Group,
  type GroupsState,
  groupsByName,
  membersById,
  type PendingOffsets,
} from "./group.ts";
import { writerFields } from "./pending-offsets.ts";
import { ownedList } from "./owned-partitions.ts";
import { comparePartitions, parsePartitionKey, partitionsByTopic } from "./partition-key.ts";
import { type GroupRecord, groupRecordShape, type OffsetFields } from "./records.ts";
import { replayGroups } from "./replay.ts";

/** The stored forms of group records and of a coordinator's groups. */
export const groupsFormat = stateFormat({
  version: 1,
  recordShape: groupRecordShape,
  initialState: emptyGroups,
  replay: replayGroups,
  *recordsOf(state: GroupsState) {
    for (const group of groupsByName(state)) yield* recordsOfGroup(group);
  },
});

/** A group's part of a snapshot: the records whose replay rebuilds the group. */
function recordsOfGroup(group: Group): readonly GroupRecord[] {
  const { groupId, assignor, groupEpoch, assignmentEpoch, emptySinceMs } = group;
  const members = membersById(group);
  const records: GroupRecord[] = [
    { type: "group-created", groupId, assignor, atMs: emptySinceMs ?? 0 },
  ];
  for (const member of members) {
    const { memberEpoch, revision, state, assigned, revoking, ...subscription } = member;
    records.push({ type: "member-joined", groupId, ...subscription });
    records.push({
      type: "member-assigned",
      groupId,
      memberId: member.memberId,
      memberEpoch,
      revision,
      state,
      assigned: ownedList(assigned),
      revoking: ownedList(revoking),
    });
  }
  const topics = [...group.topics.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  if (group.begun.size > 0) {
    const begun = [...group.begun].toSorted(([a], [b]) => (a < b ? -1 : 1));
    records.push({
      type: "topics-begun",
      groupId,
      topics: begun.map(([topicId, partitionCount]) => ({ topicId, partitionCount })),
    });
  }
  records.push({ type: "group-changed", groupId, epoch: groupEpoch, topics });
  const targets = members.map(({ memberId }) => ({
    memberId,
    partitions: partitionsByTopic(group.targets.get(memberId) ?? []),
  }));
  records.push({ type: "target-assigned", groupId, epoch: assignmentEpoch, targets });
  const offsets = offsetFields(group);
  if (offsets.length > 0) records.push({ type: "offsets-committed", groupId, offsets });
  records.push(...classicRecordsOf(group));
  return [...records, ...pendingRecordsOf(group)];
}

/** The records of a group's pending offsets, oldest first. */
export function pendingRecordsOf({ groupId, pending }: Group) {
  return pending.map((one) => {
    const offsets = offsetFields(one);
    return { type: "offsets-pending", groupId, ...writerFields(one), offsets } as const;
  });
}

/** A group's committed offsets, or pending ones, sorted by topic and partition. */
export function offsetFields({ offsets }: Group | PendingOffsets): readonly OffsetFields[] {
  const fields: OffsetFields[] = [];
  offsets.forEach((committed, key) => {
    const { topicId, partition } = parsePartitionKey(key);
    fields.push({ topicId, partition, ...committed });
  });
  return fields.toSorted(comparePartitions);
}
