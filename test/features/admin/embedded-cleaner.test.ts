import { startTestCluster } from "@stratalog/testing";
import { expect, test } from "vitest";

const HOUR_MS = 3_600_000;

test("a test cluster compacts its files in memory, and tombstones outlast a weekend", async () => {
  const settings = { "log.cleaner.backoff.ms": 20 };
  await using cluster = await startTestCluster({ clock: "virtual", settings });
  await using client = cluster.connect();
  const config = { "cleanup.policy": "compact", "max.compaction.lag.ms": String(HOUR_MS) };
  await client.admin().createTopic({ name: "state", partitions: 1, config });
  await using producer = client.producer();
  const updates = [
    ["a", "1"],
    ["b", "1"],
    ["b", null],
    ["a", "2"],
  ] as const;
  for (const [key, value] of updates) await producer.send({ topic: "state", key, value });
  const offsetsAfter = async (hours: number): Promise<readonly bigint[]> => {
    await cluster.advance(hours * HOUR_MS);
    const offsets: bigint[] = [];
    for await (const { offset } of client.replay({ topic: "state" })) offsets.push(offset);
    return offsets;
  };
  await expect.poll(() => offsetsAfter(0.1)).toEqual([2n, 3n]);
  // Each day has a round of compaction, which would remove an expired tombstone.
  for (const _day of [1, 2, 3]) {
    await cluster.advance(24 * HOUR_MS);
    const { offset } = await producer.send({ topic: "state", key: "a", value: "3" });
    await expect.poll(() => offsetsAfter(0.1)).toEqual([2n, offset]);
  }
  await expect.poll(() => offsetsAfter(10 * 24)).toEqual([6n]);
});
