import { expect, it } from "vitest";
import { startTestCluster } from "@stratalog/testing";

it("whole batches never split a transfer", async () => {
  await using cluster = await startTestCluster({ clock: "virtual" });
  await using log = cluster.connect();
  const [topic, keys] = ["bank", ["ann", "bob"]];
  await log.admin().createTopic({ name: topic, partitions: 1, keyIndex: true });
  const accounts = log.stream({ topic });
  for (let n = 0; n < 6; n++) {
    await log.updateStreams((tx) => {
      tx.append(accounts, "ann", [-7]);
      tx.append(accounts, "bob", [7]);
    });
  }
  for (const reader of [
    log.consumer({ group: "balances", topics: [topic], from: "earliest" }),
    log.replay({ topic }),
    log.replay({ topic, keys }),
    log.replay({ topic, keys, follow: true }),
  ]) {
    const amounts: number[][] = [];
    for await (const batch of reader.batches({ max: 3, maxWaitMs: 60_000, whole: true })) {
      amounts.push([...batch].map((record) => record.json<number>()));
      if (batch.endOffset === 12n) break;
    }
    expect(amounts).toEqual(Array(3).fill([-7, 7, -7, 7]));
  }
});
