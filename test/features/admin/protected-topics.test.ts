// Every way to lose the records of a protected topic is refused, on three broker processes.
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { silentLogger } from "@stratalog/base";
import { type Admin, connect, type NewTopic, type Stratalog } from "@stratalog/client";
import { ConfigResourceTypes, Kafka, logLevel } from "kafkajs";
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from "vitest";
import { plainCall } from "../../kit/clusters/plain-client.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const COUNT = 4;
const YEAR_MS = "31536000000";
const filled = new Set<string>();
let cluster: ProcessCluster;
let log: Stratalog;
let admin: Admin;

beforeAll(async () => {
  cluster = await ProcessCluster.create({ brokers: 3, servesKafka: true });
  const archive = join(cluster.directory, "archive");
  await mkdir(archive);
  await startWith({
    "remote.storage.url": pathToFileURL(archive).href,
    "retention.ms": YEAR_MS,
    "log.level": "info",
  });
  log = connect({ brokers: cluster.addresses, logger: silentLogger });
  admin = log.admin();
  await fill({ name: "plain" });
  await fill({ name: "events", keyIndex: true, deduplication: true, tieredStorage: true });
  await fill({
    name: "table",
    config: { "cleanup.policy": "compact", "min.compaction.lag.ms": YEAR_MS },
  });
});

afterEach(async () => {
  for (const topic of filled) expect(await countOf(topic), topic).toBe(COUNT);
});

afterAll(async () => {
  await log?.close();
  await cluster[Symbol.asyncDispose]();
});

async function startWith(settings: Record<string, string>): Promise<void> {
  for (const { plan } of cluster.brokers) Object.assign(plan.settings, settings);
  await cluster.startAll();
}

/** Each record fills a segment, so that retention could delete it once it is backed up. */
async function fill(topic: NewTopic): Promise<void> {
  const config = { "segment.bytes": "16384", "remote.upload.interval.ms": "1000", ...topic.config };
  await admin.createTopic({ partitions: 1, deletionProtection: true, ...topic, config });
  await using producer = log.producer({ compression: "none" });
  const record = { topic: topic.name, key: "k", value: "x".repeat(17_000) };
  for (let n = 0; n < COUNT; n++) await producer.send(record);
  filled.add(topic.name);
}

async function countOf(topic: string): Promise<number> {
  let count = 0;
  for await (const _ of log.replay({ topic })) count++;
  return count;
}

async function expectRefusal(call: Promise<unknown>): Promise<void> {
  await expect(call).rejects.toMatchObject({
    code: "INVALID_REQUEST",
    retriable: false,
    details: { subcode: "topic-protected" },
    message: expect.stringMatching(/strata topic alter \w+ --set deletion.protection=false/),
  });
}

function strata(line: string) {
  return runStrata(`${line} --brokers ${cluster.addresses.join()}`, {});
}

async function apply(text: string) {
  const file = join(cluster.directory, "stratalog.yaml");
  await writeFile(file, text);
  return await strata(`apply ${file} --yes`);
}

it.each([false, true])(
  "refuses the SDK's deletions and lossy settings (dry run: %s)",
  async (dryRun) => {
    await expectRefusal(admin.deleteTopic("plain", { dryRun }));
    await expectRefusal(admin.deleteRecords("plain", { before: "latest", dryRun }));
    for (const [topic, set] of [
      ["plain", { "retention.ms": "30" }],
      ["plain", { "retention.bytes": "1" }],
      ["plain", { "cleanup.policy": "compact" }],
      ["plain", { "remove.done": "true" }],
      ["plain", { "retention.ms": "30", "deletion.protection": "false" }],
      ["table", { "cleanup.policy": "delete" }],
      ["table", { "min.compaction.lag.ms": "0" }],
      ["table", { "delete.retention.ms": "0" }],
      ["events", { "index.keys": "false" }],
      ["events", { "message.id.window.ms": "1" }],
      ["events", { "erasure.ms": YEAR_MS }],
      ["events", { "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" }],
    ] as const) {
      await expectRefusal(admin.alterConfig(topic, { set, dryRun }));
    }
    for (const topic of ["plain", "table"]) {
      await expectRefusal(admin.alterConfig(topic, { reset: ["retention.ms"], dryRun }));
    }
  },
);

it("refuses plain gRPC calls at every broker", async () => {
  const [name, set] = ["plain", [{ name: "retention.ms", value: "30" }]];
  const deletions = [{ topic: name, partition: 0, latest: {} }];
  const answers: object[] = [];
  for (const address of cluster.addresses) {
    await expectRefusal(plainCall(address, "AdminService/deleteTopic", { name }));
    await expectRefusal(plainCall(address, "AdminService/alterTopicConfig", { name, set }));
    answers.push(await plainCall(address, "AdminService/deleteRecords", { deletions }));
  }
  expect(JSON.stringify(answers)).toContain("has deletion protection");
});

