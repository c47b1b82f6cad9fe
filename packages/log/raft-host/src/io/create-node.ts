import { type LogStorage, RaftNode } from "raft-ts";
import type { HostLimits } from "./host-options.ts";
import { electionOrder } from "./liveness/election-order.ts";
import type { GroupMembers } from "./membership/group-members.ts";

export interface NodeOptions {
  readonly self: number;
  /** Last index that the group's listener (partition or state machine) had applied at its start. */
  readonly appliedIndex: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly random: (bound: number) => number;
  readonly limits: HostLimits;
  readonly announceCommits?: boolean;
}

/**
 * Creates the Raft core of a group from its stored state. The core does not wait for its storage
 * writes.
 */
export function createNode(
  options: NodeOptions,
  storage: LogStorage,
  members: GroupMembers,
): RaftNode {
  const { limits, electionTicks, heartbeatTicks } = options;
  const { hardState, configurationIndexes } = storage.initialState();
  // The storage lists, in ascending order, the configuration entries that are newer than the stored
  // membership. So the first of the list is the oldest change that is still to be applied.
  const unappliedConfigIndex = configurationIndexes?.[0] ?? Number.POSITIVE_INFINITY;
  return new RaftNode({
    id: options.self,
    storage,
    // The core calls `random` only for the ticks that it adds to its election timeout. A delay by
    // rank makes the voters campaign one after the other, which avoids split votes.
    random: () => electionDelayTicks(options, members),
    electionTicks,
    heartbeatTicks,
    // The core takes the log up to `applied` as committed, and replays the entries above it. After
    // a crash the listener may be ahead of the stored commit index, above which this log may hold
    // uncommitted entries. It may also be ahead of the stored membership, whose missing changes
    // must be replayed. `Applier` does not deliver a replayed entry that the listener already has.
    applied: Math.min(options.appliedIndex, hardState.commit, unappliedConfigIndex - 1),
    asyncStorageWrites: true,
    verifyCommitted: true,
    announceCommits: options.announceCommits ?? true,
    maxBytesPerMessage: limits.appendBytesMax,
    maxInflightMessages: limits.inflightMessagesMax,
    maxInflightBytes: limits.inflightBytesMax,
    // No `maxUncommittedBytes`: the core cannot tell commands from records, `ProposalBudgets` can.
    maxCommittedBytesPerReady: limits.committedBytesMax,
  });
}

/**
 * Draws the ticks that a replica adds to its election timeout. The delay grows with the replica's
 * position in `members.candidates`: the current voters, the preferred leader first.
 */
export function electionDelayTicks(options: NodeOptions, members: GroupMembers): number {
  const { self, random, electionTicks } = options;
  return electionOrder({ self, random, replicas: members.candidates })(electionTicks);
}
