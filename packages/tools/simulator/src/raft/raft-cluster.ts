import {
  type BrokerId,
  brokerId,
  type GroupNumber,
  groupNumber,
  present,
  type Random,
} from "@stratalog/base";
import type { GroupRole, GroupLogStorage, RaftGroup, RaftHost } from "@stratalog/raft-host";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import { SimNode } from "../kernel/sim-node.ts";
import { brokerOf, PlacementHistory } from "../members/placement-history.ts";
import { SimNetwork } from "../network/sim-network.ts";
import { SimPeerLink } from "../network/sim-peer-link.ts";
import { CommitLedger } from "./commit-ledger.ts";
import { checkLogsMatch } from "./log-rules.ts";
import type { PlacedReplicas, SimDisk } from "./sim-disk.ts";
import { startHost } from "./sim-host.ts";
import { createMachine, type MachineState, type MachineWorld } from "./sim-machine.ts";
import { must } from "./violation.ts";
import { WireRules } from "./wire-rules.ts";

export interface RaftClusterOptions {
  readonly nodeCount: number;
  /** Replicas that each group begins with. */
  readonly founderCount: number;
  readonly groupCount: number;
  readonly disk: (node: SimNode) => SimDisk;
}

/** One replica in one run of its process. */
export interface SimReplica {
  readonly group: RaftGroup;
  readonly machine: { readonly state: MachineState };
}

/** One machine of the cluster. */
export interface SimMember {
  readonly id: BrokerId;
  readonly node: SimNode;
  readonly disk: SimDisk;
  link: SimPeerLink;
  host: RaftHost | undefined;
  replicas: Map<GroupNumber, SimReplica>;
  /** Groups whose replica this process is deleting or opening. */
  replacing: Set<GroupNumber>;
}

/** Whether a group is a state machine, with commands; the others are partitions, with batches. */
export function isStateMachine(group: GroupNumber): boolean {
  return group % 2 === 0;
}

/** Entries between the snapshots of a state machine. */
const SNAPSHOT_ENTRIES = 15;
/** Entries that stay below a snapshot, so that a slow follower can catch up from the log. */
const KEPT_ENTRIES = 5;

/**
 * Real Raft hosts on simulated machines. Every rule is checked against them. Even groups are state
 * machines with snapshots, odd ones are partitions.
 */
export class RaftCluster {
  readonly kernel: SimKernel;
  readonly network: SimNetwork;
  readonly members: readonly SimMember[];
  readonly groups: readonly GroupNumber[];
  readonly #ledgers = new Map<GroupNumber, CommitLedger>();
  readonly #wire: WireRules;
  /** The last term seen, by replica, group and run of the process. */
  readonly #terms = new Map<string, number>();

