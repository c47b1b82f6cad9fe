import { maybeCommit } from "./commit.ts";
import type { StepOutcome } from "./follower.ts";
import { isVoter } from "./membership/configuration.ts";
import type { AppendResponse, HeartbeatResponse, Message } from "./messages.ts";
import { proposeAsLeader } from "./proposals.ts";
import { jointVote } from "./quorum/joint.ts";
import { confirmReads, handleReadRequest, releaseDeferredReads } from "./read-index.ts";
import type { ReplicaState } from "./replica-state.ts";
import {
  broadcastAppend,
  broadcastHeartbeat,
  maybeSendAppend,
  retryPendingReads,
  sendAppends,
} from "./replication.ts";
import type { LeaderRole } from "./role.ts";
import type { Progress } from "./tracker/progress.ts";
import { becomeFollower } from "./transitions.ts";
import { NO_REPLICA, type ReplicaId } from "./types.ts";

/** Handles a message of this term, as leader. */
export function stepLeader(state: ReplicaState, leader: LeaderRole, message: Message): StepOutcome {
  switch (message.type) {
    case "append-response":
      handleAppendResponse(state, leader, message);
      return "taken";
    case "heartbeat-response":
      handleHeartbeatResponse(state, leader, message);
      return "taken";
    case "propose":
      return proposeAsLeader(state, leader, message.entries).accepted
        ? "taken"
        : "proposal-dropped";
    case "read-index":
      handleReadRequest(state, leader, message);
      return "taken";
    case "transfer-leader":
      startTransfer(state, leader, message.from);
      return "taken";
    case "append":
    case "heartbeat":
    case "snapshot":
    case "vote-request":
    case "pre-vote-request":
    case "vote-response":
    case "pre-vote-response":
    case "timeout-now":
    case "read-index-response":
    case "storage-append":
    case "storage-append-response":
    case "storage-apply":
    case "storage-apply-response":
      return "taken";
  }
}

/**
 * One tick of a leader: a quorum check per election timeout, and heartbeats at their own interval.
 */
export function tickLeader(state: ReplicaState, leader: LeaderRole): void {
  leader.heartbeatElapsed++;
  state.electionElapsed++;
  if (state.electionElapsed >= state.options.electionTicks) {
    state.electionElapsed = 0;
    if (state.options.checkQuorum && !isQuorumActive(state, leader)) {
      becomeFollower(state, state.term, NO_REPLICA);
      return;
    }
    // A leadership transfer that took a whole election timeout is abandoned.
    leader.transferee = NO_REPLICA;
  }
  if (leader.heartbeatElapsed >= state.options.heartbeatTicks) {
    leader.heartbeatElapsed = 0;
    broadcastHeartbeat(state, leader);
    // These are disk reads of entries that followers need, not linearizable reads.
    retryPendingReads(state, leader, "all");
  }
}

/** Whether a quorum was active since the last check. Clears the marks for the next check. */
function isQuorumActive(state: ReplicaState, leader: LeaderRole): boolean {
  const result = jointVote(state.confState, leader.progress);
  for (const progress of leader.progress.items) {
    if (progress.id !== state.id) progress.recentActive = false;
  }
  return result === "won";
}

function handleAppendResponse(
  state: ReplicaState,
  leader: LeaderRole,
  response: AppendResponse,
): void {
  const progress = leader.progress.find(response.from);
  if (progress === undefined) return;
  progress.recentActive = true;
  if (response.reject) handleRejection(state, progress, response);
  else handleAcknowledgement(state, leader, { progress, index: response.index });
}

/**
 * Resends from an earlier index after a follower rejected an append. The hint is the follower's
 * last position that may match. Terms never decrease along a log, so this leader skips its entries
 * with a term above the hint's. That leaves at most one attempt per term (Raft paper, end of
 * section 5.3).
 */
function handleRejection(
  state: ReplicaState,
  progress: Progress,
  { index, hintIndex, hintTerm }: AppendResponse,
): void {
  // A `hintTerm` of 0 means that the follower does not know the term at `hintIndex`.
  const match = hintTerm > 0 ? state.log.lastPossibleMatch(hintIndex, hintTerm).index : hintIndex;
  if (!progress.maybeDecreaseTo(index, match)) return;
  if (progress.state === "replicate") progress.becomeProbe();
  maybeSendAppend(state, progress, "even-if-empty");
}

