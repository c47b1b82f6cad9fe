import { DEADLINES } from "@stratalog/base/testing";
import { startTestCluster } from "@stratalog/testing";
import { CompressionTypes, Kafka, logLevel } from "kafkajs";
import { expect, it, onTestFinished } from "vitest";

it("a Kafka producer replaces the SDK's jobs in all partitions, and a metric counts them", async () => {
  const cluster = await startTestCluster();
  onTestFinished(() => cluster.stop());
  const log = cluster.connect();
  onTestFinished(() => log.close());
  await log.admin().createQueue({ name: "pages", partitions: 3, unique: "key" });
  const queue = log.queue({ name: "pages" });
  const keys = ["", ...Array.from({ length: 9 }, (_, at) => `page-${at}`)];
  await queue.addBatch(keys.map((key) => ({ key, value: "old", delayMs: 3_600_000 })));

  const kafka = new Kafka({
    connectionTimeout: DEADLINES.waitMs,
    brokers: cluster.kafkaAddresses,
    logLevel: logLevel.NOTHING,
  });
  const producer = kafka.producer();
  await producer.connect();
  onTestFinished(() => producer.disconnect());
  const messages = keys.map((key) => ({ key, value: "new" }));
  await producer.send({ topic: "pages", messages, compression: CompressionTypes.GZIP });
  expect(await queue.counts()).toMatchObject({ waiting: 10, delayed: 0 });

  for await (const job of queue) {
    await queue.add({ key: job.key, value: "newer" });
    expect(await queue.counts()).toMatchObject({ waiting: 10, locked: 1 });
    await job.release();
    break;
  }
  const metrics = await (await fetch(`${cluster.consoleUrls[0]}metrics`)).text();
  expect(metrics).toMatch(/^stratalog_queue_job_events_total\{.*event="replaced".*\} 11$/m);
});
