import type { Entry, HardState, ReadContext, ReplicaId, Snapshot } from "./types.ts";

/**
 * Messages between replicas, and between a replica and its own storage workers. `term` is the
 * sender's term. It is 0 in messages that belong to no term: forwarded proposals and reads,
 * messages to and from the apply worker, and writes without a hard state.
 */

interface Envelope {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly term: number;
}

/**
 * Leader to follower: entries after (`prevIndex`, `prevTerm`). Without entries it probes the
 * follower and carries the commit index.
 */
export interface AppendMessage extends Envelope {
  readonly type: "append";
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly commit: number;
  readonly entries: readonly Entry[];
}

/**
 * Response to an append or a snapshot. Accepted: the follower's log is durable and equal to the
 * leader's through `index`. Rejected: the entry at `index` did not match; (`hintIndex`, `hintTerm`)
 * is the last position that may match.
 */
export interface AppendResponse extends Envelope {
  readonly type: "append-response";
  readonly index: number;
  readonly reject: boolean;
  readonly hintIndex: number;
  readonly hintTerm: number;
}

/**
 * Leader to follower: the leader is alive. A `readSequence` above 0 asks the follower to confirm
 * the leader for all reads up to that number.
 */
export interface HeartbeatMessage extends Envelope {
  readonly type: "heartbeat";
  readonly commit: number;
  readonly readSequence: number;
}

/** Response to a heartbeat; returns its `readSequence`. */
export interface HeartbeatResponse extends Envelope {
  readonly type: "heartbeat-response";
  readonly readSequence: number;
}

/**
 * The commit index of a vote message's sender. A receiver with the same entry at that index learns
 * that it is committed.
 *
 * Without it a group may never elect a leader after a change of several replicas at once. The
 * replicas that know that the change has ended may have shorter logs, so they get no votes. The
 * replicas with longer logs still need the votes of removed replicas. raft-rs solves this in the
 * same way.
 */
interface CommitHint {
  readonly commit?: number;
  readonly commitTerm?: number;
}

/** Asks for a vote, or with `pre-vote-request` whether a vote would be granted in `term`. */
export interface VoteRequest extends Envelope, CommitHint {
  readonly type: "vote-request" | "pre-vote-request";
  readonly lastIndex: number;
  readonly lastTerm: number;
  /**
   * Set when the old leader or an operator asked for this election: voters answer even while their
   * leader is alive.
   */
  readonly force: boolean;
}

/** Response to a vote request. Sent only after the vote is durable. */
export interface VoteResponse extends Envelope, CommitHint {
  readonly type: "vote-response" | "pre-vote-response";
  readonly reject: boolean;
}

/** Leader to follower: a snapshot that replaces entries which the leader no longer has. */
export interface SnapshotMessage extends Envelope {
  readonly type: "snapshot";
  readonly snapshot: Snapshot;
}

/**
 * Follower to leader: a forwarded proposal. Index and term of the entries are assigned by the
 * leader.
 */
export interface ProposeMessage extends Envelope {
  readonly type: "propose";
  readonly entries: readonly Entry[];
}

/** Follower to leader: asks it to transfer leadership to `from`, the target. */
export interface TransferLeaderMessage extends Envelope {
  readonly type: "transfer-leader";
}

/** Leader to the target of a transfer: campaign at once. */
export interface TimeoutNowMessage extends Envelope {
  readonly type: "timeout-now";
}

/** Follower to leader: asks for the commit index at which this read may be served. */
export interface ReadIndexMessage extends Envelope {
  readonly type: "read-index";
  readonly context: ReadContext;
}

/** Response to a forwarded read. */
export interface ReadIndexResponse extends Envelope {
  readonly type: "read-index-response";
  readonly index: number;
  readonly context: ReadContext;
}

/**
 * To the append worker: write the snapshot, entries and hard state, then deliver `responses`. The
 * worker handles these messages in order. Without responses the write needs no sync.
 */
export interface StorageAppendMessage extends Envelope {
  readonly type: "storage-append";
  readonly entries: readonly Entry[];
  /** Undefined when it did not change. */
  readonly hardState?: HardState | undefined;
  /** Replaces the log before the entries are written. */
  readonly snapshot?: Snapshot | undefined;
  readonly responses: readonly Message[];
}

/** From the append worker: the snapshot and everything through (`index`, `logTerm`) are durable. */
export interface StorageAppendResponse extends Envelope {
  readonly type: "storage-append-response";
  /** Last durable entry, with its term; 0 when no entry awaited confirmation. */
  readonly index: number;
  readonly logTerm: number;
  readonly snapshot?: Snapshot | undefined;
}

/** To the apply worker: apply these committed entries, then deliver `responses`. */
export interface StorageApplyMessage extends Envelope {
  readonly type: "storage-apply";
  readonly entries: readonly Entry[];
  readonly responses: readonly Message[];
}

/** From the apply worker: these entries were applied. */
export interface StorageApplyResponse extends Envelope {
  readonly type: "storage-apply-response";
  readonly entries: readonly Entry[];
}

/** Messages between a replica and its own storage workers. */
export type StorageMessage =
  StorageAppendMessage | StorageAppendResponse | StorageApplyMessage | StorageApplyResponse;

/** Messages that cross the network. */
export type PeerMessage =
  | AppendMessage
  | AppendResponse
  | HeartbeatMessage
  | HeartbeatResponse
  | VoteRequest
  | VoteResponse
  | SnapshotMessage
  | ProposeMessage
  | TransferLeaderMessage
  | TimeoutNowMessage
  | ReadIndexMessage
  | ReadIndexResponse;

/** Everything that `RaftNode.step` takes and `Ready.messages` holds. */
export type Message = PeerMessage | StorageMessage;
