import type { Done, GroupId, MemberId, Refusal } from "@stratalog/base";
import type { Draft } from "../draft.ts";
import type { Member } from "../group.ts";
import { ownedPartitionsOf } from "../owned-partitions.ts";
import type { PartitionKey } from "../partition-key.ts";
import { memberAssigned } from "../rebalance.ts";
import type { GroupContext } from "./command-result.ts";
import { findMember, refuseEpoch, refuseFenced } from "./find-member.ts";
import { type CommandStep, plainStep } from "./command-step.ts";

/** A member reports the partitions that it owns after an assignment. */
export interface Report {
  readonly groupId: GroupId;
  readonly memberId: MemberId;
  /** The version of the group (its epoch) that the member has caught up with. */
  readonly memberEpoch: number;
  /** Number of the last assignment that the member has carried out; an epoch can have several. */
  readonly revision: number;
  readonly owned: ReadonlySet<PartitionKey>;
}

/**
 * Frees the partitions that the member gave up, so that other members can get them.
 *
 * Only a report on the member's latest assignment frees partitions. An older report may have been
 * sent before the member received that assignment: a partition that the report lacks may be one
 * that the member is about to start.
 */
export function beginReport(
  draft: Draft,
  command: Report,
  { isClosing }: GroupContext,
): CommandStep<Done> | Refusal {
  const { groupId, memberId } = command;
  const found = findMember(draft.state, groupId, memberId);
  if ("code" in found) return found;
  const wrong = refuseReport(found.member, command);
  if (wrong !== undefined) return wrong;
  const hasFreed = acknowledge(draft, found.member, command);
  const hasTarget = found.group.targets.get(memberId)?.size !== 0;
  if (hasTarget && isClosing?.(groupId, memberId) === true) return plainStep("rebalance");
  return plainStep(hasFreed ? "reconcile" : "nothing");
}

/** Refuses a report with an epoch, an assignment or partitions that the member was never given. */
export function refuseReport(
  member: Member,
  report: Pick<Report, "memberEpoch" | "revision" | "owned">,
): Refusal | undefined {
  const refusal = refuseEpoch(member, report.memberEpoch);
  if (refusal !== undefined) return refusal;
  if (report.revision > member.revision) {
    return refuseFenced(member, `assignment ${report.revision} was never made`);
  }
  // An older report may list partitions that have moved since. `acknowledge` ignores it.
  if (report.revision < member.revision) return undefined;
  const held = ownedPartitionsOf(member);
  const unassigned = report.owned.difference(held);
  if (unassigned.size === 0) return undefined;
  return refuseFenced(member, `it claims ${unassigned.size} partitions that it was not given`);
}

/**
 * Applies a valid report, unless it is on an older assignment. Returns whether it freed anything.
 */
export function acknowledge(
  draft: Draft,
  member: Member,
  { groupId, revision, owned }: Pick<Report, "groupId" | "revision" | "owned">,
): boolean {
  return revision >= member.revision && release(draft, groupId, member, owned);
}

/**
 * Frees the partitions that the member must give up and that `owned` lacks. Returns whether there
 * were any: then `reconcile` must follow, which hands them on and computes the member's next state.
 */
export function release(
  draft: Draft,
  groupId: GroupId,
  member: Member,
  owned: ReadonlySet<PartitionKey>,
): boolean {
  const revoking = new Map([...member.revoking].filter(([key]) => owned.has(key)));
  if (revoking.size === member.revoking.size) return false;
  const state = revoking.size > 0 ? "revoking" : "stable";
  draft.add(memberAssigned(groupId, { ...member, state, revoking }));
  return true;
}
