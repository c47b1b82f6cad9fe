import { type GroupId, type MemberId, type Refusal, refuse } from "@stratalog/base";
import type { Draft } from "../draft.ts";
import type { AssignorName, Group, GroupsState, Member, Subscription } from "../group.ts";
import { GROUPS_MAX, MEMBERS_PER_GROUP_MAX } from "../limits.ts";
import { ownedPartitionsOf } from "../owned-partitions.ts";
import type { PartitionKey } from "../partition-key.ts";
import { memberAssigned } from "../rebalance.ts";
import { refuseEpoch, refuseFenced, refuseGroupId } from "./find-member.ts";
import type { CommandStep } from "./command-step.ts";
import { acknowledge, refuseReport } from "./report.ts";
import { refuseSubscription } from "./subscription.ts";

/** Joins a group as a new member (memberEpoch 0), or returns to it after a broken stream. */
export interface Join extends Subscription {
  readonly groupId: GroupId;
  /** 0: the member is new. Otherwise the epoch that it had before it reconnected. */
  readonly memberEpoch: number;
  /** Revision of the last assignment that the member has carried out; 0 when unknown. */
  readonly revision: number;
  /** The assignor of a group that this join creates. Later only `preference` counts. */
  readonly assignor: AssignorName;
  readonly owned: ReadonlySet<PartitionKey>;
  /** Whether the group reads this member's topics from their first record if they are new to it. */
  readonly newTopicsFromFirst?: boolean;
}

/** The member has joined. Its partitions follow with the assignment. */
export interface Joined {
  readonly memberId: MemberId;
  readonly memberEpoch: number;
  readonly sessionTimeoutMs: number;
}

/**
 * Adds a member to its group, or takes it back. With epoch 0 the member owns nothing, and its
 * former partitions are free at once. With another epoch it claims to still own `owned`. The claim
 * is accepted when all those partitions were assigned to it, and it keeps them.
 */
export function beginJoin(
  draft: Draft,
  command: Join,
  nowMs: number,
): CommandStep<Joined> | Refusal {
  const { state } = draft;
  const group = state.groups.get(command.groupId);
  const known = group?.members.get(command.memberId);
  const wrong =
    refuseGroupId(command.groupId) ??
    refuseSubscription(command) ??
    refuseClassicGroup(command.groupId, group?.classic?.members.size ?? 0) ??
    (known === undefined ? refuseNewMember(state, group, command) : refuseReturn(known, command));
  if (wrong !== undefined) return wrong;

  const { groupId, memberId, assignor } = command;
  if (group === undefined) {
    draft.add({ type: "group-created", groupId, assignor, atMs: nowMs });
  }
  const replaced = replacedMember(draft.group(groupId), command);
  if (replaced !== undefined) {
    draft.add({ type: "member-left", groupId, memberId: replaced, reason: "replaced" });
  }
  if (known !== undefined && command.memberEpoch === 0) {
    const released = { state: "stable", assigned: new Map(), revoking: new Map() } as const;
    draft.add(memberAssigned(groupId, { ...known, ...released }));
  } else if (known !== undefined) acknowledge(draft, known, command);

  const isChanged = known === undefined || !isSameSubscription(known, command);
  if (isChanged) draft.add({ type: "member-joined", groupId, ...subscriptionOf(command) });
  const isNew = known === undefined || command.memberEpoch === 0;
  const { sessionTimeoutMs } = command;
  return {
    needs: isChanged || isNew || replaced !== undefined ? "rebalance" : "reconcile",
    outcome() {
      const memberEpoch = draft.group(groupId).members.get(memberId)?.memberEpoch ?? 0;
      return { ok: true, response: { memberId, memberEpoch, sessionTimeoutMs } };
    },
  };
}

/**
 * Refuses a join while the group has "classic" members, which assign the partitions themselves. The
 * two kinds cannot mix.
 */
export function refuseClassicGroup(
  groupId: GroupId,
  classicMemberCount: number,
): Refusal | undefined {
  if (classicMemberCount === 0) return undefined;
  const message =
    `the ${classicMemberCount} members of group ${groupId} are Kafka clients that assign its ` +
    `partitions themselves (group.protocol=classic); stop them first, or join another group`;
  return refuse("GROUP_NOT_EMPTY", message);
}

function refuseNewMember(
  state: GroupsState,
  group: Group | undefined,
  command: Join,
): Refusal | undefined {
  const { groupId, memberId } = command;
  const isReplacing = group !== undefined && replacedMember(group, command) !== undefined;
  if (command.memberEpoch !== 0) {
    // Another consumer has taken over this instance id, so this one is fenced. It would otherwise
    // join again, and the two would replace each other for ever.
    if (isReplacing) {
      const message = `another consumer is in group ${groupId} as ${command.instanceId}`;
      return refuse("FENCED_INSTANCE_ID", message);
    }
    return refuse(
      "UNKNOWN_MEMBER",
      `group ${groupId} has no member ${memberId}; join with epoch 0`,
    );
  }
  if (group === undefined && state.groups.size >= GROUPS_MAX) {
    return refuse("THROTTLED", `this coordinator has ${GROUPS_MAX} groups already`);
  }
  if (group !== undefined && group.members.size >= MEMBERS_PER_GROUP_MAX && !isReplacing) {
    return refuse("THROTTLED", `group ${groupId} has ${MEMBERS_PER_GROUP_MAX} members already`);
  }
  return undefined;
}

/** Refuses a known member whose epoch or claimed partitions contradict the group's state. */
function refuseReturn(member: Member, command: Join): Refusal | undefined {
  if (command.memberEpoch === 0) return undefined;
  const wrong = refuseEpoch(member, command.memberEpoch);
  if (wrong !== undefined) return wrong;
  if (command.revision > 0) return refuseReport(member, command);
  if (command.owned.isSubsetOf(ownedPartitionsOf(member))) return undefined;
  return refuseFenced(member, "it claims partitions that it was not given");
}

/** The member to replace: the one with the same instance id. */
function replacedMember(group: Group, command: Join): MemberId | undefined {
  if (command.instanceId === undefined) return undefined;
  for (const { memberId, instanceId } of group.members.values()) {
    if (instanceId === command.instanceId && memberId !== command.memberId) return memberId;
  }
  return undefined;
}

function subscriptionOf(command: Join): Subscription {
  const { memberId, instanceId, clientId, rack, sessionTimeoutMs, rebalanceTimeoutMs } = command;
  const prefixes = [...new Set(command.prefixes)].toSorted();
  return {
    memberId,
    ...(instanceId === undefined ? {} : { instanceId }),
    clientId,
    ...(rack === undefined ? {} : { rack }),
    topics: [...new Set(command.topics)].toSorted(),
    ...(prefixes.length === 0 ? {} : { prefixes }),
    ...(command.pattern === undefined ? {} : { pattern: command.pattern }),
    ...(command.preference === undefined ? {} : { preference: command.preference }),
    sessionTimeoutMs,
    rebalanceTimeoutMs,
  };
}

function isSameSubscription(member: Member, command: Join): boolean {
  const next = subscriptionOf(command);
  return (
    next.instanceId === member.instanceId &&
    next.clientId === member.clientId &&
    next.rack === member.rack &&
    next.pattern === member.pattern &&
    next.preference === member.preference &&
    next.sessionTimeoutMs === member.sessionTimeoutMs &&
    next.rebalanceTimeoutMs === member.rebalanceTimeoutMs &&
    isSameList(next.topics, member.topics) &&
    isSameList(next.prefixes ?? [], member.prefixes ?? [])
  );
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, index) => text === b[index]);
}
