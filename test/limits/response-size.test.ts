// A gRPC client with its library's default limit of 4 MiB reads everything, once and in order.
import { callUnary, createServiceClient } from "@stratalog/protocol";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

const MIB = 1024 * 1024;
const KEY = Buffer.from("k");

const cluster = await startTestCluster();
afterAll(() => cluster.stop());
const log = cluster.connect();

const upTo = (length) => Array.from({ length }, (_, index) => index);
const offsetsOf = (records) => records.map(({ offset }) => offset);

function plainCall(service, method, limitBytes = 4 * MIB) {
  const channelOptions = { "grpc.max_receive_message_length": limitBytes };
  const client = createServiceClient(service, { address: cluster.addresses[0], channelOptions });
  onTestFinished(() => client.close());
  return (request) =>
    callUnary(client[method].bind(client), request, { deadlineMs: Date.now() + 120_000 });
}

/** Creates a topic and a queue of one name, whose records take little room until they are decoded. */
async function fill(name, records, partitions = 1) {
  const config = { "max.message.bytes": String(15 * MIB) };
  await log.admin().createTopic({ name, partitions, keyIndex: partitions === 1, config });
  await log.admin().createQueue({ name, topic: name, lockMs: 600_000 });
  const producer = log.producer({ compression: "gzip", maxBatchBytes: 15 * MIB });
  await producer.sendBatch({ topic: name, records });
  await producer.close();
}

async function takeAll(queue, count, limitBytes?) {
  const take = plainCall("QueueService", "take", limitBytes);
  const taken = [];
  while (taken.length < count) {
    const { jobs } = await take({ queue, maxJobs: 10_000, maxWaitMs: 60_000 });
    expect(jobs.length).toBeGreaterThan(0);
    taken.push(...jobs);
  }
  expect(new Set(taken.map(({ attempt }) => attempt))).toEqual(new Set([1]));
  return taken;
}

async function peekAll(queue, limitBytes?) {
  const peek = plainCall("QueueService", "peekJobs", limitBytes);
  const listed = [];
  for (let start; start !== null;) {
    const { jobs, next } = await peek({ queue, maxJobs: 1_000, start });
    expect(jobs.length).toBeGreaterThan(0);
    listed.push(...jobs);
    start = next;
  }
  return listed;
}

describe.each([
  { topic: "large-values", count: 100, value: "v".repeat(60_000) },
  { topic: "large-headers", count: 100, value: "v", headers: { note: "h".repeat(60_000) } },
  // The values alone would fit in 4 MiB.
  { topic: "small-records", count: 10_000, value: "v".repeat(410) },
  { topic: "oversized-records", count: 2, value: "v".repeat(5 * MIB), limitBytes: 6 * MIB },
])("responses with $topic", ({ topic, count, limitBytes, ...record }) => {
  beforeAll(() =>
    fill(
      topic,
      upTo(count).map(() => ({ key: KEY, ...record })),
    ),
  );

  it("fit in Fetch", async () => {
    const fetch = plainCall("FetchService", "fetch", limitBytes);
    const offsets = [];
    for (let offset = 0; offset < count;) {
      const { records, nextOffset } = await fetch({ topic, offset, maxRecords: 10_000 });
      expect(nextOffset).toBeGreaterThan(offset);
      offsets.push(...offsetsOf(records));
      offset = nextOffset;
    }
    expect(offsets).toEqual(upTo(count));
  });

  it.each([false, true])("fit in Read, with backwards: %s", async (backwards) => {
    const read = plainCall("StreamService", "read", limitBytes);
    const offsets = [];
    let fromOffset;
    do {
      const page = await read({ topic, key: KEY, backwards, fromOffset, maxRecords: 10_000 });
      expect(page.records.length).toBeGreaterThan(0);
      offsets.push(...offsetsOf(page.records));
      fromOffset = page.nextOffset;
    } while (fromOffset !== undefined);
    expect(backwards ? offsets.toReversed() : offsets).toEqual(upTo(count));
  });

  it("fit in Take, which counts no attempt for the jobs that it leaves out", async () => {
    const jobs = await takeAll(topic, count, limitBytes);
    expect(jobs.map((job) => job.record.offset)).toEqual(upTo(count));
  });

  it("fit in PeekJobs", async () => {
    const jobs = await peekAll(topic, limitBytes);
    expect(jobs.map((job) => job.record.offset)).toEqual(upTo(count));
  });
});

describe("the limit of a response", () => {
  it("applies to all partitions of a queue together", async () => {
    const headers = { note: "h".repeat(60_000) };
    const records = upTo(120).map((index) => ({
      partition: index % 3,
      value: `${index}`,
      headers,
    }));
    await fill("spread", records, 3);
    for (const jobs of [await peekAll("spread"), await takeAll("spread", 120)]) {
      const values = jobs.map(({ record }) => Number(Buffer.from(record.value).toString()));
      expect(values.toSorted((a, b) => a - b)).toEqual(upTo(120));
    }
  });

  it("rises with a max_bytes above 4 MiB", async () => {
    await fill(
      "raised",
      upTo(100).map(() => ({ key: KEY, value: "v".repeat(60_000) })),
    );
    const fetch = plainCall("FetchService", "fetch", 8 * MIB);
    expect((await fetch({ topic: "raised", maxBytes: 8 * MIB })).records.length).toBe(100);
  });
});
