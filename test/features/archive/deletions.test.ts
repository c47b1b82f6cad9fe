// Deletions on three brokers with default intervals, so that only the deletion causes an upload.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Admin, connect } from "@stratalog/client";
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";

const PARTITIONS = [0, 1, 2];
let cluster, log, kafka, bucket;

beforeAll(async () => {
  bucket = pathToFileURL(await mkdtemp(join(tmpdir(), "stratalog-bucket-")));
  const settings = {
    "remote.storage.url": bucket.href,
    "remote.storage.default": "true",
    "remote.backup.retention.ms": "7d",
  };
  cluster = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
  log = connect({ brokers: cluster.addresses });
  kafka = new Kafka({ brokers: cluster.kafkaAddresses, logLevel: logLevel.NOTHING }).admin();
  await kafka.connect();
});

afterAll(async () => {
  await kafka?.disconnect();
  await log?.close();
  await cluster?.[Symbol.asyncDispose]();
  await rm(bucket, { recursive: true, force: true });
});

const strata = (line: string) => runStrata(`${line} --brokers ${cluster.addresses[0]}`);
const plan = (topic: string, at: string) =>
  strata(`topic restore ${topic} --as copy --at ${at} --from ${bucket.href}`);

/** Creates a topic with two records in each partition, and returns a time to restore it to. */
async function fill(topic: string, config = {}): Promise<string> {
  await log.admin().createTopic({ name: topic, partitions: PARTITIONS.length, config });
  const isBackedUp = async () => (await plan(topic, "-0s")).stdout !== "";
  await eventually("a backup of the metadata", isBackedUp, { pollMs: COMMAND_POLL_MS });
  await using producer = log.producer();
  for (const partition of [...PARTITIONS, ...PARTITIONS])
    await producer.send({ topic, partition, value: "1" });
  return new Date().toISOString();
}

async function expectRestorable(topic: string, at: string): Promise<void> {
  const { stdout, stderr } = await plan(topic, at);
  expect(stdout.match(/0 to 1\b/g), stdout + stderr).toHaveLength(PARTITIONS.length);
}

async function deleteWithKafka(topic: string): Promise<void> {
  // kafkajs deletes records only of topics that are in its cache.
  await kafka.fetchTopicOffsets(topic);
  const partitions = PARTITIONS.map((partition) => ({ partition, offset: "-1" }));
  await kafka.deleteTopicRecords({ topic, partitions });
}

test.each([
  ["cli-topic", (topic) => strata(`topic delete ${topic} --yes`)],
  ["cli-records", (topic) => strata(`topic delete-records ${topic} --before end --yes`)],
  ["kafka-topic", (topic) => kafka.deleteTopics({ topics: [topic], timeout: 30_000 })],
  ["kafka-records", deleteWithKafka],
])("the archive has every record after the deletion %s", async (topic, remove) => {
  const at = await fill(topic);
  await remove(topic);
  await expectRestorable(topic, at);
});

test("the records before an open transaction are uploaded, and the command warns of the rest", async () => {
  const at = await fill("open");
  await using producer = log.producer({ transactionTimeoutMs: 120_000 });
  const aborted = producer.transaction(async (tx) => {
    await tx.send({ topic: "open", partition: 0, value: "1" });
    const { stderr } = await strata("topic delete open --now --yes");
    expect(stderr).toMatch(/may lack its newest records: .* open\/0 wait at offset 2/);
    throw new Error("given up");
  });
  await expect(aborted).rejects.toThrow("given up");
  await expectRestorable("open", at);
});

test("the commands and their dry runs warn of paused uploads before they delete", async () => {
  await fill("paused", { "remote.log.copy.disable": "true" });
  await eventually(
    "the archive's beginning",
    async () => (await log.admin().describeTopicArchive("paused")).length === PARTITIONS.length,
  );
  const ofNothing = await strata("topic delete-records paused --before 0 --yes");
  expect(ofNothing).toMatchObject({ code: 0, stderr: expect.not.stringContaining("warning") });
  for (const command of ["delete-records paused --before 1", "delete paused --now"]) {
    const method = command.startsWith("delete-records") ? "deleteRecords" : "deleteTopic";
    const original = Admin.prototype[method];
    const warning = /warning: the archive may lack .* records: remote.log.copy.disable/;
    expect(await strata(`topic ${command} --dry-run`)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(warning),
    });
    // A command that stops at the deletion itself shows what it has printed before.
    const spy = vi.spyOn(Admin.prototype, method).mockImplementation(function (topic, options) {
      return options.dryRun
        ? original.call(this, topic, options)
        : Promise.reject(new Error("cut"));
    });
    const { stderr } = await strata(`topic ${command} --yes`).finally(() => spy.mockRestore());
    expect(stderr).toMatch(warning);
    expect(stderr).toContain("cut");
  }
});

test("calls about all partitions include those that the client has just added", async () => {
  const admin = log.admin();
  const topic = "grown";
  await admin.createTopic({ name: topic, partitions: 1 });
  const calls = [
    () => admin.listOffsets({ topic, at: "latest" }),
    () => admin.describeEnds(topic),
    () => admin.deleteRecords(topic, { before: "latest" }),
    () => admin.resetOffsets("readers", { topic, to: "earliest" }),
  ];
  await admin.describeEnds(topic);
  for (const [index, call] of calls.entries()) {
    await admin.addPartitions(topic, index + 2);
    expect(await call()).toHaveLength(index + 2);
  }
  await admin.addPartitions(topic, 6);
  await eventually(
    "six archives",
    async () => (await admin.describeTopicArchive(topic)).length === 6,
  );
});

test("a dry run refuses to delete records until their window of message ids is shortened", async () => {
  await fill("ids", { "message.id.window.ms": "86400000" });
  const remove = (flag: string) => strata(`topic delete-records ids --before end ${flag}`);
  for (const flag of ["--dry-run", "--yes"]) {
    expect((await remove(flag)).stderr).toContain(
      "offset 0 on; delete fewer, or shorten the window",
    );
  }
  expect((await strata("topic alter ids --set message.id.window.ms=1000 --yes")).code).toBe(0);
  const isAccepted = async () => (await remove("--dry-run")).code === 0;
  await eventually("the window's end", isAccepted, { pollMs: COMMAND_POLL_MS });
  expect((await remove("--yes")).code).toBe(0);
});
