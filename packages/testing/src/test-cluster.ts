import { channel } from "node:diagnostics_channel";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import {
  CodedError,
  checkNodeVersion,
  type Logger,
  machineTime,
  silentLogger,
  type Time,
} from "@stratalog/base";
import {
  type Broker,
  type BrokerConfig,
  loadBrokerConfig,
  nodeEnvironment,
  type ScheduleProbe,
  startBroker,
} from "@stratalog/broker";
import { type ConnectOptions, connect, type PemSource, type Stratalog } from "@stratalog/client";
import type { HttpGateway } from "@stratalog/http-api";
import { BrokerRun } from "./broker-run.ts";
import { checkClusterOptions, startTimeOf, type TestClusterOptions } from "./cluster-options.ts";
import { freePorts, LOOPBACK } from "./free-ports.ts";
import { SchedulePacer } from "./schedule-pacer.ts";
import { DirectoryDisk, MemoryDisk, type TestDisk } from "./test-disk.ts";
import { VirtualTime } from "./virtual-time.ts";

/**
 * Small files make segments roll soon and a start cheap. Timeouts are long because all brokers
 * share one event loop: while a test blocks it, they would take each other for dead. The end of a
 * broker is detected at once by its closed connections.
 */
const TEST_SETTINGS: Readonly<Record<string, string | number>> = {
  "wal.file.bytes": 1024 * 1024,
  "tail.cache.bytes": 16 * 1024 * 1024,
  "raft.heartbeat.ms": 500,
  "raft.election.ms": 6_000,
  "broker.session.timeout.ms": 30_000,
  "peer.handshake.timeout.ms": 30_000,
};
/** The listeners for clients, each on a free port unless the settings name one. */
const LISTENERS = ["client", "kafka", "http"] as const;
/** Another program may take a port between the search and the start. */
const START_ATTEMPTS = 3;
const APPLY_TIMEOUT_MS = 60_000;

/** Announces each broker before it starts, so that a test runner can collect its log. */
const brokerStarts = channel("stratalog:test-cluster:broker-start");

/** @internal The message for a broker's start. A subscriber may replace the silent `logger`. */
export interface BrokerStart {
  readonly cluster: TestCluster;
  readonly id: number;
  logger: Logger;
}

interface RunningBroker {
  readonly broker: Broker;
  readonly run: BrokerRun;
}

/**
 * A cluster that runs inside the current process, on free loopback ports. Created by
 * {@link startTestCluster}. Stop it with `stop()` or `await using`.
 */
export class TestCluster implements AsyncDisposable {
  readonly #directory: string;
  readonly #storage: "memory" | "directory";
  readonly #flags: readonly (readonly string[])[];
  readonly #running = new Map<number, RunningBroker>();
  readonly #disks = new Map<number, TestDisk>();
  /** Pending stops and kills, which a start of the same broker awaits. */
  readonly #stopping = new Map<number, Promise<void>>();
  readonly #ports = new Map<number, Broker["ports"]>();
  readonly #time: Time | VirtualTime;
  readonly #pacer: SchedulePacer;
  readonly #hasGateway: boolean;
  #gateway: HttpGateway | undefined;

  /** @internal Use {@link startTestCluster}. */
  constructor(options: {
    readonly directory: string;
    readonly storage: "memory" | "directory";
    readonly flags: readonly (readonly string[])[];
    readonly clock: "real" | "virtual";
    readonly startMs?: number | undefined;
    readonly http?: boolean | undefined;
  }) {
    this.#hasGateway = options.http === true;
    this.#directory = options.directory;
    this.#storage = options.storage;
    this.#flags = options.flags;
    this.#time = options.clock === "virtual" ? new VirtualTime(options.startMs) : machineTime;
    this.#pacer = new SchedulePacer(this.#time.clock, () => this.#probeSchedules());
  }

