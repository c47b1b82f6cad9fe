import { createSecureContext } from "node:tls";
import { CodedError, isLoopback } from "@stratalog/base";
import { type Api, metadataApi, type RequestTo, type ResponseOf } from "@stratalog/kafka-protocol";
import { importError } from "../core/import-error.ts";
import type { SourceTopic, SourceView } from "../core/source-info.ts";
import { FrameSocket, type KafkaAddress, type SocketTls } from "./frame-socket.ts";
import { SourceConnection, type SourceLogIn, type VersionRange } from "./source-connection.ts";

/** The contents of PEM files, and the host name to expect. */
interface SourceTls {
  readonly ca?: string | Uint8Array;
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  readonly serverName?: string;
}

/** How to reach a cluster that speaks Kafka's protocol. */
export interface SourceOptions {
  /** Some of its brokers, as "host:port". */
  readonly brokers: readonly string[];
  /** `true` trusts the system's CA certificates. */
  readonly tls?: true | SourceTls | undefined;
  readonly logIn?: SourceLogIn | undefined;
  /** Allows PLAIN without TLS beyond loopback, where others can read the password. */
  readonly isInsecure?: boolean | undefined;
}

interface Link {
  readonly socket: FrameSocket;
  readonly connection: Promise<SourceConnection>;
}

/** Two of the bits by which Kafka reports what a user may do with a topic. */
const READ_BIT = 1 << 3;
const DESCRIBE_BIT = 1 << 8;

/** Connections to the brokers of the source, opened on demand. */
export class SourceCluster {
  readonly #options: SourceOptions;
  readonly #tls: SocketTls | undefined;
  readonly #seeds: readonly KafkaAddress[];
  readonly #links = new Map<string, Link>();
  #addresses = new Map<number, KafkaAddress>();
  /** The broker that answered the last request for metadata. */
  #metadataBroker: KafkaAddress | undefined;
  #clusterId: string | undefined;
  #closing: CodedError | undefined;

  /** Throws INVALID_CONFIG. */
  constructor(options: SourceOptions) {
    this.#options = options;
    this.#seeds = options.brokers.map(addressOf);
    this.#tls = options.tls === undefined ? undefined : socketTlsOf(options.tls);
  }

