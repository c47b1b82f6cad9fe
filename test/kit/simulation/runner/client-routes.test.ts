import { expect, it } from "vitest";
import { Simulation } from "./simulation.ts";

it("clients behind a balancer leave an entry that is cut off from its peers", async () => {
  const plan = { topics: [], workloads: [], faults: [], steps: [], stormMs: 0 };
  const simulation = new Simulation(1, { ...plan, connects: "through a balancer" });
  const { outages } = simulation.faults;
  using cluster = simulation.world.cluster;
  await cluster.start(1, 2, 3);
  const admin = simulation.process("operator").sdk().admin();
  await cluster.settled(admin.createTopic({ name: "orders", partitions: 1 }));
  // Their first connections follow each other, so each broker is the entry of one.
  const producers = [1, 2, 3].map(() =>
    simulation.process("sender").sdk().producer({ deliveryTimeoutMs: 15_000 }),
  );
  const send = () =>
    cluster.settled(Promise.all(producers.map((each) => each.send({ topic: "orders", value: 1 }))));
  await send();
  const [{ leader }] = (await cluster.settled(admin.describeTopic("orders"))).partitions;
  outages.cut(leader!, outages.others(leader!), Infinity);
  expect((await send()).map(({ offset }) => Number(offset)).toSorted((a, b) => a - b)).toEqual([
    3, 4, 5,
  ]);
});
