import { type BrokerId, type GroupNumber, present, type Random } from "@stratalog/base";
import type { MemberStep, RaftGroup } from "@stratalog/raft-host";
import type { CommitLedger } from "../raft/commit-ledger.ts";
import type { FaultMember, FaultPlan, FaultTarget } from "../raft/fault-plan.ts";
import { must } from "../raft/violation.ts";
import { brokerOf } from "./placement-history.ts";

/** A machine whose replicas change. */
export interface ChangingMember extends FaultMember {
  readonly id: BrokerId;
}

/** A cluster whose replicas change. */
export interface ChangingCluster<Member extends ChangingMember> extends FaultTarget<Member> {
  readonly groups: readonly GroupNumber[];
  ledger(group: GroupNumber): CommitLedger;
  /** The replica that runs on a machine. */
  raftOf(member: Member, group: GroupNumber): RaftGroup | undefined;
  /**
   * Begins to delete the machine's replica and to open `replica` instead. Does nothing while the
   * process starts, stops or is still replacing that group's replica.
   */
  replace(member: Member, group: GroupNumber, replica: number | undefined): void;
}

/** Sizes of replica sets. A size that is listed more often is drawn more often. */
const REPLICA_COUNTS: readonly number[] = [1, 1, 2, 3, 3, 3, 3, 5];
const DECISION_PAUSE_MS = 1500;
/** Longest time for which a broker learns of no new decision. */
const STALE_MS = 4000;
/** A few syncs and round trips. A fault within this time after a step finds the step half done. */
const STEP_MS = 40;
/** Time limit for all changes to complete once faults have ended: ten election timeouts. */
const SETTLE_MS = 15_000;
/** The steps that are traced and may be followed by a fault. */
const ACTIONS: ReadonlySet<MemberStep["type"]> = new Set([
  "adding",
  "promoting",
  "handing-over",
  "leaving-joint",
  "removing",
  "settled",
]);

/**
 * Keeps changing the members of all groups. It plays the controller, which picks random replica
 * sets and numbers each decision with a revision. It also reconciles each broker with its possibly
 * stale view of those decisions: it opens and deletes replicas, asks leaders for the next step, and
 * reports a completed change as "settled". Faults and new decisions are timed to hit half-done
 * steps.
 */
export class MemberChanges<Member extends ChangingMember> {
  readonly #cluster: ChangingCluster<Member>;
  readonly #faults: FaultPlan<Member>;
  readonly #random: Random;
  readonly #reconcileMs: number;
  readonly #staleUntilMs = new Map<Member, number>();
  #isOver = false;

  constructor(cluster: ChangingCluster<Member>, faults: FaultPlan<Member>) {
    this.#cluster = cluster;
    this.#faults = faults;
    this.#random = cluster.kernel.random.fork("members");
    this.#reconcileMs = this.#pick([20, 100]);
  }

  start(): void {
    this.#decideSometimes();
    this.#reconcileAll();
  }

  /** Ends decisions and faults. Brokers still carry out the last decision. */
  stop(): void {
    this.#isOver = true;
    this.#staleUntilMs.clear();
  }

