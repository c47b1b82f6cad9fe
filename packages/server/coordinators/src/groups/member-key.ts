import type { Brand, GroupId, MemberId } from "@stratalog/base";

const SEPARATOR = "\n";

/** One member of one group as one text. */
export type MemberKey = Brand<string, "MemberKey">;

/** Joins the ids of a group and a member. No group name has the character between them. */
export function memberKey(groupId: GroupId, memberId: MemberId): MemberKey {
  return `${groupId}${SEPARATOR}${memberId}` as MemberKey;
}

/** The inverse of {@link memberKey}. */
export function parseMemberKey(key: MemberKey): {
  readonly groupId: GroupId;
  readonly memberId: MemberId;
} {
  const end = key.indexOf(SEPARATOR);
  // `memberKey` is the only source of keys.
  return { groupId: key.slice(0, end) as GroupId, memberId: key.slice(end + 1) as MemberId };
}
