import type { DescribeGroupResponse, GroupMember } from "@stratalog/protocol";

/** Why a member of a group has no partitions. */
export interface IdleReason {
  /** Whether the member waits for something; false for a standby member, which is a healthy state. */
  readonly isWait: boolean;
  readonly text: string;
}

/** Explains from a group's description why a member has no partitions. */
export function whyIdle(group: DescribeGroupResponse, memberId: string): IdleReason {
  const others = group.members.filter((member) => member.memberId !== memberId);
  const owners = others.filter(({ owned }) => owned.length > 0);
  // A member without an address has no connection, but keeps its partitions until it expires.
  const gone = owners.find(({ clientAddress }) => clientAddress === "");
  if (gone !== undefined) {
    const seconds = Math.ceil(gone.expiresInMs / 1_000);
    const until = seconds > 0 ? `in ${seconds} s` : "when its session times out";
    return {
      isWait: true,
      text: `${nameOf(gone)} exited without closing; its partitions will be reassigned ${until}`,
    };
  }
  // `target` lists the partitions that a member should own once the rebalance is over.
  const busy = owners.find((member) => countOf(member.owned) > countOf(member.target));
  if (busy !== undefined) {
    const text = `${nameOf(busy)} must hand over partitions, but is still busy with a record`;
    return { isWait: true, text };
  }
  if (group.members.some((one) => one.memberId === memberId && countOf(one.target) > 0)) {
    return { isWait: true, text: "its assignment is on the way" };
  }
  if (owners.length === 0) {
    return { isWait: true, text: "the coordinator has not assigned any yet" };
  }
  return { isWait: false, text: "other members own all of them, and this one is on standby" };
}

function nameOf({ memberId, clientId, clientAddress }: GroupMember): string {
  const place = clientAddress === "" ? "" : ` at ${clientAddress}`;
  return `member ${memberId} (${clientId}${place})`;
}

function countOf(owned: GroupMember["owned"]): number {
  return owned.reduce((sum, { partitions }) => sum + partitions.length, 0);
}
