// Where a consumer without `from` begins in a partition for which its group has no offset.
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

/** A topic with one record in each partition. */
async function usedTopic(topic: string, partitions = 2): Promise<void> {
  await log.admin().createTopic({ name: topic, partitions });
  const records = Array.from({ length: partitions }, (_, partition) => ({ partition, value: "" }));
  await log.producer().sendBatch({ topic, records });
}

async function firstTopicOf(options: object): Promise<string | undefined> {
  await using consumer = log.consumer(options);
  for await (const { topic } of consumer) return topic;
  return undefined;
}

const REFUSED = { code: "INVALID_CONFIG", message: expect.stringContaining('from: "latest"') };

it.each([
  ["topics", { group: "named", topics: ["named-a", "named-b"] }],
  ["prefixes", { group: "prefixed", topicPrefixes: ["prefixed-"] }],
])("members of a new group read every record of their %s", async (_name, options) => {
  const { group } = options;
  await Promise.all([usedTopic(`${group}-a`, 6), usedTopic(`${group}-b`, 6)]);
  const seen: string[] = [];
  const handler = ({ topic, partition }) => void seen.push(`${topic}/${partition}`);
  const members = Array.from({ length: 4 }, () => log.consumer(options));
  const [first] = members;
  // The offsets of all partitions are there before any member commits its own.
  const atFirst = new Promise((resolve) => {
    first.on("assigned", async () => resolve((await log.admin().describeGroup(group)).offsets));
  });
  const runs = members.map((member) => member.run({ handler }));
  expect(await atFirst).toHaveLength(12);
  await expect.poll(() => new Set(seen).size).toBe(12);
  await Promise.all([...members.map((member) => member.close()), ...runs]);
  expect(seen).toHaveLength(12);
});

it("a new group begins at the first record that is left", async () => {
  await usedTopic("trimmed", 1);
  await log.producer().send({ topic: "trimmed", value: "left" });
  await log.admin().deleteRecords("trimmed", { partition: 0, before: { offset: 1n } });
  expect(await firstTopicOf({ group: "late", topics: ["trimmed"] })).toBe("trimmed");
});

it("a group with offsets does not choose for another partition or a further topic", async () => {
  await Promise.all([usedTopic("orders"), usedTopic("returns")]);
  const at = (partition: number) => ({ topic: "orders", partition, offset: 1n });
  await log.admin().commitOffsets("old", [at(0)]);
  await expect(firstTopicOf({ group: "old", topics: ["orders"] })).rejects.toMatchObject(REFUSED);
  await log.admin().commitOffsets("old", [at(1)]);
  const further = { group: "old", topics: ["orders", "returns"] };
  await expect(firstTopicOf(further)).rejects.toMatchObject(REFUSED);
  expect(await firstTopicOf({ ...further, from: "earliest" })).toBe("returns");
});

it("a group reads a topic that has appeared under its prefix while it was away", async () => {
  await Promise.all([usedTopic("tenant-1", 1), usedTopic("tenant-2", 6)]);
  await log.admin().commitOffsets("tenants", [{ topic: "tenant-1", partition: 0, offset: 1n }]);
  const seen: string[] = [];
  const handler = ({ topic }) => void seen.push(topic);
  const members = [1, 2, 3].map(() =>
    log.consumer({ group: "tenants", topicPrefixes: ["tenant-"] }),
  );
  const runs = members.map((member) => member.run({ handler }));
  await expect.poll(() => seen).toEqual(Array(6).fill("tenant-2"));
  await Promise.all([...members.map((member) => member.close()), ...runs]);
});

it("a group with manual commits needs from once a partition has records", async () => {
  await log.admin().createTopic({ name: "prices", partitions: 1 });
  const options = { group: "manual", topics: ["prices"], commit: "manual" };
  const consumer = log.consumer(options);
  consumer.on("assigned", () => void log.producer().send({ topic: "prices", value: "" }));
  for await (const _ of consumer) break;
  await consumer.close();
  await expect(firstTopicOf(options)).rejects.toMatchObject(REFUSED);
});
