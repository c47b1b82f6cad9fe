// Housekeeping must not wait for another write, whatever a topic indexes.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { connect } from "@stratalog/client";
import { afterAll, beforeAll, describe, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

let bucket, cluster, log;

beforeAll(async () => {
  bucket = await mkdtemp(join(tmpdir(), "stratalog-bucket-"));
  const settings = {
    "log.cleaner.backoff.ms": 100,
    "remote.storage.url": pathToFileURL(bucket).href,
    "remote.storage.default": "false",
  };
  cluster = await ProcessCluster.start({ brokers: 1, settings });
  log = connect({ brokers: cluster.addresses });
});

afterAll(async () => {
  await log.close();
  await cluster[Symbol.asyncDispose]();
  await rm(bucket, { recursive: true, force: true });
});

const IDS = { "message.id.window.ms": "1000" };
const TIERED = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
const PATIENCE = { interval: 250 };

async function valuesOf(topic) {
  const values = [];
  for await (const record of log.replay({ topic })) values.push(record.text());
  return values;
}

describe.concurrent.each([
  ["nothing", false, {}],
  ["keys", true, {}],
  ["ids", false, IDS],
  ["both", true, IDS],
  ["both-and-is-tiered", true, { ...IDS, ...TIERED }],
])("a quiet topic that indexes %s", (name, keyIndex, further) => {
  const create = (topic, config) =>
    log.admin().createTopic({ name: topic, keyIndex, config: { ...further, ...config } });

  it("loses a deleted value and its tombstone to compaction", async ({ expect }) => {
    const topic = `compacted-${name}`;
    await create(topic, {
      "cleanup.policy": "compact",
      "max.compaction.lag.ms": "1000",
      "delete.retention.ms": "1000",
    });
    await log.producer().send({
      topic,
      key: "ann",
      value: "Oslo",
      ...("message.id.window.ms" in further && { id: "1" }),
    });
    await log.producer().send({ topic, key: "ann", value: null });
    await log.producer().send({ topic, key: "bob", value: "Rome" });
    await expect.poll(() => valuesOf(topic), PATIENCE).toEqual(["Rome"]);
  });

  it("loses its expired records to retention", async ({ expect }) => {
    const topic = `expiring-${name}`;
    await create(topic, { "retention.ms": "1000", "segment.ms": "1000" });
    await log.producer().send({ topic, key: "ann", value: "Oslo" });
    // Retention never deletes the newest segment, and only a write begins the next one.
    await setTimeout(3_000);
    await log.producer().send({ topic, key: "bob", value: "Rome" });
    await expect.poll(() => valuesOf(topic), PATIENCE).toEqual(["Rome"]);
  });
});
