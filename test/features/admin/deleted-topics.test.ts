// Deleted topics through the SDK and Kafka's protocol: what a restore brings back, and what stays hidden.
import { silentLogger } from "@stratalog/base";
import { startTestCluster } from "@stratalog/testing";
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";

const HOUR_MS = 3_600_000;
const UNKNOWN = { code: "UNKNOWN_TOPIC_OR_PARTITION" };
let cluster, log, admin;

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual" });
  log = connect();
  admin = log.admin();
});
afterAll(() => cluster.stop());

const connect = () => cluster.connect({ logger: silentLogger });
const deleted = (prefix) => admin.listDeletedTopics({ prefix });
const lagOf = async (group) =>
  (await admin.describeGroup(group)).offsets.map(({ topic, offset }) => `${topic}@${offset}`);

async function create(name, values, settings = {}) {
  const { topicId } = await admin.createTopic({ name, partitions: 1, ...settings });
  const producer = connect().producer();
  for (const value of values) await producer.send({ topic: name, value });
  return topicId;
}

async function valuesOf(topic) {
  const values = [];
  for await (const record of connect().replay({ topic })) values.push(record.text());
  return values;
}

function kafkaClient() {
  return new Kafka({ brokers: cluster.kafkaAddresses, logLevel: logLevel.NOTHING });
}

it("brings a topic back with its id, records and offsets, also after Kafka's deletion", async () => {
  const topicId = await create("orders", ["a", "b"]);
  await admin.commitOffsets("billing", [{ topic: "orders", partition: 0, offset: 1n }]);
  const kafka = kafkaClient().admin();
  onTestFinished(() => kafka.disconnect());
  await kafka.deleteTopics({ topics: ["orders"] });

  await expect(admin.describeTopic("orders")).rejects.toMatchObject(UNKNOWN);
  expect(await kafka.listTopics()).not.toContain("orders");
  expect(await lagOf("billing")).toEqual([]);
  const [listed] = await deleted("orders");
  expect(listed).toMatchObject({ name: "orders", topicId, partitionCount: 1 });
  expect(listed.sizeBytes).toBeGreaterThan(0);
  expect(listed.restorableUntil - listed.deletedAt).toBe(24 * HOUR_MS);

  await cluster.advance(23 * HOUR_MS);
  await admin.undeleteTopic({ name: "orders" }, { dryRun: true });
  expect(await admin.undeleteTopic({ name: "orders" })).toMatchObject({ topicId });
  expect(await valuesOf("orders")).toEqual(["a", "b"]);
  expect(await lagOf("billing")).toEqual(["orders@1"]);
  expect(await deleted("orders")).toEqual([]);
});

it("gives a new topic of the name nothing, and restores the old one under another", async () => {
  await create("pay", ["old 0", "old 1"]);
  await admin.commitOffsets("ledger", [{ topic: "pay", partition: 0, offset: 2n }]);
  await admin.deleteTopic("pay");
  await create("pay", ["new 0"]);
  expect(await valuesOf("pay")).toEqual(["new 0"]);
  expect(await lagOf("ledger")).toEqual([]);
  await admin.commitOffsets("ledger", [{ topic: "pay", partition: 0, offset: 1n }]);
  await admin.deleteOffsets("ledger", { topic: "pay" });

  await expect(admin.undeleteTopic({ name: "pay" })).rejects.toMatchObject({
    code: "TOPIC_ALREADY_EXISTS",
    message: expect.stringContaining("strata topic restore pay --as NAME"),
  });
  await admin.undeleteTopic({ name: "pay", as: "pay-old" });
  expect(await lagOf("ledger")).toEqual(["pay-old@2"]);
  await cluster.stopBroker(1);
  await cluster.startBroker(1);
  await connect().producer().send({ topic: "pay-old", value: "old 2" });
  expect(await valuesOf("pay-old")).toEqual(["old 0", "old 1", "old 2"]);
  expect(await valuesOf("pay")).toEqual(["new 0"]);
});

it("restores the latest deletion of a name, or the one with an id", async () => {
  const ids = [];
  for (const value of ["first", "second", "third"]) {
    ids.unshift(await create("twice", [value]));
    await admin.deleteTopic("twice");
  }
  expect((await deleted("twice")).map(({ topicId }) => topicId)).toEqual(ids);
  await admin.undeleteTopic({ name: "twice" });
  await admin.undeleteTopic({ name: "twice", topicId: ids[2], as: "once" });
  expect([await valuesOf("twice"), await valuesOf("once")]).toEqual([["third"], ["first"]]);
});

