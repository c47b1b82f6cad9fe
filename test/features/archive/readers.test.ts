// Every kind of reader, on topics whose older records are in the archive alone.
import { mkdtemp, readdir, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Kafka, logLevel } from "kafkajs";
import { connect } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

const COUNT = 600;
const FIRST_MS = Date.UTC(2020, 0, 1);
const ALL = Array.from({ length: COUNT }, (_, at) => at);
const SMALL = {
  "remote.storage.enable": "true",
  "segment.bytes": "16384",
  "remote.upload.interval.ms": "1000",
};
const TIERED = { ...SMALL, "local.retention.bytes": "0" };

let cluster;
let log;
let bucket;

beforeAll(async () => {
  bucket = await mkdtemp(join(tmpdir(), "stratalog-bucket-"));
  const settings = {
    "remote.storage.url": pathToFileURL(bucket).href,
    "remote.backup.retention.ms": 0,
    "group.initial.rebalance.delay.ms": 0,
    "auto.replica.rebalance.enable": "false",
  };
  cluster = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
  log = connect({ brokers: cluster.addresses });
  const topics = [
    { name: "history", config: TIERED },
    { name: "unplugged", config: TIERED },
    { name: "kept", config: SMALL, replicationFactor: 1 },
  ];
  await Promise.all(topics.map(fill));
  await Promise.all(["history", "unplugged"].map(leftTheDisks));
});

afterAll(async () => {
  await log?.close();
  await cluster?.[Symbol.asyncDispose]();
  await rm(bucket, { recursive: true, force: true });
});

async function fill(topic) {
  await log.admin().createTopic({ partitions: 1, ...topic });
  await using producer = log.producer({ maxBatchBytes: 4_096 });
  for (let from = 0; from < COUNT; from += 40) {
    const records = ALL.slice(from, from + 40).map((at) => {
      return { value: String(at).padEnd(500), timestamp: FIRST_MS + 1_000 * at };
    });
    await producer.sendBatch({ topic: topic.name, records });
  }
}

async function archiveOf(topic) {
  const [first = {}] = await log.admin().describeTopicArchive(topic);
  return first;
}

function leftTheDisks(topic) {
  return eventually(`${topic} has left the disks`, async () => {
    return (await archiveOf(topic)).localStartOffset > COUNT / 2;
  });
}

async function replayed(options) {
  const numbers = [];
  for await (const record of log.replay(options)) numbers.push(Number(record.text()));
  return numbers;
}

describe("across the border between archive and disk", () => {
  it("a replay reads from the start, an offset and a time", async () => {
    const topic = "history";
    expect(await replayed({ topic })).toEqual(ALL);
    expect(await replayed({ topic, from: { offset: 101 } })).toEqual(ALL.slice(101));
    const timestamp = FIRST_MS + 42_500;
    expect(await replayed({ topic, from: { timestamp } })).toEqual(ALL.slice(43));
  });

  it("a group reads", async () => {
    await using consumer = log.consumer({ group: "g", topics: ["history"], fromBeginning: true });
    const numbers = [];
    for await (const record of consumer) if (numbers.push(Number(record.text())) === COUNT) break;
    expect(numbers).toEqual(ALL);
  });

  it("a queue hands out every job", async () => {
    await log.admin().createQueue({ name: "jobs", topic: "history", from: "earliest" });
    const numbers = new Set();
    await using _worker = await log.queue({ name: "jobs", topic: "history" }).work({
      concurrency: 50,
      handler: (job) => void numbers.add(Number(Buffer.from(job.value).toString())),
    });
    await eventually("all jobs have run", () => numbers.size === COUNT);
    expect([...numbers].toSorted((a, b) => a - b)).toEqual(ALL);
  });

  it("a client of Kafka reads, and searches by time", async () => {
    const kafka = new Kafka({ brokers: cluster.kafkaAddresses, logLevel: logLevel.NOTHING });
    const consumer = kafka.consumer({ groupId: "k", maxWaitTimeInMs: 100 });
    const numbers = [];
    await consumer.subscribe({ topic: "history", fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message }) => void numbers.push(Number(message.value)),
    });
    await eventually("all records have come", () => numbers.length >= COUNT);
    await consumer.disconnect();
    expect(numbers).toEqual(ALL);
    const admin = kafka.admin();
    const [found] = await admin.fetchTopicOffsetsByTimestamp("history", FIRST_MS + 7_000);
    await admin.disconnect();
    expect(found.offset).toBe("7");
  });
});

it("a new replica copies only the end, and serves all", async () => {
  const topic = "kept";
  await eventually("all is archived", async () => (await archiveOf(topic)).endOffset >= COUNT);
  expect((await archiveOf(topic)).localStartOffset).toBe(0n);
  const placed = async () => (await log.admin().describeTopic(topic)).partitions[0].replicas;
  const to = ((await placed())[0] % 3) + 1;
  await log.admin().movePartition({ topic, partition: 0, brokers: [to] });
  await eventually("the partition has moved", async () => String(await placed()) === String(to));
  await leftTheDisks(topic);
  expect(await replayed({ topic })).toEqual(ALL);
});

it("while the store is gone, a cold reader waits and holds up neither producers nor others", async () => {
  const topic = "unplugged";
  await rename(bucket, `${bucket}-away`);
  const cold = replayed({ topic, to: { offset: COUNT } });
  try {
    await eventually("the read has failed", async () => Boolean((await archiveOf(topic)).trouble));
    await using producer = log.producer();
    await producer.send({ topic, value: String(COUNT) });
    expect(await replayed({ topic, from: { offset: COUNT } })).toEqual([COUNT]);
  } finally {
    await rename(`${bucket}-away`, bucket);
  }
  expect(await cold).toEqual(ALL);
});

it("deleted records leave the store", async () => {
  const { topicId } = await log.admin().describeTopic("history");
  const objects = async () => {
    const names = await readdir(bucket, { recursive: true });
    return names.filter((name) => name.includes(`${topicId}/0/0`));
  };
  expect(await objects()).not.toEqual([]);
  await log.admin().deleteRecords("history", { before: "latest" });
  await eventually("the objects are gone", async () => (await objects()).length === 0);
  expect(await replayed({ topic: "history" })).toEqual([]);
});

it("retention.bytes limits the disks, although the compressed archive keeps more", async () => {
  await fill({ name: "limited", config: { ...SMALL, "retention.bytes": "100000" } });
  await expect.poll(async () => (await archiveOf("limited")).localStartOffset).toBeGreaterThan(300);
  expect((await archiveOf("limited")).startOffset).toBe(0n);
});
