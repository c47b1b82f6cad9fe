import {
  type Clock,
  DeadlineHeap,
  type GroupId,
  type Logger,
  type MemberId,
} from "@stratalog/base";
import { type Group, type GroupsState, type Member, groupsByName } from "@stratalog/groups";
import type { GroupsReplica, LeaderContext } from "./groups-machine.ts";
import type { MemberCommands } from "./member-commands.ts";
import { type MemberKey, memberKey, parseMemberKey } from "./member-key.ts";

/** Delay before a failed removal is tried again. */
const RETRY_MS = 1_000;

/**
 * The deadlines of members, kept only in the leader's memory. A member is removed when it sends
 * nothing for its session timeout, keeps revoked partitions beyond its rebalance timeout, or does
 * not return within `reconnectMs` after its connection closed (as by Ctrl-C). A new leader gives
 * every member a full session.
 */
export class MemberWatch {
  readonly #replica: GroupsReplica;
  readonly #commands: MemberCommands;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #reconnectMs: number;
  readonly #sessions: DeadlineHeap<MemberKey>;
  readonly #rebalances: DeadlineHeap<MemberKey>;
  /** Deadlines of members whose connection was closed. */
  readonly #returns: DeadlineHeap<MemberKey>;
  /** Members that joined before this broker became the leader. */
  readonly #inherited = new Set<MemberKey>();
  #startMs = 0;
  /** Revision of the assignment that each rebalance deadline belongs to. */
  readonly #revokingRevisions = new Map<MemberKey, number>();

  constructor(
    options: LeaderContext & {
      readonly commands: MemberCommands;
      /** Time in which a member must return after its connection was closed. */
      readonly reconnectMs: number;
    },
  ) {
    const { clock, timers } = options;
    this.#replica = options.replica;
    this.#commands = options.commands;
    this.#clock = clock;
    this.#logger = options.logger;
    this.#reconnectMs = options.reconnectMs;
    const onSessionDue = (key: MemberKey): void => this.#expire(key, "session-timeout");
    const onRebalanceDue = (key: MemberKey): void => this.#expire(key, "rebalance-timeout");
    this.#sessions = new DeadlineHeap({ clock, timers, onDue: onSessionDue });
    this.#rebalances = new DeadlineHeap({ clock, timers, onDue: onRebalanceDue });
    this.#returns = new DeadlineHeap({ clock, timers, onDue: onSessionDue });
  }

  /** Starts a full session for every member. */
  start(state: GroupsState): void {
    this.#startMs = this.#clock.monotonicMs();
    for (const group of groupsByName(state)) {
      for (const memberId of group.members.keys()) {
        this.#inherited.add(memberKey(group.groupId, memberId));
      }
      this.follow(group.groupId, group);
    }
  }

  stop(): void {
    this.#sessions.clear();
    this.#rebalances.clear();
    this.#returns.clear();
    this.#inherited.clear();
    this.#revokingRevisions.clear();
  }

  /** Handles contact from a member. */
  touch(groupId: GroupId, memberId: MemberId): void {
    const member = this.#replica.state.groups.get(groupId)?.members.get(memberId);
    if (member === undefined) return;
    const key = memberKey(groupId, memberId);
    this.#sessions.set(key, member.sessionTimeoutMs);
    this.#returns.delete(key);
  }

  /** Handles a member's closed connection. */
  awaitReturn(groupId: GroupId, memberId: MemberId): void {
    const member = this.#replica.state.groups.get(groupId)?.members.get(memberId);
    // A member with a static name gets its full session, to keep its partitions over a restart.
    if (member === undefined || member.instanceId !== undefined) return;
    const key = memberKey(groupId, memberId);
    const isNewLeader = this.#clock.monotonicMs() - this.#startMs < member.sessionTimeoutMs;
    // So does a member of the previous leader, which may still be searching for this one.
    if (isNewLeader && this.#inherited.has(key)) return;
    this.#returns.set(key, this.#reconnectMs);
  }

  /** Milliseconds until a silent member is removed; 0 when unknown. */
  leftMs(groupId: GroupId, memberId: MemberId): number {
    const key = memberKey(groupId, memberId);
    const sessionMs = this.#sessions.leftMs(key) ?? 0;
    return Math.ceil(Math.min(sessionMs, this.#returns.leftMs(key) ?? sessionMs));
  }

  /** Updates the deadlines after a change of the group. */
  follow(groupId: GroupId, group: Group | undefined): void {
    for (const member of group?.members.values() ?? []) {
      const key = memberKey(groupId, member.memberId);
      if (!this.#sessions.has(key)) this.#sessions.set(key, member.sessionTimeoutMs);
      this.#followRebalance(key, member);
    }
  }

  /** Removes the deadlines of a member that is gone. */
  forget(groupId: GroupId, memberId: MemberId): void {
    const key = memberKey(groupId, memberId);
    this.#sessions.delete(key);
    this.#rebalances.delete(key);
    this.#returns.delete(key);
    this.#inherited.delete(key);
    this.#revokingRevisions.delete(key);
  }

  #followRebalance(key: MemberKey, member: Member): void {
    if (member.revoking.size === 0) {
      this.#rebalances.delete(key);
      this.#revokingRevisions.delete(key);
    } else if (this.#revokingRevisions.get(key) !== member.revision) {
      this.#revokingRevisions.set(key, member.revision);
      this.#rebalances.delete(key);
      this.#rebalances.set(key, member.rebalanceTimeoutMs);
    }
  }

  #expire(key: MemberKey, reason: "session-timeout" | "rebalance-timeout"): void {
    const { groupId, memberId } = parseMemberKey(key);
    const revision = this.#revokingRevisions.get(key) ?? 0;
    const command = { type: "expire-member", groupId, memberId, reason, revision } as const;
    this.#logger.info({ groupId, memberId, reason }, "a member timed out");
    this.#commands.submit(command).catch((error: unknown) => {
      this.#logger.debug({ groupId, memberId, error }, "a member could not be removed yet");
      if (!this.#replica.isLeader) return;
      const deadlines = reason === "session-timeout" ? this.#sessions : this.#rebalances;
      // Contact since the failure has set a new deadline.
      if (!deadlines.has(key)) deadlines.set(key, RETRY_MS);
    });
  }
}
