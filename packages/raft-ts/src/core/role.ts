import type { ReadQueue } from "./read-queue.ts";
import type { ProgressList } from "./tracker/progress-list.ts";
import type { VoteTally } from "./tracker/vote-tally.ts";
import type { ReplicaId } from "./types.ts";

/** Follows a leader, or waits for one. */
export interface FollowerRole {
  readonly name: "follower";
}

/** Asks for votes. A pre-candidate asks whether it would get them, without a new term. */
export interface CandidateRole {
  readonly name: "pre-candidate" | "candidate";
  readonly votes: VoteTally;
}

/** Leads its term. State that only a leader has is here and ends with the role. */
export interface LeaderRole {
  readonly name: "leader";
  readonly progress: ProgressList;
  /** Ticks since the last heartbeat. */
  heartbeatElapsed: number;
  /** The target of a leadership transfer; `NO_REPLICA` for none. */
  transferee: ReplicaId;
  /**
   * No configuration change is proposed before the applied index has reached this one. At or above
   * the index of the last configuration entry in the log.
   */
  pendingConfIndex: number;
  /** Payload bytes proposed in this term and not applied; may be too low, never too high. */
  uncommittedBytes: number;
  /** Whether new entries wait to be sent with the next Ready; see `RaftOptions.coalesceAppends`. */
  hasUnsentAppends: boolean;
  /** Reads that wait for a quorum; created with the first one. */
  reads: ReadQueue | undefined;
}

/** A replica's role in its term. */
export type Role = FollowerRole | CandidateRole | LeaderRole;

/** A follower has no state of its own, so all share one object. */
export const FOLLOWER: FollowerRole = { name: "follower" };
