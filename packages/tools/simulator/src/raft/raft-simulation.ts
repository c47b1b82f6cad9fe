import type { Random } from "@stratalog/base";
import { SimKernel } from "../kernel/sim-kernel.ts";
import type { SimNode } from "../kernel/sim-node.ts";
import { MemberChanges } from "../members/member-changes.ts";
import { FaultPlan } from "./fault-plan.ts";
import { LogStoreDisk } from "./log-store-disk.ts";
import { MemoryDisk } from "./memory-disk.ts";
import { RaftCluster, type RaftClusterOptions } from "./raft-cluster.ts";
import { RaftWorkload } from "./raft-workload.ts";
import type { SimDisk } from "./sim-disk.ts";
import { SimulationFailure } from "./simulation-failure.ts";
import { must } from "./violation.ts";

export interface RaftSimulationOptions {
  readonly seed: number;
  /**
   * memory: the durable state is known at every moment (default); log-store: the real log store.
   */
  readonly storage?: "memory" | "log-store";
  /** Changes the members all the time, under a sparse load. Default false. */
  readonly changesMembers?: boolean;
  /** A planted fault, to prove that the rules detect it. */
  readonly mutant?: "lying-disk";
}

export interface RaftSimulationReport {
  readonly seed: number;
  readonly eventCount: number;
  readonly simulatedMs: number;
  readonly proposedCount: number;
  readonly committedCount: number;
  /** Leadership confirmations (linearizable reads) that succeeded. */
  readonly confirmedCount: number;
  /** Changes of members that the controller recorded as complete. */
  readonly settledCount: number;
  readonly faults: readonly string[];
  /** Equal for equal histories. */
  readonly digest: string;
}

const FAULTS_MS = 12_000;
const PROGRESS_MS = 30_000;
/** On a slow disk with tiny files, a replica that is far behind gains only a few entries a second. */
const CATCH_UP_ENTRIES_MIN = 60;
const LOG_CHECK_EVENTS = 400;

/**
 * One cluster under faults from one seed. Then the faults end, and every group must make progress
 * and agree. Throws {@link SimulationFailure}.
 */
export async function runRaftSimulation(
  options: RaftSimulationOptions,
): Promise<RaftSimulationReport> {
  const kernel = new SimKernel(options.seed, "closed");
  try {
    return await simulate(kernel, options);
  } catch (error) {
    throw new SimulationFailure(options.seed, kernel.trace.tail(), error);
  }
}

async function simulate(
  kernel: SimKernel,
  options: RaftSimulationOptions,
): Promise<RaftSimulationReport> {
  // Draws the set-up of this run: cluster size and disks.
  const shape = kernel.random.fork("shape");
  const { changesMembers = false } = options;
  const cluster = new RaftCluster(kernel, {
    ...drawSize(shape, changesMembers),
    disk: drawDisk(shape, options),
  });
  kernel.onEvent = () => {
    if (kernel.eventCount % LOG_CHECK_EVENTS === 0) cluster.checkLogs();
  };
  const faults = new FaultPlan(cluster);
  const workload = new RaftWorkload(cluster, changesMembers);
  const changes = changesMembers ? new MemberChanges(cluster, faults) : undefined;
  for (const member of cluster.members) cluster.boot(member);
  faults.start();
  workload.start();
  changes?.start();
  await kernel.run(FAULTS_MS);
  faults.stop();
  changes?.stop();
  await changes?.checkEnd();
  await checkProgress(cluster, workload);
  cluster.checkLogs();
  const ledgers = cluster.groups.map((group) => cluster.ledger(group));
  return {
    seed: options.seed,
    eventCount: kernel.eventCount,
    simulatedMs: kernel.monotonicMs(),
    proposedCount: workload.proposedCount,
    committedCount: ledgers.reduce((sum, { lastIndex }) => sum + lastIndex, 0),
    settledCount: ledgers.reduce((sum, { placements }) => sum + placements.settledCount, 0),
    confirmedCount: workload.confirmedCount,
    faults: faults.kinds,
    digest: kernel.trace.digest,
  };
}

function drawSize(random: Random, changesMembers: boolean): Omit<RaftClusterOptions, "disk"> {
  if (changesMembers) {
    const founderCount = random.below(4) === 0 ? 1 : 3;
    return { nodeCount: 3 + random.below(4), founderCount, groupCount: 1 + random.below(2) };
  }
  const nodeCount = random.below(4) === 0 ? 5 : 3;
  return { nodeCount, founderCount: nodeCount, groupCount: 1 + random.below(8) };
}

function drawDisk(random: Random, options: RaftSimulationOptions): (node: SimNode) => SimDisk {
  const syncMs: readonly [number, number] = random.below(2) === 0 ? [0.1, 2] : [1, 40];
  const isSmall = random.below(2) === 0;
  if (options.storage === "log-store") {
    const sizes = isSmall ? "tiny" : "usual";
    return (node) => new LogStoreDisk(node, { latencyMs: syncMs, sizes });
  }
  const lies = options.mutant === "lying-disk";
  return (node) => new MemoryDisk(node, { syncMs, residentCount: isSmall ? 4 : 1000, lies });
}

/** Every group must commit new entries, and every replica must apply them. */
async function checkProgress(cluster: RaftCluster, workload: RaftWorkload): Promise<void> {
  const { kernel } = cluster;
  for (const group of cluster.groups) {
    const before = cluster.ledger(group).lastIndex;
    const placed = () =>
      cluster.members
        .filter(({ id }) => cluster.ledger(group).placements.replicaAt(id) !== undefined)
        .map(({ replicas }) => replicas.get(group));
    const applied = (): number[] => placed().map((each) => each?.machine.state.index ?? 0);
    const stored = (): number[] => placed().map((each) => each?.group?.status().lastIndex ?? 0);
    // The workload continues, so a replica need only have applied the first new entry.
    const isDone = (): boolean =>
      cluster.ledger(group).lastIndex > before && Math.min(...applied()) > before;
    // A new leader commits nothing until its followers have stored the entries of earlier terms.
    const longest = Math.max(...stored());
    for (;;) {
      const watches = [watchCatchUp(applied, before), watchCatchUp(stored, longest)];
      if (await kernel.run(PROGRESS_MS, isDone)) break;
      const isCatchingUp = watches.some((hasGained) => hasGained());
      must(isCatchingUp, `progress: group ${group} makes no progress without faults`);
    }
    workload.propose(group);
  }
}

/** Returns a check that the lowest index, if it is below `goal` now, has risen enough since. */
function watchCatchUp(indexes: () => readonly number[], goal: number): () => boolean {
  const from = Math.min(...indexes());
  return () => from < goal && Math.min(...indexes()) >= from + CATCH_UP_ENTRIES_MIN;
}
