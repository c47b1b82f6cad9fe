import { type GroupId, type MemberId, type Refusal, refuse } from "@stratalog/base";
import type { Group, GroupsState, Member } from "../group.ts";
import { GROUP_ID_LENGTH_MAX } from "../limits.ts";

/** A member and its group. */
export interface FoundMember {
  readonly group: Group;
  readonly member: Member;
}

/** Finds a member; refuses with UNKNOWN_MEMBER. */
export function findMember(
  state: GroupsState,
  groupId: GroupId,
  memberId: MemberId,
): FoundMember | Refusal {
  const group = state.groups.get(groupId);
  const member = group?.members.get(memberId);
  if (group !== undefined && member !== undefined) return { group, member };
  return refuse("UNKNOWN_MEMBER", `group ${groupId} has no member ${memberId}; join again`);
}

/**
 * Refuses an epoch above the member's stored one. Either the epoch was lost with a former
 * coordinator, or the client is wrong.
 */
export function refuseEpoch(member: Member, memberEpoch: number): Refusal | undefined {
  if (memberEpoch <= member.memberEpoch) return undefined;
  return refuseFenced(member, `epoch ${memberEpoch} is newer than ${member.memberEpoch}`);
}

/** Refuses with FENCED_MEMBER_EPOCH: the member must give up all partitions and join again. */
export function refuseFenced(member: Member, why: string): Refusal {
  return refuse("FENCED_MEMBER_EPOCH", `member ${member.memberId} is fenced: ${why}; join again`, {
    memberEpoch: member.memberEpoch,
  });
}

/** Whether a text can be the name of a group: Kafka's clients use any character. */
export function isGroupId(text: string): boolean {
  return text.length <= GROUP_ID_LENGTH_MAX && /^\P{C}+$/u.test(text);
}

/** Refuses an invalid group name. */
export function refuseGroupId(groupId: string): Refusal | undefined {
  if (isGroupId(groupId)) return undefined;
  return refuse(
    "INVALID_GROUP_ID",
    `a group name has 1 to ${GROUP_ID_LENGTH_MAX} characters and no control characters; ` +
      `${JSON.stringify(groupId.slice(0, 60))} is not one`,
  );
}
