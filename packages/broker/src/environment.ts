import {
  brokerId,
  type Clock,
  CodedError,
  type ErrorCode,
  type FeatureLevels,
  type KeyValueStore,
  type Logger,
  machineRandom,
  machineTime,
  type Random,
  type Time,
  type Timers,
} from "@stratalog/base";
import {
  type ClientPort,
  createGrpcPort,
  type GrpcPortOptions,
  HttpListener,
  type HttpListenerOptions,
  KafkaPort,
  type KafkaPortOptions,
  type RelayTunnels,
} from "@stratalog/gateways";
import { findRevisions, makeRun, type RunMaker } from "@stratalog/key-index";
import { LevelKeyValueStore } from "@stratalog/level-store";
import {
  type FileSystem,
  type FrameCompressor,
  NodeFileSystem,
  compactionFilterOn,
  type CompactionFilter,
} from "@stratalog/log-store";
import { redactQueueCommand } from "@stratalog/queues";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { type PeerLink, type TcpLimits, TcpPeerLink } from "@stratalog/raft-host";
import type { ArchiveStore, partitionOpener } from "@stratalog/replicas";
import type { Registry } from "@stratalog/schemas";
import { httpRegistry, type RegistryAccess } from "@stratalog/schemas/http";
import type { BatchRecoder, TokenIssuer } from "@stratalog/services";
import type {
  ArchiveConfig,
  BrokerConfig,
  OAuthConfig,
  TlsConfig,
} from "./config/broker-config.ts";
import { readConsoleFile } from "./node/console-files.ts";
import { loadedCertificates } from "./node/loaded-certificates.ts";
import { LogOutput } from "./node/log-output.ts";
import { OAuthIssuer } from "./node/oauth-issuer.ts";
import { readOpenFileLimit } from "./node/open-file-limit.ts";
import { createPinoLogger } from "./node/pino-logger.ts";
import { readTextFile } from "./node/text-file.ts";
import { openThreadedStore } from "./node/threaded-object-store.ts";
import { ThreadedRecoder } from "./node/threaded-recoder.ts";
import { threadedRunMaker } from "./node/threaded-run-maker.ts";
import { ThreadedFilter } from "./node/threaded-filter.ts";
import { type ListenerFiles, TlsFiles } from "./node/tls-files.ts";
import type { BrokerMetrics } from "./telemetry/broker-metrics.ts";
import type { CertificateFile } from "./telemetry/certificate-expiry.ts";
import { addProcessMetrics } from "./telemetry/process-metrics.ts";

/**
 * Everything outside the process that a broker uses: the machine in production, a virtual clock,
 * network and disk in simulation. A broker reads no clock and opens no file or socket in any other
 * way.
 */
