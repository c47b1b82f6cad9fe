import type { MemberId } from "@stratalog/base";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { GroupCoordinator } from "../ports/group-coordinator.ts";
import type { MemberPoll, KafkaGroups } from "../ports/kafka-groups.ts";
import { reachOfExpression } from "./expression-reach.ts";

/** Members that time out are not reported here, so the longest silent ones are forgotten. */
const MEMBERS_MAX = 50_000;

/** A member as of its latest successful request. */
export interface PolledMember {
  readonly groupId: string;
  readonly memberId: string;
  readonly principal: Principal;
  /** It uses JoinGroup and SyncGroup, whose subscriptions the broker does not check. */
  readonly isClassic: boolean;
}

/**
 * Takes members without a stream out of their groups when their users lose a right or the login.
 * Their partitions would otherwise stay unread until the session timeout.
 */
export class KafkaMembers {
  readonly #access: Access;
  readonly #coordinator: GroupCoordinator;
  /** In the order of their latest requests. */
  readonly #members = new Map<string, PolledMember>();

  constructor(access: Access, coordinator: GroupCoordinator) {
    this.#access = access;
    this.#coordinator = coordinator;
    access.onChange(() => {
      for (const [key, member] of this.#members) {
        // It fails when the group has moved to another broker, where the session timeout applies.
        this.#expelIfForbidden(key, member).catch(() => this.#members.delete(key));
      }
    });
  }

  note(member: PolledMember): void {
    const key = `${member.groupId}\n${member.memberId}`;
    this.#members.delete(key);
    this.#members.set(key, member);
    if (this.#members.size <= MEMBERS_MAX) return;
    const [oldest = ""] = this.#members.keys();
    this.#members.delete(oldest);
  }

  async #expelIfForbidden(key: string, member: PolledMember): Promise<void> {
    const { groupId, memberId, principal, isClassic } = member;
    const { kafkaGroups } = this.#coordinator;
    const topics = isClassic ? [] : subscribedBy(member, kafkaGroups);
    const mayStay =
      !this.#access.isLockedOut(principal) &&
      this.#access.allows(principal, "joinGroup", groupId) &&
      topics.every((topic) => this.#access.allows(principal, "fetch", topic));
    if (mayStay) return;
    this.#members.delete(key);
    if (isClassic) await kafkaGroups.leave(groupId, [{ memberId: memberId as MemberId }]);
    else
      await kafkaGroups.poll({ groupId, memberId, clientId: "", clientAddress: "", step: "leave" });
  }
}

/** A member's topics as names and `prefix*`. A heartbeat leaves out what has not changed. */
export function subscribedBy(
  poll: Pick<MemberPoll, "groupId" | "memberId" | "topics" | "topicPattern">,
  kafkaGroups: KafkaGroups,
): readonly string[] {
  const stored = kafkaGroups.subscriptionOf(poll.groupId, poll.memberId);
  const expression = poll.topicPattern ?? stored?.pattern ?? "";
  return [
    ...(poll.topics ?? stored?.topics ?? []),
    ...(stored?.prefixes ?? []).map((prefix) => `${prefix}*`),
    ...(expression === "" ? [] : reachOfExpression(expression)),
  ];
}
