// A batch of which a loop has read a part.
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { delay, FakeOrders, useSteppedTime } from "../testing/index.ts";
import type { Consumer } from "../api/consumer.ts";

let orders: FakeOrders;
let seen: number[];

beforeEach(useSteppedTime);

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

const at = { topic: "orders", partition: 1 };

async function firstBatch(consumer: Consumer) {
  return (await consumer.batches().next()).value ?? expect.unreachable();
}

describe("a batch that ends early", () => {
  test.each([
    ["a pause", (consumer: Consumer) => consumer.pause(), 3],
    ["a seek back", (consumer: Consumer) => consumer.seek({ ...at, offset: 0n }), 3],
    ["a seek to its end", (consumer: Consumer) => consumer.seek({ ...at, offset: 10n }), 10],
  ])("by %s shrinks, and refuses a commit that skips records", async (_name, cut, stored) => {
    const consumer = orders.member({ commit: "manual" });
    const batch = await firstBatch(consumer);
    for (const { offset } of batch) if (offset === 2n) cut(consumer);
    expect(batch).toMatchObject({ endOffset: 3n, count: 3 });
    await consumer.commit([{ ...at, offset: batch.endOffset }]);
    const refusal = await consumer.commit([{ ...at, offset: 10n }]).catch(({ code }) => code);
    expect(refusal).toBe(stored === 10 ? undefined : "INVALID_REQUEST");
    expect(orders.storedOf(1)).toBe(stored);
  });

  test("leaves records that were committed ahead to the next owner", async () => {
    const [first, second] = [orders.member({ commit: "before" }), orders.member()];
    const loops: Promise<void>[] = [
      read(first, async () => {
        loops.push(read(second, () => {}));
        await until(() => orders.group.members.size === 2);
        await delay(50);
      }),
    ];
    await until(() => seen.length === 10);
    expect(seen).toEqual(numbers);
    await Promise.all([first.close(), second.close(), ...loops]);
  });
});

test("a batch that already counts as done does not end early", async () => {
  const consumer = orders.member();
  const batches = consumer.batches({ max: 5 });
  const { value: first } = await batches.next();
  await batches.next();
  consumer.pause();
  expect([...first]).toHaveLength(5);
});
