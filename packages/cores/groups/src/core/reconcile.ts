import type { Group, Member, MemberState, OwnedPartitions } from "./group.ts";
import type { PartitionKey } from "./partition-key.ts";

/**
 * One member's next step towards its target. A partition never moves directly: it goes from
 * `assigned` to `revoking` and stays there until its owner reports that it gave it up. Only then
 * can another member get it.
 *
 *   an assigned partition is not in the target  -> revoking, in the old epoch
 *   partitions are still being given up         -> unchanged
 *   otherwise                                   -> the target's epoch, with its free partitions:
 *                                                  stable when these are all, else waiting
 */
export function reconcileMember(
  member: Member,
  target: { readonly epoch: number; readonly partitions: ReadonlySet<PartitionKey> },
  isFree: (key: PartitionKey) => boolean,
): Member {
  const kept = new Map([...member.assigned].filter(([key]) => target.partitions.has(key)));
  const dropped = [...member.assigned].filter(([key]) => !target.partitions.has(key));
  if (dropped.length > 0) {
    const revoking = new Map([...member.revoking, ...dropped]);
    return changed(member, { state: "revoking", assigned: kept, revoking });
  }
  if (member.revoking.size > 0) return member;

  const missing = [...target.partitions.difference(kept)];
  const gained = missing.filter(isFree);
  const state: MemberState = gained.length < missing.length ? "waiting" : "stable";
  const isSame =
    gained.length === 0 && state === member.state && target.epoch === member.memberEpoch;
  if (isSame) return member;
  const assigned = new Map(kept);
  for (const key of gained) assigned.set(key, target.epoch);
  return {
    ...changed(member, { state, assigned, revoking: member.revoking }),
    memberEpoch: target.epoch,
  };
}

/** Whether a member owns exactly its target, in whichever epoch it got there. */
export function ownsTarget(group: Group, { memberId, state, assigned }: Member): boolean {
  const target = group.targets.get(memberId);
  if (state !== "stable" || target?.size !== assigned.size) return false;
  for (const key of target) if (!assigned.has(key)) return false;
  return true;
}

/** The member with a new assignment. `revision` numbers a member's assignments. */
function changed(
  member: Member,
  change: {
    readonly state: MemberState;
    readonly assigned: OwnedPartitions;
    readonly revoking: OwnedPartitions;
  },
): Member {
  return { ...member, ...change, revision: member.revision + 1 };
}