  /**
   * Loads brokers, topics and leaders. The request names no topic, so it cannot auto-create one.
   */
  async view(): Promise<SourceView> {
    const metadata = await this.#metadata();
    const clusterId = metadata.clusterId ?? "";
    this.#clusterId ??= clusterId;
    if (clusterId !== this.#clusterId) {
      const message = `the source was cluster ${this.#clusterId}, and is now ${clusterId}`;
      throw importError("CLUSTER_ID_MISMATCH", message);
    }
    this.#addresses = new Map(metadata.brokers.map((broker) => [broker.nodeId, broker]));
    const topics = metadata.topics.map(sourceTopicOf).map((topic) => [topic.name, topic] as const);
    return { clusterId, brokerIds: [...this.#addresses.keys()], topics: new Map(topics) };
  }

  /** The topics that the user may see but not read. Kafka reports that from 2.3 on. */
  async unreadableTopics(): Promise<ReadonlySet<string | null>> {
    const { topics } = await this.#metadata({ withPermissions: true });
    // A listed topic may be described, so without that bit the source has reported no permissions.
    const denied = topics.filter(
      ({ topicAuthorizedOperations: bits }) => (bits & (DESCRIBE_BIT | READ_BIT)) === DESCRIBE_BIT,
    );
    return new Set(denied.map(({ name }) => name));
  }

  /** Sends a request to a broker of the last view. */
  async call<A extends Api>(
    brokerId: number,
    api: A,
    request: RequestTo<A>,
    versions?: VersionRange,
  ): Promise<ResponseOf<A>> {
    const address = this.#addresses.get(brokerId);
    if (address === undefined) {
      throw importError("BROKER_NOT_AVAILABLE", `broker ${brokerId} of the source is unreachable`);
    }
    return await (await this.#connect(address)).call(api, request, versions);
  }

  /** Ends all connections. Open and later calls reject with ABORTED. */
  close(): void {
    this.#closing = importError("ABORTED", "the import was stopped");
    for (const { socket } of this.#links.values()) socket.close(this.#closing);
  }

  async #metadata({ withPermissions = false } = {}): Promise<ResponseOf<typeof metadataApi>> {
    const request = {
      topics: null,
      allowAutoTopicCreation: false,
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: withPermissions,
    };
    const known = [this.#metadataBroker ?? [], ...this.#seeds, ...this.#addresses.values()].flat();
    let failure: CodedError | undefined;
    for (const address of new Set(known)) {
      try {
        const metadata = await (await this.#connect(address)).call(metadataApi, request, {
          min: 4,
        });
        // A broker that has just started may know nothing yet.
        if (metadata.brokers.length === 0) continue;
        this.#metadataBroker = address;
        return metadata;
      } catch (error) {
        failure = CodedError.from(error);
        if (!failure.retriable) throw failure;
      }
    }
    throw failure ?? importError("BROKER_NOT_AVAILABLE", "the source knows none of its brokers");
  }

  #connect(address: KafkaAddress): Promise<SourceConnection> {
    if (this.#closing !== undefined) throw this.#closing;
    const key = `${address.host} ${address.port}`;
    const known = this.#links.get(key);
    if (known?.socket.isOpen === true) return known.connection;
    const { logIn, isInsecure = false } = this.#options;
    const isExposed = this.#tls === undefined && !isLoopback(address.host);
    if (logIn?.mechanism === "PLAIN" && isExposed && !isInsecure) {
      const message = `PLAIN would send the password to ${address.host} unencrypted`;
      throw importError("INVALID_CONFIG", `${message}: give --from-tls, or --from-auth-insecure`);
    }
    const socket = new FrameSocket(address, this.#tls);
    const connection = SourceConnection.open(socket, logIn).catch((error: unknown) => {
      socket.close(CodedError.from(error));
      throw error;
    });
    this.#links.set(key, { socket, connection });
    return connection;
  }
}

function sourceTopicOf(described: ResponseOf<typeof metadataApi>["topics"][number]): SourceTopic {
  const { topicId, isInternal } = described;
  const topic = described.name ?? "";
  const partitions = described.partitions
    .map(({ partitionIndex: partition, leaderId, leaderEpoch }) => {
      return { topic, topicId, partition, leaderId, leaderEpoch };
    })
    .toSorted((a, b) => a.partition - b.partition);
  return { name: topic, topicId, isInternal, partitions };
}

function addressOf(text: string): KafkaAddress {
  const [, bracketed, plain, digits] = /^(?:\[(.+)\]|([^\s:/]+)):(\d+)$/.exec(text.trim()) ?? [];
  const [host, port] = [bracketed ?? plain, Number(digits)];
  if (host !== undefined && port >= 1 && port <= 65_535) return { host, port };
  throw importError("INVALID_CONFIG", `"${text}" is not a valid host:port for the source`);
}

function socketTlsOf(tls: true | SourceTls): SocketTls {
  const { ca, cert, key, serverName } = tls === true ? {} : tls;
  const refuse = (problem: string): never => {
    throw importError("INVALID_CONFIG", `TLS for the source is not usable: ${problem}`);
  };
  if ((cert === undefined) !== (key === undefined)) refuse("give both a certificate and its key");
  // Node ignores input that is not a PEM certificate, and would then trust no broker.
  if (ca !== undefined && !Buffer.from(ca).includes("CERTIFICATE-----")) {
    refuse(
      "the CA certificates are not in PEM; `keytool -list -rfc` prints those of a trust store",
    );
  }
  try {
    const secureContext = createSecureContext({
      ...(ca !== undefined && { ca: Buffer.from(ca) }),
      ...(cert !== undefined && { cert: Buffer.from(cert) }),
      ...(key !== undefined && { key: Buffer.from(key) }),
    });
    return { secureContext, serverName };
  } catch (error) {
    return refuse(CodedError.from(error).message);
  }
}
