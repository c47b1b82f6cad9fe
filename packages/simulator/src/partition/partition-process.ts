import { groupNumber, present, silentLogger } from "@stratalog/base";
import type { LogStore } from "@stratalog/log-store";
import { Deadlines, PartitionReplica } from "@stratalog/partition";
import { PARTITION_CONFIG_DEFAULTS } from "@stratalog/partition/testing";
import type { Frame, RaftGroup } from "@stratalog/raft-host";
import type { SimNetwork } from "../network/sim-network.ts";
import type { CommitLedger } from "../raft/commit-ledger.ts";
import { type SimHost, startHost } from "../raft/sim-host.ts";
import { must } from "../raft/violation.ts";
import type { PartitionMember } from "./partition-cluster.ts";
import { hastyStorage, type PlantedFault, withoutProducers } from "./planted-fault.ts";

/** The Raft group of the only partition. */
export const PARTITION_GROUP = groupNumber(1);

/** What a process needs from the simulated cluster, and the events that it reports to it. */
export interface PartitionWorld {
  readonly network: SimNetwork;
  readonly members: readonly PartitionMember[];
  readonly fault: PlantedFault | undefined;
  ledger(): CommitLedger;
  /** A process has recovered its log and has not sent anything yet. */
  onRecovered(member: PartitionMember, self: number): void;
  /** A replica is about to apply committed entries. */
  onCommitted(member: PartitionMember, raft: RaftGroup, frames: readonly Frame[]): void;
  onRole(member: PartitionMember, raft: RaftGroup): void;
}

const PROCESS_LIMITS = { committedBytesMax: 600, uncommittedBytesMax: 1500 };
const REPLICA_LIMITS = { snapshotFrames: 30 };

/**
 * One run of a broker with one partition: its real log store, Raft host and replica. Created by
 * `PartitionCluster`.
 */
export class PartitionProcess {
  readonly store: LogStore;
  /** Both undefined while this broker has no replica. */
  replica: PartitionReplica | undefined;
  raft: RaftGroup | undefined;
  isReplacing = false;
  readonly #world: PartitionWorld;
  readonly #member: PartitionMember;
  readonly #host: SimHost;

  private constructor(world: PartitionWorld, member: PartitionMember, store: LogStore) {
    this.store = store;
    this.#world = world;
    this.#member = member;
    this.#host = startHost({
      network: world.network,
      node: member.node,
      brokers: world.members.map(({ id }) => id),
      storage:
        world.fault === "acknowledges-before-sync" ? hastyStorage(store, member.node) : store,
      codec: member.disk.codec,
      limits: PROCESS_LIMITS,
      takesRecords: () => store.takesRecords,
      onGroupFailed: (_group, { reason }) => {
        must(false, `no replica stops: ${member.id}: ${reason}`);
      },
    });
  }

  /** Starts on the machine's disk; undefined when the machine went down meanwhile. */
  static async start(
    world: PartitionWorld,
    member: PartitionMember,
  ): Promise<PartitionProcess | undefined> {
    const { node, disk } = member;
    const { runNumber } = node;
    const self = world.ledger().placements.replicaAt(member.id);
    const store = await disk.boot(new Map([[PARTITION_GROUP, self]]));
    if (node.runNumber !== runNumber || node.state === "down") return undefined;
    const process = new PartitionProcess(world, member, store);
    if (self !== undefined) await process.#open(self);
    return process;
  }

  /** Deletes this broker's replica and opens an empty one with the id `self`, if that is given. */
  async replace(self: number | undefined): Promise<void> {
    const { replica } = this;
    this.isReplacing = true;
    this.replica = undefined;
    this.raft = undefined;
    await Promise.all([this.#host.host.removeGroup(PARTITION_GROUP), replica?.close("deleted")]);
    await this.#member.disk.place(PARTITION_GROUP, self);
    if (self !== undefined) await this.#open(self);
    this.isReplacing = false;
  }

  async #open(self: number): Promise<void> {
    const [world, member, store] = [this.#world, this.#member, this.store];
    const { node, disk } = member;
    const snapshots = { store: disk.keyValue, key: `partition ${self}` };
    const replica = await PartitionReplica.open({
      topic: "simulated",
      partition: 0,
      log: present(store.group(PARTITION_GROUP), "log"),
      clock: node.clock,
      deadlines: new Deadlines(node.clock, node.timers),
      logger: silentLogger,
      config: PARTITION_CONFIG_DEFAULTS,
      limits: REPLICA_LIMITS,
      ...(world.fault === "forgets-producers" ? {} : { snapshots }),
      pressure: () => (store.isOverloaded || member.isBusy ? "busy" : "none"),
    });
    world.onRecovered(member, self);
    this.replica = replica;
    this.raft = this.#addGroup(replica, self);
    replica.attach(this.raft);
  }

  /** Stops gracefully. */
  async stop(): Promise<void> {
    await this.replica?.close("stop");
    await this.#host.host.stop();
    await this.store.close();
  }

  /** Closes the connections of a crashed process, as its operating system would. */
  abandon(): void {
    void this.#host.link.stop();
  }

  #addGroup(replica: PartitionReplica, self: number): RaftGroup {
    const [world, member] = [this.#world, this.#member];
    const { founders } = world.ledger().placements;
    const knownIndex = this.store.view(PARTITION_GROUP).hardState.commit;
    // The planted fault: entries that are replayed after a restart lose their producers.
    const isForgotten = (frames: readonly Frame[]): boolean =>
      world.fault === "forgets-producers" && (frames[0]?.index ?? 0) <= knownIndex;
    const raft = this.#host.host.addGroup({
      group: PARTITION_GROUP,
      replicas: founders,
      self,
      appliedIndex: replica.appliedIndex,
      announceCommits: false,
      priority: self === founders[0] ? "preferred" : "normal",
      listener: {
        onCommitted: (frames) => {
          world.onCommitted(member, raft, frames);
          replica.onCommitted(isForgotten(frames) ? withoutProducers(frames) : frames);
        },
        onRole: (change) => {
          world.onRole(member, raft);
          replica.onRole(change);
        },
        onCommitIndex: (index, term) => replica.onCommitIndex(index, term),
        onDurable: (lastIndex) => replica.onDurable(lastIndex),
        describeLogStart: (nextOffset) => replica.describeLogStart(nextOffset),
        onSnapshot: (snapshot) => replica.onSnapshot(snapshot),
      },
    });
    return raft;
  }
}
