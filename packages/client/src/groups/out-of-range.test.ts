// A consumer whose next records retention deletes while it reads.
import { CodedError } from "@stratalog/base";
import { afterEach, beforeEach, expect, test } from "vitest";
import { connect } from "../api/connect.ts";
import { delay, FakeOrders, take, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;

const assign = [{ topic: "orders", partition: 0, offset: 0 }];

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  await fill();
});

afterEach(() => orders.stop());

async function fill(): Promise<void> {
  const producer = orders.log.producer({ maxBatchBytes: 2_000 });
  for (let n = 0; n < 200; n++) {
    await producer.enqueue({ topic: "orders", partition: 0, value: String(n).padStart(500, "0") });
  }
  await producer.close();
}

test("still delivers the records that it had fetched", async () => {
  const consumer = orders.log.consumer({
    assign,
    bufferBytes: 10_000,
    autoOffsetReset: "earliest",
  });
  const seen: number[] = [];
  for await (const record of consumer) {
    if (seen.push(record.position) === 1) {
      // Its buffer is full; the broker then reports that the next records are deleted.
      await delay(50);
      orders.cluster.partition("orders", 0).start = 150;
      orders.cluster.onAppended();
      await delay(50);
    }
    if (record.position === 150) break;
  }
  expect(seen.length).toBeGreaterThan(10);
  expect(seen).toEqual([...seen.slice(0, -1).keys(), 150]);
});

test("a group fails at deleted records, and its error names the way on", async () => {
  orders.group.offsets.set("orders/0", 20);
  orders.cluster.partition("orders", 0).start = 150;
  const consumer = orders.member();
  await expect(take(consumer, 1)).rejects.toMatchObject({
    code: "OFFSET_OUT_OF_RANGE",
    message: expect.stringContaining("reset-offsets billing --topic orders --partition 0"),
  });
  await consumer.close();
  expect(orders.storedOf(0)).toBe(20);
  expect(await take(orders.member({ autoOffsetReset: "earliest" }), 1)).toEqual([150]);
});

test("a group fails at an offset beyond the end, and does not skip the records before it", async () => {
  orders.group.offsets.set("orders/0", 900);
  const consumer = orders.member();
  await expect(take(consumer, 1)).rejects.toThrow(
    /orders\/0 ends at offset \d+, before the position 900/,
  );
  await consumer.close();
  expect(await take(orders.member({ autoOffsetReset: "earliest" }), 1)).toEqual([0]);
});

test("a new group does not fail at records that are deleted while it starts", async () => {
  const consumer = orders.member({ fromBeginning: undefined });
  consumer.on("assigned", () => void (orders.cluster.partition("orders", 0).start = 150));
  expect(await take(consumer, 1)).toEqual([150]);
});

test("continues after an outage during the offset reset", async () => {
  await using log = connect({ brokers: orders.cluster.addresses, requestTimeoutMs: 200 });
  orders.cluster.partition("orders", 0).start = 150;
  const listOffsets = (): never => {
    throw new CodedError("LEADER_NOT_AVAILABLE", "there is an election");
  };
  const { brokers } = orders.cluster;
  for (const broker of brokers) broker.extra.set("FetchService", { listOffsets });
  const reading = take(log.consumer({ assign, autoOffsetReset: "earliest" }), 1);
  await delay(500);
  for (const broker of brokers) broker.extra.delete("FetchService");
  expect(await reading).toEqual([150]);
});

test("continues in a recreated topic whose first records are deleted", async () => {
  const consumer = orders.log.consumer({
    assign,
    bufferBytes: 10_000,
    autoOffsetReset: "earliest",
  });
  const seen: number[] = [];
  for await (const record of consumer) {
    if (seen.push(record.position) > 1) break;
    orders.cluster.createTopic("orders", 4);
    orders.cluster.partition("orders", 0).start = 150;
    await fill();
  }
  expect(seen).toEqual([0, 150]);
});
