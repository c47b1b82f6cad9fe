import { CodedError, type ErrorDetails, replicaIdentity } from "@stratalog/base";
import { checkLeaderEpoch } from "../core/leader-epoch.ts";
import type { ReplicaProgress } from "./replica-progress.ts";

/** The current leader, as far as this replica knows, for the client's next attempt. */
function leaderHint(state: ReplicaProgress): ErrorDetails {
  const { leader, term, self } = state.replication;
  const place = { topic: state.topic, partition: state.partition, leaderEpoch: term };
  if (leader === undefined || leader === 0 || leader === self) return place;
  return { ...place, leaderId: replicaIdentity(leader).brokerId };
}

/** This replica does not lead; the error names the leader if it is known. */
export function notLeader(state: ReplicaProgress): CodedError {
  const hint = leaderHint(state);
  const whereTo =
    "leaderId" in hint ? `broker ${hint["leaderId"]} leads it` : "it has no leader yet";
  return new CodedError("NOT_LEADER", `not the leader of ${state.name}; ${whereTo}`, {
    details: hint,
  });
}

/**
 * Leadership ended during a change that may still commit. The error names no leader, because a
 * broker that gets such a hint takes the call to have had no effect, and repeats it there.
 */
export function deposedDuring(state: ReplicaProgress, change: string): CodedError {
  const message = `leadership of ${state.name} moved during ${change}, which may have taken effect`;
  const details = { topic: state.topic, partition: state.partition };
  return new CodedError("NOT_LEADER", message, { details, outcomeUnknown: true });
}

/** The leader takes no proposals while it transfers its leadership. */
export function handedOver(state: ReplicaProgress): CodedError {
  return new CodedError("LEADER_NOT_AVAILABLE", `${state.name} is being handed over; retry`);
}

/** The replica was closed: its topic was deleted or its broker is stopping. */
export function replicaClosed(state: ReplicaProgress): CodedError {
  return new CodedError("NOT_LEADER", `the replica of ${state.name} here was closed; ask again`);
}

/** Leadership ended between proposal and commit. */
export function outcomeUnknown(state: ReplicaProgress): CodedError {
  return new CodedError(
    "OUTCOME_UNKNOWN",
    `leadership of ${state.name} moved while the batch was in flight; it may be stored: send it again ` +
      "with the same producer id and sequence",
    { details: state.isClosed ? {} : leaderHint(state) },
  );
}

/** An offset outside the partition; the error has the valid range. */
export function offsetOutOfRange(state: ReplicaProgress, offset: number): CodedError {
  const { startOffset: logStartOffset, highWatermark } = state;
  return new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `offset ${offset} of ${state.name} is out of range: it holds [${logStartOffset}, ${highWatermark})`,
    { details: { offset, logStartOffset, highWatermark, endOffset: highWatermark } },
  );
}

/** Throws unless this replica leads in the client's leader epoch (if the client sent one). */
export function checkLeader(state: ReplicaProgress, clientEpoch: number | undefined): void {
  if (state.isClosed) throw replicaClosed(state);
  const { replication } = state;
  if (replication.role !== "leader") throw notLeader(state);
  const verdict = checkLeaderEpoch(clientEpoch, replication.term);
  if (verdict === "same") return;
  const details = { ...leaderHint(state), clientEpoch: clientEpoch ?? -1 };
  const message = `${state.name} is in leader epoch ${replication.term}, the request in ${clientEpoch}`;
  if (verdict === "client-is-older") {
    throw new CodedError("FENCED_LEADER_EPOCH", `${message}: refresh metadata`, { details });
  }
  throw new CodedError("UNKNOWN_LEADER_EPOCH", `${message}: a newer leader exists`, { details });
}

/** Until its own first entry is committed, a new leader cannot know what its predecessor stored. */
export function checkReadyLeader(state: ReplicaProgress, clientEpoch: number | undefined): void {
  checkLeader(state, clientEpoch);
  if (state.replication.isLeaderReady) return;
  throw new CodedError("LEADER_NOT_AVAILABLE", `${state.name} is being taken over; retry`);
}
