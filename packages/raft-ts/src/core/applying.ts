import { totalEntryBytes, totalPayloadBytes } from "./entry-size.ts";
import { proposeAsLeader } from "./proposals.ts";
import type { ReplicaState } from "./replica-state.ts";
import type { ConfChange, Entry } from "./types.ts";

/**
 * The change that leaves a joint configuration. Its payload has no size, so that no limit can
 * refuse it.
 */
const LEAVE_JOINT: ConfChange = { transition: "auto", changes: [] };

/** The application has applied `entries`. */
export function handleApplied(state: ReplicaState, entries: readonly Entry[]): void {
  const last = entries.at(-1);
  if (last === undefined) return;
  appliedTo(state, last.index, totalEntryBytes(entries));
  if (state.role.name === "leader") {
    // The leader limits the payloads that it has accepted and not yet applied.
    const bytes = totalPayloadBytes(entries);
    state.role.uncommittedBytes = Math.max(0, state.role.uncommittedBytes - bytes);
  }
}

/** The snapshot at `index` is installed: it is durable and applied. */
export function handleSnapshotInstalled(state: ReplicaState, index: number): void {
  state.log.unstable.dropInstalledSnapshot(index);
  appliedTo(state, index, 0);
}

/** `bytes` is the whole size of the entries: the log limits how much it hands out to be applied. */
export function appliedTo(state: ReplicaState, index: number, bytes: number): void {
  const applied = Math.max(index, state.log.applied);
  state.log.appliedTo(applied, bytes);
  const leader = state.role;
  if (leader.name !== "leader" || !state.confState.autoLeave) return;
  // With `autoLeave`, the leader proposes to leave a joint configuration once the last
  // configuration entry is applied. The proposal is refused during a leadership transfer. Then the
  // next leader proposes it, or this one does with the next applied entry if the transfer fails.
  if (applied >= leader.pendingConfIndex) {
    proposeAsLeader(state, leader, [{ type: "conf-change", change: LEAVE_JOINT }]);
  }
}
