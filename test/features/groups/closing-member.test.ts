// A member that closes while the application is still at work in one of its partitions.
import type { Stratalog } from "@stratalog/client";
import { DEADLINES } from "@stratalog/base/testing";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3 });
  log = cluster.connect();
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

const PATIENT = { maxPollIntervalMs: 1_800_000, rebalanceTimeoutMs: 1_800_000 };
const CLOSE = { timeoutMs: 2 * DEADLINES.waitMs };

const READERS = {
  run: (consumer, handler) => consumer.run({ handler, concurrency: 4 }),
  transform: (consumer, handler) => consumer.transform({ handler, concurrency: 4 }),
  async loop(consumer, handler) {
    for await (const record of consumer) await handler(record);
  },
};

/** A first member with three partitions, whose handler waits at each record that says "slow". */
async function startService(topic: string, read, options: object = {}) {
  await log.admin().createTopic({ name: topic, partitions: 3 });
  const subscription = { group: topic, topics: [topic], ...PATIENT };
  const first = log.consumer({ ...subscription, ...options });
  const handled: string[] = [];
  const finishes = [0, 1, 2].map(() => Promise.withResolvers<void>());
  const handlerOf = (name: string) => async (record) => {
    handled.push(`${name} ${record.partition} ${record.text()}`);
    if (record.text() === "slow") await finishes[record.partition].promise;
  };
  const runs = [read(first, handlerOf("first"))];
  const second = log.consumer(subscription);
  return {
    first,
    handled,
    finish: (partition: number) => finishes[partition].resolve(),
    startSecond: () => runs.push(second.run({ handler: handlerOf("second") })),
    ofSecond: () => second.assignment.map(({ partition }) => partition).toSorted((a, b) => a - b),
    async deliver(partition: number, value: string) {
      const count = handled.length;
      await log.producer().send({ topic, partition, value });
      await expect.poll(() => handled.length).toBeGreaterThan(count);
    },
    async [Symbol.asyncDispose]() {
      for (const { resolve } of finishes) resolve();
      await Promise.all([first.close(), second.close(), ...runs]);
    },
  };
}

it.each(Object.keys(READERS))("hands over its idle partitions at once: %s", async (name) => {
  await using service = await startService(name, READERS[name]);
  await service.deliver(1, "done");
  await service.deliver(0, "slow");
  const closed = service.first.close(CLOSE);
  service.startSecond();
  await expect.poll(service.ofSecond).toEqual([1, 2]);
  await service.deliver(1, "meanwhile");
  service.finish(0);
  await closed;
  await service.deliver(0, "after");
  expect(service.handled).toEqual([
    "first 1 done",
    "first 0 slow",
    "second 1 meanwhile",
    "second 0 after",
  ]);
});

it("keeps a partition whose records the application has yet to commit", async () => {
  const read = async (consumer, handler) => {
    for await (const record of consumer) {
      await handler(record);
      if (record.text() === "slow") await consumer.commit();
    }
  };
  await using service = await startService("manual", read, { commit: "manual" });
  await service.deliver(1, "uncommitted");
  await service.deliver(0, "slow");
  const closed = service.first.close(CLOSE);
  service.startSecond();
  await expect.poll(service.ofSecond).toEqual([2]);
  service.finish(0);
  await closed;
  await service.deliver(1, "after");
  expect(service.handled).toEqual(["first 1 uncommitted", "first 0 slow", "second 1 after"]);
});

it("hands over a partition when its handler ends, also at a new coordinator", async () => {
  await using service = await startService("failover", READERS.run);
  await service.deliver(0, "slow");
  await service.deliver(1, "slow");
  const closed = service.first.close(CLOSE);
  await expect.poll(() => service.first.assignment).toHaveLength(2);
  await cluster.killBroker((await log.admin().describeGroup("failover")).coordinator);
  service.startSecond();
  await expect.poll(service.ofSecond).toEqual([2]);
  service.finish(1);
  await expect.poll(service.ofSecond).toEqual([1, 2]);
  service.finish(0);
  await closed;
  await service.deliver(1, "after");
  expect(service.handled).toEqual(["first 0 slow", "first 1 slow", "second 1 after"]);
});
