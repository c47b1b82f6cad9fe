import type { GroupNumber } from "@stratalog/base";
import type { ReplicaId, RoleName, Status } from "raft-ts";
import type { Frame } from "./frame.ts";
import type { Membership, MemberStep, WantedMembers } from "./membership.ts";

/** A replica's role in its group, and the leader that it knows. */
export interface GroupRole {
  readonly role: RoleName;
  readonly term: number;
  readonly leader: ReplicaId | undefined;
}

/** The state that replaces the log up to `index`. */
export interface InstalledSnapshot {
  readonly index: number;
  readonly term: number;
  /**
   * The result of the leader's `createSnapshot`, or of `describeLogStart` when the log was only
   * cut.
   */
  readonly data: Uint8Array;
  /** Offset that the first record above the snapshot takes. */
  readonly nextOffset: number;
}

/**
 * The user of a group: a partition or a state machine. All calls are synchronous, one at a time, on
 * the event loop.
 */
export interface GroupListener {
  /**
   * Committed frames of every kind in order, starting after the applied index. Each is delivered
   * once per run of the process.
   */
  onCommitted(frames: readonly Frame[]): void;
  onRole(state: GroupRole): void;
  /**
   * On the leader of `term`: everything up to `index` is committed. Its delivery may still wait for
   * this replica's own disk.
   */
  onCommitIndex?(index: number, term: number): void;
  /** This replica's own disk has the log up to `lastIndex`. The index falls after a truncation. */
  onDurable?(lastIndex: number): void;
  /**
   * Uncommitted entries at `fromIndex` and above were removed: speculative state must be dropped.
   */
  onTruncated?(fromIndex: number): void;
  /**
   * A snapshot replaces the log. A returned promise delays the replacement until the listener has
   * stored the state: if the log were cut first, a crash would lose both.
   */
  onSnapshot?(snapshot: InstalledSnapshot): void | Promise<void>;
  /**
   * State machines: the state as of the last delivered frame, for a follower whose next entries are
   * no longer in the log. Without this method such a follower starts with an empty snapshot at the
   * first index of the log.
   */
  createSnapshot?(): Uint8Array;
  /**
   * Plain logs: what a follower that starts at `nextOffset`, the start of this log, must know of
   * the records below. Its listener gets it as the data of the snapshot. Default: empty.
   */
  describeLogStart?(nextOffset: number): Uint8Array;
}

export interface AddGroupOptions {
  readonly group: GroupNumber;
  /**
   * The voters that the group was created with, the preferred leader first. A replica that joins
   * later is not among them. A membership that is stored with the log overrides them.
   */
  readonly replicas: readonly ReplicaId[];
  readonly self: ReplicaId;
  /**
   * Last index that was applied before this start. Entries up to it are not delivered again; 0 for
   * none.
   */
  readonly appliedIndex: number;
  readonly listener: GroupListener;
  /**
   * preferred: campaigns soon after a start; normal: waits for the election timeout. Default
   * normal.
   */
  readonly priority?: "preferred" | "normal";
  /** For new groups: campaigns at once. Default false. */
  readonly campaignAtOnce?: boolean;
  /**
   * Whether followers learn a new commit index at once. Otherwise they learn it with the next
   * entries or heartbeat, which halves the messages of a small append. False suits groups whose
   * followers serve no reads. Default true.
   */
  readonly announceCommits?: boolean;
}

/** An entry to replicate. */
export interface Proposal {
  /** A gap takes offsets and has no payload. */
  readonly kind: "data" | "command" | "gap";
  readonly payload: Uint8Array;
  /** Number of offsets that the entry takes: 0 for commands. */
  readonly span: number;
}

/** The result of a proposal. `ok` means appended on this leader, not committed. */
export type ProposalResult =
  | {
      readonly ok: true;
      readonly index: number;
      readonly term: number;
      readonly baseOffset: number;
    }
  | { readonly ok: false; readonly reason: "not-leader" | "overloaded" | "transferring" };

/** State of a group, for operators and metrics. */
export interface GroupStatus extends Status {
  readonly group: GroupNumber;
  readonly nextOffset: number;
  readonly durableIndex: number;
  /**
   * On a leader, the commit index as it was an election timeout ago. A replica that runs and has
   * reached it is in sync.
   */
  readonly recentCommitIndex: number;
  /** Why the replica stopped; undefined while it runs. */
  readonly failure: string | undefined;
  /** Other replicas that stopped for good, according to their hosts. */
  readonly stoppedReplicas: readonly ReplicaId[];
}

/**
 * A replica's end of its Raft group: what a partition or a state machine uses to replicate its
 * entries. Everything but `confirmLeadership` is synchronous.
 */
export interface Replication {
  readonly self: ReplicaId;
  readonly term: number;
  readonly role: RoleName;
  /** The leader that this replica knows. */
  readonly leader: ReplicaId | undefined;
  /**
   * Leader: the offset that the next proposal takes, exact until the end of the synchronous turn.
   * Follower: the end of its log.
   */
  readonly nextOffset: number;
  /**
   * This replica leads, and the first entry of its term is committed and applied: it knows every
   * entry that an earlier leader acknowledged.
   */
  readonly isLeaderReady: boolean;
  /** Whether a majority of the voters is connected. Only a hint that a proposal will commit. */
  readonly reachesMajority: boolean;
  /** Appends on the leader, synchronously; replication begins at the end of the turn. */
  propose(proposal: Proposal): ProposalResult;
  /**
   * Asks a quorum whether this replica still leads. Resolves with an index once everything up to it
   * is applied here; rejects with NOT_LEADER. A caller needs its own timeout: a leader that is cut
   * off from the quorum learns of the new leader only later.
   */
  confirmLeadership(): Promise<number>;
}

/** One replica of one Raft group on this host. */
export interface RaftGroup extends Replication {
  readonly group: GroupNumber;
  readonly commitIndex: number;
  readonly lastIndex: number;
  /** The newest membership that this replica has applied. */
  readonly membership: Membership;
  /** Whether this replica has yet to apply entries that it knew to be committed when it was added. */
  readonly isReplaying: boolean;
  /** Whether this replica has, once since it was added, had all that its leader had committed. */
  readonly hasCaughtUp: boolean;
  readonly hibernation: {
    /** This replica leads an idle group whose other members are all connected and up to date. */
    readonly isIdleAndInSync: boolean;
  };
  /**
   * Takes at most one safe step towards the wanted replicas. Call it on the leader several times
   * per election timeout until it returns "settled": the change is complete. The group does not
   * hibernate meanwhile.
   */
  stepTowards(wanted: WantedMembers): MemberStep;
  /**
   * Asks a voter to take over. Does nothing when this replica does not lead, or when `to` is a
   * learner or about to become one.
   */
  transferLeadership(to: ReplicaId): void;
  /** Turns `announceCommits` on or off for one follower, until this leadership ends. */
  announceCommitsTo(follower: ReplicaId, isOn: boolean): void;
  status(): GroupStatus;
}
