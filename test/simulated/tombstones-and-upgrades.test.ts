import { BASE_LEVEL, silentLogger } from "@stratalog/base";
import { Stratalog } from "@stratalog/client";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import { expect, test } from "vitest";
import { LocalPort } from "../../packages/server/gateways/src/local/local-port.ts";
import { ChangingCluster } from "../kit/simulation/changing-cluster.ts";
import { COMPACTED } from "../kit/simulation/runner/world.ts";

const topic = "table";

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

test("tombstones removed before feature level 12 are no gap, and later ones are", async () => {
  const settings = ["log.cleaner.backoff.ms=200"];
  using cluster = new ChangingCluster({ seed: 1, founders: 1, joiners: 0, settings });
  cluster.machine(1).featureLevels = { min: BASE_LEVEL, max: BASE_LEVEL };
  await cluster.start(1);
  let log = clientOf(cluster);
  let from = "earliest";
  const write = async (...records) => {
    for (const [key, value] of records) {
      await cluster.settled(log.producer().send({ topic, key, value }));
    }
    await cluster.pass(10_000);
  };
  const byGroup = async () => {
    await using consumer = log.consumer({ group: "copy", topics: [topic] });
    for await (const record of consumer) {
      await consumer.commit(record);
      return record.keyText();
    }
    return undefined;
  };
  const byCursor = async () => {
    const replay = log.replay({ topic, from });
    for await (const record of replay) {
      from = { cursor: replay.cursor };
      return record.keyText();
    }
    return undefined;
  };
  /** One run of each reader, which reads one record. */
  const nextKeys = () =>
    cluster.settled(Promise.all([byGroup, byCursor].map((run) => run().catch(({ code }) => code))));
  const creation = { name: topic, partitions: 1, replicationFactor: 1, config: COMPACTED };
  await cluster.settled(log.admin().createTopic(creation));
  await write(["a", 1], ["b", 1], ["c", 1], ["d", 1]);
  expect(await nextKeys()).toEqual(["a", "a"]);
  await write(["a", null], ["e", 1]);
  expect(await nextKeys()).toEqual(["b", "b"]);
  expect(from.cursor).not.toContain("_");

  cluster.crash(1);
  cluster.machine(1).featureLevels = BUILD_FEATURE_LEVELS;
  await cluster.start(1);
  log = clientOf(cluster);
  await cluster.settled(log.admin().changeUpgrade("finish"));
  for (const key of ["c", "d"]) expect(await nextKeys()).toEqual([key, key]);
  await write(["b", null], ["f", 1]);
  expect(await nextKeys()).toEqual(["OFFSET_OUT_OF_RANGE", "OFFSET_OUT_OF_RANGE"]);
});
