import { silentLogger } from "@stratalog/base";
import { type ConnectOptions, connect } from "@stratalog/client";
import { onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";

export type Entrances = Awaited<ReturnType<typeof startBehindEntrances>>;

interface EntranceOptions {
  readonly brokers: 1 | 3;
  readonly settings?: Readonly<Record<string, string | number>>;
}

/** The end of a broker shows by its closed connections, so only a stall would meet these timeouts. */
const STEADY_LEADERS = {
  "raft.heartbeat.ms": 500,
  "raft.election.ms": 6_000,
  "broker.session.timeout.ms": 30_000,
  "peer.handshake.timeout.ms": 30_000,
  "group.initial.rebalance.delay.ms": 0,
};

/**
 * Starts brokers that each advertise a proxy, their entrance. `entry` is one more proxy, which
 * leads to broker 1. The topic `orders` has a partition for each broker.
 */
export async function startBehindEntrances({ brokers, settings }: EntranceOptions) {
  const cluster = await ProcessCluster.create({
    brokers,
    settings: { ...STEADY_LEADERS, ...settings },
  });
  const entrances = await Promise.all(cluster.brokers.map(() => TcpBalancer.start()));
  const entry = await TcpBalancer.start();
  const stop = () =>
    Promise.all([cluster, entry, ...entrances].map((it) => it[Symbol.asyncDispose]()));
  /** Lets each entrance lead to a port, or hang up, and ends its connections. */
  const leadTo = async (portOf: (id: number) => number | undefined): Promise<void> => {
    for (const [at, entrance] of entrances.entries()) {
      const port = portOf(at + 1);
      entrance.ports = port === undefined ? [] : [port];
    }
    await Promise.all(entrances.map((entrance) => entrance.hangUp()));
  };
  const portOf = (id: number): number => cluster.broker(id).plan.clientPort;
  try {
    for (const [at, broker] of cluster.brokers.entries()) {
      Object.assign(broker.plan.settings, {
        "listeners.client.advertised.port": entrances[at].port,
      });
    }
    entry.ports = [portOf(1)];
    await leadTo(portOf);
    await cluster.startAll();
    await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
    await log.admin().createTopic({ name: "orders", partitions: brokers });
  } catch (error) {
    await stop();
    throw error;
  }
  const [open, shut] = [() => leadTo(portOf), () => leadTo(() => undefined)];
  return { cluster, entrances, entry, portOf, leadTo, open, shut, stop };
}

/** A client that is closed after the running test, with the warnings that it has logged. */
export function clientOf(entries: { address: string }[], options: Partial<ConnectOptions> = {}) {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text) };
  const log = connect({ brokers: entries.map(({ address }) => address), logger, ...options });
  onTestFinished(() => log.close({ timeoutMs: 0 }).catch(() => {}));
  /** Sends a record to each partition of `orders`. */
  const sendToAll = async (deliveryTimeoutMs = 60_000): Promise<void> => {
    const producer = log.producer({ deliveryTimeoutMs });
    const { partitions } = await log.admin().describeTopic("orders");
    const record = { topic: "orders", value: 1 };
    await Promise.all(partitions.map(({ partition }) => producer.send({ ...record, partition })));
  };
  const detours = (): string[] => warnings.filter((text) => text.includes("advertised address"));
  return { log, warnings, detours, sendToAll };
}
