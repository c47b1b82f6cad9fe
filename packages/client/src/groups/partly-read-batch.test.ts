// A batch of which a loop has read a part.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { delay, FakeOrders, until } from "../testing/index.ts";
import type { Consumer } from "../api/consumer.ts";

let orders: FakeOrders;
let seen: number[];

beforeEach(async () => {
  orders = await FakeOrders.start();
  seen = [];
  const records = Array.from({ length: 10 }, (_, n) => ({ partition: 1, value: String(n) }));
  await orders.log.producer().sendBatch({ topic: "orders", records });
});

afterEach(() => orders.stop());

const numbers = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9];

/** Reads all records in batches; calls `afterThird` after the third record. */
async function read(consumer: Consumer, afterThird: () => unknown): Promise<void> {
  for await (const batch of consumer.batches()) {
    for (const record of batch) if (seen.push(Number(record.text())) === 3) await afterThird();
  }
}

describe("a commit while a batch is read", () => {
  test("covers the records that were read", async () => {
    const consumer = orders.member({ commit: "manual" });
    const loop = read(consumer, () => consumer.commit());
    await until(() => seen.length === 10);
    expect(orders.storedOf(1)).toBe(3);
    await consumer.close();
    await loop;
  });

  test("leaves the other records for after a pause", async () => {
    const consumer = orders.member();
    const loop = read(consumer, async () => {
      await consumer.commit();
      consumer.pause();
      setTimeout(() => consumer.resume(), 20);
    });
    await until(() => orders.storedOf(1) === 10);
    expect(seen).toEqual(numbers);
    await consumer.close();
    await loop;
  });

  test("leaves the other records for the partition's next owner", async () => {
    const first = orders.member();
    const second = orders.member();
    const loops: Promise<void>[] = [
      read(first, async () => {
        await first.commit();
        loops.push(read(second, () => {}));
        await until(() => orders.group.members.size === 2);
        // The first member learns of the rebalance over a socket.
        await delay(50);
      }),
    ];
    await until(() => orders.storedOf(1) === 10);
    expect(seen).toEqual(numbers);
    await first.close();
    await second.close();
    await Promise.all(loops);
  });
});
