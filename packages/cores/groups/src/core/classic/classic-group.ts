import type { GroupId, MemberId } from "@stratalog/base";
import { Barrier, type ClassicPhase } from "./barrier.ts";
import type { ClassicGeneration, ClassicMember } from "./classic-generation.ts";
import {
  type ClassicEffect,
  type ClassicRefusal,
  type JoinClassic,
  type MemberIdentity,
  type PlainAnswer,
  refuseClassic,
  type SyncClassic,
  type Ticket,
} from "./classic-requests.ts";
import { CLASSIC_TEXT_LENGTH_MAX, NAME_LENGTH_MAX, PROTOCOLS_PER_MEMBER_MAX } from "../limits.ts";
import { isSameOffer, type LiveMember } from "./roster.ts";

/** The session timeouts that a member may ask for, in milliseconds, both ends included. */
export interface SessionRange {
  readonly min: number;
  readonly max: number;
}

const DONE: PlainAnswer = { ok: true };

/** The sender of a commit, heartbeat or SyncGroup, and the generation that it believes current. */
export interface ClassicCommitter extends MemberIdentity {
  readonly generation: number;
}

/**
 * A group whose members assign the partitions among themselves, as most of Kafka's clients do. The
 * coordinator only makes them wait for each other at a rebalance (`Barrier`), and passes their
 * subscriptions and assignments on unread. Each rebalance begins a new "generation" of members. A
 * request that waits is "parked" under its ticket, a number that the caller gives it.
 *
 * Every method handles one event and queues its effects: answers, records and timers. The caller
 * must get them from `takeEffects` and carry them out before the next event.
 */
export class ClassicGroup {
  readonly #barrier: Barrier;
  readonly #sessionMs: SessionRange;

  constructor(
    groupId: GroupId,
    options: {
      /** How long a group without members waits for more after the first one. */
      readonly initialDelayMs: number;
      readonly sessionMs: SessionRange;
      /** The generation of an earlier coordinator. */
      readonly stored?: ClassicGeneration | undefined;
    },
  ) {
    this.#barrier = new Barrier(groupId, options);
    this.#sessionMs = options.sessionMs;
    if (options.stored !== undefined) this.#barrier.restore(options.stored);
  }

  get phase(): ClassicPhase {
    return this.#barrier.phase;
  }

  get protocolType(): string {
    return this.#barrier.roster.protocolType;
  }

  get generation(): number {
    return this.#barrier.generation;
  }

  get memberCount(): number {
    return this.#barrier.roster.members.size;
  }

  /** No member is here or about to join, so the stored generation describes the whole group. */
  get isIdle(): boolean {
    return this.memberCount === 0 && this.#barrier.roster.expected.size === 0;
  }

