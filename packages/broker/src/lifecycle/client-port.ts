import { brokerId, present } from "@stratalog/base";
import {
  CallMemory,
  type ClientPort,
  LISTENER_LIMITS,
  type ListenerLimits,
  type RelayTunnels,
  serveTunnels,
} from "@stratalog/gateways";
import type { ClientListener, TopicConfigOverrides } from "@stratalog/metadata";
import {
  type BatchRecoder,
  createServices,
  type GroupStates,
  type Leaders,
  type Services,
} from "@stratalog/services";
import { addAccessMetrics } from "../access/access-metrics.ts";
import type { BrokerAccess } from "../access/broker-access.ts";
import type { BrokerConfig, LimitsConfig } from "../config/broker-config.ts";
import { advertised } from "../config/listener-config.ts";
import type { Environment } from "../environment.ts";
import type { BrokerMetrics } from "../telemetry/broker-metrics.ts";
import { brokerInfo } from "./broker-info.ts";
import type { ClusterGate } from "./cluster-gate.ts";
import { fileShares } from "./file-shares.ts";
import { WaitingPort } from "./waiting-port.ts";

/** Defaults of this broker for topics, under the names of topic settings. */
function topicConfigDefaults(config: BrokerConfig): TopicConfigOverrides {
  const { segmentBytes, segmentMs, retentionMs, retentionBytes, maxMessageBytes } =
    config.topicDefaults;
  return {
    "segment.bytes": String(segmentBytes),
    "segment.ms": String(segmentMs),
    "retention.ms": String(retentionMs),
    "retention.bytes": String(retentionBytes),
    "max.message.bytes": String(maxMessageBytes),
  };
}

/** What the client ports need from the broker. */
export interface ClientPortDependencies {
  readonly environment: Environment;
  readonly config: BrokerConfig;
  readonly cluster: ClusterGate;
  readonly access: BrokerAccess;
  readonly leaders: Leaders;
  readonly groupStates: GroupStates;
  readonly metrics: BrokerMetrics;
  readonly httpPort: number;
  readonly relayTunnels: RelayTunnels | undefined;
}

/**
 * The listeners for clients, in order of start. A client that connects to one of them gets the
 * addresses of the same listener on the other brokers.
 */
const CLIENT_LISTENERS = ["client", "external", "kafka", "kafka.external"] as const;

type ClientListenerName = (typeof CLIENT_LISTENERS)[number];

/** Bound ports by listener; those that are not configured are absent. */
export type OpenClientPorts = { readonly client: number } & {
  readonly [Name in ClientListenerName]?: number;
};

/** All client ports, over one set of services. They start and stop together. */
export class ClientPorts {
  readonly services: Services;
  readonly #ports = new Map<ClientListenerName, ClientPort>();
  readonly #recoder: ReturnType<Environment["openBatchRecoder"]>;

