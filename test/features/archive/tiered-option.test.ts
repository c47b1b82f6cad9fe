// The typed option of `createTopic` for tiered storage, against a directory as the object store.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { startTestCluster } from "@stratalog/testing";

it("uploads a topic with tieredStorage, and none without", async () => {
  const archive = mkdtempSync(join(tmpdir(), "stratalog-tiers-"));
  const cluster = await startTestCluster({ archive });
  onTestFinished(async () => {
    await cluster.stop();
    rmSync(archive, { recursive: true });
  });
  await using log = cluster.connect();
  const admin = log.admin();
  const tieredStorage = { localRetentionMs: 1, localRetentionBytes: 1, uploadIntervalMs: 1_000 };
  await admin.createTopic({ name: "tiered", partitions: 1, tieredStorage });
  await admin.createTopic({ name: "local", partitions: 1, tieredStorage: false });
  await log.producer().send({ topic: "tiered", value: 1 });
  await expect.poll(() => admin.describeTopicArchive("tiered")).toMatchObject([{ endOffset: 1n }]);
  expect(await admin.describeTopicArchive("local")).toEqual([]);
});
