import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BrokerProcess } from "./broker-process.ts";
import { freePorts } from "./free-ports.ts";

/**
 * Small files and short sessions, so that a test sees rolls, checkpoints and fencing within
 * seconds.
 */
const TEST_SETTINGS = {
  "wal.file.bytes": 4 * 1024 * 1024,
  "wal.checkpoint.interval.ms": 1_000,
} as const;

export interface ProcessClusterOptions {
  readonly brokers: 1 | 3;
  readonly settings?: Readonly<Record<string, string | number>>;
  /** Whether each broker has a port for Kafka's clients. */
  readonly servesKafka?: boolean;
  /** Whether broker N is in the rack `rack-N`. */
  readonly hasRacks?: boolean;
  /** Where its directory is made. Default: among the temporary files. */
  readonly parent?: string;
}

/** Brokers in processes on loopback, in a directory of their own that goes with them. */
export class ProcessCluster implements AsyncDisposable {
  brokers: readonly BrokerProcess[];
  readonly directory: string;

  private constructor(directory: string, brokers: readonly BrokerProcess[]) {
    this.directory = directory;
    this.brokers = brokers;
  }

  /** Starts the brokers and waits until all are ready. */
  static async start(options: ProcessClusterOptions): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.create(options);
    try {
      await cluster.startAll();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  /** Plans the brokers without starting them. */
  static async create(options: ProcessClusterOptions): Promise<ProcessCluster> {
    const directory = await mkdtemp(join(options.parent ?? tmpdir(), "stratalog-cluster-"));
    const ports = await freePorts(4 * options.brokers);
    const port = (index: number): number => ports[index] ?? 0;
    const ids = Array.from({ length: options.brokers }, (_, index) => index + 1);
    const seeds = ids.map((id) => `${id}@127.0.0.1:${port(4 * (id - 1) + 1)}`);
    const brokers: BrokerProcess[] = [];
    for (const id of ids) {
      const own = join(directory, `broker-${id}`);
      await mkdir(own);
      const [clientPort, peerPort, httpPort, kafkaPort] = [0, 1, 2, 3].map((n) => {
        return port(4 * (id - 1) + n);
      });
      const kafka = options.servesKafka === true ? { "listeners.kafka.port": kafkaPort ?? 0 } : {};
      const rack = options.hasRacks === true ? { rack: `rack-${id}` } : {};
      brokers.push(
        new BrokerProcess({
          id,
          directory: own,
          clientPort: clientPort ?? 0,
          peerPort: peerPort ?? 0,
          httpPort: httpPort ?? 0,
          seeds,
          settings: { ...TEST_SETTINGS, ...kafka, ...rack, ...options.settings },
        }),
      );
    }
    return new ProcessCluster(directory, brokers);
  }

  /** Plans one more broker, with the settings of the first. */
  async add(id: number, seeds: readonly string[]): Promise<BrokerProcess> {
    const directory = join(this.directory, `broker-${id}`);
    await mkdir(directory);
    const [clientPort = 0, peerPort = 0, httpPort = 0, kafkaPort = 0] = await freePorts(4);
    const settings = { ...this.brokers[0]?.plan.settings };
    if ("listeners.kafka.port" in settings) settings["listeners.kafka.port"] = kafkaPort;
    const plan = { id, directory, clientPort, peerPort, httpPort, seeds, settings };
    const broker = new BrokerProcess(plan);
    this.brokers = [...this.brokers, broker];
    return broker;
  }

  async startAll(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.spawn()));
    await Promise.all(this.brokers.map((broker) => broker.ready()));
  }

  get addresses(): string[] {
    return this.brokers.map((broker) => broker.address);
  }

  /** Addresses for Kafka's clients; empty when the brokers have no port for them. */
  get kafkaAddresses(): string[] {
    const ports = this.brokers.map(({ plan }) => plan.settings["listeners.kafka.port"]);
    return ports.filter((port) => port !== undefined).map((port) => `127.0.0.1:${port}`);
  }

  broker(id: number): BrokerProcess {
    const broker = this.brokers.find(({ plan }) => plan.id === id);
    if (broker === undefined) throw new Error(`no broker ${id}`);
    return broker;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.kill()));
    await rm(this.directory, { recursive: true, force: true });
  }
}
