import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { eventually } from "../waits/eventually.ts";
import type { BrokerProcess } from "./broker-process.ts";
import { freePorts } from "./free-ports.ts";
import { ProcessCluster } from "./process-cluster.ts";

type Settings = Readonly<Record<string, string | number>>;

/** Starts three brokers that advertise ports at which nothing listens. */
export async function startHiddenCluster(
  settingsOf: (id: number) => Settings = () => ({}),
): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.create({ brokers: 3 });
  const deadPorts = await freePorts(3);
  try {
    for (const { plan } of cluster.brokers) {
      const advertised = { "listeners.client.advertised.port": deadPorts[plan.id - 1] };
      Object.assign(plan.settings, advertised, settingsOf(plan.id));
    }
    await cluster.startAll();
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
  return cluster;
}

/** Creates a topic with one partition and one replica, unless it exists, and moves it to a broker. */
export async function createAt(log: Stratalog, topic: string, broker: number): Promise<void> {
  const admin = log.admin();
  await admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1, ifNotExists: true });
  await admin.movePartition({ topic, partition: 0, brokers: [broker] });
  await eventually(`broker ${broker} alone has ${topic}`, async () => {
    const [partition] = (await admin.describeTopic(topic)).partitions;
    return partition?.leader === broker && partition.replicas.length === 1;
  });
}

/** The value of a broker's metric without labels. */
export async function metricOf(broker: BrokerProcess, name: string, token = ""): Promise<number> {
  const headers = token === "" ? undefined : { authorization: `Bearer ${token}` };
  const page = (await broker.get("/metrics", DEADLINES.waitMs, headers))?.body ?? "";
  const value = new RegExp(`^${name} (\\S+)$`, "m").exec(page)?.[1];
  if (value === undefined) throw new Error(`broker ${broker.plan.id} has no metric ${name}`);
  return Number(value);
}

/** The bytes that a broker has relayed. */
export function relayedBytes(broker: BrokerProcess, token?: string): Promise<number> {
  return metricOf(broker, "stratalog_relayed_bytes_total", token);
}
