import { testSeed } from "@stratalog/base/testing";
import { ReplicaRegistry } from "@stratalog/replicas";
import { expect, it, vi } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";

/** Three brokers, each with the only replica of one partition. */
async function spreadCluster() {
  const cluster = new ChangingCluster({ seed: testSeed(), founders: 3, joiners: 0 });
  await cluster.start(1, 2, 3);
  const topic = { name: "orders", partitionCount: 3, replicationFactor: 1, config: {} };
  await cluster.settled(cluster.services.topics.create({ ...topic, isDryRun: false }, CALL));
  return cluster;
}

async function scrapeAll(cluster: ChangingCluster, name: string) {
  const texts = await cluster.settled(
    Promise.all(cluster.serving.map((one) => one.metricsText!())),
  );
  const lines = texts
    .join("")
    .split("\n")
    .filter((line) => line.startsWith(`stratalog_${name}`));
  return lines.map((line) => Number(line.split(" ").at(-1)));
}

it("lag and missing leaders are exported for partitions on other brokers", async () => {
  using cluster = await spreadCluster();
  const offsets = [0, 1, 2].map((partition) => ({
    topic: "orders",
    partition,
    offset: 1,
    metadata: "",
  }));
  for (const { partition } of offsets) await cluster.produce(partition, ["a", "b", "c"]);
  await cluster.atCoordinator((all) => all.commitOffsets({ groupId: "billing", offsets }, CALL));
  await cluster.pass(30_000);
  expect(await scrapeAll(cluster, "group_lag_records")).toEqual([6]);
  expect(await scrapeAll(cluster, "cluster_partitions_leaderless")).toEqual([0, 0, 0]);

  const coordinator = await cluster.settled(
    cluster.services.groups.findCoordinator("billing", CALL),
  );
  cluster.crash(1 + (coordinator % 3));
  await cluster.pass(8_000);
  expect(await scrapeAll(cluster, "group_lag_records")).toEqual([6]);
  expect(await scrapeAll(cluster, "cluster_partitions_leaderless")).toEqual([1, 1]);
  expect(await scrapeAll(cluster, "partitions_leaderless")).toEqual([0, 0]);
});

it("deleted records count as missed instead of as lag, on whichever broker they were", async () => {
  using cluster = await spreadCluster();
  const places = [0, 1, 2].map((partition) => ({ topic: "orders", partition }));
  for (const { partition } of places) await cluster.produce(partition, ["a", "b", "c", "d"]);
  const offsets = places.map((place) => ({ ...place, offset: 1, metadata: "" }));
  await cluster.atCoordinator((all) => all.commitOffsets({ groupId: "billing", offsets }, CALL));
  expect(await scrapeAll(cluster, "group_missed_records")).toEqual([]);

  const deletions = places.map((place) => ({ ...place, before: 3 }));
  for (const id of [1, 2, 3]) {
    await cluster.settled(cluster.machine(id).services.offsets.deleteRecords(deletions, CALL));
  }
  expect(await scrapeAll(cluster, "group_lag_records")).toEqual([3]);
  expect(await scrapeAll(cluster, "group_missed_records")).toEqual([6]);
});

it("the gauges of a scrape share one list of the replicas", async () => {
  using cluster = await spreadCluster();
  using running = vi.spyOn(ReplicaRegistry.prototype, "running");
  await cluster.machine(1).metricsText!();
  expect(running).toHaveBeenCalledTimes(1);
});
