import type { Brand, MemberId } from "@stratalog/base";

/**
 * Bytes of a client as Base64 text. The coordinator stores them and passes them on, and never reads
 * them.
 */
export type Base64 = Brand<string, "Base64">;

/** An assignment strategy that a member supports, such as "range". */
export interface OfferedProtocol {
  readonly name: string;
  /** Input for the group's leader, such as the member's topics. */
  readonly metadata: Base64;
}

/**
 * A member of a classic group, as of its last JoinGroup. Such a group uses Kafka's classic
 * protocol, in which one member, the leader, assigns the partitions.
 */
export interface ClassicMember {
  readonly memberId: MemberId;
  /** Static name. The next member that joins with it replaces this one. */
  readonly instanceId?: string;
  readonly clientId: string;
  readonly clientAddress: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  /** The most preferred first. */
  readonly protocols: readonly OfferedProtocol[];
}

/**
 * The members of a classic group between two rebalances, and what their leader assigned to them.
 *
 * A generation is stored before a member hears of it. So its number never stands for two sets of
 * members, and a new coordinator knows every member that works.
 */
export interface ClassicGeneration {
  readonly generation: number;
  /** What the members do, such as "consumer" or "connect"; empty in a group that never had any. */
  readonly protocolType: string;
  /** The protocol that all members support. */
  readonly protocol: string;
  readonly leaderId: MemberId | undefined;
  /** In the order in which they joined. */
  readonly members: ReadonlyMap<MemberId, ClassicMember>;
  /** Undefined until the leader has sent it. A member without an entry has nothing. */
  readonly assignments: ReadonlyMap<MemberId, Base64> | undefined;
}

export const NO_BYTES = "" as Base64;

/** The bytes that a member sent for a protocol. */
export function metadataFor(member: ClassicMember, protocol: string): Base64 {
  return member.protocols.find(({ name }) => name === protocol)?.metadata ?? NO_BYTES;
}
