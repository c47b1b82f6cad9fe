import type { BrokerId, Clock, GroupNumber, Logger, Random, Timers } from "@stratalog/base";
import type { FrameCodec } from "../ports/frame.ts";
import type { GroupLogStorage } from "../ports/log-storage.ts";
import type { PeerLink } from "../ports/peer-link.ts";
import type { GroupFailure } from "./group-failure.ts";

/** Limits of a Raft host. Bytes count whole frames. */
export interface HostLimits {
  /** Entries of one group in one append message. A single larger entry still passes. */
  readonly appendBytesMax: number;
  /** Append messages in flight per group and follower. */
  readonly inflightMessagesMax: number;
  /** Bytes in flight per group and follower. */
  readonly inflightBytesMax: number;
  /**
   * Proposed and unapplied bytes per group, for records and for commands each. Beyond it proposals
   * are refused as overloaded.
   */
  readonly uncommittedBytesMax: number;
  /** The same over all groups that this host leads. */
  readonly hostUncommittedBytesMax: number;
  /** Committed entries that a group's listener gets in one call. */
  readonly committedBytesMax: number;
  /** Size at which a batch to one peer is closed and the next one begins. */
  readonly batchBytesMax: number;
  /** Concurrent log reads from disk, over all groups. */
  readonly fetchCountMax: number;
  /** Largest snapshot that is sent or accepted. */
  readonly snapshotBytesMax: number;
  /** Size of the parts that a snapshot is sent in. */
  readonly snapshotPartBytes: number;
  /** Snapshots that are received at one time, over all groups. */
  readonly snapshotCountMax: number;
  /** Pending leadership confirmations of one group. */
  readonly readCountMax: number;
}

export const DEFAULT_HOST_LIMITS: HostLimits = {
  appendBytesMax: 512 * 1024,
  inflightMessagesMax: 64,
  inflightBytesMax: 4 * 1024 * 1024,
  uncommittedBytesMax: 8 * 1024 * 1024,
  hostUncommittedBytesMax: 128 * 1024 * 1024,
  committedBytesMax: 4 * 1024 * 1024,
  batchBytesMax: 1024 * 1024,
  fetchCountMax: 16,
  snapshotBytesMax: 64 * 1024 * 1024,
  snapshotPartBytes: 512 * 1024,
  snapshotCountMax: 8,
  readCountMax: 10_000,
};

export interface RaftHostOptions {
  readonly brokerId: BrokerId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly storage: GroupLogStorage;
  readonly codec: FrameCodec;
  readonly peers: PeerLink;
  readonly logger: Logger;
  /** Interval of the groups' logical clocks. Default 50. */
  readonly tickMs?: number;
  /** Interval between a leader's heartbeats. Default 150. */
  readonly heartbeatMs?: number;
  /**
   * Silence after which a follower may campaign, randomised up to twice this value. Default 1,500.
   */
  readonly electionMs?: number;
  /** Defaults to DEFAULT_HOST_LIMITS. */
  readonly limits?: Partial<HostLimits>;
  /**
   * Whether this host may store more records of a group now. While it may not, appends with records
   * are dropped as if they were lost, and a burst of proposals ends as overloaded. "missed" asks
   * about records that are committed already, and "awaited" about records that no majority has
   * stored for a while. `comingBytes` are to be stored too, and the storage does not know of them
   * yet. Default: always.
   */
  readonly takesRecords?: (
    group: GroupNumber,
    urgency: "missed" | "new" | "awaited",
    comingBytes: number,
  ) => boolean;
  /**
   * Whether a replica must not take entries from this leader yet, other than the empty first one of
   * a term. The leader sends them again after its next heartbeat. Default: never.
   */
  readonly holdsEntries?: (group: GroupNumber, leader: BrokerId) => boolean;
  /**
   * Whether a leader's append may replace a replica's entries from this index on. If not, the append
   * is dropped, and the leader repeats it after its next heartbeat. Default: always.
   */
  readonly mayTruncate?: (group: GroupNumber, fromIndex: number) => boolean;
  /**
   * Whether this host may exchange messages with others. While it may not, all peers count as
   * unreachable; call `onPeerUp` for the connected ones afterwards. Default: always.
   */
  readonly takesPart?: () => boolean;
  /**
   * Called when a replica stopped for good, because going on would be wrong. The reason is also
   * logged.
   */
  readonly onGroupFailed?: (group: GroupNumber, failure: GroupFailure) => void;
  /** Called when a write of the host has become durable, before the messages that waited for it. */
  readonly onDurable?: () => void;
}

/** The times of a host, with their defaults. */
export interface HostTiming {
  readonly tickMs: number;
  readonly electionMs: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
}

export function timingOf(options: RaftHostOptions): HostTiming {
  const { tickMs = 50, electionMs = 1500, heartbeatMs = 150 } = options;
  return {
    tickMs,
    electionMs,
    electionTicks: Math.max(2, Math.round(electionMs / tickMs)),
    heartbeatTicks: Math.max(1, Math.round(heartbeatMs / tickMs)),
  };
}

export interface HostStats {
  readonly groupCount: number;
  readonly leaderCount: number;
  /** Campaigns of replicas here, and campaigns that one of them won. */
  readonly campaignCount: number;
  readonly electedCount: number;
  /** Idle groups without ticks and heartbeats of their own. */
  readonly hibernatingCount: number;
  /** Turns of the event loop in which the host worked on its groups. */
  readonly drainCount: number;
  /** Times that a tick came far too late, because the process was blocked or paused. */
  readonly stallCount: number;
  readonly uncommittedBytes: number;
  /** Messages for groups that this host does not have, or for an earlier replica epoch. */
  readonly strayMessageCount: number;
}
