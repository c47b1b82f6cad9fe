import { BatchBuilder, patchBaseOffset } from "@stratalog/record-batch";
import { startTestCluster } from "@stratalog/testing";
import { expect, it } from "vitest";

const topic = "orders";
const FAR = 10 ** 10;

function batchAt(offset) {
  const builder = new BatchBuilder();
  builder.append({ key: Buffer.from("k"), value: Buffer.from(String(offset)), timestampMs: 5 });
  const batch = builder.build();
  patchBaseOffset(batch, 0, offset);
  return batch;
}

it("an imported topic keeps its offsets through restarts, and opens for producers at its end", async () => {
  await using cluster = await startTestCluster({ brokers: 3 });
  await using log = cluster.connect();
  await using producer = log.producer();
  const admin = log.admin();
  const config = { "import.source": "old", "cleanup.policy": "compact" };
  await admin.createTopic({ name: topic, config });
  const range = (expectedOffset, offsets, nextOffset) => {
    return { topic, partition: 0, expectedOffset, batches: offsets.map(batchAt), nextOffset };
  };
  await admin.importBatches(range(0, [FAR, FAR + 1, FAR + 7], FAR + 9));
  await admin.deleteRecords(topic, { before: { offset: FAR + 1 } });
  await expect(admin.importBatches(range(0, [], 1))).rejects.toMatchObject({
    code: "WRONG_EXPECTED_OFFSET",
    details: { actualOffset: FAR + 9 },
  });
  await expect(producer.send({ topic, key: "k", value: "early" })).rejects.toThrow(
    "being imported",
  );

  await cluster.killBroker(1);
  await admin.importBatches(range(FAR + 9, [2 * FAR], 2 * FAR + 3));
  await cluster.startBroker(1);
  await cluster.killBroker(2);
  const offsets = [];
  for await (const record of log.replay({ topic })) offsets.push([record.position, record.text()]);
  expect(offsets).toEqual([FAR + 1, FAR + 7, 2 * FAR].map((one) => [one, String(one)]));

  await admin.alterConfig(topic, { reset: ["import.source"] });
  const { offset } = await producer.send({ topic, key: "k", value: "new" });
  expect(offset).toBe(BigInt(2 * FAR + 3));
  await expect(admin.importBatches(range(offset + 1n, [], 3 * FAR))).rejects.toThrow("no import");
  const again = admin.alterConfig(topic, { set: { "import.source": "old" } });
  await expect(again).rejects.toThrow("only when a topic is created");
});
