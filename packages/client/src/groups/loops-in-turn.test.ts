// Loops of different kinds, one after the other, over one consumer.
import { CodedError } from "@stratalog/base";
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { delay, FakeOrders, take, useSteppedTime } from "../testing/index.ts";
import { BatchQueue } from "../fetch/batch-queue.ts";
import type { Consumer } from "../api/consumer.ts";

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  // One batch.
  const records = Array.from({ length: 10 }, (_, n) => ({ partition: 0, value: String(n) }));
  await orders.log.producer().sendBatch({ topic: "orders", records });
});

afterEach(() => orders.stop());

/** The values of the next batch, which stays the current one. */
async function takeBatch(consumer: Consumer): Promise<readonly number[]> {
  for await (const batch of consumer.batches())
    return [...batch].map((each) => Number(each.text()));
  return [];
}

test("a loop over batches continues where a loop over records was left", async () => {
  const consumer = orders.member();
  expect(await take(consumer, 3)).toEqual([0, 1, 2]);
  consumer.pass();
  expect(await takeBatch(consumer)).toEqual([3, 4, 5, 6, 7, 8, 9]);
});

test("a loop over records continues after a batch that was marked as done", async () => {
  const consumer = orders.member();
  for await (const batch of consumer.batches()) {
    expect(batch.count).toBe(10);
    consumer.pass();
    break;
  }
  await orders.log.producer().send({ topic: "orders", partition: 0, value: "10" });
  expect(await take(consumer, 1)).toEqual([10]);
});

test("a run gets the buffer space of the loop before it", async () => {
  const records = [0, 1].map(() => ({ partition: 1, value: "x".repeat(1_000) }));
  await orders.log.producer().sendBatch({ topic: "orders", records });
  const assign = [{ topic: "orders", partition: 1, offset: 0 }];
  const consumer = orders.log.consumer({ assign, bufferBytes: 1_024 });
  await take(consumer, 1);
  const seen: number[] = [];
  const running = consumer.run({ handler: ({ position }) => seen.push(position) });
  await until(() => seen.length === 2);
  await consumer.close();
  await running;
});

test("a loop reads a recreated topic from its first record", async () => {
  const consumer = orders.log.consumer({ assign: [{ topic: "orders", partition: 0, offset: 0 }] });
  expect(await take(consumer, 3)).toEqual([0, 1, 2]);
  let isAsked = false;
  const listOffsets = (): never => {
    isAsked = true;
    throw new CodedError("LEADER_NOT_AVAILABLE", "there is an election");
  };
  for (const { extra } of orders.cluster.brokers) extra.set("FetchService", { listOffsets });
  orders.cluster.createTopic("orders", 4);
  const records = Array.from({ length: 10 }, (_, n) => ({ partition: 0, value: String(10 + n) }));
  await orders.log.producer().sendBatch({ topic: "orders", records });
  await until(() => isAsked);
  // Begins while the start offsets are unknown.
  const reading = take(consumer, 1);
  await delay(50);
  for (const { extra } of orders.cluster.brokers) extra.delete("FetchService");
  expect(await reading).toEqual([10]);
});

test.each([
  ["records", (consumer: Consumer) => take(consumer, 3)],
  ["batches", takeBatch],
])("a loop over %s may be sent elsewhere just as a batch comes", async (_what, read) => {
  const consumer = orders.log.consumer({ assign: [{ topic: "orders", partition: 0, offset: 0 }] });
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own queue below
  const next = BatchQueue.prototype.take;
  const spy = vi.spyOn(BatchQueue.prototype, "take").mockImplementation(function (
    this: BatchQueue<unknown, unknown>,
    size,
  ) {
    const batch = next.call(this, size);
    if (batch?.from === 0) consumer.seek({ topic: "orders", partition: 0, offset: 7 });
    return batch;
  });
  try {
    expect(await read(consumer)).toEqual([7, 8, 9]);
  } finally {
    spy.mockRestore();
  }
});
