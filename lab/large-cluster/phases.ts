import { present } from "@stratalog/base";
import { brokersOf } from "@stratalog/metadata";
import { CALL } from "../../test/kit/simulation/changing-cluster.ts";
import { LargeCluster } from "./large-cluster.ts";
import { LoadMeter, type Reading } from "./load-meter.ts";

/** The size of one run. */
export interface ClusterSize {
  readonly brokerCount: number;
  readonly partitionCount: number;
}

const REST_MS = 10_000;
/** Long enough for groups to become idle, and for checkpoints and preferred leaders to follow. */
const CALMING_MS = 12_000;
const TAKEOVER_MS = 500;
const WRITE_ROUNDS = 50;
const WRITE_PAUSE_MS = 50;
const WRITTEN_PARTITIONS_PER_BROKER = 4;
/** Balancing ends within 5 % of the fullest broker. */
const FILLED_SHARE = 0.9;

/** Takes a cluster through its life, and yields what the brokers did in each phase. */
export async function* runPhases(
  size: ClusterSize,
  seed: number,
): AsyncGenerator<readonly [phase: string, reading: Reading]> {
  using cluster = new LargeCluster(seed, size.brokerCount);
  const meter = new LoadMeter(cluster);
  for (const [name, phase] of Object.entries(phasesOf(cluster, size))) {
    const reading = await cluster.explained(name, meter.during(phase));
    cluster.checkMachines();
    yield [name, reading];
  }
  await cluster.checkRecords();
}

function phasesOf(
  cluster: LargeCluster,
  { brokerCount, partitionCount }: ClusterSize,
): Readonly<Record<string, () => Promise<unknown>>> {
  const allLed = (): Promise<void> =>
    cluster.whole((placed) => cluster.leaderOf(placed) === undefined && "has no leader");
  return {
    formation: async () => {
      await cluster.start(...Array.from({ length: brokerCount }, (_, at) => at + 1));
      // Right after many brokers have joined, a new topic waits for seconds. The heartbeats of that
      // time would count as the cost of creating it.
      await cluster.pass(CALMING_MS);
    },
    creation: async () => {
      await cluster.createPartitions(partitionCount);
      await cluster.write(cluster.partitions, "first");
      await cluster.pass(CALMING_MS);
    },
    rest: () => cluster.pass(REST_MS),
    writes: async () => {
      const some = cluster.partitions.slice(0, WRITTEN_PARTITIONS_PER_BROKER * brokerCount);
      for (let round = 0; round < WRITE_ROUNDS; round++) {
        await cluster.write(some, `round ${round}`);
        await cluster.pass(WRITE_PAUSE_MS);
      }
    },
    loss: async () => {
      const { controllerId } = cluster.services.cluster.describe(CALL);
      for (const id of cluster.neighbours(present(controllerId, "a controller"))) cluster.crash(id);
      await allLed();
      await cluster.write(cluster.partitions, "after the loss");
      // The writes can end before the next controller is elected. Its first messages would then
      // count for only one of the two clusters.
      await cluster.pass(TAKEOVER_MS);
    },
    repair: () =>
      cluster.whole(
        ({ set }) =>
          brokersOf(set.replicas).some((id) => !cluster.machine(id).isReady) && "lacks a replica",
      ),
    growth: async () => {
      const joiners = cluster.neighbours(brokerCount + 1);
      await cluster.start(...joiners);
      const filled = (FILLED_SHARE * 3 * partitionCount) / brokerCount;
      await cluster.reach(() =>
        joiners.flatMap((id) => (cluster.replicaCountOf(id) < filled ? `broker ${id} fills` : [])),
      );
      await cluster.whole(({ set }) => set.wanted !== undefined && "moves");
      await allLed();
    },
  };
}
