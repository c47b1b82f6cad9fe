// Records that wait before they enter a batch: for their topic's metadata, or for memory.
import { machineClock } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { decodeBatch } from "@stratalog/record-batch";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { connect } from "../api/connect.ts";
import { delay, FakeOrders, useSteppedTime } from "../testing/index.ts";
import { Cluster } from "../connection/cluster.ts";
import type { Stratalog } from "../api/stratalog.ts";

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

const place = { topic: "orders", partition: 0 };

function stored(): readonly { readonly value: string; readonly timestampMs: number }[] {
  return orders.cluster
    .partition("orders", 0)
    .batches.flatMap((batch) => [...decodeBatch(batch)])
    .map(({ value, timestampMs }) => {
      return { value: Buffer.from(value ?? []).toString(), timestampMs };
    });
}

test("are stored as they were when they were sent", async () => {
  const producer = orders.log.producer({ maxBufferBytes: 1_024 });
  const order = { number: 0 };
  const bytes = Buffer.from("a");
  const sends: Promise<unknown>[] = [];
  for (; order.number < 100; order.number++) sends.push(producer.send({ ...place, value: order }));
  sends.push(producer.send({ ...place, value: bytes }));
  bytes.write("b");
  await Promise.all(sends);
  const numbers = Array.from({ length: 100 }, (_, number) => JSON.stringify({ number }));
  expect(stored().map(({ value }) => value)).toEqual([...numbers, "a"]);
});

test("share the search for their topic, unless they need different things of it", async () => {
  const search = vi.spyOn(Cluster.prototype, "topicWith");
  const producer = orders.log.producer();
  const sends = Array.from({ length: 2_000 }, () => producer.send({ ...place, value: "a" }));
  const lost = producer.send({ ...place, partition: 4, value: "b" });
  const withId = producer.send({ ...place, id: "1", value: "c" });
  await expect(lost).rejects.toMatchObject({ code: "UNKNOWN_TOPIC_OR_PARTITION" });
  await expect(withId).rejects.toThrow("does not have deduplication turned on");
  expect((await Promise.all(sends)).at(-1)?.offset).toBe(1_999n);
  expect(search.mock.calls.length).toBeLessThan(1_000);
  search.mockRestore();
});

describe("of a topic that does not exist", () => {
  const unknown = { code: "UNKNOWN_TOPIC_OR_PARTITION" };
  const record = { topic: "order", value: "x" };
  let log: Stratalog;
  beforeEach(() => {
    log = connect({ brokers: orders.cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
  });
  afterEach(() => log.close());

  test("fail the flush when nobody awaits them, and end no process", async () => {
    const producer = log.producer();
    void producer.enqueue(record);
    await expect(producer.flush()).rejects.toMatchObject(unknown);
    await producer.flush();
    void producer.enqueue(record);
    await expect(producer.close({ timeoutMs: 20 })).rejects.toMatchObject({ code: "CLOSED" });
  });

  test("fail where they are awaited, and not once more", async () => {
    const producer = log.producer();
    const awaited = async (): Promise<void> => await producer.enqueue(record);
    await expect(awaited()).rejects.toMatchObject(unknown);
    await producer.flush();
    await producer.close();
  });
});

test("end their wait when their signal aborts, whoever waits before them", async () => {
  orders.cluster.fateOf = () => "drop";
  const producer = orders.log.producer({ maxBufferBytes: 1_024 });
  await producer.enqueue({ ...place, value: "x".repeat(2_000) });
  const first = producer.enqueue({ ...place, value: "a" });
  const second = producer.enqueue({ ...place, value: "b" }, { signal: AbortSignal.timeout(50) });
  await expect(second).rejects.toMatchObject({ code: "ABORTED" });
  void producer.close({ timeoutMs: 0 }).catch(() => {});
  await expect(first).rejects.toMatchObject({ code: "CLOSED" });
});

/** How long each of 100 simultaneous sends waits until it is refused; in turn they would take 30 s. */
async function refusalsMs(send: () => Promise<unknown>): Promise<readonly number[]> {
  const startMs = machineClock.monotonicMs();
  const sends = Array.from({ length: 100 }, () =>
    expect(send())
      .rejects.toThrow()
      .then(() => machineClock.monotonicMs() - startMs),
  );
  return await Promise.all(sends);
}

test("are all refused after `maxBlockMs` when there is no room", async () => {
  const producer = orders.log.producer({ maxBufferBytes: 1_024, maxBlockMs: 300 });
  await producer.send({ ...place, value: "a" });
  orders.cluster.fateOf = () => "drop";
  await producer.enqueue({ ...place, value: "x".repeat(2_000) });
  const waitsMs = await refusalsMs(() => producer.send({ ...place, value: "b" }));
  expect(Math.max(...waitsMs)).toBeLessThan(1_000);
  await producer.close({ timeoutMs: 0 }).catch(() => {});
});

test("do not run out of time behind a list that advances", async () => {
  // Each record fills the buffer and lingers, so the list takes longer than `maxBlockMs`.
  const producer = orders.log.producer({ maxBufferBytes: 1_024, maxBlockMs: 1_500, lingerMs: 100 });
  const record = { partition: 0, value: "x".repeat(2_000) };
  const records = Array.from({ length: 17 }, () => record);
  const list = producer.sendBatch({ topic: "orders", records });
  const last = await producer.send({ ...place, value: "last" });
  expect([(await list).length, last.offset]).toEqual([17, 17n]);
});

test("are all refused at once when no broker is there", async () => {
  await using log = connect({ brokers: ["127.0.0.1:1"], requestTimeoutMs: 300 });
  const producer = log.producer();
  const waitsMs = await refusalsMs(() => producer.send({ ...place, value: "a" }));
  expect(Math.max(...waitsMs)).toBeLessThan(1_000);
});

test("cost nothing when they are refused because so many wait", async () => {
  await using log = connect({ brokers: ["127.0.0.1:1"], requestTimeoutMs: 300 });
  const producer = log.producer();
  const record = { ...place, value: null };
  for (let n = 0; n < 100_000; n++) void producer.enqueue(record);
  const { signal } = new AbortController();
  const listen = vi.spyOn(signal, "addEventListener");
  expect(() => producer.enqueue(record, { signal })).toThrow("100000 records are already waiting");
  expect(listen).not.toHaveBeenCalled();
  await expect(producer.flush()).rejects.toMatchObject({ code: "BROKER_NOT_AVAILABLE" });
});

test("hold up no flush when they come after it", async () => {
  const producer = orders.log.producer({ maxBufferBytes: 1_024 });
  let isOver = false;
  const send = async (): Promise<void> => {
    while (!isOver) await producer.enqueue({ ...place, value: "x".repeat(100) });
  };
  // Together they keep the queue of waiting records from becoming empty.
  const senders = [send(), send(), send()];
  await delay(50);
  await producer.flush({ signal: AbortSignal.timeout(DEADLINES.waitMs) }).finally(() => {
    isOver = true;
  });
  await Promise.all(senders);
});

test("carry their own time after a refused one", async () => {
  let nowMs = 1_000;
  await using log = connect({ brokers: orders.cluster.addresses, now: () => nowMs });
  const producer = log.producer();
  await producer.send({ ...place, value: "a" });
  await expect(producer.send({ ...place, value: () => {} })).rejects.toMatchObject({
    code: "SERDE_FAILED",
  });
  nowMs = 5_000;
  await producer.send({ ...place, value: "b" });
  expect(stored().map(({ timestampMs }) => timestampMs)).toEqual([1_000, 5_000]);
});
