import { setTimeout as delay } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { DEADLINES } from "@stratalog/base/testing";
import { CodedError, connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { eventually } from "../kit/waits/eventually.ts";

// What a client holds when the other side is slower than it, or gone. The brokers are processes of
// their own, so that this one's memory is the client's.

const MIB = 1024 * 1024;
const VALUE = new Uint8Array(1024).fill(7);
const LARGE_VALUE = new Uint8Array(10 * 1024).fill(7);

let cluster: ProcessCluster;
let client: Stratalog;

beforeAll(async () => {
  const settings = { "group.initial.rebalance.delay.ms": 0 };
  cluster = await ProcessCluster.start({ brokers: 1, settings });
  client = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
});

afterAll(async () => {
  await client.close({ timeoutMs: 1_000 }).catch(() => {});
  await cluster[Symbol.asyncDispose]();
});

setFlagsFromString("--expose-gc");
const collect: unknown = runInNewContext("gc");

/** Bytes that are in use after a collection: objects, and buffers beside them. */
function usedBytes(): number {
  if (typeof collect === "function") collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** Most bytes in use, over what was before, until a condition holds. */
async function growthUntil(isDone: () => boolean): Promise<number> {
  const beforeBytes = usedBytes();
  let most = 0;
  const measure = (): boolean => {
    most = Math.max(most, usedBytes() - beforeBytes);
    return isDone();
  };
  await eventually(String(isDone), measure, { pollMs: 300 });
  return most;
}

describe("the memory of a client", () => {
  it.each(["loop", "run"])("stays small with a consumer ten times slower: %s", async (how) => {
    const topic = `slow-${how}`;
    await client.admin().createTopic({ name: topic, partitions: 4 });
    await using producer = client.producer();
    await using consumer = client.consumer({
      group: topic,
      topics: [topic],
      fromBeginning: true,
      bufferBytes: MIB,
    });
    let allowed = 0;
    let handled = 0;
    const handle = async (): Promise<void> => {
      while (handled >= allowed) await delay(5);
      handled++;
    };
    // Memory is measured between rounds. What a producer buffers while the broker is slow, up to
    // its own limit, would otherwise count as the consumer's.
    const round = async (): Promise<number> => {
      for (let sent = 0; sent < 200; sent++) await producer.enqueue({ topic, value: LARGE_VALUE });
      await producer.flush();
      allowed += 20;
      await expect.poll(() => handled).toBe(allowed);
      return usedBytes();
    };
    const reading =
      how === "run"
        ? consumer.run({ handler: handle, concurrency: 1 })
        : (async () => {
            for await (const _ of consumer) await handle();
          })();
    const used: number[] = [];
    while (used.length < 12) used.push(await round());
    allowed = Infinity;
    await consumer.close();
    await reading;
    // After the first two rounds the consumer falls behind by another 18 MB, which stay in the log.
    expect(Math.max(...used.slice(2)) - used[1]!).toBeLessThan(8 * MIB);
  });

  it("keeps nothing of batches that were refused", async () => {
    await client.admin().createTopic({ name: "refused" });
    const producer = client.producer();
    await producer.send({ topic: "refused", value: VALUE });
    const batch = { topic: "refused", records: [{ value: VALUE, timestamp: Number.NaN }] };
    let refused = 0;
    const refuse = (): Promise<unknown> => producer.sendBatch(batch).catch(() => refused++);
    while (refused < 100) await refuse();
    const beforeBytes = usedBytes();
    while (refused < 10_000) await refuse();
    expect(usedBytes() - beforeBytes).toBeLessThan(2 * MIB);
    await producer.close();
  });

  it("keeps nothing of sends that were aborted in an outage", async () => {
    await using own = await ProcessCluster.start({ brokers: 1 });
    const log = connect({ brokers: own.addresses, requestTimeoutMs: DEADLINES.requestMs });
    onTestFinished(() => log.close({ timeoutMs: 0 }).catch(() => {}));
    const topic = "aborted";
    await log.admin().createTopic({ name: topic, partitions: 1 });
    const producer = log.producer({ maxBufferBytes: MIB, maxBlockMs: 3_600_000 });
    const record = { topic, value: new Uint8Array(50 * 1024) };
    await producer.send(record);
    await own.broker(1).kill();
    // These fill the buffer, and the last of them wait at the front of the line.
    for (let count = 0; count < 30; count++) producer.send(record).catch(() => {});
    const beforeBytes = usedBytes();
    for (let count = 0; count < 500; count++) {
      const stop = new AbortController();
      const options = { signal: stop.signal };
      const calls = Promise.allSettled([
        producer.send(record, options),
        producer.enqueue(record, options),
        producer.sendBatch({ topic, records: [{ value: record.value }] }, options),
        producer.append({ topic, partition: 0, expectedOffset: 1n, records: [record] }, options),
      ]);
      if (count % 100 === 0) await delay(1);
      stop.abort();
      const aborted = { reason: { code: "ABORTED", outcomeUnknown: false } };
      expect(await calls).toMatchObject([aborted, aborted, aborted, aborted]);
    }
    // The calls had 100 MiB of records.
    await expect.poll(() => usedBytes() - beforeBytes).toBeLessThan(8 * MIB);
  });

  it("stays small when every broker is gone, and closes without one", async () => {
    const topic = "gone";
    await client.admin().createTopic({ name: topic, partitions: 4 });
    const maxBufferBytes = 4 * MIB;
    // Longer than the test may take, so that a close that waited for the records would fail it.
    const deliveryTimeoutMs = 3_600_000;
    const producer = client.producer({ maxBufferBytes, maxBlockMs: 300, deliveryTimeoutMs });
    const consumer = client.consumer({ group: topic, topics: [topic], fromBeginning: true });
    await producer.send({ topic, value: VALUE });
    let handled = 0;
    const running = consumer.run({
      handler: () => {
        handled++;
      },
      concurrency: 4,
    });
    while (handled === 0) await delay(20);
    await cluster.broker(1).kill();
    const stop = new AbortController();
    let refused = 0;
    let lastRefusal = "";
    const sending = (async () => {
      while (!stop.signal.aborted) {
        try {
          await producer.enqueue({ topic, value: VALUE });
        } catch (error) {
          expect(CodedError.from(error).code).toBe("BUFFER_FULL");
          lastRefusal = CodedError.from(error).message;
          refused++;
        }
      }
    })();
    const growthBytes = await growthUntil(
      () => refused > 5 && lastRefusal.includes("no broker is reachable"),
    );
    stop.abort();
    await sending;
    expect(producer.bufferedBytes).toBeLessThanOrEqual(maxBufferBytes + MIB);
    expect(growthBytes).toBeLessThan(3 * maxBufferBytes);
    const [, closing] = await Promise.allSettled([
      consumer.close({ timeoutMs: 500 }),
      producer.close({ timeoutMs: 500 }),
      running,
    ]);
    expect(closing.status).toBe("rejected");
  });
});
