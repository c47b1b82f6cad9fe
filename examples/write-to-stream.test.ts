import { Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { Consumer, Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { writeLines } from "./write-to-stream.ts";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  await log.admin().createTopic({ name: "orders", partitions: 1 });
  const records = Array.from({ length: 2_000 }, (_, n) => ({ value: String(n) }));
  await log.producer().sendBatch({ topic: "orders", records });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

/** Copies into a slow sink whose fourth write fails, and returns the group's committed offset. */
async function committedAfterFailure(
  group: string,
  copy: (consumer: Consumer, sink: Writable) => Promise<void>,
): Promise<bigint | undefined> {
  let writeCount = 0;
  const sink = new Writable({
    objectMode: true,
    write(_chunk, _encoding, done) {
      setTimeout(() => done(++writeCount > 3 ? new Error("the disk is full") : null), 20);
    },
  });
  const consumer = log.consumer({ group, topics: ["orders"], from: "earliest" });
  await expect(copy(consumer, sink)).rejects.toThrow("the disk is full");
  await consumer.close();
  return (await log.admin().describeGroup(group)).offsets[0]?.offset;
}

it("commits only the records that the sink has written", async () => {
  expect(await committedAfterFailure("careful", writeLines)).toBe(3n * 500n);
});

it("differs from pipeline, which commits records that are still in the sink's buffer", async () => {
  const copy = (consumer: Consumer, sink: Writable): Promise<void> => pipeline(consumer, sink);
  expect(await committedAfterFailure("hasty", copy)).toBeGreaterThan(3n);
});
