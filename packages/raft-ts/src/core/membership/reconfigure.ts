import { assert } from "../assert.ts";
import { maybeCommit } from "../commit.ts";
import { answerConfirmedReads } from "../read-index.ts";
import type { ReplicaState } from "../replica-state.ts";
import { broadcastAppend, maybeSendAppend } from "../replication.ts";
import { becomeFollower } from "../transitions.ts";
import { type ConfChange, type ConfState, NO_REPLICA, type ReplicaId } from "../types.ts";
import { changeConfiguration } from "./changer.ts";
import { isMember, isVoter, memberIds, restoreConfState } from "./configuration.ts";

/**
 * Makes a committed change effective. An invalid change stops the replica: its log or its history
 * is wrong.
 */
export function applyConfChange(state: ReplicaState, change: ConfChange): ConfState {
  const outcome = changeConfiguration(state.confState, change);
  assert(
    outcome.ok,
    () => `committed configuration change cannot be applied: ${outcome.ok ? "" : outcome.reason}`,
  );
  switchConfiguration(state, outcome.confState, outcome.added);
  return outcome.confState;
}

/** Like `applyConfChange`, but takes the resulting configuration instead of the change. */
export function applyConfState(state: ReplicaState, result: ConfState): void {
  const confState = restoreConfState(result);
  const added = memberIds(confState).filter((id) => !isMember(state.confState, id));
  // Followers must learn of the commit now: the change may remove them, or this leader.
  if (state.role.name === "leader" && !state.options.announceCommits) {
    broadcastAppend(state, state.role);
  }
  switchConfiguration(state, confState, added);
}

/** Switches to a configuration. `added` replicas start with an empty log. */
export function switchConfiguration(
  state: ReplicaState,
  confState: ConfState,
  added: readonly ReplicaId[],
): void {
  state.confState = confState;
  const leader = state.role;
  if (leader.name !== "leader") return;
  leader.progress.reconfigure(confState, added, state.log.lastIndex);
  if (!isVoter(confState, state.id)) {
    // This leader is no longer a voter. Unless it steps down, it leads until another replica is
    // elected, but counts in no quorum (thesis, section 4.2.2).
    if (state.options.stepDownOnRemoval) becomeFollower(state, state.term, NO_REPLICA);
    return;
  }
  if (maybeCommit(state, leader)) {
    broadcastAppend(state, leader);
  } else {
    // A new replica need not wait for the next heartbeat.
    for (const progress of leader.progress.items) {
      if (progress.id !== state.id) maybeSendAppend(state, progress, "if-not-empty");
    }
  }
  // A leader that is the only voter now may never get another response.
  answerConfirmedReads(state, leader);
  if (!isVoter(confState, leader.transferee)) leader.transferee = NO_REPLICA;
}
