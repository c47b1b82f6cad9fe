import { accept, type Done, refuse } from "@stratalog/base";
import type { ClassicRecord } from "../classic/classic-records.ts";
import type { GroupsState } from "../group.ts";
import { GROUPS_MAX } from "../limits.ts";
import type { GroupRecord } from "../records.ts";
import type { GroupContext, GroupResult } from "./command-result.ts";

/**
 * Stores a change of a classic group: one that uses Kafka's classic protocol, in which a member
 * assigns the partitions. `ClassicGroup` runs that protocol and makes the record.
 */
export interface StoreClassic {
  readonly record: ClassicRecord;
}

/** Refuses with GROUP_NOT_EMPTY while the coordinator assigns the group's partitions. */
export function handleStoreClassic(
  state: GroupsState,
  { record }: StoreClassic,
  context: GroupContext,
): GroupResult<Done> {
  const { groupId } = record;
  const group = state.groups.get(groupId);
  // `group.members` has no classic members, and the two kinds cannot share a group.
  if (group !== undefined && group.members.size > 0) {
    const message = `group ${groupId} has members to which the coordinator assigns partitions`;
    return refuse("GROUP_NOT_EMPTY", message);
  }
  const records: GroupRecord[] = [];
  const { nowMs: atMs } = context;
  if (group === undefined) {
    if (state.groups.size >= GROUPS_MAX) {
      return refuse("THROTTLED", `this coordinator has ${GROUPS_MAX} groups already`);
    }
    records.push({ type: "group-created", groupId, assignor: "uniform", atMs });
  }
  records.push(record);
  if (record.type === "classic-generation" && record.members.length === 0) {
    records.push({ type: "group-emptied", groupId, atMs });
  }
  return accept(records, {});
}
