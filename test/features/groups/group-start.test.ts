// Where a consumer begins in a partition for which its group has no offset.
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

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

/** One run of a service, which commits each record up to the one with the value `last`. */
async function runUntil(options: object, last: string, onAssigned?: () => Promise<unknown>) {
  await using consumer = log.consumer(options);
  const stop = consumer.on("assigned", async () => {
    stop();
    await onAssigned?.();
  });
  const values: string[] = [];
  for await (const record of consumer) {
    values.push(record.text());
    await consumer.commit(record);
    if (record.text() === last) break;
  }
  return values;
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

it("a group with manual commits notices deleted records of a partition that was quiet", async () => {
  const topic = "half-quiet";
  const options = { group: topic, topics: [topic], commit: "manual" };
  await log.admin().createTopic({ name: topic, partitions: 2 });
  await log.producer().send({ topic, partition: 0, value: "first" });
  await runUntil(options, "first");
  for (const value of ["lost", "last"]) await log.producer().send({ topic, partition: 1, value });
  await log.admin().deleteRecords(topic, { partition: 1, before: { offset: 1n } });
  await expect(runUntil(options, "last")).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
});

it("a group that began elsewhere does not choose for a partition without an offset", async () => {
  await Promise.all([usedTopic("orders"), usedTopic("returns")]);
  const at = (partition: number) => ({ topic: "orders", partition, offset: 1n });
  await log.admin().commitOffsets("old", [at(0)]);
  await expect(firstTopicOf({ group: "old", topics: ["orders"] })).rejects.toMatchObject(REFUSED);
  await log.admin().commitOffsets("imported", [at(0), at(1)]);
  const further = { group: "imported", topics: ["orders", "returns"] };
  await expect(firstTopicOf(further)).rejects.toMatchObject(REFUSED);
  await expect(firstTopicOf(further)).rejects.toMatchObject(REFUSED);
  expect(await firstTopicOf({ ...further, from: "earliest" })).toBe("returns");
});

describe.each(["after", "manual"])("a group with commit %s", (commit) => {
  /** A group that has read and committed the record of its first topic. */
  async function groupThatHasRead(name: string, more: object = {}) {
    const group = `${name}-${commit}`;
    const [first, second] = [`${group}-a`, `${group}-b`];
    await usedTopic(first, 1);
    const options = { group, commit, topics: [first, second] };
    await runUntil({ ...options, ...more }, "");
    return { options, first, second };
  }

  it("reads a further topic from its first record", async () => {
    const { options, second } = await groupThatHasRead("further", {
      topics: [`further-${commit}-a`],
    });
    await usedTopic(second);
    expect(await firstTopicOf(options)).toBe(second);
  });

  it("reads a topic that was created, or created again, while it was away", async () => {
    const { options, second } = await groupThatHasRead("awaited");
    await usedTopic(second, 1);
    await runUntil(options, "");
    await log.admin().deleteTopic(second);
    await usedTopic(second, 1);
    expect(await firstTopicOf(options)).toBe(second);
  });

  it("reads a topic again whose offsets were deleted", async () => {
    const { options, second } = await groupThatHasRead("forgotten", { from: "earliest" });
    await usedTopic(second, 1);
    await runUntil({ ...options, from: "earliest" }, "");
    await log.admin().deleteOffsets(options.group, { topic: second });
    expect(await firstTopicOf(options)).toBe(second);
  });

  it("still skips the records of a further topic with from latest", async () => {
    const { options, second } = await groupThatHasRead("skipping");
    await usedTopic(second, 1);
    const send = () => log.producer().send({ topic: second, value: "new" });
    expect(await runUntil({ ...options, from: "latest" }, "new", send)).toEqual(["new"]);
  });
});

it("the members of a deployment share a further topic while the old version runs", async () => {
  await Promise.all([usedTopic("rolling-a", 1), usedTopic("rolling-b", 6)]);
  const seen = new Set<string>();
  const handler = ({ topic, partition }) => void seen.add(`${topic}/${partition}`);
  const old = log.consumer({ group: "rolling", topics: ["rolling-a"] });
  const runs = [old.run({ handler })];
  await expect.poll(() => seen.size).toBe(1);
  const topics = ["rolling-a", "rolling-b"];
  const members = [1, 2, 3].map(() => log.consumer({ group: "rolling", topics }));
  runs.push(...members.map((member) => member.run({ handler })));
  await Promise.race([expect.poll(() => seen.size).toBe(7), ...runs]);
  await Promise.all([...[old, ...members].map((member) => member.close()), ...runs]);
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

describe("a group with manual commits", () => {
  it.each([
    ["none", {}],
    ["latest", { from: "latest" }],
    ["time", { from: { timestamp: Date.UTC(2200, 0) } }],
  ])("gets the record that a quiet partition got during a restart: from %s", async (name, from) => {
    const topic = `quiet-${name}`;
    await log.admin().createTopic({ name: topic, partitions: 2 });
    const send = (partition, value) => log.producer().send({ topic, partition, value });
    const options = { group: topic, topics: [topic], commit: "manual", ...from };
    await runUntil(options, "first", () => send(0, "first"));
    await send(1, "meanwhile");
    expect(await runUntil(options, "later", () => send(1, "later"))).toEqual([
      "meanwhile",
      "later",
    ]);
  });

  it.each([
    ["none", {}],
    ["earliest", { from: "earliest" }],
    ["offset", { from: { offset: 0 } }],
  ])("starts after retention if it never commits: from %s", async (name, from) => {
    const topic = `uncommitted-${name}`;
    await usedTopic(topic, 1);
    const options = { group: topic, topics: [topic], commit: "manual" };
    expect(await firstTopicOf({ ...options, ...from })).toBe(topic);
    await log.producer().send({ topic, value: "left" });
    await log.admin().deleteRecords(topic, { partition: 0, before: { offset: 1n } });
    expect(await firstTopicOf({ ...options, ...from })).toBe(topic);
    expect(await runUntil(options, "left")).toEqual(["left"]);
  });
});