  /** The members as they are now, also those that wait for the next generation. */
  get members(): readonly ClassicMember[] {
    return [...this.#barrier.roster.members.values()].map(({ profile }) => profile);
  }

  takeEffects(): readonly ClassicEffect[] {
    return this.#barrier.takeEffects();
  }

  /** JoinGroup. The answer comes when the next generation begins. */
  join(request: JoinClassic, ticket: Ticket): void {
    const refusal = this.#join(request, ticket);
    if (refusal !== undefined) this.#barrier.add({ type: "joined", ticket, answer: refusal });
  }

  /** SyncGroup. Members wait until the leader has sent the assignment. */
  sync(request: SyncClassic, ticket: Ticket): void {
    const refusal = this.#sync(request, ticket);
    if (refusal !== undefined) this.#barrier.add({ type: "synced", ticket, answer: refusal });
  }

  /** Heartbeat. Its refusal makes the member join the next generation. */
  heartbeat(committer: ClassicCommitter): PlainAnswer {
    const member = this.#findInGeneration(committer);
    if ("code" in member) return member;
    this.#barrier.startSession(member.profile);
    return this.phase === "preparing" ? refuseClassic("REBALANCE_IN_PROGRESS") : DONE;
  }

  /**
   * Whether a member may commit offsets. It may while members are asked to join again, because
   * consumers commit when they give partitions up.
   */
  commit(committer: ClassicCommitter): PlainAnswer {
    const member = this.#findInGeneration(committer);
    if ("code" in member) return member;
    if (this.phase === "completing") return refuseClassic("REBALANCE_IN_PROGRESS");
    this.#barrier.startSession(member.profile);
    return DONE;
  }

  /**
   * Whether a member may put offsets into a transaction. Unlike `commit` it may while it waits for
   * its assignment: producers have no answer to REBALANCE_IN_PROGRESS.
   */
  commitInTransaction(committer: ClassicCommitter): PlainAnswer {
    const member = this.#findInGeneration(committer);
    return "code" in member ? member : DONE;
  }

  /** LeaveGroup, with one answer per identity. An empty member id selects by `instanceId`. */
  leave(identities: readonly MemberIdentity[]): readonly PlainAnswer[] {
    const { roster } = this.#barrier;
    const countBefore = this.memberCount;
    const answers = identities.map((identity): PlainAnswer => {
      const { memberId, instanceId } = identity;
      if (roster.expected.delete(memberId)) {
        this.#barrier.endSession(memberId);
        return DONE;
      }
      const member = memberId === "" ? roster.holderOf(instanceId) : roster.find(identity);
      if (member === undefined) return refuseClassic("UNKNOWN_MEMBER");
      if ("code" in member) return member;
      this.#barrier.remove(member, "UNKNOWN_MEMBER");
      return DONE;
    });
    if (this.memberCount < countBefore) this.#barrier.afterRemoval();
    else this.#barrier.maybeComplete();
    return answers;
  }

  /** A member was silent for its session timeout. */
  expire(memberId: MemberId): void {
    const { roster } = this.#barrier;
    const member = roster.members.get(memberId);
    if (member === undefined) {
      roster.expected.delete(memberId);
      this.#barrier.maybeComplete();
      return;
    }
    this.#barrier.remove(member, "UNKNOWN_MEMBER");
    this.#barrier.afterRemoval();
  }

  /** The end of the wait that the last effect of type "wait" set. */
  waitIsOver(): void {
    this.#barrier.waitIsOver();
  }

  /**
   * The connection of a parked request was closed. A member that has not been in a generation is
   * forgotten, but may return with its id. Any other member stays until its session times out.
   */
  disconnect(ticket: Ticket): void {
    const { roster } = this.#barrier;
    for (const member of roster.members.values()) {
      const { profile } = member;
      if (member.sync === ticket) member.sync = undefined;
      else if (member.join === ticket) member.join = undefined;
      else continue;
      if (member.isNew) {
        this.#barrier.remove(member, "UNKNOWN_MEMBER");
        // `false`: the id stays valid, but no rebalance waits for it.
        roster.expected.set(profile.memberId, false);
      }
      this.#barrier.startSession(profile);
      if (member.isNew) this.#barrier.afterRemoval();
      return;
    }
  }

  #join(request: JoinClassic, ticket: Ticket): ClassicRefusal | undefined {
    const { sessionTimeoutMs, memberId, instanceId } = request;
    const { min, max } = this.#sessionMs;
    if (sessionTimeoutMs < min || sessionTimeoutMs > max) {
      return refuseClassic("INVALID_SESSION_TIMEOUT");
    }
    if (!isWithinLimits(request)) return refuseClassic("INVALID_REQUEST");
    const { roster } = this.#barrier;
    const holder = memberId === "" ? roster.holderOf(instanceId) : undefined;
    const misfit = roster.refuseProtocols(
      request,
      request.protocolType,
      holder?.profile.memberId ?? memberId,
    );
    if (misfit !== undefined) return misfit;
    if (holder !== undefined) return this.#replace(holder, request, ticket);
    if (memberId === "") return this.#joinFirst(request, ticket);
    if (roster.expected.delete(memberId)) return this.#admit(request, memberId, ticket);
    const member = roster.find(request);
    if ("code" in member) return member;
    return this.#rejoin(member, request, ticket);
  }

