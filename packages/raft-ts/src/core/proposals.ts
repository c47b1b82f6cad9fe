import { changeConfiguration } from "./membership/changer.ts";
import { changeMode, isJoint, isMember } from "./membership/configuration.ts";
import { announceAppend, appendOwn } from "./replication.ts";
import type { ReplicaState } from "./replica-state.ts";
import type { LeaderRole } from "./role.ts";
import { type ConfChange, type Entry, type EntryData, NO_REPLICA } from "./types.ts";

/** Why a configuration change may not start now. */
export type ConfChangeRefusal =
  "unapplied-change" | "must-leave-joint" | "not-joint" | "no-voters-left";

/** Why a proposal was refused. */
export type ProposeRefusal =
  "no-leader" | "not-leader" | "transferring" | "too-many-bytes" | "removed";

/**
 * The result of a proposal. `accepted` means that it is in this leader's log, or was sent to the
 * leader (then without an index). It is not committed: a later leader may still drop it.
 */
export type ProposeResult =
  | {
      readonly accepted: true;
      readonly index: number;
      readonly term: number;
      /** Why the leader appended an empty entry in place of a proposed configuration change. */
      readonly refusedChange?: ConfChangeRefusal;
    }
  | { readonly accepted: true; readonly index: undefined; readonly term: undefined }
  | { readonly accepted: false; readonly reason: ProposeRefusal };

/** An entry without its position. */
export type EntryDraft =
  | { readonly type: "normal"; readonly data: EntryData | undefined }
  | { readonly type: "conf-change"; readonly change: ConfChange };

/** Appends drafts to the leader's log, all or none, and sends them. */
export function proposeAsLeader(
  state: ReplicaState,
  leader: LeaderRole,
  drafts: readonly EntryDraft[],
): ProposeResult {
  // A leader that has applied its own removal may still lead, but accepts no proposals.
  if (!isMember(state.confState, state.id)) return { accepted: false, reason: "removed" };
  if (leader.transferee !== NO_REPLICA) return { accepted: false, reason: "transferring" };
  const { term } = state;
  let index = state.log.lastIndex;
  let refusedChange: ConfChangeRefusal | undefined;
  const entries: Entry[] = [];
  for (const draft of drafts) {
    index++;
    if (draft.type === "normal") {
      entries.push({ type: "normal", index, term, data: draft.data });
      continue;
    }
    refusedChange = findConfChangeRefusal(state, leader, draft.change);
    if (refusedChange === undefined || state.options.disableConfChangeValidation) {
      refusedChange = undefined;
      leader.pendingConfIndex = index;
      entries.push({ type: "conf-change", index, term, change: draft.change });
    } else {
      entries.push({ type: "normal", index, term, data: undefined });
    }
  }
  if (!appendOwn(state, leader, entries)) return { accepted: false, reason: "too-many-bytes" };
  announceAppend(state, leader);
  return refusedChange === undefined
    ? { accepted: true, index, term }
    : { accepted: true, index, term, refusedChange };
}

/**
 * Allows one change at a time, and only one that fits the configuration. A committed change that
 * cannot be applied would stop every replica.
 */
function findConfChangeRefusal(
  state: ReplicaState,
  leader: LeaderRole,
  change: ConfChange,
): ConfChangeRefusal | undefined {
  if (leader.pendingConfIndex > state.log.applied) return "unapplied-change";
  if (isJoint(state.confState)) {
    return changeMode(change) === "leave-joint" ? undefined : "must-leave-joint";
  }
  if (change.changes.length === 0) return "not-joint";
  // Outside a joint configuration, steps fail only by removing or demoting every voter.
  return changeConfiguration(state.confState, change).ok ? undefined : "no-voters-left";
}
