// A tour of the product on one cluster of three broker processes. Each main feature is used once,
// and then a broker is killed under load. The details of each feature have their own tests.
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { type Admin, connect, json, type Stratalog } from "@stratalog/client";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { eventually } from "../kit/waits/eventually.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { settled } from "../kit/waits/settled.ts";
import { strata } from "../kit/strata/strata-process.ts";

let archive: string;
let cluster: ProcessCluster;
let log: Stratalog;
let admin: Admin;

beforeAll(async () => {
  archive = await mkdtemp(join(tmpdir(), "stratalog-archive-"));
  const settings = {
    "remote.storage.url": pathToFileURL(archive).href,
    "remote.storage.default": "false",
    "log.cleaner.backoff.ms": 200,
    "group.initial.rebalance.delay.ms": 0,
    "groups.topic.num.partitions": 3,
  };
  cluster = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
  log = connect({
    brokers: cluster.addresses,
    logger: silentLogger,
    requestTimeoutMs: DEADLINES.requestMs,
  });
  admin = log.admin();
});

afterAll(async () => {
  await log?.close();
  await cluster?.[Symbol.asyncDispose]();
  await rm(archive, { recursive: true, force: true });
});

/** The committed values of a topic, in the order of each partition. */
async function stored(topic: string): Promise<unknown[]> {
  const values = [];
  for await (const record of log.replay({ topic })) values.push(record.json());
  return values;
}

const upTo = (count: number) => Array.from({ length: count }, (_, n) => n);
const sorted = (values: Iterable<unknown>) => Array.from(values, Number).toSorted((a, b) => a - b);

describe("topics", () => {
  it("replay their records in order, from the start or from an offset", async () => {
    await admin.createTopic({ name: "clicks", partitions: 1 });
    const records = upTo(100).map((value) => ({ value }));
    await log.producer({ compression: "lz4" }).sendBatch({ topic: "clicks", records });

    expect(await stored("clicks")).toEqual(upTo(100));
    const tail = [];
    for await (const record of log.replay({ topic: "clicks", from: { offset: 98 } })) {
      tail.push(record.json());
    }
    expect(tail).toEqual([98, 99]);
  });

  it("let the next member of a group continue where the last one stopped", async () => {
    await admin.createTopic({ name: "visits", partitions: 2 });
    const records = upTo(20).map((value) => ({ partition: value % 2, value }));
    await log.producer().sendBatch({ topic: "visits", records });

    const seen = [];
    for (const total of [10, 20]) {
      await using member = log.consumer({ group: "stats", topics: ["visits"], from: "earliest" });
      for await (const record of member) if (seen.push(record.json()) === total) break;
      await member.commit();
    }
    expect(sorted(seen)).toEqual(upTo(20));
  });

  it("store a message once, however often its id is sent", async () => {
    const config = { "message.id.window.ms": "3600000" };
    await admin.createTopic({ name: "webhooks", partitions: 1, config });
    const webhook = { topic: "webhooks", id: "payment-88", value: { amount: 12 } };

    await log.producer().send(webhook);
    expect(await log.producer().send(webhook)).toMatchObject({ duplicate: true, offset: 0n });
    expect(await stored("webhooks")).toEqual([{ amount: 12 }]);
  });

  it("keep only the last record of each key when they are compacted", async () => {
    const config = { "cleanup.policy": "compact", "max.compaction.lag.ms": "1" };
    await admin.createTopic({ name: "prices", partitions: 1, config });
    const prices = [{ tea: 4 }, { rum: 9 }, { tea: 5 }];
    const records = prices.map((value) => ({ key: Object.keys(value)[0], value }));
    await log.producer().sendBatch({ topic: "prices", records });

    await expect.poll(() => stored("prices"), { interval: 200 }).toEqual([{ rum: 9 }, { tea: 5 }]);
  });

  it("move old records to the archive, where readers still find them", async () => {
    const config = {
      "remote.storage.enable": "true",
      "remote.upload.interval.ms": "1000",
      "local.retention.bytes": "0",
      "segment.bytes": "16384",
    };
    await admin.createTopic({ name: "history", partitions: 1, config });
    const pages = upTo(5).map((n) => ({ n, text: "x".repeat(20_000) }));
    for (const value of pages) await log.producer().send({ topic: "history", value });

    await eventually("the first records have left the brokers' disks", async () => {
      const [partition] = await admin.describeTopicArchive("history");
      return partition?.localStartOffset > 0n;
    });
    expect(await readdir(archive)).not.toEqual([]);
    expect(await stored("history")).toEqual(pages);
  });
});

describe("a queue", () => {
  it("retries a job that fails, and holds a delayed job until it is due", async () => {
    await admin.createQueue({ name: "mail", partitions: 1, backoffMs: 10 });
    await using mail = log.queue({ name: "mail" });
    await mail.add({ value: "next week", delayMs: 7 * 24 * 3_600_000 });
    await mail.add({ value: "soon", delayMs: 100 });
    await mail.add({ value: "bounces once" });

    const runs: string[] = [];
    await mail.work({
      handler: (job) => {
        runs.push(`${job.text()}, attempt ${job.attempt}`);
        if (job.text() === "bounces once" && job.attempt === 1) throw new Error("mailbox is full");
      },
    });
    await expect
      .poll(() => runs.toSorted())
      .toEqual(["bounces once, attempt 1", "bounces once, attempt 2", "soon, attempt 1"]);
    await expect
      .poll(() => mail.counts())
      .toMatchObject({ delayed: 1, waiting: 0, locked: 0, retrying: 0, dead: 0 });
  });
});

