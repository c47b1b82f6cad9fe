import { present } from "@stratalog/base";
import type { Frame, Membership, MemberStep, RaftGroup } from "@stratalog/raft-host";
import { entryOf, membershipAfter } from "@stratalog/raft-host/testing";
import { type ConfState, EMPTY_CONF_STATE } from "raft-ts";
import { must } from "../raft/violation.ts";
import type { PlacementHistory } from "./placement-history.ts";

/** The election timeout of the simulated hosts. */
const ELECTION_MS = 1500;

/**
 * Records the committed memberships of one group and checks the safety rules of membership changes.
 * A revision is the number of the controller's decision that caused a change.
 */
export class MemberRules {
  readonly #placements: PlacementHistory;
  readonly #committed: Membership[];
  readonly #lastSeen = new WeakMap<RaftGroup, Membership>();
  /** Each leader's commit index at each of its steps. */
  readonly #commits = new WeakMap<RaftGroup, { readonly atMs: number; readonly index: number }[]>();

  constructor(placements: PlacementHistory) {
    this.#placements = placements;
    const confState = { ...EMPTY_CONF_STATE, voters: placements.founders };
    this.#committed = [{ confState, index: 0, revision: 0 }];
  }

  get newest(): Membership {
    return present(this.#committed.at(-1), "membership");
  }

  /**
   * Whether the replicas for which `has` is true suffice to commit the next entry. A membership
   * takes effect when it is applied, so the leader may still use the quorum of the previous
   * membership.
   */
  isQuorum(has: (replica: number) => boolean): boolean {
    const isMajority = (half: readonly number[]): boolean =>
      half.length === 0 || half.filter(has).length * 2 > half.length;
    return this.#committed
      .slice(-2)
      .some(
        ({ confState }) => isMajority(confState.voters) && isMajority(confState.votersOutgoing),
      );
  }

  /** Checks a frame that is seen committed for the first time. */
  commit(frame: Frame): void {
    const entry = entryOf(frame);
    if (entry.type !== "conf-change") return;
    const [before, after] = [this.newest, membershipAfter(entry)];
    const what = `${JSON.stringify(after)} after ${JSON.stringify(before)}`;
    must(after.revision >= before.revision, `revisions never fall: ${what}`);
    must(isOneStep(before.confState, after.confState), `voters change jointly: ${what}`);
    const placed = this.#placements.newest.sets.flat();
    const isPlaced = membersOf(after.confState).every((id) => placed.includes(id));
    must(isPlaced, `no member's files are deleted: ${what}`);
    this.#committed.push(after);
  }

  /** Checks the applied membership of a replica whose log begins at `firstIndex`. */
  checkReplica(raft: RaftGroup, firstIndex: number): void {
    const { membership, self, group } = raft;
    const last = this.#lastSeen.get(raft);
    if (last === membership) return;
    this.#lastSeen.set(raft, membership);
    const what = `${JSON.stringify(membership)} at replica ${self} of group ${group}`;
    must(membership.index >= (last?.index ?? 0), `a membership never goes back: ${what}`);
    const at = this.#committed.findIndex(({ index }) => index === membership.index);
    const isCommitted = JSON.stringify(this.#committed[at]) === JSON.stringify(membership);
    must(isCommitted, `a membership in force is a committed one: ${what}`);
    // The next change, which this replica has yet to apply, must not be below its log's start.
    const nextIndex = this.#committed[at + 1]?.index ?? firstIndex;
    must(nextIndex >= firstIndex, `no change is lost with the start of a log: ${what}`);
  }

  /** Checks a step that a leader has just taken towards `wanted`. */
  checkStep(raft: RaftGroup, step: MemberStep, wanted: readonly number[], nowMs: number): void {
    const commits = this.#commits.getOrInsert(raft, []);
    commits.push({ atMs: nowMs, index: raft.commitIndex });
    if (step.type !== "promoting" && step.type !== "handing-over") return;
    const { confState, progress, transferee } = raft.status();
    const voters = [...confState.voters, ...confState.votersOutgoing];
    must(voters.includes(raft.self), `a leader is a voter: ${raft.self}`);
    must(transferee === 0 || voters.includes(transferee), `no learner takes over: ${transferee}`);
    if (step.type !== "promoting") return;
    // A learner may be promoted once it has what was committed one election timeout ago, and the
    // entry of the current membership.
    const oldCommit = commits.findLast(({ atMs }) => nowMs - atMs > ELECTION_MS)?.index ?? 0;
    for (const { id, match, isLearner } of progress) {
      if (!isLearner || !wanted.includes(id)) continue;
      const needed = Math.max(oldCommit, raft.membership.index);
      must(match >= needed, `a new voter has caught up: ${id} has ${match} of ${needed}`);
    }
  }

  /** Checks the group when the controller records the change of `revision` as complete. */
  checkSettled(revision: number): void {
    const { newest } = this;
    const isWanted = membersOf(newest.confState).join() === this.#placements.target.join();
    must(
      isWanted && newest.revision === revision && newest.confState.learners.length === 0,
      `settled members are the wanted ones: ${JSON.stringify(newest)} for revision ${revision}`,
    );
  }
}

function membersOf({ voters, votersOutgoing, learners }: ConfState): readonly number[] {
  return [...voters, ...votersOutgoing, ...learners];
}

/**
 * Whether a change is legal: either the voters stay, or a joint membership begins in which every
 * added voter was a learner.
 */
function isOneStep(before: ConfState, after: ConfState): boolean {
  const areFormerVoters = (ids: readonly number[]): boolean =>
    ids.length === before.voters.length && ids.every((id) => before.voters.includes(id));
  if (after.votersOutgoing.length === 0) return areFormerVoters(after.voters);
  return (
    before.votersOutgoing.length === 0 &&
    areFormerVoters(after.votersOutgoing) &&
    after.voters.every((id) => membersOf(before).includes(id))
  );
}
