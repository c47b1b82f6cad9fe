import { handleApplied, handleSnapshotInstalled } from "./applying.ts";
import { stepCandidate } from "./candidate.ts";
import {
  handleVoteRequest,
  isInLease,
  learnCommit,
  maybeCampaign,
  refuseOutdatedVote,
  usualCampaign,
} from "./election.ts";
import { stepFollower, type StepOutcome } from "./follower.ts";
import { stepLeader, tickLeader } from "./leader.ts";
import type { Message, StorageAppendResponse } from "./messages.ts";
import type { ReplicaState } from "./replica-state.ts";
import { becomeFollower } from "./transitions.ts";
import { NO_REPLICA } from "./types.ts";

/** One tick of logical time. */
export function tickReplica(state: ReplicaState): void {
  retryApply(state);
  if (state.role.name === "leader") {
    tickLeader(state, state.role);
    return;
  }
  state.electionElapsed++;
  if (state.isPromotable && state.electionElapsed >= state.randomizedElectionTicks) {
    state.electionElapsed = 0;
    maybeCampaign(state, usualCampaign(state));
  }
}

/**
 * Committed entries that are not in memory are requested from the application. After one heartbeat
 * interval without an answer, this clears `applyIsPending` so that the request is repeated.
 */
function retryApply(state: ReplicaState): void {
  if (!state.log.applyIsPending) return;
  state.pendingApplyTicks++;
  if (state.pendingApplyTicks < state.options.heartbeatTicks) return;
  state.pendingApplyTicks = 0;
  state.log.applyIsPending = false;
}

/**
 * Checks the term, then dispatches by role. A later term is entered before its message is handled.
 * Messages of an earlier term are ignored, except for a few whose sender would otherwise stay
 * stuck. Term 0 marks messages that belong to no term.
 */
export function stepReplica(state: ReplicaState, message: Message): StepOutcome {
  if (message.term > state.term) {
    if (!enterLaterTerm(state, message)) return "taken";
  } else if (message.term > 0 && message.term < state.term) {
    handleEarlierTerm(state, message);
    return "taken";
  }
  switch (message.type) {
    case "vote-request":
    case "pre-vote-request":
      handleVoteRequest(state, message);
      return "taken";
    case "storage-append-response":
      if (message.index > 0) state.log.unstable.stableTo(message.index, message.logTerm);
      finishSnapshot(state, message);
      return "taken";
    case "storage-apply-response":
      handleApplied(state, message.entries);
      return "taken";
    case "vote-response":
    case "pre-vote-response":
      learnCommit(state, message);
      return stepRole(state, message);
    case "append":
    case "append-response":
    case "heartbeat":
    case "heartbeat-response":
    case "snapshot":
    case "propose":
    case "transfer-leader":
    case "timeout-now":
    case "read-index":
    case "read-index-response":
    case "storage-append":
    case "storage-apply":
      return stepRole(state, message);
  }
}

function stepRole(state: ReplicaState, message: Message): StepOutcome {
  const { role } = state;
  switch (role.name) {
    case "follower":
      return stepFollower(state, message);
    case "pre-candidate":
    case "candidate":
      return stepCandidate(state, role, message);
    case "leader":
      return stepLeader(state, role, message);
  }
}

/**
 * Enters a message's later term where the message calls for it. Returns whether to handle the
 * message.
 */
function enterLaterTerm(state: ReplicaState, message: Message): boolean {
  switch (message.type) {
    case "pre-vote-request":
      // A pre-vote request changes no term.
      return message.force || !isInLease(state);
    case "vote-request":
      // A replica with a live leader ignores a vote request that is not forced.
      if (!message.force && isInLease(state)) return false;
      becomeFollower(state, message.term, NO_REPLICA);
      return true;
    case "pre-vote-response":
      // A granted pre-vote carries the term that this replica asked for. Only a refusal carries the
      // sender's own term.
      if (message.reject) becomeFollower(state, message.term, NO_REPLICA);
      return true;
    case "append":
    case "heartbeat":
    case "snapshot":
      becomeFollower(state, message.term, message.from);
      return true;
    case "append-response":
    case "heartbeat-response":
    case "vote-response":
    case "propose":
    case "transfer-leader":
    case "timeout-now":
    case "read-index":
    case "read-index-response":
    case "storage-append":
    case "storage-append-response":
    case "storage-apply":
    case "storage-apply-response":
      becomeFollower(state, message.term, NO_REPLICA);
      return true;
  }
}

function handleEarlierTerm(state: ReplicaState, message: Message): void {
  switch (message.type) {
    case "append":
    case "heartbeat":
      // With pre-vote or check-quorum the others may ignore this replica's vote requests for ever,
      // because they follow a leader of an earlier term, and a learner sends none. This response
      // acknowledges nothing (index 0), but its later term makes that leader step down.
      if (state.options.checkQuorum || state.options.preVote || !state.isPromotable) {
        state.acknowledge(message.from, 0);
      }
      return;
    case "pre-vote-request":
      refuseOutdatedVote(state, message);
      return;
    case "vote-request":
      // Without pre-vote, a removed replica can keep a learner's term ahead of the candidate's. A
      // learner never campaigns, so only this refusal tells the candidate its term and commit index.
      if (!state.options.preVote && !state.isPromotable) refuseOutdatedVote(state, message);
      return;
    case "storage-append-response":
      // The confirmed entries do not count as durable, because a write of a later term may still
      // replace them. That write's response confirms the log. A snapshot counts in any term, since
      // it is committed.
      finishSnapshot(state, message);
      return;
    case "append-response":
    case "heartbeat-response":
    case "vote-response":
    case "pre-vote-response":
    case "snapshot":
    case "propose":
    case "transfer-leader":
    case "timeout-now":
    case "read-index":
    case "read-index-response":
    case "storage-append":
    case "storage-apply":
    case "storage-apply-response":
      return;
  }
}

function finishSnapshot(state: ReplicaState, response: StorageAppendResponse): void {
  if (response.snapshot !== undefined) handleSnapshotInstalled(state, response.snapshot.index);
}
