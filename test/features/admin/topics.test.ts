import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { strata } from "../../kit/strata/strata-process.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { promptly } from "../../kit/waits/eventually.ts";

// Topics over their life, on one broker process with small segments.

let cluster: ProcessCluster;
let client: Stratalog;

beforeAll(async () => {
  cluster = await ProcessCluster.start({ brokers: 1 });
  client = connect({ brokers: cluster.addresses });
});

afterAll(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});

async function fill(topic: string, count: number): Promise<void> {
  const producer = client.producer();
  const value = "x".repeat(1_000);
  const records = Array.from({ length: count }, (_, index) => ({ key: `k${index}`, value }));
  await producer.sendBatch({ topic, records });
  await producer.close();
}

async function countOf(topic: string): Promise<number> {
  let count = 0;
  for await (const _ of client.replay({ topic })) count++;
  return count;
}

const groupDirectories = (): Promise<string[]> =>
  readdir(join(cluster.broker(1).plan.directory, "data", "groups"));

describe("a topic", () => {
  it("grows by partitions, and keeps what it has", async () => {
    await client.admin().createTopic({ name: "growing", partitions: 1 });
    await fill("growing", 20);
    await client.admin().addPartitions("growing", 4);
    await fill("growing", 20);
    const { partitions } = await client.admin().describeTopic("growing");
    expect(partitions.map(({ partition }) => partition)).toEqual([0, 1, 2, 3]);
    expect(await countOf("growing")).toBe(40);
  });

  it.each([
    ["compaction", { config: { "cleanup.policy": "compact" } }],
    ["deduplication", { deduplication: true }],
    ["orderBy", {}],
  ])("with %s grows only while it has no records", async (name, options) => {
    const admin = client.admin();
    await admin.createTopic({ name, partitions: 1, ...options });
    if (name === "orderBy") await admin.createQueue({ name, orderBy: "key" });
    await admin.addPartitions(name, 2);
    await client.producer().send({ topic: name, partition: 1, key: "k", value: 1 });
    for (const dryRun of [true, false]) {
      await expect(admin.addPartitions(name, 3, { dryRun })).rejects.toMatchObject({
        code: "INVALID_PARTITIONS",
        message: expect.stringMatching(`has records and .*${name}.*--repartition`),
      });
    }
    if (name !== "orderBy") return;
    await admin.deleteRecords(name, { before: "latest" });
    await admin.addPartitions(name, 3);
  });

  it("takes its files with it when it is deleted for good, and begins at 0 when it is made again", async () => {
    const before = await groupDirectories();
    await client.admin().createTopic({ name: "short-lived", partitions: 3 });
    await fill("short-lived", 30);
    expect((await groupDirectories()).length).toBe(before.length + 3);
    await client.admin().deleteTopic("short-lived", { now: true });
    await promptly(
      "the directories are removed",
      async () => (await groupDirectories()).length === before.length,
    );
    await client.admin().createTopic({ name: "short-lived", partitions: 1 });
    await using fresh = connect({ brokers: cluster.addresses });
    const { offset } = await fresh.producer().send({ topic: "short-lived", value: "first" });
    expect(offset).toBe(0n);
  });

  it("forgets its oldest records beyond retention.bytes, and never those that fit", async () => {
    const config = { "segment.bytes": "65536" };
    await client.admin().createTopic({ name: "bounded", partitions: 1, config });
    for (let round = 0; round < 10; round++) await fill("bounded", 40);
    const earliest = async (): Promise<bigint> => {
      const [first] = await client.admin().listOffsets({ topic: "bounded", at: "earliest" });
      return first?.offset ?? -1n;
    };
    expect(await earliest()).toBe(0n);
    const consumeOne = (): ReturnType<typeof strata> =>
      strata(["consume", "bounded", "--group", "late", "--from", "start", "--max", "1"], {
        env: { STRATALOG_BROKERS: cluster.addresses.join() },
      });
    expect(await consumeOne()).toMatchObject({ code: 0 });
    await client.admin().alterConfig("bounded", { set: { "retention.bytes": "150000" } });
    await promptly("retention removes records", async () => (await earliest()) > 0n);
    const first = Number(await earliest());
    const left = await countOf("bounded");
    expect(first + left).toBe(400);
    expect(left * 1_000).toBeGreaterThan(140_000);
    expect(left * 1_000).toBeLessThan(150_000 + 2 * 65_536);
    const late = await consumeOne();
    expect(late).toMatchObject({ code: 1, stdout: "" });
    expect(late.stderr).toMatch(/from offset 1 were deleted .* group reset-offsets late/);
    await cluster.broker(1).kill();
    await cluster.broker(1).start();
    expect(Number(await earliest())).toBe(first);
  });
});
