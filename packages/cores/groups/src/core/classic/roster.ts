import type { MemberId } from "@stratalog/base";
import { CLASSIC_TEXT_LENGTH_MAX, MEMBERS_PER_GROUP_MAX } from "../limits.ts";
import type { ClassicMember } from "./classic-generation.ts";
import {
  type ClassicRefusal,
  type MemberIdentity,
  refuseClassic,
  type Ticket,
} from "./classic-requests.ts";

/** A member with its requests in flight. */
export interface LiveMember {
  profile: ClassicMember;
  /** Its JoinGroup, which waits for the other members. */
  join: Ticket | undefined;
  /** Its SyncGroup, which waits for the leader's. */
  sync: Ticket | undefined;
  /** It has completed JoinGroup in this rebalance, and has not received its assignment yet. */
  owesSync: boolean;
  /** None of its JoinGroups has completed yet. */
  isNew: boolean;
}

/**
 * The members of one classic group (whose members assign the partitions themselves), and the ids
 * that were given to clients that have not joined yet.
 */
export class Roster {
  /** In the order in which they joined. */
  readonly members = new Map<MemberId, LiveMember>();
  /** Ids that clients may join with. The value is whether a rebalance waits for that join. */
  readonly expected = new Map<MemberId, boolean>();
  protocolType = "";

  get isFull(): boolean {
    return this.members.size + this.expected.size >= MEMBERS_PER_GROUP_MAX;
  }

  /** Whether every member has sent its JoinGroup, and no `expected` id is being waited for. */
  get isComplete(): boolean {
    return (
      [...this.members.values()].every(({ join }) => join !== undefined) &&
      ![...this.expected.values()].includes(true)
    );
  }

  /** The longest time that a member may need to join again. */
  get rebalanceTimeoutMs(): number {
    const timeouts = [...this.members.values()].map(({ profile }) => profile.rebalanceTimeoutMs);
    return Math.max(0, ...timeouts);
  }

  /** The member with this instance id, a name that a client keeps across restarts. */
  holderOf(instanceId: string | undefined): LiveMember | undefined {
    if (instanceId === undefined) return undefined;
    return [...this.members.values()].find(({ profile }) => profile.instanceId === instanceId);
  }

  /** Finds the member that a request names. */
  find({ memberId, instanceId }: MemberIdentity): LiveMember | ClassicRefusal {
    if (instanceId !== undefined) {
      const holder = this.holderOf(instanceId);
      if (holder === undefined) return refuseClassic("UNKNOWN_MEMBER");
      if (holder.profile.memberId !== memberId) return refuseClassic("FENCED_INSTANCE_ID");
      return holder;
    }
    return this.members.get(memberId) ?? refuseClassic("UNKNOWN_MEMBER");
  }

  /**
   * Why a member with this profile does not fit the others; undefined when it does. `replaces` is
   * its own earlier entry, which is left out of the check.
   */
  refuseProtocols(
    profile: ClassicMember,
    protocolType: string,
    replaces: MemberId | undefined,
  ): ClassicRefusal | undefined {
    const others = [...this.members.values()].filter(({ profile: { memberId } }) => {
      return memberId !== replaces;
    });
    const offered = profile.protocols.map(({ name }) => name);
    const isShared = offered.some((name) => others.every((other) => supports(other, name)));
    const isSameType = others.length === 0 || protocolType === this.protocolType;
    if (protocolType === "" || !isSameType || !isShared) {
      return refuseClassic("INCONSISTENT_GROUP_PROTOCOL");
    }
    const length = others.reduce(
      (sum, other) => sum + metadataLength(other.profile),
      metadataLength(profile),
    );
    return length > CLASSIC_TEXT_LENGTH_MAX ? refuseClassic("GROUP_MAX_SIZE_REACHED") : undefined;
  }

  /**
   * Chooses the assignment protocol by vote. Each member votes for the first of its protocols that
   * all members support. `accepts` makes sure that there is one.
   */
  chooseProtocol(): string {
    const members = [...this.members.values()];
    const votes = new Map<string, number>();
    for (const { profile } of members) {
      const choice = profile.protocols.find(({ name }) => {
        return members.every((other) => supports(other, name));
      });
      if (choice !== undefined) votes.set(choice.name, (votes.get(choice.name) ?? 0) + 1);
    }
    const [winner] = [...votes].toSorted(([, a], [, b]) => b - a);
    return winner?.[0] ?? "";
  }
}

/** Whether a member sends the same protocols and metadata as before. */
export function isSameOffer(a: ClassicMember, b: ClassicMember): boolean {
  if (a.protocols.length !== b.protocols.length) return false;
  return a.protocols.every(({ name, metadata }, index) => {
    const other = b.protocols[index];
    return other?.name === name && other.metadata === metadata;
  });
}

function supports({ profile }: LiveMember, protocol: string): boolean {
  return profile.protocols.some(({ name }) => name === protocol);
}

function metadataLength({ protocols }: ClassicMember): number {
  return protocols.reduce((sum, { metadata }) => sum + metadata.length, 0);
}
