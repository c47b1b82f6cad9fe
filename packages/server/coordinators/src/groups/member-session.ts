import {
  assert,
  type BrokerId,
  CodedError,
  type GroupId,
  type MemberId,
  refusalError,
} from "@stratalog/base";
import { type Member, namedPartitions, refuseClassicGroup } from "@stratalog/groups";
import type {
  CoordinatorMessage,
  MemberJoin,
  MemberMessage,
  MemberSession,
} from "@stratalog/services";
import { assignorChoice } from "./assignor-choice.ts";
import { asCoordinatorError, notCoordinator } from "./group-errors.ts";
import type { AttachedSession, GroupsPartition } from "./groups-partition.ts";
import { memberKey } from "./member-key.ts";
import { keysByName } from "./named-keys.ts";

type MessageOf<T extends MemberMessage["type"]> = Extract<MemberMessage, { readonly type: T }>;

/** Finds the replica that coordinates a group here, or throws NOT_COORDINATOR. */
export type ReplicaFinder = (groupId: GroupId) => GroupsPartition;

/** The member that a session belongs to, once it has joined. */
interface Membership {
  readonly replica: GroupsPartition;
  readonly groupId: GroupId;
  readonly memberId: MemberId;
}

const COMMITS_IN_FLIGHT_MAX = 64;
/** Messages that may wait for the welcome. */
const EARLY_MESSAGES_MAX = 64;
/** Longest default interval between pings, which is a third of the session timeout. */
const PING_MS_MAX = 3_000;

/**
 * One member's stream at its coordinator, independent of the transport.
 *
 *   new ──join──> joining ──committed──> in ──leave, fenced, moved, close──> ended
 *
 * An assignment is pushed whenever the applied state has a later revision than the last one pushed.
 * So every pushed assignment is committed, and one that is lost with its stream is pushed again on
 * the next stream.
 */
export class CoordinatedSession implements MemberSession, AttachedSession {
  readonly #find: ReplicaFinder;
  readonly #send: (message: CoordinatorMessage) => void;
  readonly #pingIntervalMs: number;
  clientAddress = "";
  #state: "new" | "joining" | "in" | "ended" = "new";
  #membership: Membership | undefined;
  /** Revision of the last assignment that was sent to the member. */
  #pushedRevision = -1;
  /** Messages that followed the join before it was answered. */
  readonly #early: MemberMessage[] = [];
  #commitsInFlight = 0;
  #maxPollIntervalMs = Number.POSITIVE_INFINITY;

  constructor(options: {
    readonly find: ReplicaFinder;
    readonly send: (message: CoordinatorMessage) => void;
    readonly pingIntervalMs?: number;
  }) {
    this.#find = options.find;
    this.#send = options.send;
    this.#pingIntervalMs = options.pingIntervalMs ?? PING_MS_MAX;
  }