  /** The "host:port" addresses of the running brokers, for the SDK and other gRPC clients. */
  get addresses(): string[] {
    return this.brokerIds.map((id) => `${LOOPBACK}:${this.#ports.get(id)?.client}`);
  }

  /** The "host:port" addresses of the running brokers, for Kafka clients. */
  get kafkaAddresses(): string[] {
    return this.brokerIds.map((id) => `${LOOPBACK}:${this.#ports.get(id)?.kafka}`);
  }

  /** The URLs of the running brokers' web consoles. */
  get consoleUrls(): string[] {
    return this.brokerIds.map((id) => `http://${LOOPBACK}:${this.#ports.get(id)?.http}/`);
  }

  /**
   * The address of the HTTP gateway, such as "http://127.0.0.1:40123". It is undefined unless the
   * cluster has `http: true`.
   */
  get httpUrl(): string | undefined {
    return this.#gateway?.url;
  }

  /** The ids of the running brokers. Ids start at 1. */
  get brokerIds(): number[] {
    return [...this.#running.keys()].toSorted((a, b) => a - b);
  }

  /**
   * Creates a client for this cluster, which takes record timestamps from the cluster's clock. You
   * must close the client yourself.
   */
  connect(options: Omit<ConnectOptions<PemSource>, "brokers"> = {}): Stratalog {
    if ("brokers" in Object(options))
      throw new TypeError('cluster.connect has no option "brokers": it connects to this cluster');
    return connect({ now: () => this.now(), ...options, brokers: this.addresses });
  }

  /** Returns the brokers' current time, in milliseconds since 1970. */
  now(): number {
    return this.#time.clock.wallMs();
  }

  /**
   * Moves the virtual clock forward by up to a century. Resolves after a few tenths of a second,
   * when the timers that became due have run. Rejects with a RangeError unless the cluster has
   * `clock: "virtual"`.
   *
   * To the brokers, every client was silent for `durationMs`. Group members with a shorter session
   * timeout are removed, and rejoin by themselves if they are still running. Job locks expire,
   * except those of connected SDK workers.
   *
   * The clock stops at each time of a queue's schedule, up to 400 times for each schedule, and waits
   * for the job to finish. It moves on if the job takes more than about a second of real time.
   */
  async advance(durationMs: number): Promise<void> {
    if (!(this.#time instanceof VirtualTime)) {
      throw new RangeError('only a cluster with `clock: "virtual"` can advance its time');
    }
    this.#pacer.begin();
    await this.#time.advance(durationMs, () => this.#pacer.settle());
  }

  /**
   * Restarts a stopped or killed broker with the same data and ports, and resolves when it is
   * ready. Rejects with a RangeError if the broker is already running.
   */
  async startBroker(id: number): Promise<void> {
    await this.#start(id);
    await this.#running.get(id)?.broker.ready;
  }

  /**
   * Stops a broker gracefully. It hands its partitions to other leaders, and keeps its data for the
   * next start. Rejects with a RangeError if the broker is not running.
   */
  async stopBroker(id: number): Promise<void> {
    const stopped = stop(this.#take(id));
    this.#stopping.set(id, stopped);
    await stopped;
  }

  /**
   * Kills a broker as `kill -9` would: its connections break, and the data that it has written
   * survives. Rejects with a RangeError if the broker is not running.
   */
  async killBroker(id: number): Promise<void> {
    const { run, broker } = this.#take(id);
    // If the broker is still starting, `ready` may reject. Unhandled, that would end the process.
    broker.ready.catch(() => {});
    const killed = run.kill().then((disk) => void this.#disks.set(id, disk));
    this.#stopping.set(id, killed);
    await killed;
  }

  /** @internal Starts all brokers before it awaits any: they form the cluster together. */
  async startAll(): Promise<void> {
    const starts = await Promise.allSettled(this.#flags.map((_, index) => this.#start(index + 1)));
    // Throws only after all starts have settled, so that the caller can stop the running brokers.
    const failure = starts.find((start) => start.status === "rejected");
    if (failure !== undefined) throw failure.reason;
    await Promise.all([...this.#running.values()].map(({ broker }) => broker.ready));
    if (this.#hasGateway) await this.#startGateway();
  }

  /** Stops the HTTP gateway and all brokers, and removes their data. */
  async stop(): Promise<void> {
    // The gateway's last writes need the brokers.
    if (this.#gateway !== undefined) await this.#gateway.stop();
    const running = [...this.#running.values()];
    this.#running.clear();
    await Promise.allSettled([...running.map(stop), ...this.#stopping.values()]);
    if (this.#storage === "directory") await rm(this.#directory, { recursive: true, force: true });
  }

  /** Calls `stop` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Only clusters with a gateway load its code. */
  async #startGateway(): Promise<void> {
    const { startHttpGateway } = await import("@stratalog/http-api");
    this.#gateway = await startHttpGateway({
      cluster: { brokers: this.addresses, now: () => this.now() },
      host: LOOPBACK,
      port: 0,
      logger: silentLogger,
    });
  }

  async #probeSchedules(): Promise<readonly ScheduleProbe[]> {
    // Without a majority there is no leader to wait for.
    if (this.#running.size <= this.#flags.length / 2) return [];
    const probes = await Promise.all(
      [...this.#running.values()].map(({ broker, run }) =>
        run.whileRunning(broker.probeSchedules()),
      ),
    );
    return probes.flatMap((ofBroker) => ofBroker ?? []);
  }

  #take(id: number): RunningBroker {
    const running = this.#running.get(id);
    if (running === undefined) throw new RangeError(`broker ${id} is not running`);
    this.#running.delete(id);
    return running;
  }

  async #start(id: number): Promise<void> {
    const flags = this.#flags[id - 1];
    if (flags === undefined) throw new RangeError(`there is no broker ${id}`);
    if (this.#running.has(id)) throw new RangeError(`broker ${id} is already running`);
    await this.#stopping.get(id);
    const usual = this.#ports.get(id);
    // A broker keeps its ports, which clients and browsers know.
    const ports = LISTENERS.flatMap((name) =>
      usual?.[name] === undefined ? [] : [`listeners.${name}.port=${usual[name]}`],
    );
    const config = besideAnyBackup(loadBrokerConfig({ flags: [...flags, ...ports] }));
    const start: BrokerStart = { cluster: this, id, logger: silentLogger };
    brokerStarts.publish(start);
    const real = nodeEnvironment(config, {
      logger: start.logger,
      onFatal: (reason, error) => {
        throw new Error(`broker ${id}: ${reason}`, { cause: error });
      },
    });
    const run = new BrokerRun(real, this.#diskOf(id, real), this.#time);
    const broker = await startBroker(run.environment, config);
    this.#running.set(id, { broker, run });
    this.#ports.set(id, broker.ports);
  }

  #diskOf(id: number, real: ConstructorParameters<typeof DirectoryDisk>[0]): TestDisk {
    return this.#disks.getOrInsertComputed(id, () =>
      this.#storage === "memory" ? new MemoryDisk() : new DirectoryDisk(real),
    );
  }
}

async function stop({ broker, run }: RunningBroker): Promise<void> {
  await broker.stop();
  run.stopTimers();
}

/**
 * Starts a cluster in the current process, and resolves when it is ready. One in-memory broker
 * starts in a few tenths of a second. Rejects with INVALID_CONFIG if a setting or the cluster
 * file is invalid.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { startTestCluster } from "@stratalog/testing";
 *
 * await using cluster = await startTestCluster();
 * await using log = cluster.connect();
 * await log.admin().createTopic({ name: "orders" });
 * await log.producer().send({ topic: "orders", value: { cents: 500 } });
 *
 * const orders = [];
 * for await (const record of log.replay({ topic: "orders" })) orders.push(record.json());
 * assert.deepEqual(orders, [{ cents: 500 }]);
 * ```
 */
export async function startTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  checkNodeVersion();
  checkClusterOptions(options);
  for (let attempt = 1; ; attempt++) {
    try {
      return await startOnce(options);
    } catch (error) {
      const isTaken = CodedError.is(error) && error.code === "ADDRESS_IN_USE";
      if (!isTaken || attempt >= START_ATTEMPTS) throw error;
    }
  }
}

async function startOnce(options: TestClusterOptions): Promise<TestCluster> {
  const { brokers: count = 1, storage = "memory", clock = "real", archive, http } = options;
  const startMs = startTimeOf(options);
  const fill = await fillerOf(options.apply, count, startMs);
  const settings = { ...(await archiveSettingsOf(archive)), ...options.settings };
  const directory =
    storage === "memory" ? "/data" : await mkdtemp(join(tmpdir(), "stratalog-test-"));
  const flags = await flagsOf(directory, count, settings);
  const cluster = new TestCluster({ directory, storage, flags, clock, startMs, http });
  try {
    if (http === true) refuseClientTls(flags);
    await cluster.startAll();
    await fill?.(cluster);
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  return cluster;
}

/** Only clusters with a file load the code that reads it. */
async function fillerOf(
  path: string | undefined,
  brokerCount: number,
  nowMs = machineTime.clock.wallMs(),
): Promise<((cluster: TestCluster) => Promise<void>) | undefined> {
  if (path === undefined || path === null) return undefined;
  const { planClusterFile } = await import("./cluster-file-plan.ts");
  const apply = await planClusterFile(path, { brokerCount, nowMs });
  return async (cluster) => {
    // With a timeout of its own, a client waits for a queue that its broker has not heard of yet.
    await using client = cluster.connect({ requestTimeoutMs: APPLY_TIMEOUT_MS });
    await apply(client);
  };
}

/** The settings do not say which CA a client should trust. */
function refuseClientTls([flags = []]: readonly (readonly string[])[]): void {
  if (loadBrokerConfig({ flags }).listeners.client.tls === undefined) return;
  throw new CodedError(
    "INVALID_CONFIG",
    "`http: true` needs a client listener without TLS: leave out listeners.client.tls.*, or run " +
      "`strata http --tls-ca FILE` against this cluster",
  );
}

/** A test cluster always begins empty, and tests often share a store or keep it between runs. */
function besideAnyBackup(config: BrokerConfig): BrokerConfig {
  return { ...config, archive: config.archive && { ...config.archive, ignoredClusters: "all" } };
}

async function archiveSettingsOf(directory: string | undefined): Promise<Record<string, string>> {
  if (directory === undefined) return {};
  await mkdir(directory, { recursive: true });
  return { "remote.storage.url": pathToFileURL(directory).href };
}

async function flagsOf(
  directory: string,
  count: number,
  settings: TestClusterOptions["settings"] = {},
): Promise<readonly (readonly string[])[]> {
  // A single broker has no peers, so any port will do.
  const ports = count === 1 ? [0] : await freePorts(count);
  const all = ports.map((port, index) => `${index + 1}@${LOOPBACK}:${port}`).join(",");
  const seeds = count === 1 ? {} : { seeds: all };
  const listenerPorts = await freePorts(count * LISTENERS.length);
  return ports.map((port, index) => {
    const own = listenerPorts.slice(index * LISTENERS.length);
    const values = {
      ...TEST_SETTINGS,
      ...Object.fromEntries(LISTENERS.map((name, at) => [`listeners.${name}.port`, own[at]])),
      ...settings,
      "node.id": index + 1,
      "data.dir": join(directory, `broker-${index + 1}`),
      "listeners.peer.port": port,
      ...seeds,
    };
    return Object.entries(values).map(([key, value]) => `${key}=${value}`);
  });
}
