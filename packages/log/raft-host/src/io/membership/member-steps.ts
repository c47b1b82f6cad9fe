import { assert, type Clock, present } from "@stratalog/base";
import {
  changeConfiguration,
  type ConfChange,
  type Message,
  NO_REPLICA,
  type RaftNode,
  type ReplicaId,
} from "raft-ts";
import { type LeaderView, planMemberStep } from "../../core/member-plan.ts";
import { membershipContext } from "../../core/membership-codec.ts";
import type { MemberStep, WantedMembers } from "../../ports/membership.ts";
import type { GroupStatus } from "../../ports/raft-group.ts";
import type { GroupMembers } from "./group-members.ts";

/** What the steps need from their group. */
export interface SteppedGroup {
  readonly node: RaftNode;
  readonly members: GroupMembers;
  readonly isLeaderReady: boolean;
  status(): GroupStatus;
  isAbsent(replica: ReplicaId): boolean;
  deliver(message: Message): void;
}

/**
 * Carries out the steps of a membership change that `planMemberStep` decides, during one term as
 * leader. It is created with the first step, so a group whose members never change has
 * none.
 */
export class MemberSteps {
  readonly #group: SteppedGroup;
  readonly #clock: Clock;
  readonly #electionMs: number;
  /** Index of the last configuration entry that was proposed here. */
  #proposedIndex = 0;
  #underWayUntilMs = 0;

  constructor(group: SteppedGroup, time: { readonly clock: Clock; readonly electionMs: number }) {
    this.#group = group;
    this.#clock = time.clock;
    this.#electionMs = time.electionMs;
  }

  /** Whether `take` ran within the last election timeout and found the change incomplete. */
  get isUnderWay(): boolean {
    return this.#clock.monotonicMs() < this.#underWayUntilMs;
  }

  /** Takes at most one step. "settled" means that the wanted replicas are the members. */
  take(wanted: WantedMembers): MemberStep {
    const { replicas, revision } = wanted;
    assert(
      revision > 0 && replicas.length > 0 && new Set(replicas).size === replicas.length,
      () => `replicas [${replicas.join()}] of revision ${revision} cannot be wanted`,
    );
    const nowMs = this.#clock.monotonicMs();
    const view = this.#view();
    const { step, propose, transferTo } = planMemberStep(view, wanted);
    this.#underWayUntilMs = step.type === "settled" ? 0 : nowMs + this.#electionMs;
    if (transferTo !== undefined) this.#handOver(view, transferTo);
    if (propose !== undefined && !this.#propose(propose, wanted)) return { type: "applying" };
    return step;
  }

  #view(): LeaderView {
    const { node, members, isLeaderReady } = this.#group;
    const { progress, recentCommitIndex } = this.#group.status();
    return {
      self: node.id,
      membership: members.current,
      isApplying: !isLeaderReady || node.appliedIndex < this.#proposedIndex,
      areVotersConfirmed: members.areVotersConfirmed,
      lastIndex: node.lastIndex,
      recentCommitIndex,
      progressOf: (member) => {
        const found = progress.find(({ id }) => id === member);
        const { match, recentActive } = present(found, "progress of a member");
        return { match, isLive: recentActive && !this.#group.isAbsent(member) };
      },
    };
  }

  /**
   * Proposes a change together with the resulting membership. False when the core cannot take it
   * now.
   */
  #propose(change: ConfChange, { replicas, revision }: WantedMembers): boolean {
    const { node, members } = this.#group;
    const outcome = changeConfiguration(members.current.confState, change);
    assert(outcome.ok, "a planned change does not fit the membership");
    const { voters } = outcome.confState;
    // Voters campaign in the order of this list, so it follows the order of the wanted replicas.
    const ordered = new Set([...replicas.filter((id) => voters.includes(id)), ...voters]);
    const confState = { ...outcome.confState, voters: [...ordered] };
    const context = membershipContext({ confState, index: node.lastIndex + 1, revision });
    const result = node.proposeConfChange({ ...change, context });
    if (!result.accepted || result.index === undefined) return false;
    this.#proposedIndex = result.index;
    return result.refusedChange === undefined;
  }

  #handOver(view: LeaderView, to: ReplicaId): void {
    const { node } = this.#group;
    const { transferee, term } = node.basicStatus();
    if (transferee === NO_REPLICA || this.#group.isAbsent(transferee)) {
      node.transferLeadership(to);
    } else if (view.progressOf(transferee).match === view.lastIndex) {
      // Repeats "timeout-now", which a replica ignores until it has applied its promotion. The core
      // sends it only once, and would otherwise refuse proposals for a whole election timeout.
      this.#group.deliver({ type: "timeout-now", from: node.id, to: transferee, term });
    }
  }
}
