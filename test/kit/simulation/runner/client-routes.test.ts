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

it.each([
  ["reads", "through a balancer", (admin) => admin.listOffsets({ topic: "orders", at: "latest" })],
  ["changes", "directly", (admin) => admin.alterConfig("orders", { reset: ["retention.ms"] })],
])(
  "%s of clients that connect %s get past any broker that is cut off",
  async (_, connects, call) => {
    const simulation = new Simulation(1, { topics: [], workloads: [], faults: [], connects });
    const { outages } = simulation.faults;
    using cluster = simulation.world.cluster;
    await cluster.start(1, 2, 3);
    const newAdmin = () => simulation.process("operator").sdk().admin();
    await cluster.settled(newAdmin().createTopic({ name: "orders", partitions: 1 }));
    for (const id of [1, 2, 3]) {
      const admins = Array.from({ length: 6 }, newAdmin);
      await cluster.settled(Promise.all(admins.map(call)));
      outages.cut(id, outages.others(id), Infinity);
      const waiting = new Set(admins);
      for (let round = 0; round < 10; round++) {
        const calls = [...waiting].map((admin) => call(admin).then(() => waiting.delete(admin)));
        await cluster.settled(Promise.allSettled(calls));
      }
      expect(waiting.size, `clients that stay with broker ${id}`).toBe(0);
      outages.end();
      await cluster.pass(5_000);
    }
  },
);

it.each([1, 2, 3])(
  "a lone client gets past broker %i, which is down behind round robin",
  async (id) => {
    const plan = { topics: [], workloads: [], faults: [], connects: "through a balancer" };
    const simulation = new Simulation(1, plan);
    using cluster = simulation.world.cluster;
    await cluster.start(1, 2, 3);
    const log = simulation.process("sender").sdk();
    await cluster.settled(log.admin().createTopic({ name: "orders", partitions: 3 }));
    simulation.faults.outages.crash(id, Infinity);
    await cluster.pass(2_000);
    const producer = log.producer({ deliveryTimeoutMs: 10_000 });
    for (const partition of [0, 1, 2]) {
      await cluster.settled(producer.send({ topic: "orders", partition, value: 1 }));
    }
    const ends = await cluster.settled(log.admin().listOffsets({ topic: "orders", at: "latest" }));
    expect(ends.map(({ offset }) => offset)).toEqual([1n, 1n, 1n]);
  },
);
