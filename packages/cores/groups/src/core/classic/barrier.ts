import type { GroupId, MemberId } from "@stratalog/base";
import {
  type Base64,
  type ClassicGeneration,
  type ClassicMember,
  metadataFor,
  NO_BYTES,
} from "./classic-generation.ts";
import { type ClassicEffect, type ClassicJoined, refuseClassic } from "./classic-requests.ts";
import { type LiveMember, Roster } from "./roster.ts";

/**
 * Where a classic group is between two generations. A classic group's members assign the partitions
 * themselves, by Kafka's JoinGroup and SyncGroup. A generation is its set of members after one
 * rebalance. A request that waits for other members is "parked".
 */
export type ClassicPhase = "empty" | "preparing" | "completing" | "stable";

/** The wait of a new group for its first members. */
interface FirstWait {
  /** By how much the wait may still be extended. */
  leftMs: number;
  /** A member joined during the current delay, so the wait is extended once more. */
  hasGrown: boolean;
}

/**
 * Leads the members of a classic group from one generation to the next.
 *
 *   empty ──join──> preparing ──all joined, or time over──> completing ──leader's sync──> stable
 *                       ^─────────── join, leave, expiry, new metadata ───────────┘
 *
 * Invariants: members have parked JoinGroups only while preparing, and parked SyncGroups only while
 * completing. A timeout runs while preparing, and while a member owes its SyncGroup.
 */
export class Barrier {
  readonly groupId: GroupId;
  readonly roster = new Roster();
  phase: ClassicPhase = "empty";
  generation = 0;
  protocol = "";
  leaderId: MemberId | undefined;
  assignments: ReadonlyMap<MemberId, Base64> = new Map();
  readonly #initialDelayMs: number;
  #effects: ClassicEffect[] = [];
  #firstWait: FirstWait | undefined;
  /** The stored generation has members. */
  #isStored = false;

  constructor(groupId: GroupId, options: { readonly initialDelayMs: number }) {
    this.groupId = groupId;
    this.#initialDelayMs = options.initialDelayMs;
  }

  /** Queues an effect: an answer, record or timer that the coordinator is to carry out. */
  add(effect: ClassicEffect): void {
    this.#effects.push(effect);
  }

  takeEffects(): readonly ClassicEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  /** Continues a stored generation at a new coordinator. All session timeouts start over. */
  restore(stored: ClassicGeneration): void {
    this.generation = stored.generation;
    if (stored.members.size === 0) return;
    this.#isStored = true;
    this.protocol = stored.protocol;
    this.leaderId = stored.leaderId;
    this.roster.protocolType = stored.protocolType;
    const owesSync = stored.assignments === undefined;
    for (const profile of stored.members.values()) {
      const idle = { join: undefined, sync: undefined, isNew: false };
      this.roster.members.set(profile.memberId, { profile, owesSync, ...idle });
      this.startSession(profile);
    }
    this.phase = owesSync ? "completing" : "stable";
    this.assignments = stored.assignments ?? new Map();
    if (owesSync) this.#wait(this.roster.rebalanceTimeoutMs);
  }

  /**
   * Starts or restarts the timer that removes a silent member. A member with a parked request
   * cannot send heartbeats and has no timer, also when another request of it is answered.
   */
  startSession({ memberId, sessionTimeoutMs: timeoutMs }: ClassicMember): void {
    const member = this.roster.members.get(memberId);
    if (member?.join !== undefined || member?.sync !== undefined) return;
    this.add({ type: "session", memberId, timeoutMs });
  }

  /** Cancels a member's session timer. This does not remove the member. */
  endSession(memberId: MemberId): void {
    this.add({ type: "session", memberId, timeoutMs: undefined });
  }

