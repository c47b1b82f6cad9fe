/// <reference lib="esnext.disposable" />
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BatchBuilder, patchBaseOffset } from "@stratalog/record-batch";
import { startTestCluster } from "@stratalog/testing";
import { expect, it, onTestFinished } from "vitest";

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
  await expect(admin.importBatches(range(offset + 1n, [], 3 * FAR))).rejects.toThrow(
    "does not accept an import",
  );
  const again = admin.alterConfig(topic, { set: { "import.source": "old" } });
  await expect(again).rejects.toThrow("only when a topic is created");
});

it("the archive, a queue, the key index and compaction pass the holes of an import", async () => {
  const archive = await mkdtemp(join(tmpdir(), "imported-"));
  onTestFinished(() => rm(archive, { recursive: true }));
  const settings = { "log.cleaner.backoff.ms": 100, "remote.storage.default": false };
  await using cluster = await startTestCluster({ archive, settings });
  await using log = cluster.connect();
  await using producer = log.producer();
  const admin = log.admin();
  const imported = [FAR, FAR + 7, 2 * FAR];
  const all = [...imported, 3 * FAR, 3 * FAR + 1];
  const archived = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
  const configs = {
    tiered: { ...archived, "local.retention.bytes": "0" },
    latest: { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" },
    keyed: {},
  };
  for (const [name, own] of Object.entries(configs)) {
    const config = { ...own, "import.source": "old", "segment.bytes": "16384" };
    await admin.createTopic({ name, partitions: 1, config });
    const range = { expectedOffset: 0, batches: imported.map(batchAt), nextOffset: 3 * FAR };
    await admin.importBatches({ topic: name, partition: 0, ...range });
    await admin.alterConfig(name, { reset: ["import.source"] });
    for (const key of ["a", "b"]) await producer.send({ topic: name, key, value: key.repeat(2e4) });
  }
  async function positionsIn(name) {
    const positions = [];
    for await (const { position } of log.replay({ topic: name })) positions.push(position);
    return positions;
  }

  await admin.createQueue({ name: "jobs", topic: "tiered" });
  await expect
    .poll(async () => (await admin.describeTopicArchive("tiered"))[0]?.endOffset)
    .toBe(BigInt(3 * FAR + 2));
  const worked = [];
  await log
    .queue({ name: "jobs" })
    .work({ handler: ({ offset }) => void worked.push(Number(offset)) });
  await expect.poll(() => worked.toSorted((a, b) => a - b)).toEqual(all);
  await expect
    .poll(async () => (await admin.describeTopicArchive("tiered"))[0]?.localStartOffset)
    .toBeGreaterThan(2 * FAR);
  expect(await positionsIn("tiered")).toEqual(all);
  expect(await admin.listOffsets({ topic: "tiered", at: { timestamp: 1 } })).toMatchObject([
    { offset: BigInt(FAR) },
  ]);
  await expect.poll(() => positionsIn("latest")).toEqual(all.slice(2));
  await admin.alterConfig("keyed", { set: { "index.keys": "true" } });
  const { records } = await log.stream({ topic: "keyed" }).read("k");
  expect(records.map(({ position }) => position)).toEqual(imported);
});
