// The guide's steps for rebuilding a projection, on broker processes that are killed meanwhile.
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

const topic = "bank";
const KEYS = ["ann", "bob", "cem", "dan"];

it("a new group, a live view and a follower get every write while each broker is killed", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  await using log = connect({ brokers: cluster.addresses });
  await log.admin().createTopic({ name: topic, partitions: 3, keyIndex: true });
  const accounts = log.stream({ topic });
  await using view = await log.materialize({ topic, fold: (count = 0) => count + 1, follow: true });
  const followed = [];
  const following = (async () => {
    for await (const { kind, event } of accounts.follow({ keys: ["ann"] })) {
      if (kind === "deleted") return;
      if (kind === "event") followed.push(event);
    }
  })();

  const producer = log.producer();
  const acknowledged = [];
  const stop = new AbortController();
  const writing = Promise.all(
    KEYS.map(async (key) => {
      for (let count = 1; !stop.signal.aborted; count++) {
        const written = await producer.send({ topic, key, value: [key, count] });
        acknowledged.push([key, count]);
        await view.waitFor(written);
        expect(view.get(key)).toBe(count);
        await sleep(40);
      }
    }),
  );
  await expect.poll(() => acknowledged.length).toBeGreaterThan(100);

  for (const [index, broker] of cluster.brokers.entries()) {
    const group = `totals-v${index}`;
    const table = new Set();
    const before = acknowledged.map(String);
    const missing = log
      .admin()
      .waitForGroup(group, { topic, to: "end" })
      .then(() => before.filter((row) => !table.has(row)));
    await using consumer = log.consumer({
      group,
      topics: [topic],
      from: "earliest",
      commitIntervalMs: 100,
    });
    void consumer.run({
      async handler(record) {
        if (table.size === 50) await broker.kill();
        table.add(String(record.json()));
      },
    });
    expect(await missing).toEqual([]);
    await broker.start();
  }

  stop.abort();
  await writing;
  await accounts.delete("ann");
  await following;
  expect(followed).toEqual(acknowledged.filter(([key]) => key === "ann"));
});