it("answers Kafka's clients with POLICY_VIOLATION, and AlterConfigs keeps the protection", async () => {
  const kafka = new Kafka({ brokers: cluster.kafkaAddresses, logLevel: logLevel.NOTHING }).admin();
  await kafka.connect();
  onTestFinished(() => kafka.disconnect());
  const replace = (config: Record<string, string>) => {
    const configEntries = Object.entries(config).map(([name, value]) => ({ name, value }));
    const resources = [{ type: ConfigResourceTypes.TOPIC, name: "plain", configEntries }];
    return kafka.alterConfigs({ validateOnly: false, resources });
  };
  const error = { type: "POLICY_VIOLATION", retriable: false };
  await expect(replace({ "segment.ms": "1000" })).rejects.toMatchObject(error);
  await expect(
    replace({ "deletion.protection": "true", "retention.ms": "30" }),
  ).rejects.toMatchObject(error);
  await replace({ "deletion.protection": "true" });
  await replace({ "retention.ms": YEAR_MS, "retention.bytes": "-1" });
  await expect(kafka.deleteTopics({ topics: ["plain"] })).rejects.toMatchObject(error);
  const deletion = { topic: "plain", partitions: [{ partition: 0, offset: "-1" }] };
  await expect(kafka.deleteTopicRecords(deletion)).rejects.toMatchObject({
    cause: { partitions: [{ error }] },
  });
});

it("refuses removeDone through a queue, whose other calls then delete no records", async () => {
  const queue = { name: "mail", topic: "plain", from: "earliest" };
  await expectRefusal(admin.createQueue({ ...queue, from: "latest", removeDone: true }));
  await admin.createQueue(queue);
  await expectRefusal(admin.alterQueue("mail", { removeDone: true }));
  await log.queue({ name: "mail" }).purge({ state: "waiting" });
  await admin.deleteQueue("mail");
});

it("lets an existing removeDone delete only the jobs that are finished", async () => {
  const topic = "jobs";
  await fill({ name: topic, removeDone: true });
  const late = { name: "late", topic, from: "latest" } as const;
  await expectRefusal(admin.createQueue(late));
  await admin.createQueue({ ...late, holdsRecords: false });
  await expectRefusal(admin.alterQueue("late", { holdsRecords: true }));
  await admin.createQueue({ name: "jobs", from: "earliest" });
  await admin.alterQueue("late", { holdsRecords: true });
  await expectRefusal(admin.alterQueue("jobs", { holdsRecords: false }));
  await expectRefusal(admin.alterQueue("jobs", { keepDeadMs: 60_000 }));
  await expectRefusal(admin.deleteQueue("jobs"));
  await expectRefusal(log.queue({ name: "jobs" }).purge({ state: "waiting" }));
  expect(await countOf(topic)).toBe(COUNT);

  filled.delete(topic);
  await using _ = await log.queue({ name: "jobs" }).work({ handler: () => {} });
  await expect.poll(() => countOf(topic)).toBe(0);
});

it("protects the topic that a queue creates", async () => {
  await admin.createQueue({ name: "sms", deletionProtection: true, deduplication: true });
  await expectRefusal(admin.deleteTopic("sms"));
});

it("refuses a cluster file that loses records, and keeps a protection that it omits", async () => {
  for (const file of [
    "topics: [{ name: plain, config: { retention.ms: 30 } }]",
    "topics: [{ name: plain, config: { retention.ms: null } }]",
    "topics: [{ name: plain, deletionProtection: false, config: { retention.ms: 30 } }]",
    "queues: [{ name: plain, from: earliest, removeDone: true }]",
  ]) {
    const { code, stderr } = await apply(file);
    expect(stderr, file).toContain("topic plain has deletion protection");
    expect(code).not.toBe(0);
  }
  const file = `topics: [{ name: plain }]
queues: [{ name: push, from: latest, removeDone: true, deletionProtection: true }]`;
  expect(await apply(file)).toMatchObject({ code: 0 });
  for (const name of ["plain", "push"]) await expectRefusal(admin.deleteTopic(name));
  const { stdout: exported } = await strata("export");
  expect(exported).toContain("deletionProtection: true");
  for (const text of [file, exported]) expect((await apply(text)).stderr).toContain("no changes");
  expect((await strata("topic describe plain")).stdout).toMatch(/deletion\.protection +true/);
});

it("deletes once a separate call has removed the protection, and logs that call", async () => {
  await admin.createTopic({ name: "old", partitions: 3, deletionProtection: true });
  await admin.alterConfig("old", { deletionProtection: false });
  await admin.deleteRecords("old", { before: "latest" });
  await admin.deleteTopic("old");
  await expect
    .poll(async () => (await Promise.all(cluster.brokers.map((each) => each.logTail(200)))).join())
    .toMatch(/alterTopic.*"setting":"deletion.protection","before":"true","after":"false"/);
});

it("keeps the retention of protected topics when the brokers' defaults change", async () => {
  await fill({ name: "later", deletionProtection: false });
  const { config } = await admin.alterConfig("later", { deletionProtection: true });
  expect(config).toContainEqual({ name: "retention.ms", value: YEAR_MS, source: "topic" });
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  await startWith({ "retention.ms": "1", "retention.bytes": "1" });
  await countOf("later");
  await admin.alterConfig("later", { deletionProtection: true });

  // A topic that is protected now takes over the short retention, which shows that retention runs.
  await fill({ name: "brief" });
  filled.delete("brief");
  await expect.poll(() => countOf("brief")).toBeLessThan(COUNT);
});
