import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { BatchBuilder, patchBaseOffset } from "@stratalog/record-batch";
import { startTestCluster } from "@stratalog/testing";
import { Kafka, logLevel } from "kafkajs";
import { expect, it, onTestFinished } from "vitest";
import { timedClient } from "../../../packages/testing/src/testing/transaction-rig.ts";
import { eventually } from "../../kit/waits/eventually.ts";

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

  await admin.createQueue({ name: "jobs", topic: "tiered", from: "earliest" });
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

it("readers wait for the end of a restore, and then get the whole topic", async () => {
  await using cluster = await startTestCluster({ brokers: 3 });
  const warnings = [];
  const warn = (_fields, text) => warnings.push(text);
  await using log = cluster.connect({ logger: { ...silentLogger, warn } });
  const admin = log.admin();
  await admin.createTopic({ name: "other", partitions: 1 });
  const config = { "import.source": "restore 1" };
  await admin.createTopic({ name: topic, partitions: 1, keyIndex: true, config });
  const restore = (from) => {
    const range = { expectedOffset: from, nextOffset: from + 2 };
    const batches = [from, from + 1].map(batchAt);
    return admin.importBatches({ topic, partition: 0, batches, ...range });
  };
  const commit = (group, name) =>
    admin.commitOffsets(group, [{ topic: name, partition: 0, offset: 3 }]);
  await restore(0);
  await commit("kafka", topic);

  const seen = {};
  const read = async (name, items, count = Infinity) => {
    for await (const item of items) {
      const length = (seen[name] ??= []).push((item.record ?? item).position ?? item.kind);
      if (length === count) return;
    }
  };
  const member = log.consumer({ group: "sdk", topics: [topic, "other"], from: "latest" });
  const readers = Promise.all([
    read("replay", log.replay({ topic })),
    read("live", log.replay({ topic, follow: true, from: { offset: 3 } }), 1),
    read("follow", log.stream({ topic }).follow({ keys: ["k"] }), 5),
    read("assigned", log.consumer({ assign: [{ topic, partition: 0, offset: 3 }] }), 1),
    read("member", member, 1),
    log
      .materialize({ topic, fold: (count = 0) => count + 1 })
      .then((view) => (seen.view = view.get("k"))),
  ]);
  const kafka = new Kafka({ brokers: cluster.kafkaAddresses, logLevel: logLevel.NOTHING });
  const classic = kafka.consumer({ groupId: "kafka", maxWaitTimeInMs: 100 });
  await using _ = { [Symbol.asyncDispose]: () => classic.disconnect() };
  let fetchCount = 0;
  classic.on(classic.events.FETCH, () => fetchCount++);
  await classic.subscribe({ topic });
  await classic.run({ eachMessage: async ({ message }) => (seen.kafka ??= message.offset) });

  // The client repeats a refused call until its time is over, which the test hastens.
  await using hasty = await timedClient(cluster);
  hasty.intercept = (_method, pass) =>
    pass().catch(async (error) => {
      if (error.details?.subcode === "restore-unfinished") await hasty.passRequestTimeout();
      throw error;
    });
  const refusal = { retriable: true, details: { subcode: "restore-unfinished" } };
  await expect(hasty.log.stream({ topic }).last("k")).rejects.toMatchObject(refusal);
  await expect(hasty.log.stream({ topic }).list()).rejects.toMatchObject(refusal);
  await eventually("the members", () => fetchCount > 2 && member.assignment.length > 0);
  await eventually("a warning", () => warnings.some((text) => text.includes("topic restore")));
  expect(member.assignment).toEqual([{ topic: "other", partition: 0 }]);
  expect(await admin.listOffsets({ topic, at: "latest" })).toMatchObject([{ offset: 2n }]);
  expect((await admin.describeReplication()).warnings.join()).toContain("restore of topic orders");
  await restore(2);
  for (const group of ["sdk", "kafka"]) await commit(group, topic);
  await expect(commit("sdk", "other")).rejects.toThrow("members");
  expect(seen).toEqual({});

  await admin.alterConfig(topic, { reset: ["import.source"] });
  await readers;
  await eventually("Kafka's consumer", () => seen.kafka !== undefined);
  expect(seen).toEqual({
    replay: [0, 1, 2, 3],
    live: [3],
    follow: [0, 1, 2, 3, "caughtUp"],
    assigned: [3],
    member: [3],
    view: 4,
    kafka: "3",
  });
});
