import {
  type BrokerId,
  brokerId,
  CodedError,
  type GroupNumber,
  present,
  type Random,
} from "@stratalog/base";
import { FileSystemError } from "@stratalog/log-store";
import type { Frame, RaftGroup } from "@stratalog/raft-host";
import type { SimKernel } from "../kernel/sim-kernel.ts";
import { SimNode } from "../kernel/sim-node.ts";
import type { ChangingCluster } from "../members/member-changes.ts";
import { PlacementHistory } from "../members/placement-history.ts";
import { SimNetwork } from "../network/sim-network.ts";
import { CommitLedger } from "../raft/commit-ledger.ts";
import { checkLogsMatch } from "../raft/log-rules.ts";
import { LogStoreDisk } from "../raft/log-store-disk.ts";
import type { LogInfo } from "../raft/sim-disk.ts";
import { WireRules } from "../raft/wire-rules.ts";
import { PARTITION_GROUP } from "./partition-names.ts";
import {
  type PartitionMember,
  PartitionProcess,
  type PartitionWorld,
  type ReplicaEvent,
  type ReplicaExtension,
} from "./partition-process.ts";
import type { PlantedFault } from "./planted-fault.ts";
import { RecordLedger } from "./record-ledger.ts";
import { SimCompaction } from "./sim-compaction.ts";

export interface PartitionClusterOptions {
  readonly nodeCount: number;
  /** Replicas that the partition begins with. */
  readonly founderCount: number;
  /** Minimum and maximum time of a disk call. */
  readonly latencyMs: readonly [minimum: number, maximum: number];
  /** Free bytes below which a disk counts as full. */
  readonly reserveBytes: number;
  readonly fault: PlantedFault | undefined;
  readonly compacts: boolean;
  /** Sizes of the log store's files. Default "tiny". */
  readonly sizes?: "tiny" | "usual";
  readonly extension?: ReplicaExtension;
}

const RESTART_MS = 500;
/** Codes with which a failed or full disk ends a process. */
const DISK_FAILURES: ReadonlySet<string> = new Set(["EIO", "POISONED", "ENOSPC", "STORAGE_FULL"]);

