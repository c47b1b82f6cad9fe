import { maybeCampaign } from "./election.ts";
import type { AppendMessage, HeartbeatMessage, Message, SnapshotMessage } from "./messages.ts";
import type { ReplicaState } from "./replica-state.ts";
import { handleSnapshot } from "./snapshotting.ts";
import { NO_REPLICA } from "./types.ts";
import { assumedMatch, verifyCommitted } from "./verify-committed.ts";

/** A message from the leader of this term. */
export type LeaderMessage = AppendMessage | HeartbeatMessage | SnapshotMessage;

/**
 * `taken`: the message was handled or ignored. `proposal-dropped`: it carried a proposal that this
 * replica neither appended nor forwarded.
 */
export type StepOutcome = "taken" | "proposal-dropped";

/** Handles a message of this term, as follower. */
export function stepFollower(state: ReplicaState, message: Message): StepOutcome {
  switch (message.type) {
    case "append":
    case "heartbeat":
    case "snapshot":
      state.electionElapsed = 0;
      state.leader = message.from;
      handleLeaderMessage(state, message);
      return "taken";
    case "propose":
      if (state.leader === NO_REPLICA || state.options.disableProposalForwarding) {
        return "proposal-dropped";
      }
      state.send({ ...message, to: state.leader });
      return "taken";
    case "transfer-leader":
      if (state.leader !== NO_REPLICA) {
        state.send({ ...message, to: state.leader, term: state.term });
      }
      return "taken";
    case "read-index":
      if (state.leader !== NO_REPLICA) state.send({ ...message, to: state.leader });
      return "taken";
    case "read-index-response":
      state.readStates.push({ index: message.index, context: message.context });
      return "taken";
    case "timeout-now":
      // The leader asked for this election: it needs no pre-vote, and voters answer although their
      // leader is alive.
      maybeCampaign(state, "forced");
      return "taken";
    case "append-response":
    case "heartbeat-response":
    case "vote-request":
    case "pre-vote-request":
    case "vote-response":
    case "pre-vote-response":
    case "storage-append":
    case "storage-append-response":
    case "storage-apply":
    case "storage-apply-response":
      return "taken";
  }
}

/** Handles a leader's message on a replica that follows it. */
export function handleLeaderMessage(state: ReplicaState, message: LeaderMessage): void {
  switch (message.type) {
    case "append":
      return handleAppend(state, message);
    case "snapshot":
      return handleSnapshot(state, message);
    case "heartbeat":
      state.log.commitTo(message.commit);
      return state.send({
        type: "heartbeat-response",
        from: state.id,
        to: message.from,
        term: state.term,
        readSequence: message.readSequence,
      });
  }
}

function handleAppend(state: ReplicaState, message: AppendMessage): void {
  const { log } = state;
  const { prevIndex, prevTerm, entries } = message;
  if (state.options.verifyCommitted) {
    verifyCommitted(log, prevIndex, prevTerm);
    for (const { index, term } of entries) {
      verifyCommitted(log, index, term);
      if (index > log.committed) break;
    }
  }
  const assumedIndex = assumedMatch(state);
  if (prevIndex < assumedIndex) {
    state.acknowledge(message.from, assumedIndex);
    return;
  }
  if (log.maybeAppend(prevIndex, prevTerm, entries)) {
    const lastIndex = prevIndex + entries.length;
    // Entries after `lastIndex` may differ from the leader's, so the commit index stops before
    // them.
    log.commitTo(Math.min(message.commit, lastIndex));
    state.acknowledge(message.from, lastIndex);
    return;
  }
  // The logs differ at `prevIndex`. The rejection hints where the leader should try next. The
  // leader's earlier entries have at most `prevTerm`, so the hint skips entries of higher terms.
  const hint = log.lastPossibleMatch(Math.min(prevIndex, log.lastIndex), prevTerm);
  state.sendAfterAppend({
    type: "append-response",
    from: state.id,
    to: message.from,
    term: state.term,
    index: prevIndex,
    reject: true,
    hintIndex: hint.index,
    hintTerm: hint.term,
  });
}
