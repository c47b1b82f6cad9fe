import { type BrokerId, replicaIdentity } from "@stratalog/base";
import type { GroupListener, GroupRole } from "../ports/raft-group.ts";

/** The leader that a replica knows of, if any. Raft uses the id 0 for "none". */
export function leaderOfRole(
  role: GroupRole,
): { readonly leader: BrokerId; readonly term: number } | undefined {
  if (role.leader === undefined || role.leader === 0) return undefined;
  return { leader: replicaIdentity(role.leader).brokerId, term: role.term };
}

/** Wraps a listener and calls `onRole` before the listener at every change of role. */
export function observeRole(
  listener: GroupListener,
  onRole: (role: GroupRole) => void,
): GroupListener {
  return {
    onCommitted: (frames) => listener.onCommitted(frames),
    onRole: (role) => {
      onRole(role);
      listener.onRole(role);
    },
    ...optional(listener),
  };
}

/**
 * The host treats a listener differently when it lacks a method, so only existing methods are
 * forwarded.
 */
function optional(listener: GroupListener): Partial<GroupListener> {
  return {
    ...(listener.onDurable && { onDurable: (index) => listener.onDurable?.(index) }),
    ...(listener.onCommitIndex && {
      onCommitIndex: (index, term) => listener.onCommitIndex?.(index, term),
    }),
    ...(listener.onTruncated && { onTruncated: (index) => listener.onTruncated?.(index) }),
    ...(listener.onSnapshot && { onSnapshot: (snapshot) => listener.onSnapshot?.(snapshot) }),
    ...(listener.createSnapshot && { createSnapshot: listener.createSnapshot.bind(listener) }),
    ...(listener.describeLogStart && {
      describeLogStart: listener.describeLogStart.bind(listener),
    }),
  };
}
