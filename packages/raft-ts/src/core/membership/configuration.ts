import { assert } from "../assert.ts";
import type { ConfChange, ConfState, ReplicaId } from "../types.ts";

/*
 * Queries about a configuration. While a change of several replicas is under way, the
 * configuration is joint: it has two halves, `voters` (new) and `votersOutgoing` (old), and every
 * decision needs a majority of each. `learnersNext` are old voters that become learners when the
 * change ends.
 *
 * Lists are ascending, without duplicates, and:
 * - a learner is a voter of neither half;
 * - `learnersNext` are outgoing voters;
 * - a configuration that is not joint has no `learnersNext` and no `autoLeave`.
 */

export function isJoint(confState: ConfState): boolean {
  return confState.votersOutgoing.length > 0;
}

/** Whether the replica is a voter of either half. */
export function isVoter(confState: ConfState, id: ReplicaId): boolean {
  return confState.voters.includes(id) || confState.votersOutgoing.includes(id);
}

export function isLearner(confState: ConfState, id: ReplicaId): boolean {
  return confState.learners.includes(id);
}

export function isMember(confState: ConfState, id: ReplicaId): boolean {
  return isVoter(confState, id) || isLearner(confState, id);
}

/** Whether the replica decides alone: neither half has another voter. */
export function isSoleVoter(confState: ConfState, id: ReplicaId): boolean {
  const voters = voterIds(confState);
  return voters.length === 1 && voters[0] === id;
}

/** Voters of both halves, ascending. */
export function voterIds(confState: ConfState): readonly ReplicaId[] {
  if (confState.votersOutgoing.length === 0) return confState.voters;
  return sortedIds([...confState.voters, ...confState.votersOutgoing]);
}

/** All members, ascending. */
export function memberIds(confState: ConfState): readonly ReplicaId[] {
  if (confState.votersOutgoing.length === 0 && confState.learners.length === 0) {
    return confState.voters;
  }
  return sortedIds([...confState.voters, ...confState.votersOutgoing, ...confState.learners]);
}

/** Ascending and without duplicates. */
export function sortedIds(ids: Iterable<ReplicaId>): ReplicaId[] {
  return [...new Set(ids)].sort((a, b) => a - b);
}

/** How a change is carried out. More than one step always uses a joint configuration. */
export function changeMode(change: ConfChange): "simple" | "enter-joint" | "leave-joint" {
  if (change.transition !== "auto" || change.changes.length > 1) return "enter-joint";
  return change.changes.length === 0 ? "leave-joint" : "simple";
}

/**
 * Normalises a stored configuration to the form above. Throws for one that no change could have
 * made.
 */
export function restoreConfState(stored: ConfState): ConfState {
  const confState: ConfState = {
    voters: sortedIds(stored.voters),
    learners: sortedIds(stored.learners),
    votersOutgoing: sortedIds(stored.votersOutgoing),
    learnersNext: sortedIds(stored.learnersNext),
    autoLeave: stored.autoLeave,
  };
  checkConfState(confState);
  return confState;
}

/** Asserts the rules at the top of this file. */
export function checkConfState(confState: ConfState): void {
  for (const id of confState.learners) {
    assert(!isVoter(confState, id), () => `replica ${id} is both learner and voter`);
  }
  for (const id of confState.learnersNext) {
    assert(
      confState.votersOutgoing.includes(id),
      () => `replica ${id} is to become a learner but is no outgoing voter`,
    );
    assert(
      !confState.voters.includes(id),
      () => `replica ${id} is to be voter and learner at once`,
    );
  }
  assert(
    isJoint(confState) || (confState.learnersNext.length === 0 && !confState.autoLeave),
    "a configuration that is not joint has nothing to leave",
  );
}
