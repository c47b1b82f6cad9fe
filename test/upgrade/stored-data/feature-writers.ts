import type { Stratalog } from "@stratalog/client";
import { BatchBuilder } from "@stratalog/record-batch";
import { eventually } from "../../kit/waits/eventually.ts";
import { contentsOf, PASSWORD } from "./fixture.ts";
import { countWords, offsetStoreOn, snapshotStoreOn } from "./user-stores.ts";

// What a release's SDK stores in a fixture. feature-checks.ts has a check of the same name for each
// feature. Existing fixtures are never made again, so add a feature instead of changing one.

/** A release's SDK, which is connected to that release's brokers. */
interface Writing {
  readonly log: Stratalog;
  readonly level: number;
  readonly logIn: (user: string) => Promise<Stratalog>;
  /** Creates a topic, which is archived if the release can do that. */
  readonly create: (
    name: string,
    config?: Record<string, string>,
    partitions?: number,
  ) => Promise<void>;
  /** Creates a topic that says nothing about the archive. */
  readonly createPlain: (name: string) => Promise<void>;
  /** Creates a topic that is not archived. */
  readonly createLocal: (name: string, config?: Record<string, string>) => Promise<void>;
  /** Whether a segment on disk is compressed. */
  readonly hasCompressedSegment: (topic: string) => Promise<boolean>;
}

interface FeatureWriter {
  readonly fromLevel: number;
  readonly toLevel?: number;
  /** Returns what a user would keep, as JSON. It leaves open what a kill would interrupt. */
  write(writing: Writing): Promise<unknown>;
}

const HOUR_MS = 3_600_000;
export const KEY_INDEX = { "index.keys": "true" };
export const MESSAGE_IDS = { "message.id.window.ms": `${HOUR_MS}` };
export const ERASURE = { ...KEY_INDEX, "erasure.ms": "1000" };

/** Fills more than two of the smallest segments that the release allows. */
async function fillSegments({ log, level }: Writing, topic: string): Promise<void> {
  const producer = log.producer({ compression: "none" });
  for (let index = 0; index < 24; index++) {
    const value = JSON.stringify(`${topic} ${index} `.padEnd(segmentBytes(level) / 10, "x"));
    await producer.send({ topic, key: `key-${index % 4}`, value });
  }
}

const segmentBytes = (level: number) => (level >= 3 ? 20_000 : 1_048_580);
const smallSegments = (level: number) => ({ "segment.bytes": `${segmentBytes(level)}` });

/** Sends a record for each value, with the value's first letter as its key. */
async function sendAll(log: Stratalog, topic: string, values: readonly string[]): Promise<void> {
  const producer = log.producer();
  for (const value of values) await producer.send({ topic, key: value[0], value });
}

/** Runs a job of ann and one of bob, and then erases ann. Returns the two jobs. */
export async function eraseAfterJobs(log: Stratalog, topic: string): Promise<unknown[]> {
  await log.admin().createQueue({ name: topic, topic, keepResultsMs: HOUR_MS });
  const queue = log.queue({ name: topic });
  const worker = await queue.work({ handler: (job) => job.value && `to ${job.keyText()}` });
  const jobs = await queue.addBatch(["ann", "bob"].map((key) => ({ key, value: 1 })));
  for (const job of jobs) await queue.wait(job);
  const mark = await log.stream({ topic }).delete("ann", { erase: true });
  await eventually("the erasure", async () => (await log.admin().describeErasure(mark)).isErased);
  await worker.close();
  return jobs;
}

