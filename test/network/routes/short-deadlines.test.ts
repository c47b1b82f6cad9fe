// A frozen broker accepts connections and answers nothing, so it uses up a short deadline.
import { connect, type Stratalog } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";

const topic = "orders";
const SHORT = { requestTimeoutMs: 1_200 };

it("calls with short deadlines succeed again while their first broker stays frozen", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  await using patient = connect({ brokers: cluster.addresses });
  await patient.admin().createTopic({ name: topic, partitions: 3 });
  // The balanced client's first connection is a probe, and its second goes to broker 1.
  await using balancer = await TcpBalancer.start(
    [3, 1, 2].map((id) => cluster.broker(id).plan.clientPort),
  );
  const brokers = [cluster.broker(1).address];
  await using sending = connect({ brokers, ...SHORT });
  await using reading = connect({ brokers, ...SHORT });
  await using aborting = connect({ brokers });
  await using balanced = connect({ brokers: [balancer.address], route: "entry", ...SHORT });
  const eventually = (call: () => Promise<unknown>) => expect.poll(call).toBeDefined();
  const list = (log: Stratalog) => eventually(() => log.admin().listTopics());
  // A client learns of the other brokers when it first looks a topic up.
  for (const log of [sending, reading, aborting])
    await eventually(() => log.replay({ topic })[Symbol.asyncIterator]().next());
  await list(balanced);

  cluster.broker(1).signal("SIGSTOP");
  const producer = sending.producer({ deliveryTimeoutMs: 1_500 });
  await Promise.all([
    eventually(() => producer.send({ topic, value: "order" })),
    eventually(() => aborting.admin().listTopics({ signal: AbortSignal.timeout(1_000) })),
    list(reading),
    list(balanced),
  ]).finally(() => cluster.broker(1).signal("SIGCONT"));
});
