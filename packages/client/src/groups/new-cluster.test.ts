// Brokers whose data was deleted restart at their old addresses as another cluster.
import { afterEach, beforeEach, expect, it } from "vitest";
import { FakeOrders, take, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

it.each([
  ["of partitions", { assign: [{ topic: "orders", partition: 0, offset: 0 }] }],
  ["in a group", { group: "billing", topics: ["orders"], fromBeginning: true }],
])("a consumer %s ends its loop instead of waiting for ever", async (_, options) => {
  await orders.fill(1, 1);
  const consumer = orders.log.consumer(options);
  expect(await take(consumer, 1)).toEqual([0]);
  const { cluster, group } = orders;
  await cluster.stop();
  cluster.clusterId = "another";
  group.members.clear();
  for (const broker of cluster.brokers) await broker.start();
  await expect(take(consumer, 2)).rejects.toMatchObject({ code: "CLUSTER_ID_MISMATCH" });
});
