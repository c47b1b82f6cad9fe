// A restore from a bucket that has lost objects and fails requests.
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { connect, type Stratalog } from "@stratalog/client";
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { FakeS3, S3_FAULTS } from "../../kit/faults/fake-s3.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";

const ARCHIVED = {
  "remote.storage.enable": "true",
  "remote.upload.interval.ms": "1000",
  "message.id.window.ms": "0",
};
/** Each topic gets the offsets 0 to 3, one in each object, and loses some of them. */
const TOPICS = {
  orders: { config: {}, missing: [0, 2], damaged: [], left: [1, 3] },
  clicks: {
    config: { "message.id.window.ms": "3600000" },
    missing: [],
    damaged: [3],
    left: [0, 1, 2],
  },
  mail: { config: {}, missing: [1, 2], damaged: [], left: [0, 3] },
  prices: { config: { "cleanup.policy": "compact" }, missing: [], damaged: [1], left: [0, 2, 3] },
  carts: { config: { "index.keys": "true" }, missing: [1], damaged: [3], left: [0, 2] },
};
const NAMES = Object.keys(TOPICS);

let s3: FakeS3;
let scratch: string;
const objectsOf: Record<string, string[]> = {};
const removed = new Map();

/** Rejects with the command's messages if it fails. */
async function restore(folder: string, ...options: readonly string[]) {
  const args = ["cluster restore", ...s3.flags(""), join(scratch, folder), ...options];
  const finished = await runStrata(args.join(" "), {});
  if (finished.code !== 0) throw new Error(finished.stderr);
  return finished;
}

async function start(folder: string) {
  const config = loadBrokerConfig({
    flags: [
      "node.id=1",
      `data.dir=${join(scratch, folder)}`,
      "wal.file.bytes=1048576",
      "disk.reserve.bytes=0",
      "groups.topic.num.partitions=1",
      ...["client", "peer", "kafka", "http"].map((name) => `listeners.${name}.port=0`),
      ...Object.entries(s3.settings("")).map((setting) => setting.join("=")),
    ],
  });
  const environment = nodeEnvironment(config, { logger: silentLogger });
  const broker = await startBroker(environment, config);
  await broker.ready;
  const log = connect({ brokers: [`127.0.0.1:${broker.ports.client}`] });
  return {
    log,
    ports: broker.ports,
    [Symbol.asyncDispose]: () => log.close().then(() => broker.stop()),
  };
}

/** Writes one record to every topic, and waits until it is in the store. */
async function archiveRecord(log: Stratalog, value: string): Promise<void> {
  await using producer = log.producer();
  for (const topic of NAMES) await producer.send({ topic, key: value, value });
  for (const topic of NAMES) {
    await eventually(`${topic} is archived`, async () => {
      const [archive] = await log.admin().describeTopicArchive(topic);
      return archive?.endOffset === BigInt(value) + 1n;
    });
  }
}

async function offsetsOf(log: Stratalog, topic: string, options = {}): Promise<number[]> {
  const offsets: number[] = [];
  for await (const { offset } of log.replay({ topic, ...options })) offsets.push(Number(offset));
  return offsets;
}

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), "stratalog-gaps-"));
  s3 = await FakeS3.start();
  // A 503 would add a back-off of up to a second each time.
  s3.failOneIn(
    20,
    S3_FAULTS.filter((fault) => fault !== "503"),
  );
  await using original = await start("original");
  const admin = original.log.admin();
  for (const [name, { config }] of Object.entries(TOPICS)) {
    await admin.createTopic({ name, partitions: 1, config: { ...ARCHIVED, ...config } });
  }
  await admin.createQueue({ name: "mail" });
  await admin.createTopic({ name: "last", partitions: 1, tieredStorage: false });
  for (const value of "0123") await archiveRecord(original.log, value);
  const isBackedUp = async () => (await restore("plan")).stderr.includes("restored empty: last");
  await eventually("the metadata is backed up", isBackedUp, { pollMs: COMMAND_POLL_MS });
  for (const [name, { missing, damaged }] of Object.entries(TOPICS)) {
    const { topicId } = await admin.describeTopic(name);
    const keys = [...s3.objects.keys()].filter((key) => key.includes(`${topicId}/0/0`)).toSorted();
    objectsOf[name] = keys;
    for (const key of missing.map((offset) => keys[offset]!)) {
      removed.set(key, s3.objects.get(key));
      s3.objects.delete(key);
    }
    for (const offset of damaged) s3.objects.get(keys[offset]!)!.subarray(-4).fill(0xff);
  }
});
afterAll(() => Promise.all([s3.stop(), rm(scratch, { recursive: true })]));

it("the plan names a missing object and offers to go on", async () => {
  const { stderr } = await restore("plan");
  const [, name] = /orders\/0: the object (\S+)\* is missing \(offsets 2 to 2\)/.exec(stderr) ?? [];
  expect(objectsOf.orders!.map((key) => key.startsWith(name!))).toEqual([
    false,
    false,
    true,
    false,
  ]);
  expect(stderr).toContain("add --allow-gaps");
});

