import { MemoryKeyValueStore, testSeeds } from "@stratalog/base/testing";
import { SeededRandom } from "@stratalog/base";
import { MemoryFileSystem } from "@stratalog/log-store/testing";
import { afterEach, expect, test } from "vitest";
import { PARTITIONS, SimulatedCluster } from "../kit/simulation/simulated-cluster.ts";

// Whole brokers in simulated time, which are restarted while records are written.

const SEEDS = testSeeds(3);
const MINUTE_MS = 60_000;

let cluster: SimulatedCluster | undefined;

afterEach(() => {
  for (const machine of cluster?.machines ?? []) machine.kill();
});

/** Brokers on disks that outlast them. */
class RestartedCluster {
  readonly cluster: SimulatedCluster;
  readonly #disks = [1, 2, 3].map(() => {
    return { fileSystem: new MemoryFileSystem(), keyValue: new MemoryKeyValueStore() };
  });

  constructor(seed: number) {
    this.cluster = new SimulatedCluster(seed, 3);
    cluster = this.cluster;
  }

  /** Starts a broker on what its last process left, and waits until all are ready. */
  start(id: number): void {
    const [machine, disk] = [this.cluster.machines[id - 1]!, this.#disks[id - 1]!];
    disk.fileSystem = disk.fileSystem.afterKill();
    disk.keyValue = disk.keyValue.image();
    machine.isReady = false;
    const { fileSystem, keyValue } = disk;
    machine.boot({ fileSystem, openKeyValueStore: () => Promise.resolve(keyValue) });
  }

  async allReady(): Promise<void> {
    const { machines } = this.cluster;
    expect(await this.cluster.until(() => machines.every(({ isReady }) => isReady))).toBe(true);
  }

  async end(id: number, how: "stop" | "kill"): Promise<void> {
    const machine = this.cluster.machines[id - 1]!;
    if (how === "stop") await this.cluster.settled(machine.stop());
    machine.kill();
    machine.isReady = false;
  }

  /** Whether the first replica of every partition leads it, the cluster's own included. */
  isBalanced(): boolean {
    const services = this.cluster.machines[0]?.services;
    const topics = [...(services?.metadata.image.topics.values() ?? [])];
    return topics
      .flatMap(({ partitions }) => partitions)
      .every(({ group, replicas }) => {
        return services?.leaders.currentLeaderOf(group)?.leader === replicas[0]?.brokerId;
      });
  }
}

test.each(SEEDS)(
  "a minute after random restarts every partition is led by its preferred leader (seed %i)",
  async (seed) => {
    const random = new SeededRandom(seed);
    const restarted = new RestartedCluster(seed);
    const { cluster: brokers } = restarted;
    for (const id of [1, 2, 3]) restarted.start(id);
    await restarted.allReady();
    await brokers.createTopic();
    expect(await brokers.until(() => restarted.isBalanced())).toBe(true);
    const expected: string[][] = PARTITIONS.map(() => []);
    for (const id of [1, 2, 3]) {
      await restarted.end(id, random.below(2) === 0 ? "stop" : "kill");
      for (const partition of PARTITIONS) {
        await brokers.produce(partition, [`${id}-${partition}`]);
        expected[partition]?.push(`${id}-${partition}`);
      }
      restarted.start(id);
      await restarted.allReady();
      await brokers.until(() => false, random.below(MINUTE_MS));
    }
    expect(await brokers.until(() => restarted.isBalanced(), MINUTE_MS)).toBe(true);
    const leaders = PARTITIONS.map((partition) => brokers.leaderId(partition));
    await brokers.until(() => false, 10 * MINUTE_MS);
    expect(PARTITIONS.map((partition) => brokers.leaderId(partition))).toEqual(leaders);
    for (const partition of PARTITIONS) {
      expect(await brokers.read(partition)).toEqual(expected[partition]);
    }
  },
);
