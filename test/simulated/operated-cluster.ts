import { testSeed } from "@stratalog/base/testing";
import { onTestFailed } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";
import { leftovers } from "../kit/simulation/leftovers.ts";

/** A changing cluster in a test, with the commands of an operator. TEST_SEED chooses the run. */
export class OperatedCluster extends ChangingCluster {
  /**
   * Starts the founders and creates the topic. A failed test prints the seed and the last lines.
   */
  static async found(
    founders: number,
    joiners: number,
    settings: readonly string[] = [],
  ): Promise<OperatedCluster> {
    const seed = testSeed();
    const cluster = new OperatedCluster({ seed, founders, joiners, settings });
    onTestFailed(() => console.log([`seed ${seed}`, ...cluster.lines.slice(-40)].join("\n")));
    await cluster.start(...cluster.machines.slice(0, founders).map(({ id }) => id));
    await cluster.createTopic();
    return cluster;
  }

  /** Waits until every group has its replicas and nothing is left over. */
  healed(): Promise<void> {
    return this.reach(() => leftovers(this));
  }

  async decommission(...brokers: readonly number[]): Promise<void> {
    await this.settled(
      this.services.repairs.decommission({ brokers, isLeaving: true, isDryRun: false }, CALL),
    );
  }

  /**
   * Starts a broker for some seconds, and says how far it came: why it ended, "ready" or "waits".
   */
  async tryStart(id: number): Promise<string> {
    const machine = this.machine(id);
    this.launch(id);
    await this.until(() => machine.isReady || machine.failure !== undefined, 5_000);
    const outcome = machine.failure ?? (machine.isReady ? "ready" : "waits");
    this.crash(id);
    machine.failure = undefined;
    return outcome;
  }

  /** Ends a founder after its next checkpoint, and removes the segments of its controller's log. */
  async damageController(id: number): Promise<void> {
    await this.pass(5_000);
    this.crash(id);
    const { fileSystem } = this.diskOf(id);
    for (const path of fileSystem.files().keys()) {
      if (/\/0-0\/\d+\.seg$/.test(path)) await fileSystem.remove(path);
    }
  }
}