  handle(message: MemberMessage): void {
    if (this.#state === "ended") return;
    if (message.type === "join") {
      this.#handleJoin(message);
      return;
    }
    if (this.#state === "joining") {
      this.#putOff(message);
      return;
    }
    const membership = this.#membership;
    if (membership === undefined) {
      this.#end({ type: "fenced", error: invalid(`${message.type} before the join`) });
      return;
    }
    const { replica, groupId, memberId } = membership;
    replica.touch(groupId, memberId);
    switch (message.type) {
      case "ping":
        this.#handlePing(membership, message.busyMs);
        return;
      case "state":
        this.#handleState(membership, message);
        return;
      case "commit":
        this.#handleCommit(membership, message);
        return;
      case "leave":
        this.#handleLeave(membership, message);
        return;
    }
  }

  close(): void {
    this.#state = "ended";
    this.#disconnect();
  }

  onGroupChanged(): void {
    if (this.#state === "in") this.#maybePush();
  }

  onRemoved(): void {
    const error = new CodedError("UNKNOWN_MEMBER", "the member is not in the group; join again");
    this.#end({ type: "fenced", error });
  }

  onReplaced(): void {
    const text =
      "another consumer joined under this one's static name; give each a name of its own";
    this.#end({ type: "fenced", error: new CodedError("FENCED_INSTANCE_ID", text) });
  }

  onCoordinatorMoved(leader: BrokerId | undefined): void {
    const groupId = this.#membership?.groupId ?? "";
    this.#end({ type: "moved", error: notCoordinator(groupId, leader) });
  }

  /** A member that reconnects may finish an assignment, and report it, before it is welcomed. */
  #putOff(message: MemberMessage): void {
    if (this.#early.length < EARLY_MESSAGES_MAX) {
      this.#early.push(message);
      return;
    }
    const text = `more than ${EARLY_MESSAGES_MAX} messages before the welcome`;
    this.#end({ type: "moved", error: new CodedError("THROTTLED", text) });
  }

  #handleJoin(join: MemberJoin): void {
    if (this.#state !== "new") {
      this.#end({ type: "fenced", error: invalid("one join per stream") });
      return;
    }
    this.#state = "joining";
    this.clientAddress = join.clientAddress;
    this.#maxPollIntervalMs = join.maxPollIntervalMs ?? Number.POSITIVE_INFINITY;
    // The form of the ids was checked when the message was read, and the group's rules check it
    // again.
    const groupId = join.groupId as GroupId;
    const memberId = join.memberId.toLowerCase() as MemberId;
    let replica: GroupsPartition;
    try {
      replica = this.#find(groupId);
    } catch (error) {
      this.#end({ type: "moved", error: CodedError.from(error) });
      return;
    }
    const classicCount = replica.classic.find(groupId)?.memberCount ?? 0;
    const refusal = refuseClassicGroup(groupId, classicCount);
    if (refusal !== undefined) {
      this.#end({ type: "fenced", error: refusalError(refusal) });
      return;
    }
    const membership = { replica, groupId, memberId };
    // Extends a returning member's session now, since committing the join may take long.
    replica.touch(groupId, memberId);
    const submit = () => replica.commands.submit(joinCommand(membership, join));
    replica.streaming.join(memberKey(groupId, memberId), submit).then(
      () => this.#becomeIn(membership, join),
      (error: unknown) => this.#fail(membership, error),
    );
  }