it("a restore is refused before it writes anything, until the gaps and the queue are decided", async () => {
  await expect(restore("refused", "--execute")).rejects.toThrow(/orders\/0.* add --allow-gaps/);
  await expect(restore("refused", "--execute", "--allow-gaps")).rejects.toThrow("by queue mail");
  expect(await readdir(scratch)).not.toContain("refused");
});

it("a download names a damaged object and offers to go on", async () => {
  for (const [key, bytes] of removed) s3.objects.set(key, bytes);
  onTestFinished(() => removed.forEach((_, key) => s3.objects.delete(key)));
  const execute = (...flags: string[]) => restore("failed", "--execute", "--resume", "*", ...flags);
  const damaged = Object.entries(TOPICS).flatMap(([name, topic]) =>
    topic.damaged.map((offset) => objectsOf[name]![offset]),
  );
  const offer = new RegExp(`(${damaged.join("|")}) cannot be read.*add --allow-gaps`);
  await expect(execute()).rejects.toThrow(offer);
  await expect(execute("--allow-gaps")).rejects.toThrow("other options");
});

describe("with --allow-gaps", () => {
  let report: { stdout: string; stderr: string };
  let restored: Awaited<ReturnType<typeof start>>;
  beforeAll(async () => {
    report = await restore("restored", "--allow-gaps", "--resume", "*", "--execute", "--json");
    restored = await start("restored");
  });
  afterAll(() => restored[Symbol.asyncDispose]());

  it("the report has the gaps", () => {
    expect(report.stderr).toContain("orders/0 is restored without offsets 0 to 0, 2 to 2");
    expect(report.stderr).toContain(`${objectsOf.carts![3]} is damaged (offsets 3 to 3)`);
    expect(report.stderr).toContain("prices/0 is compacted and its archive is incomplete");
  });

  it.each(Object.entries(TOPICS))(
    "readers and verification pass the gaps of %s",
    async (topic, { left }) => {
      const { log } = restored;
      expect(await offsetsOf(log, topic)).toEqual(left);
      expect(await offsetsOf(log, topic, { from: { timestamp: 1 } })).toEqual(left);
      const verified = await log.admin().verifyArchive(topic, { deep: true });
      expect(verified).toMatchObject({ faults: [], unchecked: [] });
    },
  );

  it("a group whose offset lies in a gap continues after it", async () => {
    const { log } = restored;
    await log.admin().commitOffsets("billing", [{ topic: "orders", partition: 0, offset: 2n }]);
    await using consumer = log.consumer({ group: "billing", topics: ["orders"], from: "latest" });
    const records = consumer[Symbol.asyncIterator]();
    expect((await records.next()).value.offset).toBe(3n);
    await records.return();
  });

  it("a Kafka client passes the gaps", async () => {
    const kafka = new Kafka({
      brokers: [`127.0.0.1:${restored.ports.kafka}`],
      logLevel: logLevel.NOTHING,
    });
    const consumer = kafka.consumer({ groupId: "audit", maxWaitTimeInMs: 100 });
    onTestFinished(() => consumer.disconnect());
    const offsets: number[] = [];
    await consumer.connect();
    await consumer.subscribe({ topic: "orders", fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message }) => void offsets.push(Number(message.offset)),
    });
    await expect.poll(() => offsets).toEqual(TOPICS.orders.left);
  });

  it("a queue runs the jobs on both sides of a gap, and is then empty", async () => {
    const queue = restored.log.queue({ name: "mail" });
    const handled = new Set<string>();
    await using _worker = await queue.work({ handler: (job) => void handled.add(job.text()) });
    await expect.poll(() => handled).toEqual(new Set(["0", "3"]));
    await expect.poll(() => queue.counts()).toMatchObject({ waiting: 0 });
  });

  it("the new cluster's own backup restores without the option", async () => {
    await archiveRecord(restored.log, "4");
    const choice = ["--cluster-id", JSON.parse(report.stdout).clusterId];
    await expect
      .poll(() => restore("again", ...choice, "--execute", "--resume", "*"), {
        interval: COMMAND_POLL_MS,
      })
      .toBeDefined();
    await using again = await start("again");
    for (const topic of ["orders", "prices", "carts"] as const) {
      expect(await offsetsOf(again.log, topic)).toEqual([...TOPICS[topic].left, 4]);
    }
  });

  it("retention moves past a gap at the end of the former cluster's objects", async () => {
    const admin = restored.log.admin();
    s3.objects.delete(objectsOf.clicks![3]!);
    await admin.alterConfig("clicks", { set: { "message.id.window.ms": "0" } });
    await admin.deleteRecords("clicks", { before: { offset: 3n } });
    await admin.alterConfig("clicks", {
      set: { "retention.ms": "1" },
    });
    await expect
      .poll(() => admin.describeTopicArchive("clicks"))
      .toMatchObject([{ startOffset: 5n }]);
  });
});
