import type { Seed } from "@stratalog/controller";
import type { StoreAddress } from "@stratalog/object-store";
import type { RepairConfig, ScrubConfig } from "@stratalog/replicas";
import type { ExplainedSetting } from "@stratalog/services";

/** TLS files and rules of a listener. */
export interface TlsConfig {
  /** Certificate chain of the listener, PEM. */
  readonly certFile: string;
  readonly keyFile: string;
  /** Accepted authorities of the other side, PEM; undefined: those of the system. */
  readonly caFile: string | undefined;
  /** Whether the other side may, or must, show a certificate signed by these authorities. */
  readonly clientAuth: "none" | "optional" | "required";
  /** Oldest version that the other side may use. Undefined: TLS 1.3. */
  readonly minVersion?: "TLSv1.2" | "TLSv1.3";
  /** Only for the peer port: a broker's certificate has one of these names. Undefined: any. */
  readonly brokerNames?: readonly string[] | undefined;
  /**
   * Host in the address that others connect to; the certificate must name it. Undefined when the
   * address is not advertised.
   */
  readonly advertisedHost: string | undefined;
}

/** Bound and advertised address of a listener. */
export interface ListenerConfig {
  readonly host: string;
  /** 0 binds any free port. */
  readonly port: number;
  /** Host that others connect to; undefined: the bound host. */
  readonly advertisedHost: string | undefined;
  /** Port that others connect to; undefined: the bound port. */
  readonly advertisedPort: number | undefined;
  /** Undefined: not encrypted. */
  readonly tls: TlsConfig | undefined;
  /** Whether a gRPC listener relays calls. Undefined: the cluster's default. */
  readonly relays?: boolean | undefined;
}

/** The OAuth issuer whose tokens log users in. */
export interface OAuthConfig {
  readonly issuer: string;
  readonly audience: string;
  /** The claim that must hold `audience`. */
  readonly audienceClaim: string;
  /** Where its public keys are, as a JSON Web Key Set. */
  readonly keys:
    | { readonly url: string; readonly caFile?: string | undefined }
    | { readonly file: string };
  readonly userClaim: string;
}

/** Least important level that is logged. */
type LogLevel = "debug" | "info" | "warn" | "error" | "silent";

/** Timing of Raft, the same for every group of the broker. */
interface RaftConfig {
  readonly heartbeatMs: number;
  /**
   * Shortest time without a heartbeat after which a follower starts an election; each timeout is
   * drawn between this and twice this.
   */
  readonly electionMs: number;
  /** How much a leader sends at once. Only simulations change it, to suit a tiny disk reserve. */
  readonly limits?: { readonly appendBytesMax?: number; readonly inflightBytesMax?: number };
}

/** Limits of the write-ahead log, the tail cache and the segments. */
interface StorageConfig {
  readonly walFileBytes: number;
  readonly walBypassBytes: number;
  readonly checkpointIntervalMs: number;
  readonly tailCacheBytes: number;
  readonly flushBytes: number;
  readonly flushMs: number;
  readonly indexIntervalBytes: number;
  /** A smaller segment is not closed for its share of the log. Only simulations change it. */
  readonly segmentBytesMin?: number;
  /** Free bytes of the disk below which producers are refused; 0: no reserve. */
  readonly diskReserveBytes: number;
}

/** The sizes of caches and buffers that have no setting. They follow the memory limit. */
interface BuffersConfig {
  /** The cache of the indexes of closed segments. */
  readonly segmentIndexBytes: number;
  readonly keyIndexBlockBytes: number;
  /** The rows of all key indexes that wait in memory to be written. */
  readonly keyIndexRows: number;
  /** Messages of other brokers that may wait for the garbage collector. */
  readonly peerGarbageBytes: number;
}

/** Settings of topics that do not set their own. */
export interface TopicDefaults {
  readonly partitions: number;
  /** `auto`: 1 in a cluster of fewer than three brokers, else 3. */
  readonly replicationFactor: number | "auto";
  readonly segmentBytes: number;
  readonly segmentMs: number;
  /** -1: no limit. */
  readonly retentionMs: number;
  /** -1: no limit. */
  readonly retentionBytes: number;
  readonly maxMessageBytes: number;
}

/** Heartbeats of brokers to the controller. */
interface LivenessConfig {
  readonly heartbeatIntervalMs: number;
  /** Time without a heartbeat after which the controller fences a broker. */
  readonly sessionTimeoutMs: number;
}

/** How leaderships get back to the preferred leaders. */
interface LeaderRebalanceConfig {
  readonly isEnabled: boolean;
  /** How long a broker must be up before it gets its leaderships back. */
  readonly delayMs: number;
}

/** Settings of consumer groups. */
interface GroupsConfig {
  /** Partitions of the internal topics of groups and of transactions; fixed at their creation. */
  readonly partitions: number;
  /** Heartbeat interval requested from members. Each member sets its own session timeout. */
  readonly heartbeatIntervalMs: number;
  /** The times of Kafka's clients with `group.protocol=consumer`; a group may have its own. */
  readonly pollTiming: { readonly sessionTimeoutMs: number; readonly heartbeatIntervalMs: number };
  /** The session timeouts that Kafka's clients with the classic protocol may ask for. */
  readonly classicSessionMs: { readonly min: number; readonly max: number };
  /** Time in which a member must return after its connection was closed. */
  readonly reconnectMs: number;
  /**
   * How long an empty group waits for more members after the first one. Applies only to groups
   * whose members assign the partitions themselves (Kafka's "classic" protocol).
   */
  readonly initialRebalanceDelayMs: number;
  /** Time for which a group is kept after its last member or commit; -1 keeps its offsets. */
  readonly offsetsRetentionMs: number;
}

