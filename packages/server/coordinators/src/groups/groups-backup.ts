import { type GroupId, shape, type Shaped, type TopicId } from "@stratalog/base";
import {
  type AssignorName,
  emptyGroups,
  type GroupRecord,
  groupRecordShape,
  groupsByName,
  groupsFormat,
  type GroupsState,
  type OffsetFields,
  offsetFields,
  replayGroups,
} from "@stratalog/groups";

/** What outlives a cluster of its groups: their places in the topics, and no members. */
export const groupsBackupShape = shape.exact({ records: shape.list(groupRecordShape) });
export type GroupsBackup = Shaped<typeof groupsBackupShape>;

/** The same for one group, with its ids as they are read from a store. */
interface BackedUpGroup {
  readonly groupId: string;
  readonly assignor: AssignorName;
  readonly begun: readonly { readonly topicId: string; readonly partitionCount: number }[];
  readonly offsets: readonly (Omit<OffsetFields, "topicId"> & { readonly topicId: string })[];
}

/** Members that come and go leave it as it is. Offsets of open transactions are left out. */
export function progressInState(state: GroupsState) {
  return groupsByName(state).map((group) => {
    const { groupId, assignor } = group;
    const begun = [...group.begun].map(([topicId, partitionCount]) => ({
      topicId,
      partitionCount,
    }));
    // A restored log cannot tell which tombstones it has lost, so its groups count as new there.
    const offsets = offsetFields(group).map((fields) => {
      const { compactedTo: _, ...kept } = fields;
      return kept;
    });
    return { groupId, assignor, begun, offsets };
  });
}

export function progressInBackup({ records }: GroupsBackup): readonly BackedUpGroup[] {
  return progressInState(records.reduce(replayGroups, emptyGroups()));
}

export function backupOfGroups(state: GroupsState): GroupsBackup {
  return backupOfProgress(progressInState(state));
}

export function backupOfProgress(groups: readonly BackedUpGroup[]): GroupsBackup {
  const records = groups.flatMap(({ groupId: name, assignor, begun, offsets }): GroupRecord[] => {
    const groupId = name as GroupId;
    return [
      { type: "group-created", groupId, assignor, atMs: 0 },
      { type: "topics-begun", groupId, topics: begun.map(withTopicId) },
      { type: "offsets-committed", groupId, offsets: offsets.map(withTopicId) },
    ];
  });
  return { records };
}

/** A coordinator's snapshot with a backup's groups. Their offsets' retention begins at `nowMs`. */
export function snapshotOfBackup({ records }: GroupsBackup, nowMs: number): Uint8Array {
  const dated = records.map((one) =>
    one.type === "group-created" ? { ...one, atMs: nowMs } : one,
  );
  return groupsFormat.encodeSnapshot(dated.reduce(replayGroups, emptyGroups()));
}

function withTopicId<T extends { readonly topicId: string }>(fields: T) {
  return { ...fields, topicId: fields.topicId as TopicId };
}
