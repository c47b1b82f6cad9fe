import type { ConfState, ReplicaId } from "raft-ts";

/** The members of a group. `confState.voters` are in the order in which they campaign. */
export interface Membership {
  readonly confState: ConfState;
  /**
   * Index of the entry that made it; 0 for the founders. It may lie above the end of a replica's
   * log, since a snapshot or a copy brings the sender's newest membership.
   */
  readonly index: number;
  /** Revision of the wanted replicas that this entry led towards; 0 for the founders. */
  readonly revision: number;
}

/** The replicas that a group should consist of. */
export interface WantedMembers {
  /** Positive, and higher for each later decision about the group. */
  readonly revision: number;
  /** At least one. The first is the preferred leader. */
  readonly replicas: readonly ReplicaId[];
  /** Whether the broker of a joining replica has opened it. */
  readonly isReady: (replica: ReplicaId) => boolean;
}

/** What a leader did, or waits for, on the way to the wanted replicas. */
export type MemberStep =
  | { readonly type: "not-leader" }
  /** The log has a higher revision: the caller's metadata is stale. */
  | { readonly type: "outdated" }
  /** An entry is not applied yet, or a transfer of the leadership delays the next one. */
  | { readonly type: "applying" }
  | { readonly type: "awaiting-replica"; readonly replica: ReplicaId }
  | { readonly type: "adding" }
  | { readonly type: "catching-up"; readonly replica: ReplicaId; readonly lagEntries: number }
  /** The next step would leave the old or the new voters without a majority that is in sync. */
  | { readonly type: "awaiting-majority" }
  | { readonly type: "promoting" }
  | { readonly type: "handing-over" }
  | { readonly type: "leaving-joint" }
  | { readonly type: "removing" }
  /** The wanted replicas are the members and need no other replica again, also after a crash. */
  | { readonly type: "settled" };