  constructor(deps: ClientPortDependencies) {
    const { environment, config, metrics, relayTunnels } = deps;
    this.#recoder = environment.openBatchRecoder();
    const services = servicesOf(deps, this.#recoder);
    this.services = services;
    const callMemory = callMemoryOf(config.limits);
    metrics.watchCallMemory({
      bytes: () => callMemory.total.usedBytes,
      stalled: () => callMemory.stalledCount,
    });
    metrics.watchClients(() => services.clients.all());
    addAccessMetrics(metrics, services, deps.access);
    const descriptors = { limit: fileShares(environment.openFileLimit).connections, usedCount: 0 };
    for (const name of CLIENT_LISTENERS) {
      const listener = config.listeners[name];
      if (listener === undefined) continue;
      const { host, port, tls, relays } = listener;
      const options = {
        ...environment,
        name,
        host,
        port,
        tls,
        services,
        callMemory,
        metrics,
        logger: environment.logger.child({ part: `${name}-port` }),
        requestTimeoutMs: config.limits.requestTimeoutMs,
        metadataTopics: config.limits.metadataTopics,
        limits: { ...listenerLimitsOf(config.limits), descriptors },
        autoCreateTopics: config.autoCreateTopics,
        redirectsKafkajs: config.redirectsKafkajs,
      };
      const isKafka = name === "kafka" || name === "kafka.external";
      this.#ports.set(
        name,
        isKafka
          ? kafkaPortOf(deps, options)
          : environment.openClientPort({ ...options, relayTunnels, relays }),
      );
    }
    if (relayTunnels !== undefined) serveTunnels(relayTunnels, this.#ports);
  }

  /**
   * Binds all ports. Rejects with ADDRESS_IN_USE or INVALID_CONFIG; `stop` then frees the ports
   * that were bound.
   */
  async start(): Promise<OpenClientPorts> {
    const bound: { [Name in ClientListenerName]?: number } = {};
    for (const [name, port] of this.#ports) bound[name] = await port.start();
    return { ...bound, client: present(bound.client, "the client listener is always configured") };
  }

  /** Resolves when every port listens. The broker must have its metadata. */
  async listening(): Promise<void> {
    for (const port of this.#ports.values())
      if (port instanceof WaitingPort) await port.bindEnded();
  }

  setServing(isServing: boolean): void {
    for (const port of this.#ports.values()) port.setServing(isServing);
  }

  async stop(graceMs: number): Promise<void> {
    await Promise.all([...this.#ports.values()].map((port) => port.stop(graceMs)));
    await this.#recoder.stop();
  }
}

/** The addresses of a broker's client listeners, as it registers them. */
export function advertisedListeners(
  listeners: BrokerConfig["listeners"],
  ports: OpenClientPorts,
): readonly ClientListener[] {
  return CLIENT_LISTENERS.flatMap((name) => {
    const listener = listeners[name];
    const port = ports[name];
    if (listener === undefined || port === undefined) return [];
    return [{ name, ...advertised(listener, port) }];
  });
}

function kafkaPortOf(
  { environment, cluster }: ClientPortDependencies,
  options: Parameters<Environment["openKafkaPort"]>[0],
): ClientPort {
  const port = environment.openKafkaPort(options);
  // A number that the system chooses is in no client's list, and is only kept by listening.
  if (options.port === 0) return port;
  return new WaitingPort(port, cluster.metadata, (error) =>
    environment.onFatal(`the listener ${options.name} cannot be opened`, error),
  );
}

/** The services of this broker, shared by all client ports. */
function servicesOf(deps: ClientPortDependencies, recoder: BatchRecoder): Services {
  const { environment, config, cluster, leaders, metrics } = deps;
  const { clock, timers, random } = environment;
  const { replicas, metadata, controller, coordinator, upgrade, drains, repairs } = cluster;
  const self = brokerId(config.nodeId);
  const { partitions, replicationFactor } = config.topicDefaults;
  return createServices({
    brokerId: self,
    clock,
    timers,
    steadyTime: environment.steadyTime,
    random,
    metrics,
    replicas,
    metadata,
    leaders,
    health: cluster.health,
    controller,
    coordinator,
    transactionCoordinator: cluster.transactions,
    accessHost: deps.access.host,
    brokerInfo: brokerInfo(config, environment, deps.httpPort),
    upgrade,
    drains,
    elections: cluster.elections,
    scrub: cluster.scrub,
    erasures: cluster.erasures,
    backups: cluster.backups,
    contents: cluster.contents,
    groupStates: deps.groupStates,
    stores: cluster.stores,
    queueLeaders: cluster.queueLeaders,
    queueActivity: cluster.queueActivity,
    repairs,
    topicDefaults: {
      partitionCount: partitions,
      ...(replicationFactor === "auto" ? {} : { replicationFactor }),
      config: topicConfigDefaults(config),
    },
    produceInflightBytes: config.limits.produceInflightBytes,
    recoder,
  });
}

function callMemoryOf(limits: LimitsConfig): CallMemory {
  return new CallMemory({
    connectionBytes: limits.connectionBytes,
    totalBytes: limits.allConnectionsBytes,
    stalledMs: limits.stalledMs,
  });
}

function listenerLimitsOf(limits: LimitsConfig): ListenerLimits {
  return {
    connections: limits.connections,
    connectionsPerAddress: limits.connectionsPerAddress,
    handshakeMs: limits.handshakeMs,
    ageMs: limits.ageMs,
    ageGraceMs: LISTENER_LIMITS.ageGraceMs,
    explainMs: LISTENER_LIMITS.explainMs,
    streamsPerConnection: limits.streamsPerConnection,
    messageBytes: limits.requestBytes,
    headerBytes: limits.headerBytes,
    idleMs: limits.idleMs,
    keepaliveMs: limits.keepaliveMs,
    keepaliveTimeoutMs: limits.keepaliveTimeoutMs,
  };
}
