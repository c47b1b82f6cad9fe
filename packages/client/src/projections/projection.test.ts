// test/features/projections has the tests with real brokers and databases.
import { expect, it, onTestFinished, vi } from "vitest";
import { FakeOrders } from "../testing/index.ts";

it("a projection whose cluster is replaced stops, and says to rebuild", async () => {
  const orders = await FakeOrders.start();
  onTestFinished(() => orders.stop());
  await orders.fill(1, 1);
  const positions = new Map();
  const apply = vi.fn();
  const advance = async ({ partition }, work) =>
    void positions.set(partition, await work(undefined, positions.get(partition)));
  const options = { group: "billing", topics: ["orders"], store: { advance }, apply };
  const { finished } = await orders.log.project(options);
  await expect.poll(() => apply).toHaveBeenCalled();
  const { cluster, group } = orders;
  await cluster.stop();
  cluster.clusterId = "another";
  group.members.clear();
  for (const broker of cluster.brokers) await broker.start();
  await expect(finished).rejects.toThrow("After a restore, also rebuild");
});
