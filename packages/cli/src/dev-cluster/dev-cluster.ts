import { CodedError, present } from "@stratalog/base";
import { formatCounted } from "../output/figures.ts";
import { writeBrokerConfigs } from "./broker-config-file.ts";
import { BrokerProcess, type BrokerProgram, type ProcessEnd } from "./broker-process.ts";
import { chosenPorts } from "./chosen-ports.ts";
import { type BrokerPlan, type ClusterPlan, type DevDirectory, LOOPBACK } from "./dev-directory.ts";
import { httpGet } from "./http-probe.ts";
import { usualPorts, withFreePorts } from "./port-plan.ts";
import { claimDirectory } from "./run-claim.ts";

/** Options of a development cluster. */
export interface DevClusterOptions {
  readonly directory: DevDirectory;
  /** Number of brokers. An existing cluster grows to it, and refuses a lower one. */
  readonly brokerCount: number | undefined;
  readonly program: BrokerProgram;
  /** Another cluster has claimed the default ports. */
  readonly avoidsUsualPorts?: boolean;
  /** Aborts a start; brokers that already run are stopped. */
  readonly signal: AbortSignal;
  /** Called once the brokers' processes exist. This process then only waits for them. */
  readonly onSpawned?: () => void;
  /** Called when a broker ends that this cluster did not stop or kill. */
  readonly onUnexpectedEnd: (id: number, end: ProcessEnd) => void;
  /** Called when a broker was decommissioned and has been removed from the plan. */
  readonly onDecommissioned: (id: number) => void;
}

const BROKERS_DEFAULT = 3;

/** Broker processes on loopback over one data directory. */
export class DevCluster {
  readonly directory: DevDirectory;
  readonly #options: DevClusterOptions;
  readonly #processes = new Map<number, BrokerProcess>();
  /** Brokers that are being stopped or killed. */
  readonly #stopping = new Set<number>();
  /** The brokers' ids and ports, as stored in the directory. */
  #plan: ClusterPlan;
  /** Ends of processes are handled one at a time, because each may write the plan. */
  #ends = Promise.resolve();

  private constructor(options: DevClusterOptions, plan: ClusterPlan) {
    this.directory = options.directory;
    this.#plan = plan;
    this.#options = options;
  }

  /**
   * Starts all brokers and resolves when all are ready; stops all when one fails. Errors:
   * DIRECTORY_IN_USE when a cluster runs over the directory, DIRECTORY_UNUSABLE, ADDRESS_IN_USE,
   * BROKER_NOT_AVAILABLE.
   */
  static async start(options: DevClusterOptions): Promise<DevCluster> {
    const { directory } = options;
    await directory.create();
    await claimDirectory(directory);
    try {
      const cluster = new DevCluster(options, await makePlan(options));
      await directory.writePlan(cluster.plan);
      await writeBrokerConfigs(directory, cluster.plan);
      await cluster.#startAll();
      return cluster;
    } catch (error) {
      await directory.removeRun();
      throw error;
    }
  }

  get plan(): ClusterPlan {
    return this.#plan;
  }

  /** Client addresses of all brokers. */
  get clientAddresses(): string[] {
    return this.plan.brokers.map(({ clientPort }) => `${LOOPBACK}:${clientPort}`);
  }

  /** Process id of a broker; undefined while it does not run. */
  pidOf(id: number): number | undefined {
    const process = this.#processes.get(id);
    return process?.isRunning === true ? process.pid : undefined;
  }

