import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

const BACKLOG = 4_000;
const bufferBytes = 256 * 1024;
let cluster;
let log;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
});
afterAll(() => cluster[Symbol.asyncDispose]());

async function fill(topic: string, partitions: number): Promise<void> {
  await log.admin().createTopic({ name: topic, partitions });
  await using producer = log.producer({ maxBatchBytes: 1_024 });
  const value = "x".repeat(250);
  const records = Array.from({ length: BACKLOG * partitions }, (_, n) => {
    return { partition: n % partitions, value };
  });
  await producer.sendBatch({ topic, records });
}

it("slow partitions with a backlog leave room for a quiet one, and tell their lag", async () => {
  await fill("newsletters", 5);
  await log.admin().createTopic({ name: "resets", partitions: 1 });
  const topics = ["newsletters", "resets"];
  await using consumer = log.consumer({ group: "mail", topics, from: "earliest", bufferBytes });
  const counts = { newsletters: 0, resets: 0 };
  const running = consumer.run({
    concurrency: 8,
    async handler({ topic }) {
      // The partitions advance, so they never count as stuck.
      if (topic === "newsletters") await new Promise((resolve) => setTimeout(resolve, 100));
      counts[topic]++;
    },
  });
  await expect.poll(() => counts.newsletters).toBeGreaterThan(10);
  await log.producer().send({ topic: "resets", value: "ann" });
  await expect.poll(() => counts.resets).toBe(1);
  // Without shares the record waits until a quarter of the buffer, 250 records, is handled.
  expect(counts.newsletters).toBeLessThan(150);

  await log.producer().send({ topic: "newsletters", partition: 0, value: "one more" });
  const end = () => {
    const { offset, lag } = consumer.positions.find(
      ({ topic, partition }) => topic === "newsletters" && partition === 0,
    );
    return offset + lag;
  };
  await expect.poll(end).toBe(BigInt(BACKLOG + 1));
  await consumer.close();
  await running;
});

it("a loop over one partition's backlog gives way to a new record of another", async () => {
  await fill("reports", 1);
  await log.admin().createTopic({ name: "alerts", partitions: 1 });
  const topics = ["reports", "alerts"];
  await using consumer = log.consumer({ group: "desk", topics, from: "earliest", bufferBytes });
  let count = 0;
  for await (const batch of consumer.batches({ max: 10 })) {
    if (batch.topic === "alerts") break;
    if (count++ > 0) continue;
    await log.producer().send({ topic: "alerts", value: "fire" });
    await expect
      .poll(() => consumer.positions.find(({ topic }) => topic === "alerts").lag)
      .toBe(1n);
  }
  expect(count).toBeLessThanOrEqual(2);
});

describe("one busy partition among many idle ones", () => {
  /** Its even share is four of these records, and the whole buffer holds 250. */
  async function consumerOf(topic: string, count: number) {
    await log.admin().createTopic({ name: topic, partitions: 32 });
    const producer = log.producer();
    for (let n = 0; n < count; n++) {
      await producer.send({ topic, partition: 0, key: `k${n}`, value: "x".repeat(950) });
    }
    return log.consumer({ group: topic, topics: [topic], from: "earliest", bufferBytes });
  }

  it("keeps all handlers busy, and goes on while one record is slow", async () => {
    await using consumer = await consumerOf("uploads", 150);
    const [allRun, othersDone] = [Promise.withResolvers(), Promise.withResolvers()];
    let [startedCount, doneCount] = [0, 0];
    const running = consumer.run({
      concurrency: 40,
      orderBy: "key",
      async handler({ offset }) {
        if (++startedCount === 40) allRun.resolve();
        await (offset === 0n ? othersDone : allRun).promise;
        if (++doneCount === 149) othersDone.resolve();
      },
    });
    await expect.poll(() => doneCount).toBe(150);
    await consumer.close();
    await running;
  });

  it("fills the batches of a slow sink", async () => {
    await using consumer = await consumerOf("exports", 150);
    const counts: number[] = [];
    for await (const { count } of consumer.batches({ max: 50, maxWaitMs: 3_600_000 })) {
      if (counts.push(count) === 2) break;
    }
    expect(counts[1]).toBe(50);
  });
});

it.each(["replay", "consumer"])("a %s reads what has arrived without waiting", async (kind) => {
  const topic = `single-${kind}`;
  await log.admin().createTopic({ name: topic, partitions: 1 });
  const producer = log.producer();
  for (let n = 0; n < 600; n++) await producer.send({ topic, value: n });
  await using consumer = log.consumer({ assign: [{ topic, partition: 0, offset: 0 }] });
  const records = (kind === "replay" ? log.replay({ topic }) : consumer)[Symbol.asyncIterator]();
  await records.next();
  let waitedCount = 0;
  for (let n = 1; n < 600; n++) {
    const [next, later] = [records.next(), Promise.withResolvers()];
    queueMicrotask(() => later.resolve("waited"));
    if ((await Promise.race([next, later.promise])) === "waited") waitedCount++;
    expect((await next).value.json()).toBe(n);
  }
  // The records may come in several messages, and a consumer lets timers run twice a second.
  expect(waitedCount).toBeLessThan(60);
  await records.return();
});
