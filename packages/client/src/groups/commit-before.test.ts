// Consumers that commit records before they deliver them.
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { delay, FakeOrders, take, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

describe("a consumer that commits before", () => {
  test("keeps a commit that it made before reading the records", async () => {
    const records = Array.from({ length: 10 }, (_, n) => ({ partition: 0, value: String(n) }));
    await orders.log.producer().sendBatch({ topic: "orders", records });
    const consumer = orders.member({ commit: "before" });
    for await (const record of consumer) {
      await (record.position === 0 ? consumer.commit() : consumer.commit(record));
      expect(orders.storedOf(0)).toBe(10);
      if (record.position === 1) break;
    }
    await consumer.close();
    // The records of its current batch that it did not start go to the next consumer.
    expect(orders.storedOf(0)).toBe(2);
  });

  test("keeps such commits for partitions that stay in a rebalance", async () => {
    const records = Array.from({ length: 10 }, (_, n) => ({ partition: 0, value: String(n) }));
    await orders.log.producer().sendBatch({ topic: "orders", records });
    const consumer = orders.member({ commit: "before" });
    for await (const record of consumer) {
      if (record.position < 3) continue;
      const other = orders.member({ commit: "before" });
      const waiting = take(other, 1);
      await until(() => other.assignment.length === 2);
      // It continues in the batch that is already committed.
      expect(orders.storedOf(0)).toBe(10);
      await other.close();
      await waiting;
      break;
    }
  });

  test("leaves records to the next consumer that it had not started at close", async () => {
    orders.group.offsets.set("orders/0", 0);
    const consumer = orders.member({ commit: "before" });
    const reading = take(consumer, 1);
    await until(() => consumer.assignment.length === 4);
    orders.group.isGone = true;
    orders.group.breakStreams();
    await orders.fill(10, 1);
    // It waits for the coordinator to store the commit.
    await delay(50);
    const closing = consumer.close();
    orders.group.isGone = false;
    await closing;
    expect(await reading).toEqual([]);
    expect(orders.storedOf(0)).toBe(0);
  });
});
