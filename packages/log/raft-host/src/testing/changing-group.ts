import { groupNumber, present, replicaIdentity } from "@stratalog/base";
import type { MemberStep } from "../ports/membership.ts";
import type { AddGroupOptions, Proposal, RaftGroup } from "../ports/raft-group.ts";
import { HostCluster, type HostClusterOptions, type RecordingListener } from "./host-cluster.ts";

/** The number of the group that changes. */
export const CHANGING_GROUP = groupNumber(1);
const STEP_MS = 100;
const STEP_COUNT_MAX = 100;

export interface ChangingGroupOptions extends HostClusterOptions {
  /** What the group writes. Default: records. */
  readonly entry?: Proposal;
}

type OpenOptions = Partial<AddGroupOptions> & { readonly listener?: RecordingListener };

/** One group on some of six brokers, whose leader is asked for steps as a broker does it. */
export class ChangingGroup extends HostCluster {
  readonly #founders: readonly number[];
  readonly #entry: Proposal;
  revision = 0;
  #wanted: readonly number[] = [];

  private constructor(founders: readonly number[], options: ChangingGroupOptions) {
    super({ brokerCount: 6, ...options });
    this.#founders = founders;
    this.#entry = options.entry ?? { kind: "data", payload: Uint8Array.of(65), span: 1 };
  }

  /** The first of the initial voters leads, and twenty records are committed. */
  static async found(
    founders: readonly number[],
    options: ChangingGroupOptions = {},
  ): Promise<ChangingGroup> {
    const group = new ChangingGroup(founders, options);
    for (const id of founders) group.open(id, { campaignAtOnce: id === founders[0] });
    await group.write(20);
    return group;
  }

  get leader(): RaftGroup {
    return this.at(present(this.leaderOf(CHANGING_GROUP), "leader"));
  }

  at(broker: number): RaftGroup {
    return this.group(broker).group;
  }

  /** Runs a replica on the log that its broker has, or on an empty one. */
  open(self: number, options: OpenOptions = {}): void {
    const broker = replicaIdentity(self).brokerId;
    const { storage } = this.broker(broker);
    storage.createGroup(CHANGING_GROUP);
    const appliedIndex = storage.view(CHANGING_GROUP).firstIndex - 1;
    const usual = { self, replicas: this.#founders, appliedIndex, announceCommits: false };
    this.addGroupAt(broker, CHANGING_GROUP, { ...usual, ...options });
  }

  /** Stops a broker's replica and deletes its log. */
  async delete(broker: number): Promise<void> {
    const { host, storage, groups } = this.broker(broker);
    groups.delete(CHANGING_GROUP);
    await Promise.all([host.removeGroup(CHANGING_GROUP), this.time.advanceAsync(10)]);
    storage.dropGroup(CHANGING_GROUP);
  }

  restart(broker: number, options: OpenOptions = {}): void {
    const { self } = this.at(broker);
    this.startBroker(broker, this.crash(broker));
    this.open(self, options);
  }

  propose(count: number): void {
    for (let made = 0; made < count; made++) this.leader.propose(this.#entry);
  }

  /** Waits for a leader, and until it has committed `count` more records. */
  async write(count: number): Promise<void> {
    await this.until(() => this.leaderOf(CHANGING_GROUP) !== undefined);
    const { leader } = this;
    const index = leader.lastIndex + count;
    this.propose(count);
    await this.until(() => leader.commitIndex >= index && leader.status().applied >= index);
  }

  /** Wants replicas with the next revision, and opens those whose broker has none. */
  want(replicas: readonly number[]): void {
    this.revision++;
    this.#wanted = replicas;
    for (const id of replicas) {
      if (this.brokers.get(replicaIdentity(id).brokerId)?.groups.size === 0) this.open(id);
    }
  }

  /** Asks the leader of the newest term for one step. */
  step(): MemberStep {
    const groups = [...this.brokers.values()].flatMap(
      ({ host }) => host.group(CHANGING_GROUP) ?? [],
    );
    const [leader] = groups.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term);
    const wanted = { revision: this.revision, replicas: this.#wanted, isReady: () => true };
    return leader?.stepTowards(wanted) ?? { type: "not-leader" };
  }

  /** Takes steps until one of the type `last`; no time passes after it. Returns their types. */
  async stepUntil(last: MemberStep["type"], stepMs = STEP_MS): Promise<readonly string[]> {
    const types = [this.step().type];
    while (types.at(-1) !== last) {
      if (types.length > STEP_COUNT_MAX) throw new Error(`no step ${last}: ${types.join()}`);
      await this.time.advanceAsync(stepMs);
      types.push(this.step().type);
    }
    return types;
  }

  change(replicas: readonly number[]): Promise<readonly string[]> {
    this.want(replicas);
    return this.stepUntil("settled");
  }
}