/** Limits on the resources that clients and peers can take. */
export interface LimitsConfig {
  /** Connections per client port. */
  readonly connections: number;
  readonly connectionsPerAddress: number;
  readonly handshakeMs: number;
  readonly idleMs: number;
  /** Age at which a connection accepts no more calls; 0: no maximum age. */
  readonly ageMs: number;
  readonly keepaliveMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly streamsPerConnection: number;
  readonly headerBytes: number;
  /** Largest message from a client. */
  readonly requestBytes: number;
  /** Memory for the calls of one connection, and of all connections. */
  readonly connectionBytes: number;
  readonly allConnectionsBytes: number;
  /** Time in which a client must read one message of an answer, or finish sending one. */
  readonly stalledMs: number;
  /** Bytes of produce requests that are not answered yet. */
  readonly produceInflightBytes: number;
  readonly requestTimeoutMs: number;
  /** Topics in one metadata request. */
  readonly metadataTopics: number;
  readonly peerHandshakes: number;
  readonly peerHandshakeMs: number;
  readonly peerMessageBytes: number;
  readonly httpConnections: number;
  readonly shutdownTimeoutMs: number;
}

/** A web console that is on. */
export interface ConsoleConfig {
  /** Whether it is served only while the cluster is in mode `enforce`. */
  readonly requiresAccessControl: boolean;
  readonly isReadOnly: boolean;
  readonly clusterName: string | undefined;
  readonly url: string | undefined;
  /** Host names besides those of loopback, in lower case. */
  readonly hosts: readonly string[];
  readonly schemaRegistry:
    | {
        readonly url: string;
        readonly authFile: string | undefined;
        readonly caFile: string | undefined;
      }
    | undefined;
}

/** The archive of a broker that has one. */
export interface ArchiveConfig {
  readonly store: StoreAddress;
  /** Whether a topic is archived unless it says otherwise. Undefined if the operator has not said. */
  readonly isDefault: boolean | undefined;
  readonly cacheBytes: number;
  /** Time for which the objects of a deleted topic are kept. */
  readonly deleteDelayMs: number;
  /** Time for which the objects of deleted records, and all backups, are kept. */
  readonly backupRetentionMs: number;
  /** The clusters beside whose backups a new one may form. Only test clusters have "all". */
  readonly ignoredClusters: readonly string[] | "all";
}

/** The checked configuration of a broker. */
export interface BrokerConfig {
  readonly nodeId: number;
  readonly dataDir: string;
  /** Empty: a cluster of this broker alone. */
  readonly seeds: readonly Seed[];
  readonly rack: string | undefined;
  readonly machine: string | undefined;
  readonly rejoinKey: string | undefined;
  /** Allows listeners beyond loopback without TLS; a warning every minute names them. */
  readonly insecure: boolean;
  readonly logLevel: LogLevel;
  readonly listeners: {
    readonly client: ListenerConfig;
    /** Second listener, for clients that reach this broker by another address. */
    readonly external: ListenerConfig | undefined;
    /** For Kafka's clients. */
    readonly kafka: ListenerConfig | undefined;
    readonly "kafka.external": ListenerConfig | undefined;
    readonly peer: ListenerConfig;
    readonly http: ListenerConfig;
  };
  readonly access: {
    /** Path of the file with the first administrator. */
    readonly adminFile: string | undefined;
    /** Or that user's name, and the path of the file with its password. */
    readonly adminPassword: { readonly name: string; readonly file: string } | undefined;
    readonly oauth: OAuthConfig | undefined;
  };
  readonly raft: RaftConfig;
  readonly storage: StorageConfig;
  readonly buffers: BuffersConfig;
  readonly topicDefaults: TopicDefaults;
  readonly liveness: LivenessConfig;
  readonly leaderRebalance: LeaderRebalanceConfig;
  readonly cleaner: CleanerConfig;
  readonly scrub: ScrubConfig;
  readonly repair: RepairConfig;
  /** Undefined without `remote.storage.url`. */
  readonly archive: ArchiveConfig | undefined;
  readonly groups: GroupsConfig;
  /** Longest timeout that a transactional producer may ask for. */
  readonly transactionTimeoutMsMax: number;
  readonly limits: LimitsConfig;
  /** Undefined when the console is off. */
  readonly webConsole: ConsoleConfig | undefined;
  /** Every setting as operators see it. */
  readonly explained: readonly ExplainedSetting[];
  /** What is valid but may not be meant, one line each. */
  readonly warnings: readonly string[];
  /** Those of `warnings` that put data or the process at risk. The cluster's health shows them too. */
  readonly healthWarnings: readonly string[];
  /** Whether a topic is created when a Kafka client asks for it by name. */
  readonly autoCreateTopics: boolean;
  /** Whether kafkajs is sent to the follower in its rack, like other clients. */
  readonly redirectsKafkajs: boolean;
}

/** What compaction may use. */
interface CleanerConfig {
  readonly backoffMs: number;
  readonly keyBytes: number;
  readonly bytesPerSecond: number;
  /** The share of the time in which it works while producers write. */
  readonly busyShare: number;
}
