import {
  CodedError,
  type FeatureLevels,
  type KeyValueStore,
  type Logger,
  present,
} from "@stratalog/base";
import {
  type Broker,
  type BrokerConfig,
  type Environment,
  loadBrokerConfig,
  startBroker,
} from "@stratalog/broker";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { findRevisions, makeRun, type RunMaker } from "@stratalog/key-index";
import { compactionFilterOn } from "@stratalog/log-store";
import { redactQueueCommand } from "@stratalog/queues";
import type { MemoryFileSystem } from "@stratalog/log-store/testing";
import { type ObjectStore, RetryingObjectStore } from "@stratalog/object-store";
import { batchTasks } from "@stratalog/record-batch";
import type { Services } from "@stratalog/services";
import { type SimKernel, type SimNetwork, SimNode, SimPeerLink } from "@stratalog/simulator";

/** Where a broker of a simulation keeps its data. */
export const DATA_DIRECTORY = "/data";

/** What a broker has on its disks. */
export interface MachineDisk {
  readonly fileSystem: MemoryFileSystem;
  /** Opens `kv/`; rejects as the real adapter would. */
  openKeyValueStore(): Promise<KeyValueStore>;
}

/** Configurations by their flags. Loading one costs as much as a hundred events. */
const loaded = new Map<string, BrokerConfig>();

function configOf(id: number, count: number, settings: readonly string[]): BrokerConfig {
  const all = Array.from({ length: count }, (_, at) => `${at + 1}@127.0.0.1:${9_100 + at}`);
  const flags = [
    `node.id=${id}`,
    `data.dir=${DATA_DIRECTORY}`,
    ...(count > 1 || id > count ? [`seeds=${all.join(",")}`] : []),
    "disk.reserve.bytes=0",
    ...settings,
  ];
  const config = loaded.get(flags.join("\n")) ?? loadBrokerConfig({ flags });
  loaded.set(flags.join("\n"), config);
  return config;
}

/** With tiny files, a segment of this size closes if it is a large part of its log. */
export const SEGMENT_BYTES_MIN = 1_024;

/** Small files, so that a few records fill several of them. */
function withTinyFiles(config: BrokerConfig): BrokerConfig {
  const storage = {
    ...config.storage,
    walFileBytes: 6 * 1024,
    walBypassBytes: 100,
    flushBytes: 1_024,
    indexIntervalBytes: 512,
    segmentBytesMin: SEGMENT_BYTES_MIN,
    checkpointIntervalMs: 4_000,
  };
  return { ...config, storage, topicDefaults: { ...config.topicDefaults, segmentBytes: 3 * 1024 } };
}

/** One broker as it ships, in one process of a simulated machine. */
export class SimulatedMachine {
  readonly id: number;
  readonly node: SimNode;
  /** Why the process ended, if it did so by itself. */
  failure: string | undefined;
  /** What it said about damage. */
  readonly damage: string[] = [];
  /** Its lines at level error, each with its reason. */
  readonly errors: string[] = [];
  /** Groups that it said are damaged, and when. */
  readonly damagedGroups = new Map<number, number>();
  /** Once `Broker.ready` is. */
  isReady = false;
  services: Services | undefined;
  /** What its build runs at from the next start on. */
  featureLevels: FeatureLevels = BUILD_FEATURE_LEVELS;
  /** How much time its state has skipped. For a wrong wall clock, set `node.skew` instead. */
  aheadMs = 0;
  /** Settings as `name=value`, from the next start on. */
  settings: readonly string[] = [];
  /** False: files have the sizes of the settings, from the next start on. */
  hasTinyFiles = true;
  /** Limits that no setting allows, from the next start on. */
  storageLimits: Partial<BrokerConfig["storage"]> = {};
  raftLimits: NonNullable<BrokerConfig["raft"]["limits"]> = {};
  limits: Partial<BrokerConfig["limits"]> = {};
  /** When its key indexes write a run, from the next start on. */
  indexLimits: RunMaker["limits"];
  wrapPartitions: Environment["wrapPartitions"];
  /** The texts of the files that settings name, by path. */
  readonly textFiles = new Map<string, string>();
  /** What its `remote.storage.url` leads to. */
  store: ObjectStore | undefined;
  /** What `/metrics` would show. */
  metricsText: (() => Promise<string>) | undefined;
  /** The pages of its HTTP port. */
  pages: Parameters<Environment["openHttpPort"]>[0]["pages"] = {};
  /** Called with each line of its log above the level debug. */
  onLine: ((fields: object, message: string) => void) | undefined;
  onDebugLine: ((message: string) => void) | undefined;
  readonly #network: SimNetwork;
  readonly #founderCount: number;
  #broker: Broker | undefined;
  #link: SimPeerLink | undefined;

  constructor(options: {
    readonly id: number;
    readonly count: number;
    readonly kernel: SimKernel;
    readonly network: SimNetwork;
  }) {
    this.id = options.id;
    this.node = new SimNode(options.kernel, options.id);
    this.#network = options.network;
    this.#founderCount = options.count;
  }