  #joinFirst(request: JoinClassic, ticket: Ticket): ClassicRefusal | undefined {
    const { newMemberId: memberId, canJoinTwice, instanceId } = request;
    const { roster } = this.#barrier;
    if (roster.isFull) return refuseClassic("GROUP_MAX_SIZE_REACHED");
    if (!canJoinTwice || instanceId !== undefined) return this.#admit(request, memberId, ticket);
    // The client gets its id first and joins again with it, so a lost answer leaves no orphaned
    // member. `true`: a rebalance waits for that second join.
    roster.expected.set(memberId, true);
    this.#barrier.startSession({ ...request, memberId });
    return { ...refuseClassic("MEMBER_ID_REQUIRED"), memberId };
  }

  #admit(request: JoinClassic, memberId: MemberId, ticket: Ticket): undefined {
    const profile = profileOf(request, memberId);
    const member = { profile, join: ticket, sync: undefined, owesSync: false, isNew: true };
    this.#barrier.roster.members.set(memberId, member);
    this.#barrier.roster.protocolType = request.protocolType;
    this.#barrier.endSession(memberId);
    this.#barrier.grown();
    this.#barrier.prepare();
    this.#barrier.maybeComplete();
  }

  #rejoin(member: LiveMember, request: JoinClassic, ticket: Ticket): undefined {
    const { memberId } = member.profile;
    const isSame = isSameOffer(member.profile, request);
    const isLeader = memberId === this.#barrier.leaderId;
    this.#park(member, profileOf(request, memberId), ticket);
    // An unchanged join means that the answer was lost, so it is answered again without a
    // rebalance. The exception is the leader of a stable group, which joins to reassign.
    const isRepeated =
      isSame && (this.phase === "completing" || (this.phase === "stable" && !isLeader));
    if (isRepeated) {
      this.#barrier.answerJoin(member);
      return;
    }
    this.#barrier.roster.protocolType = request.protocolType;
    this.#barrier.prepare();
    this.#barrier.maybeComplete();
  }

  /** Replaces the member with the same `instanceId`: it restarted, or another process took over. */
  #replace(old: LiveMember, request: JoinClassic, ticket: Ticket): undefined {
    const barrier = this.#barrier;
    const { members } = barrier.roster;
    const { memberId: oldId } = old.profile;
    const memberId = request.newMemberId;
    const isLeader = barrier.leaderId === oldId;
    barrier.remove(old, "FENCED_INSTANCE_ID");
    const member = { ...old, join: undefined, sync: undefined };
    members.set(memberId, member);
    this.#park(member, profileOf(request, memberId), ticket);
    if (isLeader) barrier.leaderId = memberId;
    barrier.roster.protocolType = request.protocolType;
    if (this.phase !== "stable" || barrier.roster.chooseProtocol() !== barrier.protocol) {
      barrier.prepare();
      barrier.maybeComplete();
      return;
    }
    // No rebalance is needed, so a returning leader must not assign. A client too old for
    // `skipAssignment` gets its former id as the leader's, and so acts as a follower.
    barrier.replaceInGeneration(oldId, member.profile);
    if (!isLeader) barrier.answerJoin(member);
    else if (request.canSkipAssignment) barrier.answerJoin(member, { skipAssignment: true });
    else barrier.answerJoin(member, { asFollowerOf: oldId });
  }

  /** Parks a JoinGroup in place of any earlier one. The session timer stops while it waits. */
  #park(member: LiveMember, profile: ClassicMember, ticket: Ticket): void {
    if (member.join !== undefined) {
      const answer = refuseClassic("REBALANCE_IN_PROGRESS");
      this.#barrier.add({ type: "joined", ticket: member.join, answer });
    }
    member.profile = profile;
    member.join = ticket;
    this.#barrier.endSession(profile.memberId);
  }

  #sync(request: SyncClassic, ticket: Ticket): ClassicRefusal | undefined {
    const barrier = this.#barrier;
    const member = this.#findInGeneration(request);
    if ("code" in member) return member;
    const { protocolType = barrier.roster.protocolType, protocol = barrier.protocol } = request;
    if (protocolType !== barrier.roster.protocolType || protocol !== barrier.protocol) {
      return refuseClassic("INCONSISTENT_GROUP_PROTOCOL");
    }
    if (this.phase === "preparing") return refuseClassic("REBALANCE_IN_PROGRESS");
    const length = request.assignments.reduce((sum, { assignment }) => sum + assignment.length, 0);
    if (length > CLASSIC_TEXT_LENGTH_MAX) return refuseClassic("GROUP_MAX_SIZE_REACHED");
    if (member.sync !== undefined) {
      const answer = refuseClassic("REBALANCE_IN_PROGRESS");
      barrier.add({ type: "synced", ticket: member.sync, answer });
    }
    member.sync = ticket;
    barrier.endSession(member.profile.memberId);
    if (this.phase === "stable") barrier.answerSync(member);
    else if (member.profile.memberId === barrier.leaderId) {
      const known = request.assignments.filter(({ memberId }) => {
        return barrier.roster.members.has(memberId);
      });
      barrier.assign(new Map(known.map(({ memberId, assignment }) => [memberId, assignment])));
    }
    return undefined;
  }

  #findInGeneration(committer: ClassicCommitter): LiveMember | ClassicRefusal {
    const member = this.#barrier.roster.find(committer);
    if ("code" in member) return member;
    if (committer.generation === this.#barrier.generation) return member;
    return refuseClassic("ILLEGAL_GENERATION");
  }
}

/**
 * Bounds names, which are stored with every generation, and the number of protocols, whose matching
 * takes quadratic time.
 */
function isWithinLimits({
  clientId,
  instanceId = "",
  protocolType,
  protocols,
}: JoinClassic): boolean {
  if (protocols.length > PROTOCOLS_PER_MEMBER_MAX) return false;
  const names = [clientId, instanceId, protocolType, ...protocols.map(({ name }) => name)];
  return names.every((name) => name.length <= NAME_LENGTH_MAX);
}

function profileOf(request: JoinClassic, memberId: MemberId): ClassicMember {
  const { instanceId, clientId, clientAddress, sessionTimeoutMs, protocols } = request;
  return {
    memberId,
    ...(instanceId === undefined ? {} : { instanceId }),
    clientId,
    clientAddress,
    sessionTimeoutMs,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    protocols,
  };
}
