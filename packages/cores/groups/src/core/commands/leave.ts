import type { Done, GroupId, MemberId, Refusal } from "@stratalog/base";
import type { Draft } from "../draft.ts";
import { findMember } from "./find-member.ts";
import { type CommandStep, plainStep } from "./command-step.ts";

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
export function beginLeave(
  draft: Draft,
  { groupId, memberId }: Leave,
): CommandStep<Done> | Refusal {
  const found = findMember(draft.state, groupId, memberId);
  if ("code" in found) return found;
  draft.add({ type: "member-left", groupId, memberId, reason: "left" });
  return plainStep("rebalance");
}

/**
 * Changes nothing when the member has left in the meantime. A rebalance timeout is also void when
 * the member has nothing left to give up, or has a later assignment.
 */
export function beginExpiry(draft: Draft, command: ExpireMember): CommandStep<Done> {
  const { groupId, memberId, reason } = command;
  const found = findMember(draft.state, groupId, memberId);
  if ("code" in found) return plainStep("nothing");
  const { member } = found;
  const isVoid = member.revoking.size === 0 || member.revision !== command.revision;
  if (reason === "rebalance-timeout" && isVoid) return plainStep("nothing");
  draft.add({ type: "member-left", groupId, memberId, reason });
  return plainStep("rebalance");
}
