import type { ReplicaState } from "./replica-state.ts";
import { NO_REPLICA, type ReplicaId } from "./types.ts";

/**
 * Whether a replica is settled: idle, so that it only exchanges heartbeats. Everything in its log
 * is durable, committed and applied. A leader also requires that every member has all its entries,
 * and that no read, transfer or membership change is pending. `isAbsent` exempts members that the
 * caller knows to be down.
 *
 * The caller may omit the ticks and heartbeats of a settled replica while it knows by other means
 * that the other replicas are alive.
 */
export function isSettled(
  state: ReplicaState,
  isAbsent: (peer: ReplicaId) => boolean,
  mayAwaitEntries: boolean,
): boolean {
  const { log, role, confState, leader } = state;
  const { lastIndex } = log;
  const doneIndex = mayAwaitEntries && log.applyIsPending ? log.committed : log.applied;
  if (leader === NO_REPLICA || doneIndex !== lastIndex) return false;
  if (log.unstable.hasEntries || log.unstable.snapshot !== undefined) return false;
  if (confState.votersOutgoing.length > 0) return false;
  if (role.name === "follower") return true;
  if (role.name !== "leader") return false;
  if (role.transferee !== NO_REPLICA || (role.reads?.size ?? 0) > 0) return false;
  return role.progress.items.every(
    (progress) =>
      progress.id === state.id ||
      isAbsent(progress.id) ||
      (progress.state === "replicate" && progress.match === lastIndex),
  );
}
