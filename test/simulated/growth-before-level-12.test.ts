import { BASE_LEVEL, silentLogger } from "@stratalog/base";
import { partitionOfKey, Stratalog } from "@stratalog/client";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { expect, test } from "vitest";
import { LocalPort } from "../../packages/server/gateways/src/local/local-port.ts";
import { ChangingCluster } from "../kit/simulation/changing-cluster.ts";

const topic = "usage";

function clientOf(cluster) {
  const { services, node } = cluster.machine(1);
  const { clock, timers, random } = node;
  const carry = (task) => node.schedule(1, task);
  const port = new LocalPort({ listener: "client", clock, timers, services, port: 0, carry });
  void port.start();
  const transport = { connect: () => port.connect("client") };
  const environment = { clock, timers, random, logger: silentLogger, transport };
  return new Stratalog(environment, { brokers: ["127.0.0.1:1"] });
}

test("a topic grows before feature level 12 as it did, and its transform stops in time", async () => {
  using cluster = new ChangingCluster({ seed: 1, founders: 1, joiners: 0 });
  cluster.machine(1).featureLevels = { min: BASE_LEVEL, max: BASE_LEVEL };
  await cluster.start(1);
  let log = clientOf(cluster);
  const send = async (key) => {
    await cluster.settled(log.producer().send({ topic, key, value: 1 }));
    await cluster.pass(10_000);
  };
  await cluster.settled(log.admin().createTopic({ name: topic, partitions: 2 }));
  const ending = log
    .consumer({ group: "meter", topics: [topic] })
    .transform({ states: { topic: "sums" }, handler: (_record, { states }) => states.set("n", 1) })
    .catch(({ message }) => message);
  await send("ann");
  await cluster.settled(log.admin().addPartitions(topic, 3));
  // This key is in partition 0 of two and of three, so only the count shows the change.
  const keys = Array.from({ length: 100 }, (_, at) => `k${at}`);
  await send(keys.find((key) => partitionOfKey(Buffer.from(key), 6) === 0));
  expect(await cluster.settled(ending)).toContain("keys have moved");
  const stored = await cluster.settled(Array.fromAsync(log.replay({ topic: "sums" })));
  expect(stored.map((record) => record.keyText())).toEqual(['["ann","n"]']);

  cluster.crash(1);
  cluster.machine(1).featureLevels = BUILD_FEATURE_LEVELS;
  await cluster.start(1);
  log = clientOf(cluster);
  await cluster.settled(log.admin().changeUpgrade("finish"));
  await cluster.settled(log.admin().alterConfig(topic, { set: { "cleanup.policy": "compact" } }));
});
