import { accept, type Done, type GroupId, refuse } from "@stratalog/base";
import { type GroupsState, memberCount } from "../group.ts";
import type { GroupContext, GroupResult } from "./command-result.ts";
import { type ExpectedOffset, refuseUnexpected } from "./expected-offsets.ts";

/** Deletes a group without members, and its offsets. */
export interface DeleteGroup {
  readonly groupId: GroupId;
  readonly expected?: readonly ExpectedOffset[];
}

/** Refuses with GROUP_NOT_FOUND, or with GROUP_NOT_EMPTY while it has members or pending offsets. */
export function handleDeleteGroup(
  state: GroupsState,
  command: DeleteGroup,
  { topics }: GroupContext,
): GroupResult<Done> {
  const { groupId, expected = [] } = command;
  const group = state.groups.get(groupId);
  if (group === undefined) {
    // No valid name is longer than 249 characters.
    return refuse("GROUP_NOT_FOUND", `there is no group ${JSON.stringify(groupId.slice(0, 249))}`);
  }
  const count = memberCount(group);
  if (count > 0) {
    const message = `group ${groupId} has ${count} members; stop them first`;
    return refuse("GROUP_NOT_EMPTY", message);
  }
  if (group.pending.length > 0) {
    const message = `group ${groupId} has offsets in an open transaction; wait until that has ended`;
    return refuse("GROUP_NOT_EMPTY", message);
  }
  return (
    refuseUnexpected(group, expected, topics) ?? accept([{ type: "group-deleted", groupId }], {})
  );
}
