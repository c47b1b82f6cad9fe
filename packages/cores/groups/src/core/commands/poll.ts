import type { GroupId, MemberId, Refusal } from "@stratalog/base";
import type { Draft } from "../draft.ts";
import type { Group, Member } from "../group.ts";
import { ownedPartitionsOf } from "../owned-partitions.ts";
import type { PartitionKey } from "../partition-key.ts";
import { findMember, refuseEpoch, refuseFenced } from "./find-member.ts";
import { beginJoin, type Join } from "./join.ts";
import type { CommandStep } from "./command-step.ts";
import { release } from "./report.ts";

/**
 * The heartbeat of a member that learns its partitions only from the answers, as in Kafka's
 * ConsumerGroupHeartbeat. It leaves out what has not changed, unless an answer failed to arrive.
 */
export interface Poll {
  readonly groupId: GroupId;
  readonly memberId: MemberId;
  /** 0: the member joins and owns nothing. */
  readonly memberEpoch: number;
  readonly subscription?: Omit<Join, keyof Poll | "revision"> | undefined;
  readonly owned?: ReadonlySet<PartitionKey> | undefined;
  /** The member repeats all that it knows, so it may have missed the previous answer. */
  readonly isFull: boolean;
}

/** The answer to a heartbeat. */
export interface Polled {
  readonly memberEpoch: number;
  readonly revision: number;
  readonly assigned: ReadonlySet<PartitionKey>;
  /** False: the member has `assigned` already, and the answer may leave it out. */
  readonly mustSend: boolean;
}

/**
 * Moves a member towards its target. Nothing else changes the partitions of a member that polls, so
 * its stored assignment is the one that it was sent last, and the next coordinator knows that too.
 * A member would not report on partitions that came and went between two heartbeats, and the group
 * would wait for that report until the rebalance timeout.
 */
export function beginPoll(draft: Draft, poll: Poll, nowMs: number): CommandStep<Polled> | Refusal {
  const { state } = draft;
  const { groupId, memberId, memberEpoch, subscription, owned } = poll;
  const before = state.groups.get(groupId)?.members.get(memberId);
  if (memberEpoch !== 0 || subscription === undefined) {
    const found = findMember(state, groupId, memberId);
    const wrong = "code" in found ? found : refusePoll(found.member, poll);
    if (wrong !== undefined) return wrong;
  }

  const releaseUnowned = (): boolean => {
    const member = draft.group(groupId).members.get(memberId);
    return owned !== undefined && member !== undefined && release(draft, groupId, member, owned);
  };
  let needs: CommandStep<Polled>["needs"] = "reconcile";
  if (subscription !== undefined) {
    const held = before === undefined ? new Map() : ownedPartitionsOf(before);
    // Without `owned` the member keeps all that it holds.
    const kept = new Set([...held.keys()].filter((key) => owned?.has(key) ?? true));
    const place = { groupId, memberId, memberEpoch, revision: before?.revision ?? 0, owned: kept };
    const joined = beginJoin(draft, { ...subscription, ...place }, nowMs);
    if ("code" in joined) return joined;
    needs = joined.needs;
  } else releaseUnowned();

  // Partitions from an answer that was lost are not in `owned`. If this step takes them away, the
  // member sees no change and sends no further report, so they are free now.
  const mayHaveMissed = poll.isFull || memberEpoch !== before?.memberEpoch;
  return {
    needs,
    releaseMore: () => mayHaveMissed && releaseUnowned(),
    outcome() {
      // A later join of the batch may have replaced the member.
      const found = findMember(draft.state, groupId, memberId);
      if ("code" in found) return found;
      const { memberEpoch: epoch, revision } = found.member;
      const assigned = new Set(found.member.assigned.keys());
      const mustSend = mayHaveMissed || revision !== before?.revision;
      return { ok: true, response: { memberEpoch: epoch, revision, assigned, mustSend } };
    },
  };
}

/** Whether a heartbeat changes nothing and needs no assignment in its answer, as most do. */
export function isIdlePoll(group: Group, member: Member, poll: Poll): boolean {
  if (poll.subscription !== undefined || poll.owned !== undefined) return false;
  const { memberEpoch, state } = member;
  return (
    state === "stable" && memberEpoch === poll.memberEpoch && memberEpoch === group.assignmentEpoch
  );
}

/**
 * An earlier epoch is that of a member whose answer was lost, unless it claims more than it has.
 */
function refusePoll(member: Member, { memberEpoch, owned = new Set() }: Poll) {
  if (memberEpoch >= member.memberEpoch) return refuseEpoch(member, memberEpoch);
  const held = ownedPartitionsOf(member);
  if (owned.isSubsetOf(held)) return undefined;
  return refuseFenced(member, "it claims partitions that it has lost");
}
