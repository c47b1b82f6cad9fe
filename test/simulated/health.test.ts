import { brokerId } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { topicByName } from "@stratalog/metadata";
import type { Services } from "@stratalog/services";
import { expect, test } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { PARTITIONS } from "../kit/simulation/simulated-cluster.ts";
import { SteadyWriter } from "../kit/simulation/steady-writer.ts";

// What whole brokers say about the cluster's health, in simulated time.

const NO_REPAIRS = ["repair.after.ms=-1"];

function servicesOf(cluster: OperatedCluster, id: number): Services {
  return cluster.machine(id).services!;
}

/** The brokers in sync for a partition, according to one broker. */
function inSyncAt(cluster: OperatedCluster, id: number, index = 0): readonly number[] {
  const services = servicesOf(cluster, id);
  const partition = topicByName(services.metadata.image, "orders")!.partitions[index]!;
  return services.cluster
    .availability()
    .replicasOf(partition)
    .inSyncIds.toSorted((a, b) => a - b);
}

async function readiness(cluster: OperatedCluster, id: number): Promise<readonly number[]> {
  const page = cluster.machine(id).pages["/readyz"]!;
  const queries = ["", "replicas=caught-up"].map((query) => new URLSearchParams(query));
  return Promise.all(queries.map(async (query) => (await page(query)).status));
}

/** Loses the large messages to a broker: it hears its leaders, and gets no large records. */
function starve(cluster: OperatedCluster, id: number): () => void {
  const { network } = cluster;
  const send = network.send.bind(network);
  network.send = (from, to, message) =>
    to === id && message.payload.length > 2_500 ? "sent" : send(from, to, message);
  return () => (network.send = send);
}

test("a restarted broker is out of sync for every broker until it has caught up", async () => {
  using cluster = await OperatedCluster.found(3, 0, NO_REPAIRS);
  for (const partition of PARTITIONS) await cluster.produce(partition, ["first"]);
  const controller = cluster.services.cluster.describe(CALL).controllerId!;
  // A message carries all groups of its sender, and the controller's entries must get through.
  const index = PARTITIONS.find((each) => cluster.leaderId(each) !== controller)!;
  const leader = cluster.leaderId(index)!;
  const late = 6 - controller - leader;
  const others = [1, 2, 3].filter((id) => id !== late);
  cluster.crash(late);
  await cluster.produce(index, ["x".repeat(2_600)]);
  const feed = starve(cluster, late);
  await cluster.start(late);
  await cluster.pass(5_000);
  expect(cluster.image.brokers.get(brokerId(late))?.isFenced).toBe(false);
  expect([1, 2, 3].map((id) => inSyncAt(cluster, id, index))).toEqual([others, others, others]);
  expect(await readiness(cluster, late)).toEqual([200, 503]);
  expect(await cluster.machine(leader).metricsText!()).toMatch(
    /^stratalog_under_replicated_partitions 1$/m,
  );

  feed();
  await cluster.pass(3_000);
  for (const id of [1, 2, 3]) expect(inSyncAt(cluster, id, index)).toEqual([1, 2, 3]);
  expect(await readiness(cluster, late)).toEqual([200, 200]);

  // A later lag shows in the replicas in sync, and does not take the broker out of service.
  starve(cluster, late);
  await cluster.produce(index, ["x".repeat(2_600)]);
  await cluster.pass(3_000);
  expect(inSyncAt(cluster, late, index)).not.toContain(late);
  expect(await readiness(cluster, late)).toEqual([200, 200]);
});

test("followers stay in sync under a steady load", async () => {
  using cluster = await OperatedCluster.found(3, 0, NO_REPAIRS);
  const writers = PARTITIONS.map((partition) => new SteadyWriter(cluster, partition));
  await cluster.pass(2_000);
  const isShort = (): boolean => [1, 2, 3].some((id) => inSyncAt(cluster, id).length < 3);
  expect(await cluster.until(isShort, 5_000)).toBe(false);
  for (const writer of writers) await writer.finish();
});

test("a leader that is cut off from the controller serves, and is not fenced", async () => {
  using cluster = new OperatedCluster({
    seed: testSeed(),
    founders: 3,
    joiners: 0,
    settings: NO_REPAIRS,
  });
  await cluster.start(1, 2, 3);
  await cluster.createTopic();
  await cluster.pass(2_000);
  const controller = cluster.services.cluster.describe(CALL).controllerId!;
  const cutOff = PARTITIONS.map((each) => cluster.leaderId(each)!).find((id) => id !== controller)!;
  const third = servicesOf(cluster, 6 - controller - cutOff);
  cluster.network.cut(controller, cutOff);
  cluster.network.cut(cutOff, controller);
  await cluster.pass(20_000);
  expect(third.metadata.image.brokers.get(brokerId(cutOff))?.isFenced).toBe(false);
  expect(third.cluster.availability().isServing(brokerId(cutOff))).toBe(true);
});

test.each(["controller", "follower"])("a %s left alone names no controller", async (survivor) => {
  using cluster = await OperatedCluster.found(3, 0, NO_REPAIRS);
  await cluster.pass(2_000);
  const controller = cluster.services.cluster.describe(CALL).controllerId!;
  const left = survivor === "controller" ? controller : (controller % 3) + 1;
  for (const id of [1, 2, 3]) if (id !== left) cluster.crash(id);
  await cluster.pass(200);
  expect(servicesOf(cluster, left).cluster.describe(CALL).controllerId).toBeUndefined();
});

test("the controller tells of a voter that lacks its entries", async () => {
  using cluster = await OperatedCluster.found(3, 0, NO_REPAIRS);
  await cluster.pass(2_000);
  const controller = cluster.services.cluster.describe(CALL).controllerId!;
  const lagging = () =>
    servicesOf(cluster, controller).cluster.replication(CALL).underReplicatedInternal;
  expect(lagging()).toEqual([]);
  cluster.crash((controller % 3) + 1);
  await cluster.pass(200);
  expect(lagging()).toContain("controller");
});