describe("a transaction", () => {
  it("writes to all of its topics or to none", async () => {
    for (const name of ["debits", "credits"]) await admin.createTopic({ name, partitions: 1 });
    const transfer = (amount: number) =>
      log.producer().transaction(async (tx) => {
        await tx.send({ topic: "debits", value: -amount });
        if (amount > 100) throw new Error("over the limit");
        await tx.send({ topic: "credits", value: amount });
      });

    await expect(transfer(500)).rejects.toThrow("over the limit");
    await transfer(20);
    expect([await stored("debits"), await stored("credits")]).toEqual([[-20], [20]]);
  });
});

describe("a stream", () => {
  it("refuses the second of two writers that read the same revision", async () => {
    await admin.createTopic({ name: "carts", partitions: 1, config: { "index.keys": "true" } });
    const carts = log.stream({ topic: "carts", value: json<string>() });
    await carts.append("cart-17", ["tea"], { expected: "none" });
    const { revision } = await carts.read("cart-17");

    await carts.append("cart-17", ["rum"], { expected: revision });
    await expect(carts.append("cart-17", ["gin"], { expected: revision })).rejects.toMatchObject({
      code: "WRONG_EXPECTED_REVISION",
    });
    expect((await carts.read("cart-17")).events).toEqual(["tea", "rum"]);
  });
});

describe("other ways in", () => {
  it("Kafka's clients share topics with the SDK", async () => {
    await admin.createTopic({ name: "greetings", partitions: 1 });
    await log.producer().send({ topic: "greetings", value: { from: "the SDK" } });
    const kafka = new Kafka({
      brokers: cluster.kafkaAddresses,
      logLevel: logLevel.NOTHING,
      connectionTimeout: DEADLINES.waitMs,
      requestTimeout: DEADLINES.waitMs,
    });
    const createPartitioner = Partitioners.DefaultPartitioner;
    const producer = kafka.producer({ idempotent: true, createPartitioner });
    const consumer = kafka.consumer({ groupId: "greeters", maxWaitTimeInMs: 100 });
    onTestFinished(async () => {
      await Promise.all([producer.disconnect(), consumer.disconnect()]);
    });

    await producer.connect();
    await producer.send({ topic: "greetings", messages: [{ value: '{"from":"kafkajs"}' }] });
    const received = [];
    await consumer.subscribe({ topic: "greetings", fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message }) => void received.push(JSON.parse(String(message.value))),
    });
    const both = [{ from: "the SDK" }, { from: "kafkajs" }];
    await expect.poll(() => received).toEqual(both);
    expect(await stored("greetings")).toEqual(both);
  });

  it("the command line replays a topic", async () => {
    await admin.createTopic({ name: "notes", partitions: 1 });
    await log.producer().send({ topic: "notes", key: "monday", value: "buy tea" });

    const replay = await strata(["replay", "notes", "--brokers", cluster.addresses.join()]);
    expect(replay).toMatchObject({ code: 0, stdout: "monday\tbuy tea\n" });
  });

  it("the HTTP port has the health check, the metrics and the console", async () => {
    const page = (text: string) => ({ status: 200, body: expect.stringContaining(text) });
    const broker = cluster.broker(1);

    expect(await broker.get("/healthz")).toEqual(page("ok"));
    expect(await broker.get("/metrics")).toEqual(page("stratalog_high_watermark_sum"));
    expect(await broker.get("/")).toEqual(page("<title>Stratalog</title>"));
  });
});

describe("when a leader is killed under load", () => {
  it("nothing acknowledged is lost or doubled, and the broker catches up later", async () => {
    for (const name of ["orders", "invoices"]) await admin.createTopic({ name, partitions: 3 });
    // A job that the leader hands out in its last moment comes again when its lock has run out.
    await admin.createQueue({
      name: "shipping",
      topic: "orders",
      lockMs: 2_000,
      backoffMs: 10,
      attempts: 100,
    });

    // Each order is turned into an invoice, and is also a job for a worker.
    await using billing = log.consumer({ group: "billing", topics: ["orders"], from: "earliest" });
    const billed = billing.transform({
      handler: ({ partition, value }) => ({ topic: "invoices", partition, value }),
    });
    const shipped = new Set();
    await using _worker = await log.queue({ name: "shipping" }).work({
      concurrency: 10,
      handler: (job) => void shipped.add(job.json()),
    });

    const producer = log.producer();
    let orderCount = 0;
    const placeOrders = (count: number) =>
      Promise.all(
        upTo(count).map(() => {
          const value = orderCount++;
          return producer.send({ topic: "orders", partition: value % 3, value });
        }),
      );
    await placeOrders(300);
    await eventually("invoices and shipping have begun", async () => {
      return shipped.size > 0 && (await stored("invoices")).length > 0;
    });

    // Three writers keep sending before, during and after the kill.
    const { partitions } = await admin.describeTopic("orders");
    const leader = cluster.broker(partitions[0].leader);
    const writers = upTo(3).map(async (writer) => {
      for (const round of upTo(10)) {
        const acknowledged = placeOrders(30);
        if (writer === 0 && round === 3) await leader.kill();
        await acknowledged;
      }
    });
    await Promise.all(writers);

    const orders = upTo(orderCount);
    const partitionByPartition = (values) => values.toSorted((a, b) => (a % 3) - (b % 3));
    expect(partitionByPartition(await stored("orders"))).toEqual(partitionByPartition(orders));
    await eventually("every order is billed", async () => {
      return new Set(await stored("invoices")).size === orderCount;
    });
    await billing.close();
    await billed;
    expect(sorted(await stored("invoices"))).toEqual(orders);
    // A queue promises to run each job at least once.
    await expect.poll(() => sorted(shipped)).toEqual(orders);

    await leader.start();
    await settled(cluster);
  });
});
