import { isSoleVoter } from "./membership/configuration.ts";
import type { HeartbeatResponse } from "./messages.ts";
import { type ReadRequest, ReadQueue } from "./read-queue.ts";
import { broadcastHeartbeat } from "./replication.ts";
import type { ReplicaState } from "./replica-state.ts";
import type { LeaderRole } from "./role.ts";
import type { Progress } from "./tracker/progress.ts";

/**
 * The result of a read request. `accepted`: a `ReadState` follows, or nothing when leadership is
 * lost first.
 */
export type ReadIndexResult =
  | { readonly accepted: true }
  | { readonly accepted: false; readonly reason: "no-leader" | "too-many-reads" };

/**
 * Handles a linearizable read that this leader or a follower requested. The answer is the commit
 * index, given once the leader is sure that it still leads.
 */
export function handleReadRequest(
  state: ReplicaState,
  leader: LeaderRole,
  request: ReadRequest,
): ReadIndexResult {
  if ((leader.reads?.size ?? 0) >= state.options.maxPendingReads) {
    return { accepted: false, reason: "too-many-reads" };
  }
  if (state.hasCommittedInTerm) {
    startRead(state, leader, request);
  } else {
    // The read waits for the first commit of this term. Until then the commit index may miss
    // entries that an earlier leader committed.
    leader.reads ??= new ReadQueue(leader.progress);
    leader.reads.defer(request);
  }
  return { accepted: true };
}

/** The first entry of the term is committed: deferred reads may start. */
export function releaseDeferredReads(state: ReplicaState, leader: LeaderRole): void {
  if (leader.reads === undefined || !state.hasCommittedInTerm) return;
  for (const request of leader.reads.takeDeferred()) startRead(state, leader, request);
}

/**
 * Records that a follower confirmed this leader for all reads up to `readSequence`, and answers the
 * reads that now have a quorum.
 */
export function confirmReads(
  state: ReplicaState,
  leader: LeaderRole,
  progress: Progress,
  response: HeartbeatResponse,
): void {
  if (response.readSequence === 0 || leader.reads === undefined) return;
  progress.ackedReads = Math.max(progress.ackedReads, response.readSequence);
  answerConfirmedReads(state, leader);
}

/** Answers the reads that a quorum of the current configuration has confirmed. */
export function answerConfirmedReads(state: ReplicaState, leader: LeaderRole): void {
  if (leader.reads === undefined) return;
  for (const read of leader.reads.takeConfirmed(state.confState)) answer(state, read, read.index);
}

function startRead(state: ReplicaState, leader: LeaderRole, request: ReadRequest): void {
  const index = state.log.committed;
  // A leader that has a lease or is the only voter needs no heartbeats to confirm it.
  if (state.options.readMode === "lease" || isSoleVoter(state.confState, state.id)) {
    answer(state, request, index);
    return;
  }
  leader.reads ??= new ReadQueue(leader.progress);
  leader.reads.add({ from: request.from, context: request.context, index });
  const own = leader.progress.find(state.id);
  if (own !== undefined) own.ackedReads = leader.reads.sequence;
  broadcastHeartbeat(state, leader);
}

function answer(state: ReplicaState, { from, context }: ReadRequest, index: number): void {
  if (from === state.id) {
    state.readStates.push({ index, context });
    return;
  }
  state.send({
    type: "read-index-response",
    from: state.id,
    to: from,
    term: state.term,
    index,
    context,
  });
}
