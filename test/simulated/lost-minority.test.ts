// Clients of whole brokers in simulated time, while broker 1, the first controller, stays away.
import { testSeed } from "@stratalog/base/testing";
import { topicByName } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { Simulation } from "../kit/simulation/runner/simulation.ts";

async function start() {
  const plan = { founders: 3, topics: [], workloads: [], faults: [], stormMs: 0 };
  const simulation = new Simulation(testSeed(), plan);
  const { cluster } = simulation.world;
  await cluster.start(1, 2, 3);
  const log = simulation.process("client").sdk();
  await cluster.settled(log.admin().createTopic({ name: "mail", partitions: 1 }));
  return Object.assign(cluster, { simulation, log, outages: simulation.faults.outages });
}

it("a client finds a queue that its first broker has never heard of", async () => {
  using cluster = await start();
  cluster.outages.cut(1, [2, 3], Infinity);
  await cluster.pass(10_000);
  const creator = cluster.simulation.process("creator").sdk({ brokers: ["127.0.0.1:2"] });
  await cluster.settled(creator.admin().createQueue({ name: "mail", topic: "mail" }));
  const counts = await cluster.settled(cluster.log.queue({ name: "mail" }).counts());
  expect(counts).toMatchObject({ waiting: 0 });
});

it.each([2, 3])("broker %i sends no command to a frozen former controller", async (id) => {
  using cluster = await start();
  cluster.outages.pause(1, Infinity);
  await cluster.pass(2_000);
  const change = { name: "mail", set: { "retention.ms": "5000" }, reset: [], isDryRun: false };
  const { topics, metadata } = cluster.machine(id).services;
  await cluster.settled(topics.alterConfig(change, { ...CALL, timeoutMs: 1_000 }));
  expect(topicByName(metadata.image, "mail").config).toMatchObject(change.set);
});
