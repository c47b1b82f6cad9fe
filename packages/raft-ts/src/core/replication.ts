import { assert } from "./assert.ts";
import { totalPayloadBytes } from "./entry-size.ts";
import { isMember } from "./membership/configuration.ts";
import type { ReplicaState } from "./replica-state.ts";
import type { LeaderRole } from "./role.ts";
import type { Progress } from "./tracker/progress.ts";
import type { Entry, ReplicaId } from "./types.ts";

const NO_ENTRIES: readonly Entry[] = [];

/**
 * Appends entries of the leader's own term to its log. `false` when that would exceed the
 * uncommitted limit.
 */
export function appendOwn(
  state: ReplicaState,
  leader: LeaderRole,
  entries: readonly Entry[],
): boolean {
  const bytes = totalPayloadBytes(entries);
  // Without uncommitted entries, an entry of any size is accepted. An empty payload is never
  // refused. Neither is a configuration change, which steady load would otherwise starve.
  if (
    leader.uncommittedBytes > 0 &&
    bytes > 0 &&
    leader.uncommittedBytes + bytes > state.options.maxUncommittedBytes &&
    entries.some((entry) => entry.type === "normal")
  ) {
    return false;
  }
  leader.uncommittedBytes += bytes;
  const { lastIndex } = state.log;
  assert(state.role === leader, "a former leader appends to its log");
  state.log.append(entries);
  assert(state.log.lastIndex === lastIndex + entries.length, "a leader replaced its own entries");
  acknowledgeOwn(state);
  return true;
}

/**
 * The leader sends an acknowledgement to itself, which arrives once the entries are durable. Only
 * then does its own log count towards a quorum.
 */
function acknowledgeOwn(state: ReplicaState): void {
  if (state.options.coalesceAppends) {
    // The new acknowledgement covers the previous one, so it replaces one that still waits.
    const last = state.messagesAfterAppend.at(-1);
    const isOwnAck =
      last?.type === "append-response" && last.to === state.id && last.term === state.term;
    if (isOwnAck) state.messagesAfterAppend.pop();
  }
  state.acknowledge(state.id, state.log.lastIndex);
}

/** Sends each follower its missing entries, and the commit index in any case. */
export function broadcastAppend(state: ReplicaState, leader: LeaderRole): void {
  leader.hasUnsentAppends = false;
  for (const progress of leader.progress.items) {
    if (progress.id !== state.id) maybeSendAppend(state, progress, "even-if-empty");
  }
}

/** Sends new entries now, or together when the next Ready is taken. */
export function announceAppend(state: ReplicaState, leader: LeaderRole): void {
  if (state.options.coalesceAppends) leader.hasUnsentAppends = true;
  else broadcastAppend(state, leader);
}

/** Sends appends until none is left or the follower's window (its limit in flight) is full. */
export function sendAppends(state: ReplicaState, progress: Progress): void {
  while (maybeSendAppend(state, progress, "if-not-empty")) {
    // Each call sends one message of limited size.
  }
}

/**
 * Sends the next append to a follower unless it is paused. With `even-if-empty` it also sends an
 * append without entries, which carries the commit index and makes a stalled follower respond.
 * Sends a snapshot when the log no longer has the entries. Returns whether it sent a message.
 */
export function maybeSendAppend(
  state: ReplicaState,
  progress: Progress,
  need: "even-if-empty" | "if-not-empty",
): boolean {
  if (progress.isPaused) return false;
  const prevIndex = progress.next - 1;
  const prevTerm = state.log.term(prevIndex);
  if (typeof prevTerm !== "number") return maybeSendSnapshot(state, progress);

  let entries = NO_ENTRIES;
  // With a full window only an empty append may pass. The follower rejects that append if the
  // earlier ones were lost.
  if (progress.state !== "replicate" || !progress.inflights.isFull) {
    const maxBytes = state.options.maxBytesPerMessage;
    const read = state.log.slice(progress.next, state.log.lastIndex + 1, maxBytes);
    if (read === "compacted") return maybeSendSnapshot(state, progress);
    if (read === "pending") return awaitEntries(state, progress, { prevIndex, prevTerm });
    entries = read;
  }
  if (entries.length === 0 && need === "if-not-empty") return false;
  sendAppend(state, progress, { prevIndex, prevTerm, entries });
  return true;
}

/**
 * Handles a follower whose next entries are not in memory. A probe only looks for where the logs
 * match, so it leaves without entries. Otherwise `wants` asks the application to load them from
 * disk, and appends pause until then. Returns whether a message was sent.
 */
function awaitEntries(
  state: ReplicaState,
  progress: Progress,
  prev: { readonly prevIndex: number; readonly prevTerm: number },
): boolean {
  if (progress.state === "probe") {
    sendAppend(state, progress, { ...prev, entries: NO_ENTRIES });
    progress.isFlowPaused = true;
    return true;
  }
  progress.isReadPending = true;
  state.wants.push({
    for: progress.id,
    from: progress.next,
    to: state.log.lastIndex + 1,
    maxBytes: state.options.maxBytesPerMessage,
  });
  return false;
}

function sendAppend(
  state: ReplicaState,
  progress: Progress,
  content: {
    readonly prevIndex: number;
    readonly prevTerm: number;
    readonly entries: readonly Entry[];
  },
): void {
  const { entries } = content;
  assert(state.role.name === "leader", "a former leader sends an append");
  state.send({
    type: "append",
    from: state.id,
    to: progress.id,
    term: state.term,
    prevIndex: content.prevIndex,
    prevTerm: content.prevTerm,
    commit: state.log.committed,
    entries,
  });
  progress.sentEntries(entries.length, totalPayloadBytes(entries));
  progress.sentCommit(state.log.committed);
}

/** Sends the storage's snapshot to a follower that is alive. Appends to it pause meanwhile. */
function maybeSendSnapshot(state: ReplicaState, progress: Progress): boolean {
  if (!progress.recentActive) return false;
  const snapshot = state.log.unstable.snapshot ?? state.log.storage.snapshot();
  if (snapshot === "pending") return false;
  assert(snapshot.index > 0, "the log is compacted, but the storage has no snapshot");
  // The follower would refuse a snapshot from before it joined, and then wait for ever. The storage
  // will have a newer one.
  if (!isMember(snapshot.confState, progress.id)) return false;
  progress.becomeSnapshot(snapshot.index);
  state.send({
    type: "snapshot",
    from: state.id,
    to: progress.id,
    term: state.term,
    snapshot,
  });
  return true;
}

/**
 * Sends heartbeats to all followers, with a request to confirm this leader for the linearizable
 * reads that wait.
 */
export function broadcastHeartbeat(state: ReplicaState, leader: LeaderRole): void {
  const readSequence = leader.reads?.sequence ?? 0;
  for (const progress of leader.progress.items) {
    if (progress.id === state.id) continue;
    // A follower may lack committed entries: it gets the commit index only up to its known match.
    const commit = Math.min(progress.match, state.log.committed);
    state.send({
      type: "heartbeat",
      from: state.id,
      to: progress.id,
      term: state.term,
      commit,
      readSequence,
    });
    progress.sentCommit(commit);
  }
}

/**
 * Resumes appends to the follower `reader`, or to all, that waited for a disk read. Entries that
 * are still not in memory are requested again.
 */
export function retryPendingReads(
  state: ReplicaState,
  leader: LeaderRole,
  reader: ReplicaId | "all",
): void {
  for (const progress of leader.progress.items) {
    if (!progress.isReadPending || (reader !== "all" && reader !== progress.id)) continue;
    progress.isReadPending = false;
    sendAppends(state, progress);
  }
}