  /** The process begins on a disk. */
  boot(disk: MachineDisk): void {
    this.node.boot();
    const config = this.hasTinyFiles
      ? withTinyFiles(configOf(this.id, this.#founderCount, ["segment.ms=1000", ...this.settings]))
      : configOf(this.id, this.#founderCount, this.settings);
    const storage = { ...config.storage, ...this.storageLimits };
    const limits = { ...config.limits, ...this.limits };
    const raft = { ...config.raft, limits: this.raftLimits };
    startBroker(this.#environment(disk), { ...config, storage, raft, limits }).then(
      (broker) => this.#started(broker),
      (error: unknown) => this.#end(messageOf(error)),
    );
  }

  /** What `/readyz` would show. */
  async readiness(): Promise<string> {
    const reader = { mayDescribeTopic: () => true };
    const page = await this.pages["/readyz"]?.(new URLSearchParams(), reader);
    return String(page?.body);
  }

  /** Stops cleanly. */
  async stop(): Promise<void> {
    await this.#broker?.stop();
    this.node.crash();
  }

  /** The process is killed. */
  kill(): void {
    this.node.crash();
    void this.#link?.stop();
  }

  #started(broker: Broker): void {
    this.#broker = broker;
    void broker.decommissioned.then(() => {
      this.isReady = false;
    });
    broker.ready.then(
      () => {
        this.isReady = true;
      },
      // `onFatal` reports it.
      () => {},
    );
  }

  #end(reason: string): void {
    this.failure ??= reason;
    this.isReady = false;
    this.kill();
  }

  #environment(disk: MachineDisk): Environment {
    const { node } = this;
    const listener = {
      start: () => Promise.resolve(node.id),
      setServing: () => {},
      stop: () => Promise.resolve(),
      connectionCount: 0,
      refusedConnectionCount: 0,
    };
    return {
      clock: {
        monotonicMs: () => node.clock.monotonicMs() + this.aheadMs,
        wallMs: () => node.clock.wallMs() + this.aheadMs,
      },
      timers: node.timers,
      steadyTime: node,
      random: node.random,
      fileSystem: disk.fileSystem,
      logger: this.#logger(),
      featureLevels: this.featureLevels,
      wrapPartitions: this.wrapPartitions,
      openKeyValueStore: () => disk.openKeyValueStore(),
      openPeerLink: () => {
        this.#link = new SimPeerLink(this.#network, node);
        return this.#link;
      },
      openClientPort: (options) => {
        this.services = options.services;
        return listener;
      },
      openKafkaPort: () => listener,
      openHttpPort: ({ pages }) => {
        this.pages = pages;
        return { start: () => Promise.resolve(0), stop: () => Promise.resolve() };
      },
      certificateFiles: () => [],
      readConsoleFile: () => Promise.reject(new Error("a simulation has no browser")),
      openSchemaRegistry: () => () => Promise.reject(new Error("a simulation has no registry")),
      openRunMaker: (fileSystem) => ({
        makeRun: (job) => makeRun(fileSystem, job),
        findRevisions: (job) => findRevisions(fileSystem, job),
        limits: this.indexLimits,
      }),
      openCompactionFilter: (fileSystem, keyBytes) =>
        compactionFilterOn(fileSystem, { keyBytes, seed: 0, redact: redactQueueCommand }),
      openBatchRecoder: () => ({ ...batchTasks, stop: () => Promise.resolve() }),
      openObjectStore: () =>
        new RetryingObjectStore(present(this.store, "the machine's object store"), node),
      readTextFile: (path) => present(this.textFiles.get(path), path),
      openTokenIssuer: () => ({ verify: () => Promise.resolve(undefined) }),
      measureProcess: ({ registry }) => {
        this.metricsText = () => registry.metrics();
        return () => {};
      },
      onFatal: (reason, error) => this.#end(`${reason}: ${messageOf(error)}`),
    };
  }

  /** Keeps the reasons of what is said about damage. */
  #logger(): Logger {
    const info = (fields: object, message: string): void => this.onLine?.(fields, message);
    const hear = (fields: object, message: string): void => {
      info(fields, message);
      if ("reason" in fields && typeof fields.reason === "string") this.damage.push(fields.reason);
      if ("reason" in fields && "group" in fields && typeof fields.group === "number") {
        this.damagedGroups.set(fields.group, this.node.clock.monotonicMs());
      }
      if ("error" in fields && isDamage(fields.error)) this.damage.push(fields.error.message);
    };
    const error = (fields: object, message: string): void => {
      this.errors.push("reason" in fields ? `${message}: ${String(fields.reason)}` : message);
      hear(fields, message);
    };
    const debug = (_fields: object, message: string): void => this.onDebugLine?.(message);
    const logger: Logger = { debug, info, warn: hear, error, child: () => logger };
    return logger;
  }
}

function isDamage(error: unknown): error is CodedError {
  return CodedError.is(error) && error.code === "STORAGE_DAMAGED";
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