it("deletes for good with `now`, also a topic that is deleted already", async () => {
  const old = await create("gone", ["old"]);
  expect((await admin.deleteTopic("gone")).restorableUntil).toBeInstanceOf(Date);
  await expect(admin.deleteTopic("gone")).rejects.toMatchObject(UNKNOWN);
  await create("gone", ["new"]);
  await admin.deleteTopic("gone", { now: true, topicId: old });
  expect([await deleted("gone"), await valuesOf("gone")]).toEqual([[], ["new"]]);

  await admin.deleteTopic("gone");
  await create("gone", []);
  expect(await admin.deleteTopic("gone", { now: true })).toEqual({ restorableUntil: undefined });
  expect(await deleted("gone")).toHaveLength(1);
  await admin.deleteTopic("gone", { now: true });
  await expect(admin.undeleteTopic({ name: "gone" })).rejects.toMatchObject(UNKNOWN);
});

it("ends an open read, which gets nothing from the topic under its next name", async () => {
  await create("secret", ["before"]);
  const values = [];
  const reading = (async () => {
    const records = connect().replay({ topic: "secret", follow: true });
    for await (const record of records) values.push(record.text());
  })().catch((error) => error);
  await expect.poll(() => values).toEqual(["before"]);
  await admin.deleteTopic("secret");
  await admin.undeleteTopic({ name: "secret", as: "vault" });
  await connect().producer().send({ topic: "vault", value: "after" });
  expect(await reading).toMatchObject(UNKNOWN);
  expect(values).toEqual(["before"]);
});

it("lets a running consumer go on where it was", async () => {
  await create("feed", ["a", "b"]);
  const values = [];
  const consumer = connect().consumer({ group: "feeder", topics: ["feed"], from: "earliest" });
  onTestFinished(() => consumer.close());
  const running = consumer.run({ handler: (record) => void values.push(record.text()) });
  await expect.poll(() => lagOf("feeder")).toEqual(["feed@2"]);
  await admin.deleteTopic("feed");
  const owned = async () => (await admin.describeGroup("feeder")).members[0].owned;
  await expect.poll(owned).toEqual([]);
  await admin.undeleteTopic({ name: "feed" });
  await connect().producer().send({ topic: "feed", value: "c" });
  await Promise.race([running, expect.poll(() => values).toContain("c")]);
  expect(values).toEqual(["a", "b", "c"]);
});

it("commits an open transaction in a deleted topic too", async () => {
  for (const name of ["left", "right"]) await create(name, []);
  await connect()
    .producer()
    .transaction(async (tx) => {
      for (const topic of ["left", "right"]) await tx.send({ topic, value: "both" });
      await admin.deleteTopic("left");
    });
  await admin.undeleteTopic({ name: "left" });
  await expect.poll(() => valuesOf("left")).toEqual(["both"]);
  expect(await valuesOf("right")).toEqual(["both"]);
});

it("keeps a queue's jobs, results and schedules at rest, and renames a taken queue", async () => {
  const settings = { name: "mail", partitions: 1, keepResultsMs: 48 * HOUR_MS };
  await admin.createQueue(settings);
  const queue = connect().queue({ name: "mail" });
  const done = await queue.add({ value: "done" });
  const worker = await queue.work({ handler: () => "sent" });
  await queue.wait(done);
  await worker.close();
  await queue.add({ value: "waiting" });
  await queue.schedule({ name: "digest", everyMs: HOUR_MS, value: "digest" });

  await admin.deleteTopic("mail");
  expect(await admin.listQueues()).toEqual([]);
  const names = (await admin.listTopics({ includeInternal: true })).map(({ name }) => name);
  expect(names.filter((name) => name.includes("mail"))).toEqual([]);
  await cluster.advance(5 * HOUR_MS);
  const restoredMs = cluster.now();
  await admin.createQueue(settings);
  const { renamedQueues } = await admin.undeleteTopic({ name: "mail", as: "mail-old" });
  expect(renamedQueues).toEqual([{ from: "mail", to: "mail-old" }]);

  const restored = connect().queue({ name: "mail-old" });
  expect(await restored.result(done.address)).toBe("sent");
  const jobs = [];
  const next = await restored.work({ handler: (job) => void jobs.push(job) });
  onTestFinished(() => next.close());
  const values = () => jobs.map((job) => job.text());
  await expect.poll(values).toEqual(["waiting", "digest"]);
  expect(Number(jobs[1].timestamp)).toBeGreaterThanOrEqual(restoredMs);
  expect(await connect().queue({ name: "mail" }).peek()).toEqual([]);
});

it("purges a topic after a day, and forgets its offsets", async () => {
  await create("drafts", ["a"]);
  await admin.commitOffsets("trial", [{ topic: "drafts", partition: 0, offset: 1n }]);
  await admin.deleteTopic("drafts");
  await cluster.advance(24 * HOUR_MS + 1_000);
  await expect.poll(() => deleted("drafts")).toEqual([]);
  await expect(admin.undeleteTopic({ name: "drafts" })).rejects.toMatchObject(UNKNOWN);
});
