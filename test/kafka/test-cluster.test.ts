import { startTestCluster } from "@stratalog/testing";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { expect, it } from "vitest";

it("a test cluster serves Kafka's clients on a free port, which a restart keeps", async () => {
  await using cluster = await startTestCluster();
  const brokers = cluster.kafkaAddresses;
  await cluster.stopBroker(1);
  await cluster.startBroker(1);
  expect(cluster.kafkaAddresses).toEqual(brokers);

  await using log = cluster.connect();
  await log.admin().createTopic({ name: "orders" });
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value: "paid" }] });
  await producer.disconnect();

  const values = [];
  for await (const record of log.replay({ topic: "orders" })) values.push(record.text());
  expect(values).toEqual(["paid"]);
});
