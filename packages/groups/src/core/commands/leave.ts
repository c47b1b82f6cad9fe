import { accept, type Done, type GroupId, type MemberId } from "@stratalog/base";
import { Draft } from "../draft.ts";
import type { GroupsState } from "../group.ts";
import { rebalance } from "../rebalance.ts";
import type { GroupContext, GroupResult } from "./command-result.ts";
import { findMember } from "./find-member.ts";

/** Removes a member. Its partitions are free at once. */
export interface Leave {
  readonly groupId: GroupId;
  readonly memberId: MemberId;
}

/**
 * Removes a member after a timeout: its session expired, it did not give up partitions in time, or
 * it processed one record for too long.
 */
export interface ExpireMember extends Leave {
  readonly reason: "session-timeout" | "rebalance-timeout" | "poll-timeout";
  /**
   * For "rebalance-timeout": the number of the assignment that asked the member to give up
   * partitions. A later assignment has its own timeout.
   */
  readonly revision: number;
}

/** Refuses with UNKNOWN_MEMBER when there is no such member. */
export function handleLeave(
  state: GroupsState,
  command: Leave,
  context: GroupContext,
): GroupResult<Done> {
  const found = findMember(state, command.groupId, command.memberId);
  if ("code" in found) return found;
  return removeMember(state, { ...command, reason: "left" }, context);
}

/**
 * Changes nothing when the member has left in the meantime. A rebalance timeout is also void when
 * the member has nothing left to give up, or has a later assignment.
 */
export function handleExpireMember(
  state: GroupsState,
  command: ExpireMember,
  context: GroupContext,
): GroupResult<Done> {
  const found = findMember(state, command.groupId, command.memberId);
  if ("code" in found) return accept([], {});
  const { member } = found;
  const isVoid = member.revoking.size === 0 || member.revision !== command.revision;
  if (command.reason === "rebalance-timeout" && isVoid) return accept([], {});
  return removeMember(state, command, context);
}

function removeMember(
  state: GroupsState,
  removal: Leave & { readonly reason: ExpireMember["reason"] | "left" },
  context: GroupContext,
): GroupResult<Done> {
  const { groupId, memberId, reason } = removal;
  const draft = new Draft(state);
  draft.add({ type: "member-left", groupId, memberId, reason });
  rebalance(draft, groupId, { ...context, reason: "members" });
  if (draft.group(groupId).members.size === 0) {
    draft.add({ type: "group-emptied", groupId, atMs: context.nowMs });
  }
  return accept(draft.records, {});
}
