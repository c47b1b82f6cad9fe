import { setTimeout as sleep } from "node:timers/promises";
import { deferred } from "@stratalog/base";
import { startTestCluster } from "@stratalog/testing";
import { describe, expect, it } from "vitest";
import { RELEASES, releasedClient, releasedProgram } from "../kit/repository/releases.ts";

// The released SDKs read a topic with transactions. Those before 0.3.0 know nothing of them.

const topic = "orders";

describe.for(RELEASES)("release $version", ({ version }) => {
  const program = releasedProgram(version, `transactions beside ${version}`);

  it.skipIf(program === undefined)("reads committed records alone", async () => {
    await using cluster = await startTestCluster();
    await using log = cluster.connect();
    await log.admin().createTopic({ name: topic, partitions: 1 });
    const producer = log.producer({ transactionTimeoutMs: 600_000 });
    const write = (value: string, then: () => unknown = () => {}) =>
      producer.transaction(async (tx) => {
        await tx.send({ topic, key: "k", value });
        await then();
      });
    const abort = () =>
      expect(write("aborted", () => Promise.reject(new Error("on purpose")))).rejects.toThrow(
        "on purpose",
      );
    await abort();
    await write("committed");
    await abort();
    const [stored, decided] = [deferred<void>(), deferred<void>()];
    const open = write("open", () => (stored.resolve(), decided.promise));
    await stored.promise;
    await producer.send({ topic, key: "k", value: "behind" });

    await using old = await releasedClient(program ?? "", cluster.addresses);
    const consumed: unknown[] = [];
    const consumer = old.consumer({ group: "old", topics: [topic], fromBeginning: true });
    const running = consumer.run({ handler: (record) => consumed.push(record.text()) });
    const replay = async (): Promise<unknown[]> => {
      const values = [];
      for await (const record of old.replay({ topic })) values.push(record.text());
      return values;
    };
    const replayed = replay();
    await expect.poll(() => consumed).toEqual(["committed"]);
    await sleep(200);
    expect(consumed).toEqual(["committed"]);
    decided.resolve();
    await open;
    await abort();

    const all = ["committed", "open", "behind"];
    await expect.poll(() => consumed).toEqual(all);
    expect(await replayed).toEqual(all);
    // This one ends in a hole.
    expect(await replay()).toEqual(all);
    const view = await old.materialize<unknown[]>({
      topic,
      fold: (values = [], record) => [...values, record.text()],
    });
    expect(view.get("k")).toEqual(all);
    await consumer.close();
    await running;
  });
});
