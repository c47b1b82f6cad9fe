import {
  type ConfState,
  EMPTY_CONF_STATE,
  isJoint,
  isVoter,
  memberIds,
  type ReplicaId,
  type SnapshotMessage,
} from "raft-ts";
import { snapshotAt, snapshotData } from "../../core/entry-frames.ts";
import type { Membership } from "../../ports/membership.ts";

/**
 * The membership that one replica has applied. Until the first change it consists of the founders:
 * the voters that the group was created with. Invariant: its index never decreases.
 */
export class GroupMembers {
  readonly #self: ReplicaId;
  #current: Membership;
  #areVotersConfirmed = false;

  constructor(self: ReplicaId, founders: readonly ReplicaId[], stored: Membership | undefined) {
    this.#self = self;
    const confState = { ...EMPTY_CONF_STATE, voters: founders };
    this.#current = stored ?? { confState, index: 0, revision: 0 };
  }

  get current(): Membership {
    return this.#current;
  }

  /**
   * Whether the newest configuration entry was applied since this replica started, and left the
   * voters unchanged. `planMemberStep` needs such an entry before it reports a change as complete.
   */
  get areVotersConfirmed(): boolean {
    return this.#areVotersConfirmed;
  }

  /** The voters in the order in which they campaign: those being demoted come last. */
  get candidates(): readonly ReplicaId[] {
    const { voters, learnersNext } = this.#current.confState;
    return [...voters, ...learnersNext];
  }

  /** All members but this replica. */
  get others(): readonly ReplicaId[] {
    return memberIds(this.#current.confState).filter((id) => id !== this.#self);
  }

  isVoter(replica: ReplicaId): boolean {
    return isVoter(this.#current.confState, replica);
  }

  /** Takes the membership of the next configuration entry. */
  apply(membership: Membership): void {
    this.#areVotersConfirmed = haveSameVoters(this.#current.confState, membership.confState);
    this.#current = membership;
  }

  /** Takes the membership of a snapshot. `withNewest` has ensured that it is not older. */
  install(membership: Membership): void {
    this.#areVotersConfirmed = false;
    this.#current = membership;
  }

  /**
   * Replaces the membership in a received snapshot by this replica's, if that is newer. This
   * replica may have got a change from an earlier leader that the new leader has not applied yet.
   */
  withNewest(message: SnapshotMessage): SnapshotMessage {
    const { index, term, data } = message.snapshot;
    const [content, membership] = [snapshotData(data), this.#current];
    if (content.membership.index >= membership.index) return message;
    return { ...message, snapshot: snapshotAt(index, term, { ...content, membership }) };
  }
}

function haveSameVoters(a: ConfState, b: ConfState): boolean {
  if (isJoint(a) || isJoint(b)) return false;
  return a.voters.length === b.voters.length && a.voters.every((id) => b.voters.includes(id));
}
