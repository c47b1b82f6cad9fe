import type { ConfState, HardState, ReplicaId, RoleName } from "./types.ts";

/**
 * How a leader sends entries to a follower.
 * - probe: one append at a time, to find where the two logs match.
 * - replicate: a stream of appends, without waiting for each response.
 * - snapshot: none, while a snapshot is in transfer.
 */
export type ProgressState = "probe" | "replicate" | "snapshot";

/** A leader's state of one replica. */
export interface ProgressStatus {
  readonly id: ReplicaId;
  readonly state: ProgressState;
  /** Highest index known to be durable there. */
  readonly match: number;
  /** Index of the next entry to send. */
  readonly next: number;
  readonly isLearner: boolean;
  /** Active since the last quorum check. */
  readonly recentActive: boolean;
  /** Whether the leader holds back further appends to this replica for now. */
  readonly isPaused: boolean;
  /** Append messages that are sent and not acknowledged yet. */
  readonly inflightCount: number;
  /** No more messages fit before one is acknowledged. */
  readonly isInflightFull: boolean;
  /** Index of the snapshot in transfer; 0 for none. */
  readonly pendingSnapshot: number;
}

/** The state of a replica that is cheap to read. */
export interface BasicStatus extends HardState {
  readonly id: ReplicaId;
  readonly role: RoleName;
  readonly leader: ReplicaId;
  readonly applied: number;
  /** Target of a pending leadership transfer; `NO_REPLICA` for none. */
  readonly transferee: ReplicaId;
}

/** State of a replica. `progress` is empty unless it leads. */
export interface Status extends BasicStatus {
  readonly lastIndex: number;
  readonly confState: ConfState;
  readonly progress: readonly ProgressStatus[];
}