  /** Stores where the HTTP gateway listens, or that there is none. */
  recordGateway(gateway: ClusterPlan["gateway"]): Promise<void> {
    return (this.#ends = this.#ends.then(() => {
      const { gateway: _before, ...rest } = this.#plan;
      this.#plan = { ...rest, ...(gateway && { gateway }) };
      return this.directory.writePlan(this.#plan).catch(() => {
        // The gateway works without that. Only a second `strata dev` cannot print its address.
      });
    }));
  }

  /** `kill -9` of one broker. */
  async kill(id: number): Promise<void> {
    this.#stopping.add(id);
    await this.#process(id).kill();
  }

  /** Starts a broker again over its data and resolves when it is ready. */
  async restart(id: number): Promise<void> {
    await this.#spawn(id);
    await this.#writeRun();
    await this.#process(id).ready(this.#options.signal);
  }

  /** Brokers that a user started by hand. */
  async startedByHand(): Promise<readonly BrokerPlan[]> {
    const others = this.plan.brokers.filter(({ id }) => this.pidOf(id) === undefined);
    const answers = await Promise.all(others.map(({ httpPort }) => httpGet(httpPort, "/healthz")));
    return others.filter((_broker, index) => answers[index] !== undefined);
  }

  /** Stops every broker gracefully, all at the same time. */
  async stop(): Promise<void> {
    for (const id of this.#processes.keys()) this.#stopping.add(id);
    await Promise.all([...this.#processes.values()].map((process) => process.stop()));
    await this.#ends;
    await this.directory.removeRun();
  }

  /** Kills every broker, at the second Ctrl-C. */
  async killAll(): Promise<void> {
    await Promise.all([...this.#processes.keys()].map((id) => this.kill(id)));
    await this.directory.removeRun();
  }

  async #startAll(): Promise<void> {
    try {
      for (const { id } of this.plan.brokers) await this.#spawn(id);
      await this.#writeRun();
      this.#options.onSpawned?.();
      await Promise.all(
        [...this.#processes.values()].map((process) => this.#readyOrRemoved(process)),
      );
      await this.#ends;
    } catch (error) {
      for (const id of this.#processes.keys()) this.#stopping.add(id);
      await Promise.all([...this.#processes.values()].map((process) => process.stop()));
      throw error;
    }
  }

  async #spawn(id: number): Promise<void> {
    const plan = this.#planOf(id);
    const process = await BrokerProcess.spawn(this.directory, plan, this.#options.program);
    this.#stopping.delete(id);
    this.#processes.set(id, process);
    void process.ended.then((end) => {
      if (!this.#stopping.has(id)) this.#ends = this.#ends.then(() => this.#onEnd(process, end));
    });
  }

  async #readyOrRemoved(process: BrokerProcess): Promise<void> {
    try {
      await process.ready(this.#options.signal);
    } catch (error) {
      if (!(await process.wasDecommissioned())) throw error;
    }
  }

  async #onEnd(process: BrokerProcess, end: ProcessEnd): Promise<void> {
    const { id } = process.plan;
    if (!(await process.wasDecommissioned())) return this.#options.onUnexpectedEnd(id, end);
    const { brokers, removedIds = [] } = this.#plan;
    const staying = brokers.filter((broker) => broker.id !== id);
    this.#plan = { ...this.#plan, brokers: staying, removedIds: [...removedIds, id] };
    await this.directory.writePlan(this.#plan).catch(() => {
      // The next start finds the broker decommissioned again.
    });
    this.#options.onDecommissioned(id);
  }

  #planOf(id: number): BrokerPlan {
    return present(
      this.plan.brokers.find((broker) => broker.id === id),
      `broker ${id}`,
    );
  }

  #process(id: number): BrokerProcess {
    return present(this.#processes.get(id), `process of broker ${id}`);
  }

  /** Records the process ids of this supervisor and its brokers in the directory. */
  #writeRun(): Promise<void> {
    const brokers = [...this.#processes].map(([id, { pid }]) => ({ id, pid }));
    return this.directory.writeRun({ version: 1, supervisorPid: process.pid, brokers });
  }
}

async function makePlan({
  directory,
  brokerCount,
  avoidsUsualPorts,
  program,
}: DevClusterOptions): Promise<ClusterPlan> {
  const existing = await directory.readPlan();
  const ids = existing?.brokers.map(({ id }) => id) ?? [];
  const wanted = brokerCount ?? (existing === undefined ? BROKERS_DEFAULT : ids.length);
  if (wanted < ids.length) {
    throw new CodedError(
      "INVALID_REQUEST",
      `${directory.path} holds a cluster of ${formatCounted(ids.length, "broker")}, not ${wanted}; ` +
        "leave --brokers out and run `strata cluster decommission`, or choose another directory " +
        "with --data",
    );
  }
  if (existing?.brokers.length === 0) {
    const message = `all brokers of ${directory.path} were decommissioned; choose another directory with --data`;
    throw new CodedError("DIRECTORY_UNUSABLE", message);
  }
  while (ids.length < wanted) ids.push(Math.max(0, ...ids, ...(existing?.removedIds ?? [])) + 1);
  const usual = ids.map(usualPorts);
  const avoided = avoidsUsualPorts === true ? usual : [];
  const plan = { ...existing, ...(await withFreePorts(usual, existing?.brokers, avoided)) };
  const chosen = chosenPorts(program.settings);
  if (Object.keys(chosen).length === 0) return plan;
  if (ids.length > 1) {
    const message = "--set would give every broker the same port: leave it out, or use --brokers 1";
    throw new CodedError("INVALID_CONFIG", message);
  }
  return { ...plan, brokers: [{ ...present(plan.brokers[0], "the only broker"), ...chosen }] };
}
