import { shape, type Shaped } from "@stratalog/base";
import {
  emptyGroups,
  type GroupRecord,
  groupRecordShape,
  groupsByName,
  groupsFormat,
  type GroupsState,
  offsetFields,
  replayGroups,
} from "@stratalog/groups";

/** What outlives a cluster of its groups: their places in the topics, and no members. */
export const groupsBackupShape = shape.exact({ records: shape.list(groupRecordShape) });
export type GroupsBackup = Shaped<typeof groupsBackupShape>;

/** Members that come and go leave it as it is. Offsets of open transactions are left out. */
export function backupOfGroups(state: GroupsState): GroupsBackup {
  const records = groupsByName(state).flatMap((group): GroupRecord[] => {
    const { groupId, assignor, begun } = group;
    const topics = [...begun].map(([topicId, partitionCount]) => ({ topicId, partitionCount }));
    return [
      { type: "group-created", groupId, assignor, atMs: 0 },
      { type: "topics-begun", groupId, topics },
      { type: "offsets-committed", groupId, offsets: offsetFields(group) },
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
