import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { FakeOrders, useSteppedTime } from "../testing/index.ts";

const topic = "orders";
const FOR_EVER = 3_600_000;
let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
});
afterEach(() => orders.stop());

/** Stores each record in a batch of its own. */
async function sendSingly(count: number, partition = 0): Promise<void> {
  const producer = orders.log.producer();
  for (let n = 0; n < count; n++) await producer.send({ topic, partition, value: String(n) });
}

async function countsOf(batches, total: number): Promise<number[]> {
  const counts: number[] = [];
  for await (const batch of batches) {
    counts.push([...batch].length);
    expect(batch.count).toBe(counts.at(-1));
    if (counts.reduce((sum, each) => sum + each) >= total) break;
  }
  return counts;
}

describe.each([
  ["a consumer", (options?: object) => orders.member(options)],
  ["a replay", (options?: object) => orders.log.replay({ topic, follow: true, ...options })],
])("the batches of %s", (_name, open) => {
  test("are the stored ones without options", async () => {
    await sendSingly(3);
    const records = Array(4).fill({ partition: 0, value: "v" });
    await orders.log.producer().sendBatch({ topic, records });
    expect(await countsOf(open().batches(), 7)).toEqual([1, 1, 1, 4]);
  });

  test("are joined and split to max", async () => {
    await sendSingly(7);
    const records = Array(13).fill({ partition: 0, value: "v" });
    await orders.log.producer().sendBatch({ topic, records });
    const batches = open().batches({ max: 5, maxWaitMs: FOR_EVER });
    expect(await countsOf(batches, 20)).toEqual([5, 5, 5, 5]);
  });

  test("are joined but not split with whole", async () => {
    await sendSingly(7);
    const records = Array(13).fill({ partition: 0, value: "v" });
    await orders.log.producer().sendBatch({ topic, records });
    const batches = open().batches({ max: 5, maxWaitMs: FOR_EVER, whole: true });
    expect(await countsOf(batches, 20)).toEqual([5, 15]);
  });

  test.each([undefined, 50])("are delivered unfilled with a maxWaitMs of %s", async (maxWaitMs) => {
    await sendSingly(1);
    expect(await countsOf(open().batches({ max: 5, maxWaitMs }), 1)).toEqual([1]);
  });

  test("do not wait when the buffer is full", async () => {
    await sendSingly(40);
    const batches = open({ bufferBytes: 1_024 }).batches({ max: 40, maxWaitMs: FOR_EVER });
    const [count] = await countsOf(batches, 1);
    expect(count).toBeLessThan(20);
  });

  test("of a full partition do not wait for another partition", async () => {
    await sendSingly(1, 0);
    await sendSingly(3, 1);
    const { value } = await open().batches({ max: 3, maxWaitMs: FOR_EVER }).next();
    expect(value).toMatchObject({ partition: 1, count: 3 });
  });

  test.each([{ max: 0 }, { max: 1.5 }, { maxWaitMs: -1 }, { maxWaitMs: Infinity }])(
    "refuse %o",
    (options) => {
      expect(() => open().batches(options)).toThrow(Object.keys(options)[0]);
    },
  );
});

test("a replay does not wait at its end", async () => {
  await sendSingly(7);
  const batches = orders.log.replay({ topic }).batches({ max: 5, maxWaitMs: FOR_EVER });
  expect(await countsOf(batches, Infinity)).toEqual([5, 2]);
});

test("another name for max is refused", () => {
  expect(() => orders.log.replay({ topic }).batches({ batchSize: 5 })).toThrow('write "max"');
});

test.each(["consumer", "replay"])("a %s refuses to read a batch after its end", async (kind) => {
  const { log } = orders;
  await log.producer().sendBatch({ topic, records: Array(2).fill({ partition: 0, value: "v" }) });
  const reader = kind === "replay" ? log.replay({ topic }) : orders.member({}, log);
  const { value: batch } = await reader.batches().next();
  const [[first], [second]] = [batch, batch];
  expect([first.offset, second.offset, ...batch]).toEqual([0n, 1n]);
  expect(() => [...batch]).toThrow("a batch was iterated again");
});

test("records that wait for their batch are neither delivered nor committed", async () => {
  await sendSingly(8);
  const consumer = orders.member();
  const reading = countsOf(consumer.batches({ max: 5, maxWaitMs: FOR_EVER }), Infinity);
  await until(() => orders.storedOf(0) === 5 && consumer.positions[0]?.lag === 3n);
  await consumer.close();
  expect([await reading, orders.storedOf(0)]).toEqual([[5], 5]);
});

test("a loop reads the partitions in turn", async () => {
  await orders.fill(2_000, 1, 0);
  await sendSingly(1, 2);
  const consumer = orders.member();
  let count = 0;
  for await (const { partition } of consumer) {
    if (count++ === 0) await until(() => consumer.positions.every(({ lag }) => lag !== undefined));
    if (partition === 2) break;
  }
  expect(count).toBeLessThan(300);
});

test("a paused partition's lag keeps growing", async () => {
  await sendSingly(1);
  const consumer = orders.member();
  for await (const _ of consumer) break;
  consumer.pause();
  await sendSingly(4);
  await expect.poll(() => consumer.positions.find((each) => each.partition === 0)?.lag).toBe(4n);
});

test("the fetched event and the counters still tell of stored batches", async () => {
  await sendSingly(6);
  const counts: number[] = [];
  const listener = ({ recordCount }) => counts.push(recordCount);
  subscribe("stratalog:client:fetched", listener);
  await countsOf(orders.log.replay({ topic }).batches({ max: 4 }), Infinity);
  unsubscribe("stratalog:client:fetched", listener);
  expect(counts).toEqual(Array(6).fill(1));
  expect(orders.log.metrics()).toMatchObject({ batchesFetched: 6, recordsFetched: 6 });
});
