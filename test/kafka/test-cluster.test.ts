import { DEADLINES } from "@stratalog/base/testing";
import { startTestCluster } from "@stratalog/testing";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { expect, it } from "vitest";

it("a test cluster serves Kafka's clients on a free port, which a restart keeps", async () => {
  await using cluster = await startTestCluster();
  const brokers = cluster.kafkaAddresses;
  // From 32,768 on, the system could give the port to another socket while the broker is down.
  expect(Number(brokers[0].split(":")[1])).toBeLessThan(32_768);
  await cluster.stopBroker(1);
  await cluster.startBroker(1);
  expect(cluster.kafkaAddresses).toEqual(brokers);

  await using log = cluster.connect();
  await log.admin().createTopic({ name: "orders" });
  const kafka = new Kafka({
    connectionTimeout: DEADLINES.waitMs,
    brokers,
    logLevel: logLevel.NOTHING,
  });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value: "paid" }] });
  await producer.disconnect();

  const values = [];
  for await (const record of log.replay({ topic: "orders" })) values.push(record.text());
  expect(values).toEqual(["paid"]);
});
