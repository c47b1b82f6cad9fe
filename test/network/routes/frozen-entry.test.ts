// A round-robin balancer without health checks gives every third connection to a frozen broker.
import { expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { clientOf } from "./entrances.ts";

it("clients send and replay, whichever of their connections get to it", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 3 });
  await cluster.startAll();
  const direct = clientOf([...cluster.brokers]);
  await direct.log.admin().createTopic({ name: "orders", partitions: 3 });
  cluster.broker(1).signal("SIGSTOP");
  await direct.sendToAll();
  const ports = cluster.brokers.map(({ plan }) => plan.clientPort);
  // With a balancer for each client, retries that take three sockets would never get away.
  const work = async (first: number): Promise<void> => {
    await using balancer = await TcpBalancer.start([
      ...ports.slice(first),
      ...ports.slice(0, first),
    ]);
    const { log } = clientOf([balancer], { route: "entry", requestTimeoutMs: 25_000 });
    const producer = log.producer({ deliveryTimeoutMs: 25_000 });
    const value = `client ${first}`;
    for (const partition of [0, 1, 2]) await producer.send({ topic: "orders", partition, value });
    let count = 0;
    for await (const record of log.replay({ topic: "orders" }))
      if (record.text() === value) count++;
    expect(count).toBe(3);
  };
  await Promise.all([0, 1, 2].map(work)).finally(() => cluster.broker(1).signal("SIGCONT"));
});
