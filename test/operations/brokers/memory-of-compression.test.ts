import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { residentMemoryOf } from "../../kit/observers/resident-memory.ts";
import { runsLong } from "../../kit/long-tests.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const MIB = 1024 * 1024;
const TEXT = readFileSync(join(repositoryRoot, "ARCHITECTURE.md"));
const SETTINGS = { "log.cleaner.backoff.ms": 50, "tail.cache.bytes": 8 * MIB };

const canBeSlow = runsLong("the memory of compression", "it writes 150 MB");

it.runIf(canBeSlow)("a broker compresses its history in little memory", async () => {
  const cluster = await ProcessCluster.create({ brokers: 1, settings: SETTINGS });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const broker = cluster.broker(1);
  broker.optimize();
  await broker.start();
  const log = connect({ brokers: cluster.addresses });
  onTestFinished(() => log.close());
  const admin = log.admin();
  const config = { "segment.bytes": `${16 * MIB}` };
  await admin.createTopic({ name: "events", partitions: 1, config });
  const records = Array.from({ length: 500 }, (_, at) => {
    return { value: TEXT.subarray(20 * at, 20 * at + 1_000) };
  });
  const producer = log.producer();
  for (let count = 0; count < 300; count++) {
    await producer.sendBatch({ topic: "events", records });
  }

  const before = residentMemoryOf(broker.pid);
  await admin.alterConfig("events", { set: { "segment.compression.delay.ms": "0" } });
  await eventually(
    "a compressed history",
    async () => (await admin.describeTopicSizes()).topics[0].storedBytes < 40 * MIB,
    { pollMs: 500 },
  );
  // The thread and zlib take about 60 MiB. Keeping the history would add 150 MB.
  expect(residentMemoryOf(broker.pid).peakMib - before.peakMib).toBeLessThan(100);
});
