import type { Random } from "@stratalog/base";
import { SimKernel } from "../kernel/sim-kernel.ts";
import { MemberChanges } from "../members/member-changes.ts";
import { FaultPlan } from "../raft/fault-plan.ts";
import { SimulationFailure } from "../raft/simulation-failure.ts";
import { must } from "../raft/violation.ts";
import { PartitionCluster } from "./partition-cluster.ts";
import type { PlantedFault } from "./planted-fault.ts";
import { SimProducer } from "./sim-producer.ts";
import { SimReader } from "./sim-reader.ts";
import { SimRetention } from "./sim-retention.ts";
import { StoragePressure } from "./storage-pressure.ts";
import { ViewReader } from "./view-reader.ts";

export interface PartitionSimulationOptions {
  readonly seed: number;
  /** Changes the members all the time, under a sparse load. Default false. */
  readonly changesMembers?: boolean;
  /** Compacts the partition. The seed then decides whether members change. Default false. */
  readonly compacts?: boolean;
  /** A planted fault of the replicas, to prove that the rules detect it. */
  readonly fault?: PlantedFault;
}

export interface PartitionSimulationReport {
  readonly seed: number;
  readonly eventCount: number;
  readonly simulatedMs: number;
  readonly acknowledgedCount: number;
  readonly readCount: number;
  /** Changes of members that the controller recorded as complete. */
  readonly settledCount: number;
  /** Rounds, entries that were delivered as gaps, and replicas that began as a copy. */
  readonly compaction: Record<"roundCount" | "gapCount" | "copyCount", number> | undefined;
  readonly faults: readonly string[];
  /** Equal for equal histories. */
  readonly digest: string;
}

const PRODUCER_COUNT = 3;
/** How long faults last. A run that changes members uses `CHANGES_MS` instead. */
const FAULTS_MS = 15_000;
const CHANGES_MS = 10_000;
const PROGRESS_MS = 40_000;
const LOG_CHECK_EVENTS = 1000;
const RESERVE_BYTES = 20_000;

/**
 * Producers, readers and retention at one partition, under faults from one seed. Then the faults
 * end, and every batch must be acknowledged and on every replica. Throws {@link SimulationFailure}.
 */
export async function runPartitionSimulation(
  options: PartitionSimulationOptions,
): Promise<PartitionSimulationReport> {
  const kernel = new SimKernel(options.seed, "closed");
  try {
    return await simulate(kernel, options);
  } catch (error) {
    throw new SimulationFailure(options.seed, kernel.trace.tail(), error);
  }
}

async function simulate(
  kernel: SimKernel,
  options: PartitionSimulationOptions,
): Promise<PartitionSimulationReport> {
  // Draws the set-up of this run: cluster size, disks and retention.
  const shape = kernel.random.fork("shape");
  const hasFullDisks = shape.below(3) === 0;
  const { compacts = false, changesMembers = compacts && shape.below(2) === 0 } = options;
  const cluster = new PartitionCluster(kernel, {
    nodeCount: changesMembers ? 3 + shape.below(3) : 3,
    founderCount: changesMembers && shape.below(4) === 0 ? 1 : 3,
    latencyMs: shape.below(2) === 0 ? [0.1, 2] : [1, 40],
    reserveBytes: hasFullDisks ? RESERVE_BYTES : 0,
    fault: options.fault,
    compacts,
  });
  const { compaction } = cluster;
  kernel.onEvent = () => {
    if (kernel.eventCount % LOG_CHECK_EVENTS === 0) cluster.checkLogs();
  };
  const length = changesMembers && !compacts ? 1 : PRODUCER_COUNT;
  // Under steady load a single voter outruns its learners, and a change of members need not end.
  const isSparse = (compacts && shape.below(8) > 0) || changesMembers;
  const producers = Array.from({ length }, (_, i) => new SimProducer(cluster, i, isSparse));
  const reader = compaction
    ? new ViewReader(cluster, compaction)
    : new SimReader(cluster, changesMembers);
  const faults = new FaultPlan(cluster);
  const changes = changesMembers ? [new MemberChanges(cluster, faults)] : [];
  const trouble = [
    faults,
    ...changes,
    new StoragePressure(cluster, hasFullDisks),
    ...retention(shape, cluster),
  ];
  for (const member of cluster.members) cluster.boot(member);
  for (const part of [...trouble, reader, ...producers]) part.start();
  await kernel.run(changesMembers ? CHANGES_MS : FAULTS_MS);
  for (const part of trouble) part.stop();
  // A slow disk that also serves the cleaner can feed learners more slowly than producers write.
  if (compacts) for (const producer of producers) producer.finish();
  await changes[0]?.checkEnd();
  for (const producer of producers) producer.finish();
  const isDone = (): boolean => producers.every((each) => each.isDone) && cluster.isCaughtUp;
  const hasProgress = await kernel.run(PROGRESS_MS, isDone);
  must(hasProgress, "progress: something is not stored although nothing is wrong any more");
  cluster.checkLogs();
  cluster.records.checkAcknowledged();
  await compaction?.checkEnd();
  return {
    seed: options.seed,
    eventCount: kernel.eventCount,
    simulatedMs: kernel.monotonicMs(),
    acknowledgedCount: cluster.records.acknowledgedCount,
    readCount: reader.batchCount,
    settledCount: cluster.ledger().placements.settledCount,
    compaction: compaction && {
      roundCount: compaction.roundCount,
      gapCount: compaction.ledger.gapCount,
      copyCount: cluster.eventCounts.get("copy adopted") ?? 0,
    },
    faults: faults.kinds,
    digest: kernel.trace.digest,
  };
}

/** Some runs keep all records, so that old ones can be read. */
function retention(shape: Random, cluster: PartitionCluster): readonly SimRetention[] {
  const keptQuarters = cluster.compaction === undefined ? 1 : 3;
  return shape.below(4) >= keptQuarters ? [new SimRetention(cluster)] : [];
}
