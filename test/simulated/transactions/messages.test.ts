import { expect, test } from "vitest";
import { CALL } from "../../kit/simulation/changing-cluster.ts";
import { ClientNetwork } from "../../kit/simulation/runner/client-network.ts";
import { ClientProcess } from "../../kit/simulation/runner/client-process.ts";
import { World } from "../../kit/simulation/runner/world.ts";

const PARTITIONS = [0, 1, 2];
const TRANSACTION_COUNT = 5;

test("partitions ask the coordinator only about a producer's first transaction", async () => {
  const world = new World(1);
  using cluster = world.cluster;
  await cluster.start(1, 2, 3);
  const { topics, transactions } = cluster.services;
  const topic = { name: "events", partitionCount: PARTITIONS.length, config: {}, isDryRun: false };
  await cluster.settled(topics.create(topic, CALL));
  await cluster.settled(transactions.findCoordinator("any", CALL));
  const producer = new ClientProcess(world, new ClientNetwork(world), "sdk").sdk().producer();
  const records = PARTITIONS.map((partition) => ({ topic: "events", partition, value: "paid" }));
  const steps: string[] = [];
  world.onStep(({ name }) => steps.push(name));
  // Brokers reach each other at once, so that no batch overtakes its announcement.
  const observe = cluster.network.detour;
  cluster.network.detour = (from, to, message, deliver) => {
    observe?.(from, to, message, deliver);
    world.kernel.schedule(0, deliver);
    return true;
  };

  for (let count = 0; count < TRANSACTION_COUNT; count++) {
    await cluster.settled(
      producer.transaction((tx) => Promise.all(records.map((record) => tx.send(record)))),
    );
  }

  const countOf = (name: string): number => steps.filter((step) => step === name).length;
  expect(countOf("addToTransaction")).toBe(TRANSACTION_COUNT);
  // One of the three partitions has its leader on the coordinator's broker.
  expect(countOf("transaction.settle")).toBe(2 * TRANSACTION_COUNT);
  expect(countOf("transaction.state")).toBe(2);
});
