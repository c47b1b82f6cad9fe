import { CodedError, present, silentLogger } from "@stratalog/base";
import type { LogStore } from "@stratalog/log-store";
import type { GroupLog } from "@stratalog/log-store/testing";
import {
  type Cleaner,
  Deadlines,
  PartitionReplica,
  type PartitionReplicaOptions,
} from "@stratalog/partition";
import { PARTITION_CONFIG_DEFAULTS } from "@stratalog/partition/testing";
import type { Frame, RaftGroup } from "@stratalog/raft-host";
import type { SimNetwork } from "../network/sim-network.ts";
import type { CommitLedger } from "../raft/commit-ledger.ts";
import { type SimHost, type SimHostOptions, startHost } from "../raft/sim-host.ts";
import { must } from "../raft/violation.ts";
import { PARTITION_GROUP, snapshotKeyOf } from "./partition-names.ts";
import { hastyStorage, type PlantedFault, withoutProducers } from "./planted-fault.ts";
import type { SimCompaction } from "./sim-compaction.ts";
import { simCopy } from "./sim-copy.ts";
import type { SimMachine } from "./sim-machine.ts";

/** A machine that runs brokers with one partition. */
export type PartitionMember = SimMachine<PartitionProcess>;

/** Gives the replicas of a run more parts, and checks those in place of the producers' batches. */
export interface ReplicaExtension {
  /** Settings of the Raft host, in place of the usual ones. */
  readonly hostOptions: Pick<SimHostOptions, "limits" | "electionMs" | "tickMs">;
  /** A copy takes its segments and its state from different replicas. */
  readonly mixesSources?: boolean;
  open(member: PartitionMember, options: PartitionReplicaOptions): Promise<PartitionReplica>;
  /** A replica is about to apply a committed entry. */
  onCommitted(frame: Frame): void;
  onApplied(replica: PartitionReplica): void;
}

/** Rare events in the life of replicas. */
export type ReplicaEvent = "leader elected" | "snapshot installed" | "copy adopted";

/** What a process needs from the simulated cluster, and the events that it reports to it. */
export interface PartitionWorld {
  readonly network: SimNetwork;
  readonly members: readonly PartitionMember[];
  readonly fault: PlantedFault | undefined;
  readonly compaction: SimCompaction | undefined;
  readonly extension: ReplicaExtension | undefined;
  ledger(): CommitLedger;
  count(event: ReplicaEvent): void;
  /** A process has recovered its log and has not sent anything yet. */
  onRecovered(member: PartitionMember, self: number): void;
  /** A replica is about to apply committed entries. */
  onCommitted(member: PartitionMember, raft: RaftGroup, frames: readonly Frame[]): void;
  onRole(member: PartitionMember, raft: RaftGroup): void;
}

const PROCESS_LIMITS = { committedBytesMax: 600, uncommittedBytesMax: 1500 };
const REPLICA_LIMITS = { snapshotFrames: 30 };

/** One run of a broker with one partition: its real log store, Raft host and replica. */
export class PartitionProcess {
  readonly store: LogStore;
  readonly cleaner: Cleaner | undefined;
  /** Both undefined while this broker has no replica. */
  replica: PartitionReplica | undefined;
  raft: RaftGroup | undefined;
  isReplacing = false;
  readonly #world: PartitionWorld;
  readonly #member: PartitionMember;
  readonly #host: SimHost;

  private constructor(world: PartitionWorld, member: PartitionMember, store: LogStore) {
    this.store = store;
    this.cleaner = world.compaction?.openCleaner(member);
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
      ...world.extension?.hostOptions,
      takesRecords: (_, urgency, comingBytes) => store.takesRecords(urgency, comingBytes),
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
    this.cleaner?.delete(PARTITION_GROUP);
    await Promise.all([this.#host.host.removeGroup(PARTITION_GROUP), replica?.close("deleted")]);
    if (self !== undefined) await this.#copySometimes(self);
    await this.#member.disk.place(PARTITION_GROUP, self);
    if (self !== undefined) await this.#open(self);
    this.isReplacing = false;
  }

  /** The log, for a broker that copies it. Throws when that broker may not have it. */
  logFor(asker: number): GroupLog {
    if (this.replica === undefined || !this.#placed().includes(asker)) {
      throw new CodedError("BROKER_NOT_AVAILABLE", `no log for replica ${asker}`);
    }
    return this.store.view(PARTITION_GROUP);
  }

  /** The replicas that this broker knows of. */
  #placed(): readonly number[] {
    return [...new Set(this.#world.ledger().placements.viewOf(this.#member.id).sets.flat())];
  }

  async #copySometimes(self: number): Promise<void> {
    const [world, member, store] = [this.#world, this.#member, this.store];
    const { compaction, extension, members } = world;
    if ((compaction ?? extension) === undefined || member.node.random.below(3) === 0) return;
    await member.disk.place(PARTITION_GROUP, undefined);
    const sources = members.filter((each) => each !== member);
    await simCopy({ member, store, self, sources, mixesSources: extension?.mixesSources === true });
    if (store.group(PARTITION_GROUP) !== undefined) world.count("copy adopted");
  }

  async #open(self: number): Promise<void> {
    const [world, member, store] = [this.#world, this.#member, this.store];
    const { node, disk } = member;
    const snapshots = { store: disk.keyValue, key: snapshotKeyOf(self) };
    const options: PartitionReplicaOptions = {
      topic: "simulated",
      partition: 0,
      log: present(store.group(PARTITION_GROUP), "log"),
      clock: node.clock,
      deadlines: new Deadlines(node.clock, node.timers),
      logger: silentLogger,
      onFatal: (error) => node.kernel.fail(error),
      config: PARTITION_CONFIG_DEFAULTS,
      limits: REPLICA_LIMITS,
      ...(world.fault === "forgets-producers" ? {} : { snapshots }),
      pressure: () => (store.isOverloaded || member.isBusy ? "busy" : "none"),
    };
    const replica = await (world.extension?.open(member, options) ??
      PartitionReplica.open(options).then((opened) => opened.replica));
    world.onRecovered(member, self);
    this.replica = replica;
    this.raft = this.#addGroup(replica, self);
    replica.attach(this.raft);
    this.cleaner?.set(PARTITION_GROUP, {
      self,
      placed: () => this.#placed(),
      policy: present(world.compaction, "compaction").policy,
      log: store.openCleaner(PARTITION_GROUP),
      replica,
    });
  }

  /** Stops gracefully. */
  async stop(): Promise<void> {
    if (this.cleaner !== undefined) await this.cleaner.stop();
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
          world.extension?.onApplied(replica);
        },
        onRole: (change) => {
          world.onRole(member, raft);
          replica.onRole(change);
        },
        onCommitIndex: (index, term) => replica.onCommitIndex(index, term),
        onDurable: (lastIndex) => replica.onDurable(lastIndex),
        describeLogStart: (nextOffset) => replica.describeLogStart(nextOffset),
        onSnapshot: (snapshot) => {
          world.count("snapshot installed");
          return replica.onSnapshot(snapshot);
        },
      },
    });
    return raft;
  }
}