export interface Environment {
  /**
   * The time that the broker's state depends on: timestamps, retention of segments, sessions of
   * group members, expiry. A test may move it.
   */
  readonly clock: Clock;
  readonly timers: Timers;
  /**
   * The time for waiting on other machines, sockets and disks: elections, heartbeats, timeouts of
   * calls. In production it equals `clock`. When a test moves `clock`, this one is not moved.
   */
  readonly steadyTime: Time;
  readonly random: Random;
  readonly fileSystem: FileSystem;
  /** How many files and sockets the process may have open. Default: no limit. */
  readonly openFileLimit?: number | undefined;
  readonly logger: Logger;
  /** The feature levels that this build supports. Tests may set others. */
  readonly featureLevels: FeatureLevels;
  /**
   * Opens or creates a store in a directory and locks it. Rejects with DIRECTORY_IN_USE,
   * DIRECTORY_UNUSABLE or STORAGE_DAMAGED.
   */
  openKeyValueStore(directory: string): Promise<KeyValueStore>;
  /**
   * Creates the link to the other brokers, which also listens at an address. Throws INVALID_CONFIG
   * when the TLS files are not usable.
   */
  openPeerLink(listen: PeerListen): PeerLink & { readonly relayTunnels?: RelayTunnels };
  /**
   * Creates a port for clients, not listening yet: gRPC in production, direct calls of the
   * services' methods in simulation. Throws INVALID_CONFIG when the TLS files are not usable.
   */
  openClientPort(options: ClientPortOptions): ClientPort;
  /**
   * Creates a port for Kafka's clients, not listening yet. Throws INVALID_CONFIG when the TLS files
   * are not usable.
   */
  openKafkaPort(options: KafkaClientPortOptions): ClientPort;
  /** Creates the port for operators, not listening yet. */
  openHttpPort(options: HttpPortOptions): HttpPort;
  /** The certificates of the ports that were created, and the CAs of outside services. */
  certificateFiles(): readonly CertificateFile[];
  /** Reads a built file of the web console. */
  readConsoleFile(name: string): Promise<Uint8Array>;
  /** Creates the client of a schema registry, without a request to it. Throws INVALID_CONFIG. */
  openSchemaRegistry(access: RegistryAccess): Registry;
  /** Creates what decompresses batches for clients that do not know their codec. */
  openBatchRecoder(): BatchRecoder & { stop(): Promise<void> };
  /**
   * Creates what computes for compaction, with so much memory for keys. With `compress` it also
   * compresses segments, which the log store otherwise does in its own thread.
   */
  openCompactionFilter(
    fileSystem: FileSystem,
    keyBytes: number,
  ): CompactionFilter & { readonly compress?: FrameCompressor; stop?(): Promise<void> };
  /** Creates what writes the files of key indexes. */
  openRunMaker(fileSystem: FileSystem): RunMaker;
  /**
   * Creates the store of the archive, without a request to it. Throws INVALID_CONFIG when its keys
   * or its authorities are missing.
   */
  openObjectStore(config: ArchiveConfig): ArchiveStore;
  /** Reads a small file that a setting names. Throws INVALID_CONFIG, which calls the file `what`. */
  readTextFile(path: string, what: string): string;
  /** Creates what checks OAuth tokens. Throws INVALID_CONFIG for an unusable file of keys. */
  openTokenIssuer(config: OAuthConfig): TokenIssuer;
  /** The pause between two looks for due erasures. Default: `log.cleaner.backoff.ms`. */
  readonly erasureBackoffMs?: number | undefined;
  /** Lets a simulation observe the replicas of partitions, and give them small limits. */
  readonly wrapPartitions?:
    | ((opener: typeof partitionOpener) => typeof partitionOpener)
    | undefined;
  /** Adds metrics of the process. Returns a function that stops measuring. */
  measureProcess(metrics: BrokerMetrics): () => void;
  /**
   * Handles an error after which the broker must not continue (a failed sync, a broken invariant):
   * ends the process. Acknowledged records are safe; others were never promised.
   */
  onFatal(reason: string, error: unknown): void;
}

/** Address, encryption and limits of the listener for other brokers. */
interface PeerListen {
  readonly host: string;
  readonly port: number;
  readonly tls: TlsConfig | undefined;
  readonly limits?: Partial<TcpLimits>;
}

/** Dependencies and encryption of the port for operators. */
interface HttpPortOptions extends Omit<HttpListenerOptions, "tls"> {
  readonly tls: TlsConfig | undefined;
}

/** Dependencies and encryption of a port for clients. */
interface ClientPortOptions extends Omit<GrpcPortOptions, "tls"> {
  readonly tls: TlsConfig | undefined;
}

/** Dependencies and encryption of a port for Kafka's clients. */
interface KafkaClientPortOptions extends Omit<KafkaPortOptions, "tls"> {
  readonly tls: TlsConfig | undefined;
}

/** The port for operators: health, readiness, metrics. */
interface HttpPort {
  /** Binds; resolves with the port. Rejects with ADDRESS_IN_USE or INVALID_CONFIG. */
  start(): Promise<number>;
  stop(): Promise<void>;
}