  #becomeIn(membership: Membership, join: MemberJoin): void {
    const { replica, groupId, memberId } = membership;
    const member = currentMember(membership);
    // The stream may have broken, or the leadership moved, since the commit.
    if (this.#state === "ended") {
      replica.disconnect(groupId, memberId, this);
      return;
    }
    if (!replica.isLeading) return this.onCoordinatorMoved(replica.leader);
    if (member === undefined) return this.onRemoved();
    this.#state = "in";
    this.#membership = membership;
    this.#send({
      type: "welcome",
      memberId: join.memberId,
      memberEpoch: member.memberEpoch,
      pingIntervalMs: Math.min(this.#pingIntervalMs, Math.floor(member.sessionTimeoutMs / 3)),
      sessionTimeoutMs: member.sessionTimeoutMs,
      coordinatorEpoch: replica.machine.role.term,
    });
    replica.connect(groupId, memberId, this);
    this.#maybePush();
    for (const message of this.#early.splice(0)) this.handle(message);
  }

  /** Removes a member that takes too long for one record, so that others get its partitions. */
  #handlePing(membership: Membership, busyMs: number): void {
    if (busyMs < this.#maxPollIntervalMs) return;
    const { replica, groupId, memberId } = membership;
    const expiry = { type: "expire-member", reason: "poll-timeout", revision: 0 } as const;
    replica.commands
      .submit({ ...expiry, groupId, memberId })
      .catch((error: unknown) => this.#fail(membership, error));
  }

  #handleState(membership: Membership, message: MessageOf<"state">): void {
    const { replica, groupId, memberId } = membership;
    const { memberEpoch, revision } = message;
    const group = replica.machine.state.groups.get(groupId);
    const owned = keysByName(message.owned, group, replica.topics);
    if (message.isClosing === true) replica.streaming.markClosing(memberKey(groupId, memberId));
    const command = { type: "report", groupId, memberId, memberEpoch, revision, owned } as const;
    replica.commands.submit(command).catch((error: unknown) => this.#fail(membership, error));
  }

  #handleCommit(membership: Membership, message: MessageOf<"commit">): void {
    const { replica, groupId, memberId } = membership;
    const { correlation, memberEpoch, offsets } = message;
    if (this.#commitsInFlight >= COMMITS_IN_FLIGHT_MAX) {
      const text = `${COMMITS_IN_FLIGHT_MAX} commits of this member are in flight already`;
      const error = new CodedError("THROTTLED", text);
      this.#send({ type: "committed", correlation, error });
      return;
    }
    this.#commitsInFlight += 1;
    const member = { memberId, memberEpoch };
    replica.machine.submit({ type: "commit-offsets", groupId, member, offsets }).then(
      () => this.#committed({ type: "committed", correlation }),
      (error: unknown) => {
        const coded = asCoordinatorError(error, groupId, replica.leader);
        this.#committed({ type: "committed", correlation, error: coded });
      },
    );
  }

  #committed(message: CoordinatorMessage): void {
    this.#commitsInFlight -= 1;
    if (this.#state === "in") this.#send(message);
  }

  #handleLeave(membership: Membership, message: MessageOf<"leave">): void {
    const { replica, groupId, memberId } = membership;
    const isStatic = currentMember(membership)?.instanceId !== undefined;
    // A member with a static name may stay in the group, to keep its partitions over a restart.
    if (message.keepStatic && isStatic) {
      this.#end({ type: "left" });
      return;
    }
    // Disconnects first: otherwise the member's own leave would fence it through `onRemoved`.
    this.#disconnect();
    replica.commands.submit({ type: "leave", groupId, memberId }).then(
      () => this.#end({ type: "left" }),
      (error: unknown) => this.#fail(membership, error),
    );
  }

  #maybePush(): void {
    const membership = this.#membership;
    assert(membership !== undefined, "a member that is in has a membership");
    const member = currentMember(membership);
    if (member === undefined || member.revision <= this.#pushedRevision) return;
    this.#pushedRevision = member.revision;
    const group = membership.replica.machine.state.groups.get(membership.groupId);
    const assigned = group === undefined ? [] : namedPartitions(group, member.assigned.keys());
    const { memberEpoch, revision } = member;
    this.#send({ type: "assign", memberEpoch, revision, assigned });
  }

  /**
   * Ends the session after a failed command: a final refusal fences the member; otherwise it
   * searches for its coordinator again, which may still be this broker.
   */
  #fail(membership: Membership, error: unknown): void {
    const { replica, groupId } = membership;
    const coded = asCoordinatorError(error, groupId, replica.leader);
    if (coded.retriable) this.#end({ type: "moved", error: coded });
    else this.#end({ type: "fenced", error: coded });
  }

  #end(last: CoordinatorMessage): void {
    if (this.#state === "ended") return;
    this.#state = "ended";
    this.#disconnect();
    this.#send(last);
  }

  #disconnect(): void {
    const membership = this.#membership;
    membership?.replica.disconnect(membership.groupId, membership.memberId, this);
  }
}

function joinCommand({ replica, groupId, memberId }: Membership, join: MemberJoin) {
  const group = replica.machine.state.groups.get(groupId);
  const owned = keysByName(join.owned, group, replica.topics);
  return {
    type: "join" as const,
    groupId,
    memberId,
    memberEpoch: join.memberEpoch,
    revision: join.revision,
    ...(join.instanceId === undefined ? {} : { instanceId: join.instanceId }),
    clientId: join.clientId,
    ...(join.rack === undefined ? {} : { rack: join.rack }),
    topics: join.topics,
    ...(join.topicPrefixes === undefined ? {} : { prefixes: join.topicPrefixes }),
    sessionTimeoutMs: join.sessionTimeoutMs,
    rebalanceTimeoutMs: join.rebalanceTimeoutMs,
    ...(join.newTopicsFromFirst === true && { newTopicsFromFirst: true }),
    ...assignorChoice(join.assignor),
    owned,
  };
}

function currentMember({ replica, groupId, memberId }: Membership): Member | undefined {
  return replica.machine.state.groups.get(groupId)?.members.get(memberId);
}

function invalid(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}
