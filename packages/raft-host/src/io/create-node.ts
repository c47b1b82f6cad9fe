import { type LogStorage, RaftNode } from "raft-ts";
import type { HostLimits } from "./host-options.ts";
import { electionOrder } from "./liveness/election-order.ts";
import type { GroupMembers } from "./membership/group-members.ts";

export interface NodeOptions {
  readonly self: number;
  readonly appliedIndex: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly random: (bound: number) => number;
  readonly limits: HostLimits;
  readonly announceCommits?: boolean;
}

/** Creates the Raft core of a group. The core does not wait for its storage writes. */
export function createNode(
  options: NodeOptions,
  storage: LogStorage,
  members: GroupMembers,
): RaftNode {
  const { limits, electionTicks, heartbeatTicks } = options;
  const { hardState, configurationIndexes } = storage.initialState();
  const unappliedConfigIndex = configurationIndexes?.[0] ?? Number.POSITIVE_INFINITY;
  return new RaftNode({
    id: options.self,
    storage,
    random: () => electionDelayTicks(options, members),
    electionTicks,
    heartbeatTicks,
    // The core returns entries again from the stored commit index on, or from a change that the
    // stored membership lacks. `Delivery` keeps them from the listener.
    applied: Math.min(options.appliedIndex, hardState.commit, unappliedConfigIndex - 1),
    asyncStorageWrites: true,
    announceCommits: options.announceCommits ?? true,
    maxBytesPerMessage: limits.appendBytesMax,
    maxInflightMessages: limits.inflightMessagesMax,
    maxInflightBytes: limits.inflightBytesMax,
    maxUncommittedBytes: limits.uncommittedBytesMax,
    maxCommittedBytesPerReady: limits.committedBytesMax,
  });
}

/** Draws what a replica adds to its election timeout, by its place among the voters in force. */
export function electionDelayTicks(options: NodeOptions, members: GroupMembers): number {
  const { self, random, electionTicks } = options;
  return electionOrder({ self, random, replicas: members.candidates })(electionTicks);
}
