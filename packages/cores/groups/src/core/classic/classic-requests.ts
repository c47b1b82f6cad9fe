import type { MemberId } from "@stratalog/base";
import type { Base64, ClassicMember } from "./classic-generation.ts";
import type { ClassicRecord } from "./classic-records.ts";

/**
 * Why a request is refused in a classic group: one whose members assign the partitions themselves,
 * by Kafka's JoinGroup and SyncGroup. Only Kafka's clients ever see most of these codes.
 */
export type ClassicRefusalCode =
  /** The member must join again with the id in the answer. */
  | "MEMBER_ID_REQUIRED"
  | "UNKNOWN_MEMBER"
  | "ILLEGAL_GENERATION"
  | "REBALANCE_IN_PROGRESS"
  | "INCONSISTENT_GROUP_PROTOCOL"
  | "INVALID_SESSION_TIMEOUT"
  | "INVALID_REQUEST"
  | "GROUP_MAX_SIZE_REACHED"
  | "FENCED_INSTANCE_ID";

export interface ClassicRefusal {
  readonly ok: false;
  readonly code: ClassicRefusalCode;
  /** The new id, with MEMBER_ID_REQUIRED. */
  readonly memberId?: MemberId;
}

/** A member as its requests name it. */
export interface MemberIdentity {
  /** Empty: not known yet. */
  readonly memberId: MemberId;
  readonly instanceId?: string;
}

/** JoinGroup. An empty member id asks for a new one. */
export interface JoinClassic extends ClassicMember {
  readonly protocolType: string;
  /** The id that the member gets if `memberId` is empty. */
  readonly newMemberId: MemberId;
  /** The client understands MEMBER_ID_REQUIRED, and joins again with the id in that answer. */
  readonly canJoinTwice: boolean;
  /** The client understands `skipAssignment` in the answer. */
  readonly canSkipAssignment: boolean;
}

/** SyncGroup: a member asks for its assignment. The leader's request has those of all members. */
export interface SyncClassic extends MemberIdentity {
  readonly generation: number;
  /** Undefined: the client does not say. */
  readonly protocolType?: string;
  readonly protocol?: string;
  readonly assignments: readonly { readonly memberId: MemberId; readonly assignment: Base64 }[];
}

/** The answer to JoinGroup. A generation is the group's set of members after one rebalance. */
export interface ClassicJoined {
  readonly ok: true;
  readonly memberId: MemberId;
  readonly generation: number;
  readonly protocolType: string;
  readonly protocol: string;
  readonly leaderId: MemberId;
  /** The current assignment stays, so the leader must not compute a new one. */
  readonly skipAssignment: boolean;
  /** For the leader: all members with their metadata. Empty for others. */
  readonly members: readonly {
    readonly memberId: MemberId;
    readonly instanceId?: string;
    readonly metadata: Base64;
  }[];
}

/** The member's part of the assignment. */
export interface ClassicSynced {
  readonly ok: true;
  readonly protocolType: string;
  readonly protocol: string;
  readonly assignment: Base64;
}

export type JoinAnswer = ClassicJoined | ClassicRefusal;
export type SyncAnswer = ClassicSynced | ClassicRefusal;
/** The answer to a request that asks for nothing but success. */
export type PlainAnswer = { readonly ok: true } | ClassicRefusal;

/** Number of a request that waits for its answer. */
export type Ticket = number;

/**
 * What the coordinator must do after a request or timeout, in the order in which the effects were
 * queued. An answer must wait until every record that was queued before it is committed.
 */
export type ClassicEffect =
  | { readonly type: "store"; readonly record: ClassicRecord }
  | { readonly type: "joined"; readonly ticket: Ticket; readonly answer: JoinAnswer }
  | { readonly type: "synced"; readonly ticket: Ticket; readonly answer: SyncAnswer }
  /** Sets the time of silence after which the member is removed; undefined cancels the timer. */
  | {
      readonly type: "session";
      readonly memberId: MemberId;
      readonly timeoutMs: number | undefined;
    }
  /** Sets the timeout for the members' JoinGroups or SyncGroups; undefined cancels it. */
  | { readonly type: "wait"; readonly timeoutMs: number | undefined };

export function refuseClassic(code: ClassicRefusalCode): ClassicRefusal {
  return { ok: false, code };
}