function handleAcknowledgement(
  state: ReplicaState,
  leader: LeaderRole,
  { progress, index }: { readonly progress: Progress; readonly index: number },
): void {
  // In state `probe` the leader sends one append at a time, to find where the logs match. A
  // response that acknowledges no new entry still proves the match, so streaming can begin.
  const endsProbe = progress.match === index && progress.state === "probe";
  if (!progress.maybeUpdate(index) && !endsProbe) return;
  // The leader also acknowledges its own entries, once they are durable.
  const isOther = progress.id !== state.id;
  if (progress.state === "probe") {
    progress.becomeReplicate();
  } else if (progress.state === "replicate") {
    progress.inflights.freeThrough(index);
  } else if (progress.match + 1 >= state.log.firstIndex) {
    // State `snapshot` ends, because this log has all entries that the follower still lacks.
    progress.becomeProbe();
    progress.becomeReplicate();
  }
  const { announceCommits } = state.options;
  if (maybeCommit(state, leader)) {
    releaseDeferredReads(state, leader);
    if (announceCommits) broadcastAppend(state, leader);
    else for (const each of leader.progress.items) if (each.wantsCommits) sendCommit(state, each);
  } else if (announceCommits || progress.wantsCommits) {
    sendCommit(state, progress);
  }
  if (!isOther) return;
  // The acknowledgement made room for more appends in flight.
  sendAppends(state, progress);
  if (progress.id === leader.transferee && progress.match === state.log.lastIndex) {
    sendTimeoutNow(state, progress.id);
  }
}

/** Tells a follower the commit index, unless it cannot raise its own with it. */
export function sendCommit(state: ReplicaState, progress: Progress): void {
  if (progress.id === state.id || !progress.canBumpCommit(state.log.committed)) return;
  maybeSendAppend(state, progress, "even-if-empty");
}

function handleHeartbeatResponse(
  state: ReplicaState,
  leader: LeaderRole,
  response: HeartbeatResponse,
): void {
  const progress = leader.progress.find(response.from);
  if (progress === undefined) return;
  progress.recentActive = true;
  progress.isFlowPaused = false;
  // Entries in flight may be lost. So an empty append also goes to a follower at its limit of
  // appends in flight, and to one whose probe got no response.
  if (progress.match < state.log.lastIndex || progress.state === "probe") {
    maybeSendAppend(state, progress, "even-if-empty");
  }
  confirmReads(state, leader, progress, response);
}

/** Transfers leadership to `to` once that replica's log is complete (thesis, section 3.10). */
export function startTransfer(state: ReplicaState, leader: LeaderRole, to: ReplicaId): void {
  const progress = leader.progress.find(to);
  if (progress === undefined || !isVoter(state.confState, to)) return;
  if (leader.transferee === to) return;
  leader.transferee = NO_REPLICA;
  // A transfer to the leader itself only cancels the transfer in progress.
  if (to === state.id) return;
  leader.transferee = to;
  // The target has one election timeout to take over.
  state.electionElapsed = 0;
  if (progress.match === state.log.lastIndex) sendTimeoutNow(state, to);
  else maybeSendAppend(state, progress, "even-if-empty");
}

/** The transport lost a message: the other messages in flight are probably lost too. */
export function handleUnreachable(leader: LeaderRole, id: ReplicaId): void {
  const progress = leader.progress.find(id);
  if (progress?.state === "replicate") progress.becomeProbe();
}

/**
 * A snapshot transfer ended. Sending pauses until the follower's next response. The leader then
 * probes after a delivered snapshot, or repeats a failed one.
 */
export function handleSnapshotOutcome(
  leader: LeaderRole,
  id: ReplicaId,
  outcome: "delivered" | "failed",
): void {
  const progress = leader.progress.find(id);
  if (progress?.state !== "snapshot") return;
  if (outcome === "failed") progress.pendingSnapshot = 0;
  progress.becomeProbe();
  progress.isFlowPaused = true;
}

function sendTimeoutNow(state: ReplicaState, to: ReplicaId): void {
  state.send({ type: "timeout-now", from: state.id, to, term: state.term });
}
