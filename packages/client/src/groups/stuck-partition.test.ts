// A partition whose batches were returned because one of its records takes long.
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { delay, FakeOrders, useSteppedTime } from "../testing/index.ts";
import type { Consumer } from "../api/consumer.ts";

let orders: FakeOrders;
let consumer: Consumer;
let seen: number[];
let release: () => void;
let running: Promise<void>;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  await orders.fill(10, 1);
  consumer = orders.member();
  seen = [];
  const busy = new Promise<void>((resolve) => {
    release = resolve;
  });
  running = consumer.run({
    readAhead: 1,
    retry: { attempts: 1 },
    handler: async ({ position }) => {
      seen.push(position);
      if (position > 0) return;
      await busy;
      throw new Error("no stock");
    },
  });
  // A second without progress, between two checks.
  await delay(2_100);
});

afterEach(() => orders.stop());

describe("a partition whose batches were returned", () => {
  test("is read by the next run", async () => {
    release();
    await expect(running).rejects.toThrow("no stock");
    const next = consumer.run({ handler: ({ position }) => seen.push(position) });
    await until(() => seen.length === 11);
    expect(seen).toEqual([0, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    await consumer.close();
    await next;
  });

  test("continues at the offset of a seek", async () => {
    consumer.seek({ topic: "orders", partition: 0, offset: 5 });
    release();
    await until(() => seen.length === 6);
    expect(seen).toEqual([0, 5, 6, 7, 8, 9]);
    await consumer.close();
    await running;
  });
});