  /** Without faults every change must end, and leave no other replica behind. */
  async checkEnd(): Promise<void> {
    const { kernel, groups } = this.#cluster;
    const hasEnded = await kernel.run(SETTLE_MS, () => groups.every((each) => this.#isDone(each)));
    must(hasEnded, "progress: a change of members does not end without faults");
  }

  #isDone(group: GroupNumber): boolean {
    const { placements, members: rules } = this.#cluster.ledger(group);
    // A placement has a revision only while its change is in progress.
    if (placements.newest.revision !== undefined) return false;
    return this.#cluster.members.every((member) => {
      const raft = this.#cluster.raftOf(member, group);
      if (raft?.self !== placements.replicaAt(member.id, placements.newest)) return false;
      return raft === undefined || raft.membership.index === rules.newest.index;
    });
  }

  #decideSometimes(): void {
    this.#later(DECISION_PAUSE_MS, () => {
      const { groups, members, kernel } = this.#cluster;
      const [group, member] = [this.#pick(groups), this.#pick(members)];
      const isSettled = this.#cluster.ledger(group).placements.newest.revision === undefined;
      if (this.#random.below(5) === 0) this.#wipe(group, member);
      else if (isSettled || this.#random.below(6) === 0) this.#decide(group);
      if (this.#random.below(4) === 0) {
        this.#staleUntilMs.set(member, kernel.monotonicMs() + this.#random.below(STALE_MS));
      }
      this.#decideSometimes();
    });
  }

  /** Goes back to an earlier set, moves one replica, or draws a new set of any size. */
  #decide(group: GroupNumber): void {
    const { target, newest } = this.#cluster.ledger(group).placements;
    const all = this.#cluster.members.map(({ id }) => id);
    const choice = this.#random.below(3);
    if (choice === 0 && newest.revision !== undefined) {
      this.#want(group, this.#pick(newest.sets).map(brokerOf));
      return;
    }
    const moved = this.#pick(target);
    const brokers = new Set(choice === 1 ? target.filter((id) => id !== moved).map(brokerOf) : []);
    const count = choice === 1 ? target.length : Math.min(this.#pick(REPLICA_COUNTS), all.length);
    while (brokers.size < count) brokers.add(this.#pick(all));
    this.#want(group, [...brokers]);
  }

  /** Wipes a replica's files, and may crash its process. Its broker often gets the replacement. */
  #wipe(group: GroupNumber, member: Member): void {
    const { placements } = this.#cluster.ledger(group);
    if (!placements.wipe(member.id)) return;
    this.#cluster.kernel.note(`wipe ${member.id} ${group}`);
    if (this.#random.below(2) === 0) this.#faults.strike(member, "crash");
    if (this.#random.below(2) === 0) this.#decide(group);
    else this.#want(group, placements.target.map(brokerOf));
  }

  #want(group: GroupNumber, brokers: readonly BrokerId[]): void {
    const { placements } = this.#cluster.ledger(group);
    placements.want(brokers);
    const { target, newest } = placements;
    this.#cluster.kernel.note(`wanted ${group} ${target.join()} revision ${newest.revision}`);
  }

  #reconcileAll(): void {
    const { kernel, members, groups } = this.#cluster;
    for (const member of members) {
      if (member.node.state !== "running") continue;
      for (const group of groups) this.#reconcile(member, group);
    }
    kernel.schedule(this.#random.fraction() * 2 * this.#reconcileMs, () => this.#reconcileAll());
  }

  #reconcile(member: Member, group: GroupNumber): void {
    const cluster = this.#cluster;
    const { placements } = cluster.ledger(group);
    const isStale = cluster.kernel.monotonicMs() < (this.#staleUntilMs.get(member) ?? 0);
    if (!isStale) placements.inform(member.id);
    const [raft, replica] = [cluster.raftOf(member, group), placements.replicaAt(member.id)];
    if (raft?.self !== replica) cluster.replace(member, group, replica);
    else if (raft?.role === "leader") this.#step(member, raft);
  }

  #step(leader: Member, raft: RaftGroup): void {
    const { kernel, members } = this.#cluster;
    const { group } = raft;
    const { placements, members: rules } = this.#cluster.ledger(group);
    const { sets, revision } = placements.viewOf(leader.id);
    if (revision === undefined) return;
    const replicas = present(sets.at(-1), "wanted replicas");
    const isReady = (id: number): boolean =>
      members.some((member) => this.#cluster.raftOf(member, group)?.self === id);
    const step = raft.stepTowards({ revision, replicas, isReady });
    if (step.type === "not-leader") return;
    rules.checkStep(raft, step, replicas, kernel.monotonicMs());
    if (!ACTIONS.has(step.type)) return;
    if (step.type === "settled") {
      if (revision !== placements.newest.revision) return;
      kernel.schedule(this.#random.fraction() * STEP_MS, () => this.#settle(group, revision));
    }
    kernel.note(`step ${leader.id} ${group} ${step.type} revision ${revision}`);
    this.#disturb(leader, group);
  }

  /** Sometimes follows a step with a fault, at the leader or any machine, or a new decision. */
  #disturb(leader: Member, group: GroupNumber): void {
    const choice = this.#random.below(24);
    const member = choice === 0 ? leader : this.#pick(this.#cluster.members);
    if (choice < 2) this.#later(STEP_MS, () => this.#faults.strike(member));
    else if (choice === 2) this.#later(STEP_MS, () => this.#decide(group));
  }

  /** The controller receives a leader's report that the change of `revision` is complete. */
  #settle(group: GroupNumber, revision: number): void {
    const { kernel, members } = this.#cluster;
    const { placements, members: rules } = this.#cluster.ledger(group);
    if (!placements.settle(revision)) return;
    kernel.note(`settled ${group} revision ${revision}`);
    rules.checkSettled(revision);
    if (this.#isOver || this.#random.below(8) > 0) return;
    // The worst moment for a crash: the removed replicas never run again, and the members have only
    // what they synced.
    for (const { id } of members) placements.inform(id);
    this.#faults.strike(this.#pick(members), "crash-all");
  }

  #later(limitMs: number, task: () => void): void {
    this.#cluster.kernel.schedule(this.#random.fraction() * limitMs, () => {
      if (!this.#isOver) task();
    });
  }

  #pick<T>(items: readonly T[]): T {
    return present(items[this.#random.below(items.length)], "item");
  }
}
