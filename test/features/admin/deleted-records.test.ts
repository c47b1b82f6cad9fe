// Deleted records stay deleted: after the death of the leader, and after a restart of all brokers.
import { connect, type Stratalog } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

const TOPIC = "clicks";

async function firstOffsets(client: Stratalog): Promise<readonly number[]> {
  const found = await client.admin().listOffsets({ topic: TOPIC, at: "earliest" });
  return found.map(({ offset }) => Number(offset));
}

it("records that were deleted come back neither with another leader nor with a restart", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  await using client = connect({ brokers: cluster.addresses });
  const admin = client.admin();
  await admin.createTopic({ name: TOPIC, partitions: 2 });
  const producer = client.producer();
  for (const partition of [0, 1]) {
    const records = Array.from({ length: 50 }, (_, n) => ({
      partition,
      value: n,
      timestamp: 1_000 + n,
    }));
    await producer.sendBatch({ topic: TOPIC, records });
  }
  await producer.close();

  const above = admin.deleteRecords(TOPIC, { before: { offset: 51 }, partitions: [0] });
  await expect(above).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
  await admin.deleteRecords(TOPIC, { before: { timestamp: 1_020 }, partitions: [0] });
  const [left] = await admin.deleteRecords(TOPIC, { before: "latest", partitions: [1] });
  expect(left).toEqual({ topic: TOPIC, partition: 1, offset: 50n });
  expect(await firstOffsets(client)).toEqual([20, 50]);

  const { partitions } = await admin.describeTopic(TOPIC);
  await cluster.broker(partitions[0]?.leader ?? 0).kill();
  expect(await firstOffsets(client)).toEqual([20, 50]);

  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  await cluster.startAll();
  expect(await firstOffsets(client)).toEqual([20, 50]);
  const values: number[] = [];
  for await (const record of client.replay({ topic: TOPIC })) values.push(record.json<number>());
  expect(values).toEqual(Array.from({ length: 30 }, (_, n) => 20 + n));
});
