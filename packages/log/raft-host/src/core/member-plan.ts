import {
  type ConfChange,
  type ConfChangeKind,
  type ConfChangeStep,
  isJoint,
  isMember,
  type ReplicaId,
} from "raft-ts";
import type { Membership, MemberStep, WantedMembers } from "../ports/membership.ts";

/** What a leader knows of one member. */
export interface MemberProgress {
  /** Highest index that is durable on that member. */
  readonly match: number;
  /** The member runs, can be reached and has answered lately. */
  readonly isLive: boolean;
}

/** A group as its leader sees it. */
export interface LeaderView {
  readonly self: ReplicaId;
  readonly membership: Membership;
  /** The log may have a configuration entry that is not applied. */
  readonly isApplying: boolean;
  /**
   * Whether a further entry was proposed and committed after the last change of the voters took
   * effect. A replica stores that entry with a commit index that covers the change. So even after a
   * crash, a majority of the new voters knows that the change is committed.
   */
  readonly areVotersConfirmed: boolean;
  readonly lastIndex: number;
  /**
   * The commit index as it was up to one election timeout ago. Replicas in sync have reached it.
   */
  readonly recentCommitIndex: number;
  readonly progressOf: (member: ReplicaId) => MemberProgress;
}

/** The step to report, and the proposal or leadership transfer that the caller must carry out. */
export interface MemberPlan {
  readonly step: MemberStep;
  readonly propose?: ConfChange;
  readonly transferTo?: ReplicaId;
}

/**
 * Plans the leader's next step of a membership change. New replicas join as learners and catch up.
 * One joint-consensus change promotes them and demotes the unwanted voters to learners, which are
 * removed last. The step is "settled" when the change is complete.
 *
 * A revision numbers the controller's decisions about the wanted replicas, and each configuration
 * entry carries one. The plan keeps no state, so a new leader continues any change.
 */
export function planMemberStep(view: LeaderView, wanted: WantedMembers): MemberPlan {
  const { confState, revision } = view.membership;
  if (wanted.revision < revision) return { step: { type: "outdated" } };
  if (view.isApplying) return { step: { type: "applying" } };
  if (isJoint(confState)) return leaveJoint(view, wanted);
  return addLearner(view, wanted) ?? changeVoters(view, wanted) ?? finish(view, wanted);
}

/**
 * Leaves joint consensus with the incoming voters, even if other replicas are wanted by now. A
 * leader that is not an incoming voter transfers its leadership first.
 */
function leaveJoint(view: LeaderView, wanted: WantedMembers): MemberPlan {
  const { voters } = view.membership.confState;
  if (voters.includes(view.self)) {
    return { step: { type: "leaving-joint" }, propose: { transition: "auto", changes: [] } };
  }
  const candidates = [...wanted.replicas.filter((id) => voters.includes(id)), ...voters];
  const transferTo = candidates.find((id) => isInSync(view, id));
  if (transferTo === undefined) return { step: { type: "awaiting-majority" } };
  return { step: { type: "handing-over" }, transferTo };
}

function addLearner(view: LeaderView, wanted: WantedMembers): MemberPlan | undefined {
  const missing = wanted.replicas.filter((id) => !isMember(view.membership.confState, id));
  const ready = missing.find((id) => wanted.isReady(id));
  if (ready !== undefined) return { step: { type: "adding" }, propose: one("add-learner", ready) };
  const [replica] = missing;
  return replica === undefined ? undefined : { step: { type: "awaiting-replica", replica } };
}

function changeVoters(view: LeaderView, wanted: WantedMembers): MemberPlan | undefined {
  const { confState, revision } = view.membership;
  const promoted = wanted.replicas.filter((id) => !confState.voters.includes(id));
  const demoted = confState.voters.filter((id) => !wanted.replicas.includes(id));
  if (promoted.length === 0 && demoted.length === 0) return undefined;
  // In an idle group even a dead replica has the whole log. A new entry shows which are in sync.
  if (revision < wanted.revision) return restate(view);
  const replica = promoted.find((id) => !isInSync(view, id));
  if (replica !== undefined) {
    const lagEntries = view.lastIndex - view.progressOf(replica).match;
    return { step: { type: "catching-up", replica, lagEntries } };
  }
  if (!hasMajority(view, confState.voters) || !hasMajority(view, wanted.replicas)) {
    return { step: { type: "awaiting-majority" } };
  }
  const changes = [...each("add-voter", promoted), ...each("add-learner", demoted)];
  return { step: { type: "promoting" }, propose: { transition: "joint-explicit", changes } };
}

/** The voters are the wanted ones, so every learner is unwanted. */
function finish(view: LeaderView, wanted: WantedMembers): MemberPlan {
  const { confState, revision } = view.membership;
  const [learner] = confState.learners;
  if (learner !== undefined) return { step: { type: "removing" }, propose: one("remove", learner) };
  const isFinal = revision === wanted.revision && view.areVotersConfirmed;
  return isFinal ? { step: { type: "settled" } } : restate(view);
}

/** Proposes a no-op configuration entry, which records the wanted revision in the log. */
function restate({ self }: LeaderView): MemberPlan {
  return { step: { type: "applying" }, propose: one("update", self) };
}

/** A member that is to vote or lead needs the last configuration entry too, however recent. */
function isInSync(view: LeaderView, member: ReplicaId): boolean {
  const { match, isLive } = view.progressOf(member);
  return isLive && match >= Math.max(view.recentCommitIndex, view.membership.index);
}

function hasMajority(view: LeaderView, voters: readonly ReplicaId[]): boolean {
  const inSync = voters.filter((id) => id === view.self || isInSync(view, id));
  return inSync.length * 2 > voters.length;
}

function one(kind: ConfChangeKind, replica: ReplicaId): ConfChange {
  return { transition: "auto", changes: [{ kind, replica }] };
}

function each(kind: ConfChangeKind, replicas: readonly ReplicaId[]): readonly ConfChangeStep[] {
  return replicas.map((replica) => ({ kind, replica }));
}