  constructor(kernel: SimKernel, options: RaftClusterOptions) {
    this.kernel = kernel;
    this.network = new SimNetwork(kernel);
    this.groups = Array.from({ length: options.groupCount }, (_, i) => groupNumber(i));
    this.members = Array.from({ length: options.nodeCount }, (_, i) => {
      const node = new SimNode(kernel, i + 1);
      const link = new SimPeerLink(this.network, node);
      const disk = options.disk(node);
      const id = brokerId(i + 1);
      return { id, node, disk, link, host: undefined, replicas: new Map(), replacing: new Set() };
    });
    this.#wire = new WireRules((broker, group) =>
      present(this.member(broker).disk.logs(groupNumber(group)), `log of group ${group}`),
    );
    for (const group of this.groups) this.#ledgers.set(group, this.#createLedger(group, options));
    this.network.tap = (from, to, kind, payload) => {
      this.#wire.checkPayload({ from, to, kind, payload, codec: this.member(from).disk.codec });
    };
  }

  member(id: number): SimMember {
    return present(this.members[id - 1], `member ${id}`);
  }

  ledger(group: GroupNumber): CommitLedger {
    return present(this.#ledgers.get(group), `ledger of group ${group}`);
  }

  /** Of the running members that believe they lead the group, the one with the highest term. */
  leaderOf(group: GroupNumber): SimMember | undefined {
    let found: SimMember | undefined;
    let term = -1;
    for (const member of this.members) {
      const replica = member.replicas.get(group);
      if (member.node.state !== "running" || replica?.group.role !== "leader") continue;
      if (replica.group.term > term) [found, term] = [member, replica.group.term];
    }
    return found;
  }

  /** Starts a process on the member's disk. */
  boot(member: SimMember): void {
    const { node, disk, id } = member;
    if (node.state !== "down") return;
    this.kernel.note(`boot ${id}`);
    node.boot();
    const { runNumber } = node;
    const placed = new Map(
      this.groups.map((group) => [group, this.ledger(group).placements.replicaAt(id)]),
    );
    disk
      .boot(placed)
      .then((storage) => {
        if (node.runNumber !== runNumber || node.state === "down") return;
        this.#start(member, storage, placed);
      })
      .catch((error: unknown) => this.kernel.fail(error));
  }

  #start(member: SimMember, storage: GroupLogStorage, placed: PlacedReplicas): void {
    const { node, disk, id } = member;
    this.kernel.note(`start ${id}`);
    const { host, link } = startHost({
      network: this.network,
      node,
      brokers: this.members.map((peer) => peer.id),
      storage,
      codec: disk.codec,
      onGroupFailed: (group, { reason }) => {
        must(false, `no replica stops: group ${group} at ${id}: ${reason}`);
      },
    });
    member.link = link;
    member.host = host;
    member.replicas = new Map();
    member.replacing = new Set();
    for (const [group, self] of placed) if (self !== undefined) this.#addGroup(member, group, self);
  }

  raftOf(member: SimMember, group: GroupNumber): RaftGroup | undefined {
    return member.replicas.get(group)?.group;
  }

  /** Deletes the member's replica and opens an empty one with the id `self`, if that is given. */
  replace(member: SimMember, group: GroupNumber, self: number | undefined): void {
    const { host, disk, replacing } = member;
    if (host === undefined || replacing.has(group)) return;
    this.kernel.note(`replace ${member.id} ${group} by ${self}`);
    replacing.add(group);
    member.replicas.delete(group);
    const replace = async (): Promise<void> => {
      await host.removeGroup(group);
      await disk.place(group, self);
      if (self !== undefined) this.#addGroup(member, group, self);
      replacing.delete(group);
    };
    replace().catch((error: unknown) => this.kernel.fail(error));
  }

  /** Ends a process without warning. */
  crash(member: SimMember): void {
    if (member.node.state === "down") return;
    this.kernel.note(`crash ${member.id}`);
    member.disk.crash();
    member.node.crash();
    void member.link.stop();
    member.host = undefined;
    member.replicas = new Map();
  }

  /** Asks the leader of a random group to transfer its leadership to a member. */
  transferLeadership(to: SimMember, random: Random): void {
    const group = present(this.groups[random.below(this.groups.length)], "group");
    const replica = this.ledger(group).placements.replicaAt(to.id);
    if (replica === undefined) return;
    this.leaderOf(group)?.replicas.get(group)?.group.transferLeadership(replica);
  }

  /** Compares the logs of all replicas in each group. */
  checkLogs(): void {
    for (const group of this.groups) {
      const logs = this.members.flatMap(({ disk }) => disk.logs(group)?.visible ?? []);
      checkLogsMatch(group, logs);
    }
  }

  #addGroup(member: SimMember, group: GroupNumber, self: number): void {
    const { disk, id, host } = member;
    const stored = disk.snapshots.get(group);
    this.#wire.checkRecovered(self, group, present(disk.logs(group), "log").visible);
    const isMachine = isStateMachine(group);
    const initial = stored ?? { index: 0, digest: 0 };
    this.ledger(group).compare(id, initial);
    const machine = createMachine(this.#machineWorld(member, group, self), initial, isMachine);
    const { founders } = this.ledger(group).placements;
    const added = present(host, "host").addGroup({
      group,
      replicas: founders,
      self,
      appliedIndex: initial.index,
      listener: machine,
      priority: founders[0] === self ? "preferred" : "normal",
      campaignAtOnce: member.node.runNumber === 1 && founders[0] === self,
    });
    member.replicas.set(group, { group: added, machine });
    this.#checkMembership(member, group);
  }

  #checkMembership(member: SimMember, group: GroupNumber): void {
    const { firstIndex } = present(member.disk.logs(group), "log").visible;
    const raft = present(this.raftOf(member, group), "replica");
    this.ledger(group).members.checkReplica(raft, firstIndex);
  }

  #machineWorld(member: SimMember, group: GroupNumber, self: number): MachineWorld {
    const { id, disk } = member;
    return {
      onRole: (state) => this.#handleRole(member, group, self, state),
      onCommitted: (frames) => {
        const { term } = present(this.raftOf(member, group), "replica");
        for (const frame of frames) this.ledger(group).deliver(id, frame, term);
        this.#checkMembership(member, group);
        const last = present(frames[frames.length - 1], "frame");
        this.kernel.note(`commit ${id} ${group} ${last.index}/${last.term}`);
        if (isStateMachine(group)) this.#maybeSnapshot(member, group);
      },
      onRestored: (state) => {
        this.kernel.note(`restore ${id} ${group} ${state.index}`);
        this.ledger(group).compare(id, state);
      },
      storeSnapshot: (state) =>
        new Promise((resolve) => {
          disk.snapshots.put(group, state, resolve);
        }),
    };
  }

  /** Occasionally a state machine stores its state and drops the log below it. */
  #maybeSnapshot(member: SimMember, group: GroupNumber): void {
    const replica = member.replicas.get(group);
    const stored = member.disk.snapshots.get(group)?.index ?? 0;
    if (replica === undefined) return;
    const { state } = replica.machine;
    if (state.index < stored + SNAPSHOT_ENTRIES) return;
    member.disk.snapshots.put(group, state, () => {
      member.disk.dropPrefix(group, state.index - KEPT_ENTRIES);
    });
  }

  #handleRole(member: SimMember, group: GroupNumber, self: number, state: GroupRole): void {
    const { id, disk } = member;
    this.kernel.note(`role ${id} ${group} ${state.role} ${state.term} ${state.leader ?? "-"}`);
    const key = `${self} ${group} ${member.node.runNumber}`;
    must(
      (this.#terms.get(key) ?? 0) <= state.term,
      `terms never go back in one run: group ${group} at ${id}`,
    );
    this.#terms.set(key, state.term);
    if (state.leader !== undefined) this.#wire.checkLeader(group, state.term, state.leader);
    if (state.role !== "leader") return;
    const { visible, durable } = present(disk.logs(group), "log");
    must(
      durable === undefined || durable.hardState.term >= state.term,
      `a leader's own term is durable: group ${group} at ${id} leads term ${state.term}`,
    );
    this.ledger(group).checkLeader(self, state.term, visible);
  }

  #createLedger(group: GroupNumber, { founderCount }: RaftClusterOptions): CommitLedger {
    const brokers = this.members.map(({ id }) => id);
    // The order of replicas, and so the preferred one, differs between groups.
    const shift = group % brokers.length;
    const founders = [...brokers.slice(shift), ...brokers.slice(0, shift)].slice(0, founderCount);
    return new CommitLedger(group, new PlacementHistory(founders), (replica, { index, term }) => {
      // A disk that cannot know answers undefined, which counts as durable.
      return this.member(brokerOf(replica)).disk.hasDurable(group, index, term) !== false;
    });
  }
}
