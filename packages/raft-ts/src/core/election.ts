import { voterIds } from "./membership/configuration.ts";
import type { VoteRequest, VoteResponse } from "./messages.ts";
import { jointVote } from "./quorum/joint.ts";
import type { ReplicaState } from "./replica-state.ts";
import { broadcastAppend } from "./replication.ts";
import type { CandidateRole } from "./role.ts";
import {
  becomeCandidate,
  becomeFollower,
  becomeLeader,
  becomePreCandidate,
} from "./transitions.ts";
import { NO_REPLICA } from "./types.ts";

/**
 * How an election starts. `vote` skips the pre-vote. `forced` skips it too, and is answered even by
 * replicas that have a live leader.
 */
export type CampaignKind = "pre-vote" | "vote" | "forced";

/** The kind of campaign unless a caller asked for another. */
export function usualCampaign(state: ReplicaState): CampaignKind {
  return state.options.preVote ? "pre-vote" : "vote";
}

/**
 * Campaigns, unless this replica leads, may not be elected, or must first apply a committed
 * configuration.
 */
export function maybeCampaign(state: ReplicaState, kind: CampaignKind): boolean {
  if (state.role.name === "leader" || !state.isPromotable) return false;
  const { log } = state;
  // With a stale configuration it could be elected by voters that are no longer a quorum.
  if (log.configurationIndexes.mayHaveUnapplied(log.applied, log.committed)) return false;
  campaign(state, kind);
  return true;
}

function campaign(state: ReplicaState, kind: CampaignKind): void {
  if (kind === "pre-vote") becomePreCandidate(state);
  else becomeCandidate(state);
  // A pre-candidate asks about the next term without entering it.
  const term = kind === "pre-vote" ? state.term + 1 : state.term;
  const lastIndex = state.log.lastIndex;
  const lastTerm = state.log.lastTerm;
  for (const to of voterIds(state.confState)) {
    if (to === state.id) {
      // This replica's own vote counts once it is durable, like any vote.
      sendVote(state, kind === "pre-vote" ? "pre-vote-response" : "vote-response", {
        to,
        term,
        reject: false,
      });
      continue;
    }
    const request: VoteRequest = {
      type: kind === "pre-vote" ? "pre-vote-request" : "vote-request",
      from: state.id,
      to,
      term,
      lastIndex,
      lastTerm,
      force: kind === "forced",
      ...commitHint(state),
    };
    // The request waits until the log that it describes is durable. Otherwise a crash could lose
    // both the end of that log and this term. The replica could then campaign in the same term
    // again, and win with votes that were granted to its longer log.
    if (kind !== "pre-vote" && state.log.unstable.hasEntries) state.sendAfterAppend(request);
    else state.send(request);
  }
}

/** Answers a vote request of this term, or a pre-vote request of a later one. */
export function handleVoteRequest(state: ReplicaState, request: VoteRequest): void {
  const isPreVote = request.type === "pre-vote-request";
  // One vote per term: a replica may repeat its vote, or cast its first while it knows no leader. A
  // pre-vote for a later term binds it to nothing.
  const canVote =
    state.vote === request.from ||
    (state.vote === NO_REPLICA && state.leader === NO_REPLICA) ||
    (isPreVote && request.term > state.term);
  // A learner votes too: it may have become a voter without knowing it yet, and its vote may be the
  // missing one.
  const isGranted = canVote && state.log.isUpToDate(request.lastIndex, request.lastTerm);
  sendVote(state, isPreVote ? "pre-vote-response" : "vote-response", {
    to: request.from,
    // A granted pre-vote carries the requested term, which is not this replica's term. A refusal
    // carries its own term.
    term: isGranted ? request.term : state.term,
    reject: !isGranted,
    ...(!isGranted && commitHint(state)),
  });
  if (isGranted && !isPreVote) {
    state.electionElapsed = 0;
    state.vote = request.from;
  }
  learnCommit(state, request);
}

/**
 * Raises the commit index to another replica's, where the logs match. A candidate ends its campaign
 * if that may have committed a configuration, since it would count the wrong voters.
 */
export function learnCommit(state: ReplicaState, message: VoteRequest | VoteResponse): void {
  const { commit, commitTerm } = message;
  if (commit === undefined || commitTerm === undefined || state.role.name === "leader") return;
  const { log } = state;
  if (commit <= log.committed || !log.matches(commit, commitTerm)) return;
  // A deposed leader may lack what a later term has committed. Entering the sender's term keeps that
  // leader's entries from being taken for a contradiction.
  const senderTerm = message.type === "pre-vote-request" ? message.term - 1 : message.term;
  if (state.options.verifyCommitted && senderTerm > state.term) {
    becomeFollower(state, senderTerm, NO_REPLICA);
  }
  log.commitTo(commit);
  const knowsVoters = !log.configurationIndexes.mayHaveUnapplied(log.applied, log.committed);
  if (state.role.name !== "follower" && !knowsVoters) {
    becomeFollower(state, state.term, NO_REPLICA);
  }
}

/**
 * This replica's commit position, which a vote message carries for the receiver's `learnCommit`.
 */
function commitHint(state: ReplicaState): { commit?: number; commitTerm?: number } {
  const commit = state.log.committed;
  const commitTerm = state.log.term(commit);
  return typeof commitTerm === "number" ? { commit, commitTerm } : {};
}

/**
 * Refuses a request of an earlier term. The refusal carries this replica's term. Without it, a
 * group in which only some replicas use pre-votes could deadlock.
 */
export function refuseOutdatedVote(state: ReplicaState, request: VoteRequest): void {
  const refusal = { to: request.from, term: state.term, reject: true, ...commitHint(state) };
  sendVote(state, request.type === "vote-request" ? "vote-response" : "pre-vote-response", refusal);
}

/**
 * Whether the leader's lease holds: the leader was alive within the last election timeout. The
 * lease blocks every election that is not forced (Raft thesis, section 4.2.3).
 */
export function isInLease(state: ReplicaState): boolean {
  return (
    state.options.checkQuorum &&
    state.leader !== NO_REPLICA &&
    state.electionElapsed < state.options.electionTicks
  );
}

/** Counts a response to this candidate's own kind of request. */
export function handleVoteResponse(
  state: ReplicaState,
  candidate: CandidateRole,
  response: VoteResponse,
): void {
  candidate.votes.record(response.from, !response.reject);
  const result = jointVote(state.confState, candidate.votes);
  if (result === "won") {
    if (candidate.name === "pre-candidate") campaign(state, "vote");
    // The other votes may be enough before the candidate's own vote is durable. If it led now, it
    // could lead the same term again after a crash, with other entries.
    else if (candidate.votes.voteOf(state.id) === true) {
      broadcastAppend(state, becomeLeader(state));
    }
  } else if (result === "lost") {
    becomeFollower(state, state.term, NO_REPLICA);
  }
}

function sendVote(
  state: ReplicaState,
  type: "vote-response" | "pre-vote-response",
  vote: Omit<VoteResponse, "type" | "from">,
): void {
  state.sendAfterAppend({ type, from: state.id, ...vote });
}