export const FEATURE_WRITERS: Readonly<Record<string, FeatureWriter>> = {
  topics: {
    fromLevel: 1,
    async write(writing) {
      const { log, level, create } = writing;
      await create("orders", { "retention.ms": `${1_000 * HOUR_MS}` }, 2);
      await log.admin().addPartitions("orders", 3);
      for (const compression of ["none", "gzip", "zstd"] as const) {
        const records = Array.from({ length: 20 }, (_, index) => ({
          key: `order-${index}`,
          value: index === 7 ? null : `${compression} ${index} `.repeat(20),
          headers: { source: "shop" },
        }));
        await log.producer({ compression }).sendBatch({ topic: "orders", records });
      }
      await create("segments", smallSegments(level));
      await fillSegments(writing, "segments");
      await log.admin().createTopic({ name: "deleted", partitions: 1 });
      await sendAll(log, "deleted", ["gone"]);
      await log.admin().deleteTopic("deleted");
    },
  },

  /** These releases kept the newest segment beyond its retention. */
  expiredRecords: {
    fromLevel: 1,
    toLevel: 9,
    async write({ log, createLocal }) {
      await createLocal("expired", { "retention.ms": "1000" });
      await sendAll(log, "expired", ["kept"]);
    },
  },

  groups: {
    fromLevel: 1,
    async write({ log, create }) {
      const topic = "invoices";
      await create(topic);
      await sendAll(log, topic, ["a", "b", "c"]);
      await log.admin().commitOffsets("audit", [{ topic, partition: 0, offset: 1n }]);
      const member = log.consumer({ group: "billing", topics: [topic], fromBeginning: true });
      void member.run({ handler: () => {} }).catch(() => {});
      await eventually("the member commits", async () => {
        const lags = await log
          .admin()
          .groupLag("billing")
          .catch(() => []);
        return lags[0]?.committed === 3n;
      });
    },
  },

  viewSnapshots: {
    fromLevel: 1,
    async write({ log, create }) {
      await create("visits", {}, 2);
      await sendAll(log, "visits", ["a1", "b1", "a2"]);
      const snapshots = {};
      const store = snapshotStoreOn(snapshots);
      await log.materialize({
        topic: "visits",
        fold: (count = 0) => count + 1,
        store,
        name: "visits",
        version: 1,
      });
      await sendAll(log, "visits", ["a3"]);
      return snapshots;
    },
  },

  deletedRecords: {
    fromLevel: 2,
    async write({ log, createLocal }) {
      await createLocal("trimmed");
      await sendAll(log, "trimmed", ["a", "b", "c"]);
      await log.admin().deleteRecords("trimmed", { before: { offset: 2n } });
    },
  },

  compaction: {
    fromLevel: 2,
    async write({ log, create }) {
      await create("prices", { "cleanup.policy": "compact", "max.compaction.lag.ms": "1" });
      await sendAll(log, "prices", ["a1", "b1", "a2", "c1", "b2"]);
      await log.producer().send({ topic: "prices", key: "c", value: null });
      await eventually("compaction", async () => {
        return (await log.admin().describeCompaction("prices"))[0]?.cleanOffset === 6n;
      });
    },
  },

  users: {
    fromLevel: 2,
    async write({ log, logIn }) {
      const grants = [{ right: "read", resource: "topic", pattern: "orders*" }] as const;
      await log.access().init({ name: "admin", password: PASSWORD });
      const access = (await logIn("admin")).access();
      await access.createUser({ name: "shop", password: PASSWORD, grants });
      await access.setQuota("shop", { requests: 1_000 });
      return { token: (await access.createToken({ user: "shop" })).token };
    },
  },

  archive: {
    fromLevel: 3,
    async write(writing) {
      const { log, level, create } = writing;
      await create("history", { ...smallSegments(level), "local.retention.ms": "1" });
      await fillSegments(writing, "history");
      await eventually("the first records are only in the archive", async () => {
        return (await log.admin().describeTopicArchive("history"))[0]?.localStartOffset > 0;
      });
    },
  },

  keyIndex: {
    fromLevel: 3,
    async write(writing) {
      const { log, level, create } = writing;
      await create("carts", { ...KEY_INDEX, ...MESSAGE_IDS, ...smallSegments(level) });
      const carts = log.stream({ topic: "carts" });
      await carts.append("cart-1", ["opened"], { id: "event-1" });
      await carts.append("cart-2", ["opened"]);
      await carts.append("cart-1", ["paid"]);
      await fillSegments(writing, "carts");
    },
  },

  messageIds: {
    fromLevel: 3,
    async write({ log, create }) {
      await create("payments", MESSAGE_IDS);
      await log.producer().send({ topic: "payments", value: "paid", id: "payment-1" });
    },
  },

  queues: {
    fromLevel: 3,
    async write({ log }) {
      await log.admin().createQueue({ name: "mail", partitions: 1, attempts: 7, lockMs: HOUR_MS });
      const queue = log.queue({ name: "mail" });
      for (const value of ["dead", "done", "retrying"]) await queue.add({ value });
      for await (const job of queue.jobs()) {
        if (job.text() === "dead") await job.fail(new Error("no such address"));
        if (job.text() === "done") await job.done();
        if (job.text() !== "retrying") continue;
        await job.retry({ delayMs: HOUR_MS, error: new Error("mailbox full") });
        break;
      }
      await queue.add({ value: "locked" });
      await queue.jobs().next();
      await queue.add({ value: "delayed", delayMs: HOUR_MS });
      await queue.pause();
      await queue.add({ value: "waiting" });
      await queue.add({ value: "urgent", priority: 9 });
    },
  },

  transactions: {
    fromLevel: 3,
    async write({ log, createLocal }) {
      await createLocal("ledger");
      const producer = log.producer({ transactionalId: "clerk", transactionTimeoutMs: 900_000 });
      const write = (value: string, then: () => unknown) =>
        producer.transaction(async (tx) => {
          await tx.send({ topic: "ledger", value });
          await then();
        });
      await write("aborted", () => Promise.reject(new Error("on purpose"))).catch(() => {});
      await write("committed", () => {});
      await new Promise((stored, fail) => {
        write("open", () => new Promise(stored)).catch(fail);
      });
    },
  },

  schedules: {
    fromLevel: 4,
    async write({ log }) {
      await log.admin().createQueue({ name: "ticks", partitions: 1 });
      const queue = log.queue({ name: "ticks" });
      await queue.schedule({ name: "yearly", cron: "0 9 1 7 *", timeZone: "Europe/Berlin" });
      await queue.schedule({ name: "often", everyMs: 1_000 });
      await eventually("a run", async () => (await queue.counts()).waiting > 0);
    },
  },

  /** Later releases refuse this pattern and this zone in a new schedule. */
  lenientSchedules: {
    fromLevel: 4,
    toLevel: 4,
    async write({ log }) {
      await log.admin().createQueue({ name: "lenient", partitions: 1 });
      const queue = log.queue({ name: "lenient" });
      await queue.schedule({ name: "pattern", cron: "* * * * ? *" });
      await queue.schedule({ name: "zone", cron: "* * * * * *", timeZone: "BST" });
    },
  },

  jobResults: {
    fromLevel: 5,
    async write({ log }) {
      await log.admin().createQueue({ name: "reports", partitions: 1, keepResultsMs: HOUR_MS });
      const queue = log.queue({ name: "reports" });
      const jobs = await queue.addBatch(["done", "dead", "cancelled"].map((value) => ({ value })));
      await queue.cancel(jobs[2]);
      await queue.work({
        handler: (job) => (job.text() === "done" ? { pages: 3 } : job.fail("no")),
      });
      for (const job of jobs) await queue.wait(job);
      return jobs;
    },
  },

  streamSnapshots: {
    fromLevel: 5,
    async write({ log, create }) {
      for (const name of ["bank", "snapshots"]) await create(name, KEY_INDEX);
      // A stream saves no snapshot if the topic is slow to answer, as a new one is.
      await log.stream({ topic: "snapshots" }).read("ann");
      const accounts = log.stream({
        topic: "bank",
        initial: () => 0,
        fold: (sum, cents) => sum + cents,
        snapshots: { topic: "snapshots" },
        snapshotEvery: 1,
      });
      await accounts.update("ann", { decide: () => [100, 200] });
      await accounts.close();
      await eventually(
        "a snapshot",
        async () => (await contentsOf(log, "snapshots")).recordCount > 0,
      );
      await log.updateStreams((tx) => {
        const events = log.stream({ topic: "bank" });
        tx.append(events, "ann", [-5]);
        tx.append(events, "bob", [5]);
      });
    },
  },

  cursors: {
    fromLevel: 5,
    async write({ log, create }) {
      await create("news", {}, 2);
      await sendAll(log, "news", ["k read", "k unread"]);
      const replay = log.replay({ topic: "news" });
      for await (const _ of replay) break;
      return replay.cursor;
    },
  },

  erasure: {
    fromLevel: 6,
    async write({ log, createLocal }) {
      const topic = "people";
      await createLocal(topic, ERASURE);
      const people = log.stream({ topic });
      for (const key of ["ann", "bob", "ann"]) await people.append(key, [`secret of ${key}`]);
      const { partition, offset } = await people.delete("ann", { erase: true });
      await eventually("the erasure", async () => {
        return (await log.admin().describeErasure({ topic, partition, offset })).isErased;
      });
    },
  },

  positions: {
    fromLevel: 7,
    async write({ log, create }) {
      await create("sales");
      await sendAll(log, "sales", ["applied"]);
      const positions = {};
      const store = offsetStoreOn(positions);
      const projection = await log.project({
        group: "totals",
        topics: ["sales"],
        store,
        apply() {},
      });
      await eventually("a position", () => positions["sales/0"]?.offset === "1");
      await projection.close();
      await sendAll(log, "sales", ["new"]);
      return positions;
    },
  },

  timeOrder: {
    fromLevel: 8,
    async write({ log, create }) {
      const topic = "moves";
      await create(topic, {}, 3);
      const [producer, startMs] = [log.producer(), Date.now()];
      for (let value = 0; value < 12; value++) {
        const timestamp = startMs + Math.floor(value / 2);
        await producer.send({ topic, partition: 2 - (value % 3), timestamp, value });
      }
      const replay = log.replay({ topic, orderBy: "time" });
      const steps = [];
      for await (const record of replay)
        steps.push({ value: record.json(), cursor: replay.cursor });
      return { cursor: steps[4].cursor, rest: steps.slice(5).map(({ value }) => value) };
    },
  },

  compressedSegments: {
    fromLevel: 10,
    async write(writing) {
      const config = { ...smallSegments(writing.level), "segment.compression.delay.ms": "0" };
      await writing.create("compressed", { ...config, ...KEY_INDEX });
      await fillSegments(writing, "compressed");
      await eventually("compression", () => writing.hasCompressedSegment("compressed"));
    },
  },

  keyedIds: {
    fromLevel: 11,
    async write({ log, create }) {
      await create("usage", { ...KEY_INDEX, ...MESSAGE_IDS });
      for (const key of ["ann", "bob"])
        await log.producer().send({ topic: "usage", key, value: 1, id: "1" });
    },
  },

  deletedTopics: {
    fromLevel: 11,
    async write({ log }) {
      const topic = "restorable";
      await log.admin().createTopic({ name: topic, partitions: 1 });
      await sendAll(log, topic, ["a", "b"]);
      await log.admin().commitOffsets("restorers", [{ topic, partition: 0, offset: 1n }]);
      await log.admin().deleteTopic(topic);
      await log.admin().createTopic({ name: "purged", partitions: 1 });
      await log.admin().deleteTopic("purged");
      await log.admin().deleteTopic("purged", { now: true });
    },
  },

  defaultBackups: {
    fromLevel: 11,
    async write({ log, createPlain }) {
      await createPlain("backed-up");
      await sendAll(log, "backed-up", ["a", "b"]);
    },
  },

  states: {
    fromLevel: 11,
    async write({ log, createLocal }) {
      for (const topic of ["words", "counts"]) await createLocal(topic);
      await sendAll(log, "words", ["a", "b", "a"]);
      const { consumer, running } = countWords(log);
      await eventually("the counts", async () => {
        return (await contentsOf(log, "counts")).recordCount === 3;
      });
      await consumer.close();
      await running;
      await sendAll(log, "words", ["a"]);
    },
  },

  timeCursors: {
    fromLevel: 11,
    async write({ log, create }) {
      const [topic, nowMs] = ["readings", Date.now()];
      await create(topic);
      for (const value of [2, 0, 9, 3, 1, 4])
        await log.producer().send({ topic, value, timestamp: nowMs - 100 + value });
      const [from, to] = [2, 5].map((value) => ({ timestamp: nowMs - 100 + value }));
      const replay = log.replay({ topic, from, to });
      for await (const _ of replay) break;
      return { cursor: replay.cursor, to };
    },
  },

  deletedTimes: {
    fromLevel: 11,
    async write({ log, createLocal }) {
      const [topic, timestamp] = ["emptied", Date.now() - 1_000 * HOUR_MS];
      await createLocal(topic);
      await log.producer().send({ topic, value: "gone", timestamp });
      await log.admin().deleteRecords(topic, { before: "latest" });
      return timestamp;
    },
  },

  acceptedStarts: {
    fromLevel: 11,
    async write({ log, createLocal }) {
      await createLocal("parcels", { ...KEY_INDEX, "accepted.start.offsets": "0:1" });
      for (const event of ["gone", "left"])
        await log.stream({ topic: "parcels" }).append("parcel", [event]);
      await log.admin().deleteRecords("parcels", { before: { offset: 1n } });
    },
  },

  erasedResults: {
    fromLevel: 11,
    async write({ log, createLocal }) {
      await createLocal("letters", ERASURE);
      return await eraseAfterJobs(log, "letters");
    },
  },

  importedJobs: {
    fromLevel: 11,
    async write({ log, createLocal }) {
      const topic = "moved";
      await createLocal(topic, { "import.source": "another cluster" });
      await log.admin().createQueue({ name: topic, from: "earliest" });
      const builder = new BatchBuilder();
      for (const value of ["done", "open", "done", "new"])
        builder.append({ key: null, value: Buffer.from(value), timestampMs: Date.now() });
      const queues = [{ queue: topic, scannedTo: 3, jobs: [{ offset: 1, count: 1 }] }];
      const request = { topic, batches: [builder.build()], nextOffset: 4, queues };
      const [{ leader }] = (await log.admin().describeTopic(topic)).partitions;
      const connection = await log.connection({ brokerId: leader });
      await connection.call("ProduceService", "importBatches", request, { timeoutMs: 30_000 });
      await log.admin().alterConfig(topic, { reset: ["import.source"] });
    },
  },
};
