import { silentLogger } from "@stratalog/base";
import { type ConnectOptions, connect } from "@stratalog/client";
import { onTestFinished } from "vitest";
import type { BrokerProcess } from "../../kit/clusters/broker-process.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";

export type TwoClusters = Awaited<ReturnType<typeof startTwoClusters>>;

/**
 * Starts two clusters of one broker that advertise the same address, which at first leads to `own`.
 * A broker's real address is then like a port forward to it.
 */
export async function startTwoClusters() {
  const proxy = await TcpBalancer.start();
  const settings = { "listeners.client.advertised.port": proxy.port };
  const create = () => ProcessCluster.create({ brokers: 1, settings });
  const clusters = [await create(), await create()];
  const [own, other] = clusters.map((cluster) => cluster.broker(1));
  const stop = () => Promise.all([proxy, ...clusters].map((each) => each[Symbol.asyncDispose]()));
  proxy.ports = [own.plan.clientPort];
  await Promise.all([own.start(), other.start()]).catch(async (error) => {
    await stop();
    throw error;
  });
  /** Gives the advertised address to a broker, and ends the connections to the one before. */
  const leadTo = async ({ plan }: BrokerProcess): Promise<void> => {
    proxy.ports = [plan.clientPort];
    await proxy.hangUp();
  };
  return { own, other, proxy, leadTo, stop };
}

/** A client that is closed after the running test. */
export function clientOf(brokers: { address: string }[], options: Partial<ConnectOptions> = {}) {
  const addresses = brokers.map(({ address }) => address);
  const log = connect({ brokers: addresses, logger: silentLogger, ...options });
  onTestFinished(() => log.close({ timeoutMs: 0 }).catch(() => {}));
  return log;
}

/** A broker's counts of the calls and streams that it has received, by method and outcome. */
export async function callCounts(broker: BrokerProcess): Promise<string[]> {
  const { body } = (await broker.get("/metrics"))!;
  return body.split("\n").filter((line) => /^stratalog_grpc_(?:calls|streams)/.test(line));
}

/** The same without requests for metadata. While these stay the same, no client changes anything. */
export async function callsBeyondProbes(broker: BrokerProcess): Promise<string[]> {
  return (await callCounts(broker)).filter((line) => !line.includes("GetMetadata"));
}