  /** Asks all members to join again. They learn it from their next heartbeat. */
  prepare(): void {
    if (this.phase === "preparing") return;
    const { rebalanceTimeoutMs } = this.roster;
    const isFirst = this.phase === "empty" && this.#initialDelayMs > 0;
    this.phase = "preparing";
    for (const member of this.roster.members.values()) {
      member.owesSync = false;
      if (member.sync === undefined) continue;
      this.#answerSync(member, "REBALANCE_IN_PROGRESS");
    }
    const delayMs = Math.min(this.#initialDelayMs, rebalanceTimeoutMs);
    this.#firstWait = isFirst
      ? { leftMs: rebalanceTimeoutMs - delayMs, hasGrown: false }
      : undefined;
    this.#wait(isFirst ? delayMs : rebalanceTimeoutMs);
  }

  /** Notes that a new member has joined, which extends a new group's wait for its first members. */
  grown(): void {
    if (this.#firstWait !== undefined) this.#firstWait.hasGrown = true;
  }

  /** Begins the next generation if no member is missing. */
  maybeComplete(): void {
    if (this.phase !== "preparing") return;
    const isEmpty = this.roster.members.size === 0;
    if (isEmpty || (this.#firstWait === undefined && this.roster.isComplete)) this.#complete();
  }

  /** Called when the time for the members' JoinGroups or SyncGroups has run out. */
  waitIsOver(): void {
    if (this.phase === "preparing") this.#endJoins();
    else this.#endSyncs();
  }

  /** Removes a member, and refuses its parked requests with `code`. */
  remove(member: LiveMember, code: "UNKNOWN_MEMBER" | "FENCED_INSTANCE_ID"): void {
    const { memberId } = member.profile;
    this.roster.members.delete(memberId);
    this.endSession(memberId);
    if (member.join !== undefined) {
      this.add({ type: "joined", ticket: member.join, answer: refuseClassic(code) });
    }
    this.#answerSync(member, code);
  }

  /** Begins a rebalance after members were removed, or empties the group if none is left. */
  afterRemoval(): void {
    if (this.roster.members.size > 0) this.prepare();
    else this.phase = "preparing";
    this.maybeComplete();
  }

  /** A member of a stable group has a new id. It keeps its assignment. */
  replaceInGeneration(memberId: MemberId, by: ClassicMember): void {
    const assignment = this.assignments.get(memberId) ?? NO_BYTES;
    this.assignments = new Map(this.assignments).set(by.memberId, assignment);
    const { groupId } = this;
    this.add({ type: "store", record: { type: "classic-member-replaced", groupId, memberId, by } });
  }

  /**
   * Answers a member's JoinGroup with the current generation. `asFollowerOf`: the leader id to
   * report instead. It keeps a leader from assigning when its client is too old for
   * `skipAssignment`.
   */
  answerJoin(
    member: LiveMember,
    how: { readonly skipAssignment?: boolean; readonly asFollowerOf?: MemberId } = {},
  ): void {
    const { join: ticket, profile } = member;
    if (ticket === undefined) return;
    member.join = undefined;
    member.isNew = false;
    const leaderId = how.asFollowerOf ?? this.leaderId ?? profile.memberId;
    const answer = this.#joined(profile.memberId, leaderId, how.skipAssignment ?? false);
    this.add({ type: "joined", ticket, answer });
    this.startSession(profile);
  }

  /** Stores the leader's assignment, and answers each parked SyncGroup with its member's part. */
  assign(assignments: ReadonlyMap<MemberId, Base64>): void {
    this.assignments = assignments;
    this.phase = "stable";
    const { groupId } = this;
    const list = [...assignments].map(([memberId, assignment]) => ({ memberId, assignment }));
    this.add({ type: "store", record: { type: "classic-assigned", groupId, assignments: list } });
    for (const member of this.roster.members.values()) this.#answerSync(member, undefined);
    this.synced();
  }

  /** Answers a member's SyncGroup in a stable group. */
  answerSync(member: LiveMember): void {
    this.#answerSync(member, undefined);
    this.synced();
  }

  /** Cancels the timeout for SyncGroups once no member owes one. */
  synced(): void {
    if ([...this.roster.members.values()].some(({ owesSync }) => owesSync)) return;
    this.add({ type: "wait", timeoutMs: undefined });
  }

  #wait(timeoutMs: number): void {
    this.add({ type: "wait", timeoutMs });
  }

  /** The time for JoinGroups is over: extends a first wait, or goes on without missing members. */
  #endJoins(): void {
    const first = this.#firstWait;
    if (first?.hasGrown === true && first.leftMs > 0) {
      const delayMs = Math.min(this.#initialDelayMs, first.leftMs);
      this.#firstWait = { leftMs: first.leftMs - delayMs, hasGrown: false };
      this.#wait(delayMs);
      return;
    }
    // A static member (one with an `instanceId`) may be restarting, so it stays until its session
    // times out.
    const missing = [...this.roster.members.values()].filter(({ join, profile }) => {
      return join === undefined && profile.instanceId === undefined;
    });
    for (const member of missing) this.remove(member, "UNKNOWN_MEMBER");
    const { members } = this.roster;
    const isSilent = [...members.values()].every(({ join }) => join === undefined);
    // Only absent static members are left. None of them can lead, so the wait starts over.
    if (members.size > 0 && isSilent) this.#wait(this.roster.rebalanceTimeoutMs);
    else this.#complete();
  }

  /** The time for SyncGroups is over: removes the members that sent none, and rebalances. */
  #endSyncs(): void {
    const missing = [...this.roster.members.values()].filter(({ owesSync, sync }) => {
      return owesSync && sync === undefined;
    });
    if (missing.length === 0) return;
    for (const member of missing) this.remove(member, "UNKNOWN_MEMBER");
    this.afterRemoval();
  }

  /** Begins the next generation: picks leader and protocol, and answers the parked JoinGroups. */
  #complete(): void {
    this.#firstWait = undefined;
    const members = [...this.roster.members.values()];
    const joined = members.filter(({ join }) => join !== undefined);
    const leader = joined.find(({ profile }) => profile.memberId === this.leaderId) ?? joined[0];
    this.leaderId = leader?.profile.memberId;
    this.protocol = this.roster.chooseProtocol();
    this.assignments = new Map();
    this.phase = members.length === 0 ? "empty" : "completing";
    if (members.length > 0 || this.#isStored) this.#storeGeneration(members);
    for (const member of joined) {
      member.owesSync = true;
      this.answerJoin(member);
    }
    this.add({
      type: "wait",
      timeoutMs: members.length === 0 ? undefined : this.roster.rebalanceTimeoutMs,
    });
  }

  #storeGeneration(members: readonly LiveMember[]): void {
    this.generation += 1;
    this.#isStored = members.length > 0;
    const { groupId, generation, protocol, leaderId } = this;
    const record = {
      type: "classic-generation" as const,
      groupId,
      generation,
      protocolType: this.roster.protocolType,
      protocol,
      ...(leaderId === undefined ? {} : { leaderId }),
      members: members.map(({ profile }) => profile),
    };
    this.add({ type: "store", record });
  }

  #joined(memberId: MemberId, leaderId: MemberId, skipAssignment: boolean): ClassicJoined {
    const { generation, protocol } = this;
    const { protocolType } = this.roster;
    const members = [...this.roster.members.values()].map(({ profile }) => ({
      memberId: profile.memberId,
      ...(profile.instanceId === undefined ? {} : { instanceId: profile.instanceId }),
      metadata: metadataFor(profile, protocol),
    }));
    return {
      ok: true,
      memberId,
      generation,
      protocolType,
      protocol,
      leaderId,
      skipAssignment,
      members: memberId === leaderId ? members : [],
    };
  }

  /** Answers a parked SyncGroup, if any: with the refusal `code`, or else with the assignment. */
  #answerSync(member: LiveMember, code: Parameters<typeof refuseClassic>[0] | undefined): void {
    const { sync: ticket, profile } = member;
    if (ticket === undefined) return;
    member.sync = undefined;
    const { protocol } = this;
    const { protocolType } = this.roster;
    if (code !== undefined) {
      this.add({ type: "synced", ticket, answer: refuseClassic(code) });
      if (code === "REBALANCE_IN_PROGRESS") this.startSession(profile);
      return;
    }
    member.owesSync = false;
    const assignment = this.assignments.get(profile.memberId) ?? NO_BYTES;
    this.add({ type: "synced", ticket, answer: { ok: true, protocolType, protocol, assignment } });
    this.startSession(profile);
  }
}
