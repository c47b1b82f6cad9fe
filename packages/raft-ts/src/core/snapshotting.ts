import { assert } from "./assert.ts";
import { isMember, restoreConfState } from "./membership/configuration.ts";
import { switchConfiguration } from "./membership/reconfigure.ts";
import type { SnapshotMessage } from "./messages.ts";
import type { ReplicaState } from "./replica-state.ts";
import type { Snapshot } from "./types.ts";
import { assumedMatch, verifyCommitted } from "./verify-committed.ts";

/**
 * Installs a leader's snapshot, or responds with the commit index when the snapshot is not newer.
 */
export function handleSnapshot(state: ReplicaState, message: SnapshotMessage): void {
  const { index, term } = message.snapshot;
  if (state.options.verifyCommitted) {
    verifyCommitted(state.log, index, term);
    // The leader continues after the snapshot, so the entries from there on are compared too.
    if (index <= state.log.committed) {
      return state.acknowledge(message.from, Math.max(index, assumedMatch(state)));
    }
  }
  const isRestored = maybeRestore(state, message.snapshot);
  state.acknowledge(message.from, isRestored ? state.log.lastIndex : state.log.committed);
}

/**
 * Replaces the log by a snapshot. A log that already has the snapshot's last entry keeps its suffix
 * and only raises its commit index: cutting the suffix could lose acknowledged entries.
 */
function maybeRestore(state: ReplicaState, snapshot: Snapshot): boolean {
  if (snapshot.index <= state.log.committed) return false;
  assert(state.role.name === "follower", () => `a ${state.role.name} was given a snapshot`);
  // A snapshot of a group without this replica was sent in error.
  if (!isMember(snapshot.confState, state.id)) return false;
  if (state.log.matches(snapshot.index, snapshot.term)) {
    state.log.commitTo(snapshot.index);
    return false;
  }
  // Refused while entries are being applied. A configuration change among them would otherwise be
  // applied on top of the snapshot's newer configuration. The leader sends another snapshot.
  if (state.log.applying > state.log.applied) return false;
  state.log.restore(snapshot);
  switchConfiguration(state, restoreConfState(snapshot.confState), []);
  return true;
}