/** The machine's clock, disk and network, with structured log lines on standard output. */
export function nodeEnvironment(
  config: BrokerConfig,
  options: {
    /** Default: logs the reason and ends the process immediately. */
    readonly onFatal?: (reason: string, error: unknown) => void;
    readonly logger?: Logger;
  } = {},
): Environment {
  const output = options.logger === undefined ? new LogOutput() : undefined;
  const logger =
    options.logger ??
    createPinoLogger({ level: config.logLevel, brokerId: brokerId(config.nodeId), output });
  const random = machineRandom;
  const tlsFiles = new TlsFiles(machineTime, logger.child({ part: "tls" }));
  const openTls = (tls: TlsConfig | undefined, isPeer = false): ListenerFiles | undefined =>
    tls && tlsFiles.open(tls, { isPeer });
  return {
    ...machineTime,
    steadyTime: machineTime,
    random,
    fileSystem: new NodeFileSystem(),
    logger,
    openFileLimit: readOpenFileLimit(),
    featureLevels: BUILD_FEATURE_LEVELS,
    openKeyValueStore: async (directory) => {
      const store = await LevelKeyValueStore.open(directory);
      for (const where of store.suspicions) {
        const message = "the end of LevelDB's log is invalid, as after a power cut; it is ignored";
        logger.warn({ where }, message);
      }
      return store;
    },
    openPeerLink: ({ host, port, tls, limits }) =>
      new TcpPeerLink({
        listen: { host, port },
        timers: machineTime.timers,
        random,
        logger: logger.child({ part: "peers" }),
        tls: openTls(tls, true),
        ...(limits === undefined ? {} : { limits }),
      }),
    openClientPort: ({ tls, ...deps }) => createGrpcPort({ ...deps, tls: openTls(tls) }),
    openKafkaPort: ({ tls, ...deps }) => new KafkaPort({ ...deps, tls: openTls(tls) }),
    openHttpPort: ({ tls, ...deps }) => new HttpListener({ ...deps, tls: openTls(tls) }),
    certificateFiles: loadedCertificates(config, tlsFiles),
    readConsoleFile,
    openSchemaRegistry: httpRegistry,
    openBatchRecoder: () => new ThreadedRecoder(logger.child({ part: "recoder" })),
    openCompactionFilter: (fileSystem, keyBytes) => {
      const sieving = { keyBytes, seed: random.uint32() };
      // The thread reads this machine's files. A test cluster brings a file system of its own.
      if (!(fileSystem instanceof NodeFileSystem)) {
        return compactionFilterOn(fileSystem, { ...sieving, redact: redactQueueCommand });
      }
      return new ThreadedFilter(sieving, logger.child({ part: "cleaner" }));
    },
    openRunMaker: (fileSystem) =>
      fileSystem instanceof NodeFileSystem
        ? threadedRunMaker(logger.child({ part: "indexes" }))
        : {
            makeRun: (job) => makeRun(fileSystem, job),
            findRevisions: (job) => findRevisions(fileSystem, job),
          },
    openObjectStore: ({ store }) => openThreadedStore(store, logger.child({ part: "archive" })),
    readTextFile,
    openTokenIssuer: (oauth) =>
      new OAuthIssuer(oauth, machineTime.clock, logger.child({ part: "access" })),
    measureProcess: (metrics) => addProcessMetrics(metrics, () => output?.droppedLineCount ?? 0),
    onFatal: options.onFatal ?? ((reason, error) => endProcess(logger, reason, error)),
  };
}

function endProcess(logger: Logger, reason: string, error: unknown): void {
  if (CodedError.is(error) && REFUSALS.has(error.code)) {
    logger.error({ code: error.code, reason }, `the broker is exiting: ${error.message}`);
    process.exit(EXIT_REFUSED);
  }
  logger.error({ error, reason }, "fatal error: the broker is exiting");
  process.exit(EXIT_FATAL);
}

/** Exit code after an error that the broker must not continue from (EX_SOFTWARE). */
export const EXIT_FATAL = 70;
/** Exit code when the cluster does not take the broker, as when its start is refused. */
const EXIT_REFUSED = 1;
/** Errors that say what the operator must change. Neither the disk nor the broker has failed. */
const REFUSALS: ReadonlySet<ErrorCode> = new Set([
  "DIRECTORY_UNUSABLE",
  "INVALID_CONFIG",
  "CLUSTER_ID_MISMATCH",
  "UNSUPPORTED_VERSION",
]);
