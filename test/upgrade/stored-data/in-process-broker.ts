import { machineTime } from "@stratalog/base";
import { type Broker, loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { BrokerRun } from "../../../packages/testing/src/broker-run.ts";
import { DirectoryDisk } from "../../../packages/testing/src/test-disk.ts";
import { MemoryLog } from "../../kit/clusters/broker-logs.ts";
import { type BrokerPlan, settingsOf } from "../../kit/clusters/broker-process.ts";

/**
 * A planned broker on its real directory, in the test's process, where the code is already loaded
 * and compiled. Unlike a broker of the test cluster, it distrusts its clock and looks for backups.
 */
export class InProcessBroker implements AsyncDisposable {
  readonly #plan: BrokerPlan;
  readonly #log = new MemoryLog("the broker", () => this.#running !== undefined);
  #running: { readonly broker: Broker; readonly run: BrokerRun } | undefined;

  constructor(plan: BrokerPlan) {
    this.#plan = plan;
  }

  async start(): Promise<void> {
    const settings = Object.entries(settingsOf(this.#plan));
    const flags = settings.map(([name, value]) => `${name}=${String(value)}`);
    const config = loadBrokerConfig({ flags });
    const real = nodeEnvironment(config, {
      logger: this.#log.open(),
      onFatal: (reason, cause) => {
        throw new Error(reason, { cause });
      },
    });
    const run = new BrokerRun(real, new DirectoryDisk(real), machineTime);
    const broker = await startBroker({ ...run.environment, clock: real.clock }, config);
    this.#running = { broker, run };
    await broker.ready;
  }

  async stop(): Promise<void> {
    await this.#running?.broker.stop();
    this.#running?.run.stopTimers();
    this.#running = undefined;
  }

  /** Cuts the broker off from its files and sockets, as `kill -9` would. */
  async kill(): Promise<void> {
    await this.#running?.run.kill();
    this.#running = undefined;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }
}
