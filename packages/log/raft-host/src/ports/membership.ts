import type { ConfState, ReplicaId } from "raft-ts";

/** The members of a group. `confState.voters` are in the order in which they campaign. */
export interface Membership {
  readonly confState: ConfState;
  /**
   * Index of the configuration entry that resulted in these members; 0 for the group's initial
   * members. It may lie above the end of a replica's log, since a snapshot or a log copy brings the
   * sender's newest membership.
   */
  readonly index: number;
  /** The `WantedMembers.revision` for which that entry was proposed; 0 for the initial members. */
  readonly revision: number;
}

/** The replicas that a group should consist of. */
export interface WantedMembers {
  /** Numbers the controller's decisions about the group's replicas: positive and increasing. */
  readonly revision: number;
  /** At least one. The first is the preferred leader. */
  readonly replicas: readonly ReplicaId[];
  /** Whether the broker of a joining replica has opened it. */
  readonly isReady: (replica: ReplicaId) => boolean;
}

/** The result of `RaftGroup.stepTowards`: what the leader did, or what it waits for. */
export type MemberStep =
  | { readonly type: "not-leader" }
  /** The log has a higher revision: the caller's metadata is stale. */
  | { readonly type: "outdated" }
  /** An entry is not applied yet, or a transfer of the leadership delays the next entry. */
  | { readonly type: "applying" }
  | { readonly type: "awaiting-replica"; readonly replica: ReplicaId }
  /** Proposed to add a new replica as a learner. */
  | { readonly type: "adding" }
  | { readonly type: "catching-up"; readonly replica: ReplicaId; readonly lagEntries: number }
  /** The next step would leave the old or the new voters without a majority that is in sync. */
  | { readonly type: "awaiting-majority" }
  /** Proposed a joint configuration of the old and the wanted voters. */
  | { readonly type: "promoting" }
  /** The leader is not among the new voters, and transfers its leadership to one of them. */
  | { readonly type: "handing-over" }
  | { readonly type: "leaving-joint" }
  /** Proposed to remove a learner that is not wanted. */
  | { readonly type: "removing" }
  /** The change is complete and survives any crash: the removed replicas may be deleted. */
  | { readonly type: "settled" };