/** Brokers with one partition on simulated machines. Checks every rule against them. */
export class PartitionCluster implements ChangingCluster<PartitionMember>, PartitionWorld {
  readonly kernel: SimKernel;
  readonly network: SimNetwork;
  readonly members: readonly PartitionMember[];
  readonly groups = [PARTITION_GROUP];
  readonly records = new RecordLedger();
  readonly ownFaults = new Map([
    ["stop", (member: PartitionMember) => this.#stop(member)],
    ["failed-call", (member: PartitionMember) => member.disk.failSoon()],
  ]);
  readonly fault: PlantedFault | undefined;
  readonly compaction: SimCompaction | undefined;
  readonly extension: ReplicaExtension | undefined;
  readonly eventCounts = new Map<ReplicaEvent, number>();
  readonly #random: Random;
  readonly #commits: CommitLedger;
  readonly #wire: WireRules;

  constructor(kernel: SimKernel, options: PartitionClusterOptions) {
    this.kernel = kernel;
    this.network = new SimNetwork(kernel);
    this.fault = options.fault;
    this.extension = options.extension;
    this.compaction = options.compacts ? new SimCompaction(this) : undefined;
    this.#random = kernel.random.fork("restarts");
    this.members = Array.from({ length: options.nodeCount }, (_, i) =>
      this.#member(i + 1, options),
    );
    const founders = this.members.slice(0, options.founderCount).map(({ id }) => id);
    // Only a crash shows which entries a log store has made durable, so `() => true` lets the
    // ledger assume that every replica has them. `WireRules` checks after each restart that no
    // acknowledged entry is missing.
    this.#commits = new CommitLedger(PARTITION_GROUP, new PlacementHistory(founders), () => true);
    this.#wire = new WireRules((broker) =>
      present(this.#memberOf(broker).disk.logs(PARTITION_GROUP), "log"),
    );
    this.network.tap = (from, to, kind, payload) => {
      const { codec } = this.#memberOf(from).disk;
      this.#wire.checkPayload({ from, to, kind, payload, codec });
    };
  }

  /** Of the running members that believe they lead, the one with the highest term. */
  get leader(): PartitionMember | undefined {
    let found: PartitionMember | undefined;
    let term = -1;
    for (const member of this.members) {
      const raft = member.process?.raft;
      if (member.node.state !== "running" || member.isStopping) continue;
      if (raft?.role === "leader" && raft.term > term) [found, term] = [member, raft.term];
    }
    return found;
  }

  boot(member: PartitionMember): void {
    const { node, id } = member;
    if (node.state !== "down") return;
    this.kernel.note(`boot ${id}`);
    node.boot();
    const { runNumber } = node;
    PartitionProcess.start(this, member).then(
      (process) => {
        if (process === undefined) return;
        this.kernel.note(`start ${id}`);
        member.process = process;
      },
      (error: unknown) => this.#handleFailure(member, runNumber, error),
    );
  }

  crash(member: PartitionMember): void {
    if (member.node.state === "down") return;
    this.kernel.note(`crash ${member.id}`);
    member.disk.crash();
    member.node.crash();
    member.process?.abandon();
    member.process = undefined;
    member.isStopping = false;
  }

  transferLeadership(to: PartitionMember): void {
    const replica = this.#commits.placements.replicaAt(to.id);
    if (replica !== undefined) this.leader?.process?.raft?.transferLeadership(replica);
  }

  ledger(): CommitLedger {
    return this.#commits;
  }

  count(event: ReplicaEvent): void {
    this.eventCounts.set(event, (this.eventCounts.get(event) ?? 0) + 1);
  }

  raftOf({ process }: PartitionMember): RaftGroup | undefined {
    return process?.raft;
  }

  /** Deletes the member's replica and opens an empty one with the id `self`, if that is given. */
  replace(member: PartitionMember, _group: GroupNumber, self: number | undefined): void {
    const { process, node } = member;
    if (process === undefined || process.isReplacing || member.isStopping) return;
    this.kernel.note(`replace ${member.id} by ${self}`);
    const { runNumber } = node;
    process.replace(self).catch((error: unknown) => this.#handleFailure(member, runNumber, error));
  }

  onRecovered(member: PartitionMember, self: number): void {
    this.#wire.checkRecovered(self, PARTITION_GROUP, this.#logOf(member));
  }

  onCommitted(member: PartitionMember, raft: RaftGroup, frames: readonly Frame[]): void {
    this.#commits.members.checkReplica(raft, this.#logOf(member).firstIndex);
    for (const delivered of frames) {
      const frame = this.compaction?.ledger.restore(delivered) ?? delivered;
      this.#commits.deliver(member.id, frame, raft.term);
      if (this.extension === undefined) this.records.commit(frame);
      else this.extension.onCommitted(frame);
    }
  }

  onRole(member: PartitionMember, { self, role, term }: RaftGroup): void {
    this.kernel.note(`role ${member.id} ${role} ${term}`);
    if (role !== "leader") return;
    this.count("leader elected");
    this.#wire.checkLeader(PARTITION_GROUP, term, self);
    this.#commits.checkLeader(self, term, this.#logOf(member));
  }

  /** Compares the logs of all replicas. */
  checkLogs(): void {
    const logs = this.members.flatMap(({ disk }) => disk.logs(PARTITION_GROUP)?.visible ?? []);
    checkLogsMatch(PARTITION_GROUP, logs);
  }

  /** Whether every replica has applied all committed entries and made them visible. */
  get isCaughtUp(): boolean {
    const leader = this.leader?.process;
    if (leader === undefined) return false;
    return this.members.every(({ id, process }) => {
      if (this.#commits.placements.replicaAt(id) === undefined) return true;
      const { raft, replica } = process ?? {};
      if (raft === undefined || replica === undefined) return false;
      return (
        raft.commitIndex === leader.raft?.commitIndex &&
        replica.highWatermark === leader.replica?.highWatermark &&
        replica.logStartOffset === leader.replica.logStartOffset
      );
    });
  }

  #member(number: number, options: PartitionClusterOptions): PartitionMember {
    const node = new SimNode(this.kernel, number);
    const id = brokerId(number);
    const disk = new LogStoreDisk(node, {
      latencyMs: options.latencyMs,
      sizes: options.sizes ?? "tiny",
      reserveBytes: options.reserveBytes,
      onFatal: (error) => this.#handleFailure(this.#memberOf(id), node.runNumber, error),
    });
    return { id, node, disk, isBusy: false, process: undefined, isStopping: false };
  }

  #memberOf(id: BrokerId): PartitionMember {
    return present(this.members[id - 1], `member ${id}`);
  }

  #logOf({ disk }: PartitionMember): LogInfo {
    return present(disk.logs(PARTITION_GROUP), "log").visible;
  }

  /** Stops a process gracefully; the next one starts later. */
  #stop(member: PartitionMember): void {
    const { process, node } = member;
    if (process?.isReplacing !== false || member.isStopping || node.state !== "running") return;
    const { runNumber } = node;
    member.isStopping = true;
    process.stop().then(
      () => this.#restart(member, runNumber),
      (error: unknown) => this.#handleFailure(member, runNumber, error),
    );
  }

  /** Restarts a process that a disk failure ended. Any other error fails the simulation. */
  #handleFailure(member: PartitionMember, runNumber: number, error: unknown): void {
    if (member.node.runNumber !== runNumber || member.node.state === "down") return;
    const isOfDisk =
      (error instanceof FileSystemError || CodedError.is(error)) && DISK_FAILURES.has(error.code);
    if (isOfDisk) this.#restart(member, runNumber);
    else this.kernel.fail(error);
  }

  #restart(member: PartitionMember, runNumber: number): void {
    this.kernel.schedule(0, () => {
      if (member.node.runNumber !== runNumber) return;
      this.crash(member);
      this.kernel.schedule(this.#random.below(RESTART_MS), () => this.boot(member));
    });
  }
}
