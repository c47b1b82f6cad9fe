// Records of a producer that is closed before they are stored.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { delay, FakeOrders } from "../testing/index.ts";

let orders: FakeOrders;

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

describe("a producer that closes", () => {
  test("gives up a record whose topic was not found yet", async () => {
    const producer = orders.log.producer();
    const lost = producer.send({ topic: "late", value: "x" });
    const refused = expect(lost).rejects.toMatchObject({ code: "CLOSED" });
    await producer.close({ timeoutMs: 20 });
    orders.cluster.createTopic("late", 1);
    await refused;
  });

  test("waits for a conditional append that has just begun", async () => {
    const producer = orders.log.producer();
    const place = { topic: "orders", partition: 0 };
    const stored = producer.append({ ...place, records: [{ value: "x" }], expectedOffset: 0 });
    await producer.close();
    expect(await stored).toEqual({ ...place, offset: 0n });
  });

  test("does not report a refused conditional append again", async () => {
    const producer = orders.log.producer();
    const records = [{ value: "x" }, { value: "y" }];
    const refused = producer.append({ topic: "orders", partition: 0, records, expectedOffset: 7 });
    await expect(refused).rejects.toMatchObject({ code: "WRONG_EXPECTED_OFFSET" });
    await producer.flush();
    await producer.close();
  });

  test("leaves no timer of a batch that lingered", async () => {
    const timerCount = (): number =>
      process.getActiveResourcesInfo().filter((name) => name === "Timeout").length;
    await orders.log.producer().send({ topic: "orders", value: "x" });
    const before = timerCount();
    const producers = Array.from({ length: 20 }, () => orders.log.producer({ lingerMs: 60_000 }));
    for (const producer of producers) await producer.enqueue({ topic: "orders", value: "x" });
    await delay(20);
    await Promise.all(producers.map((producer) => producer.close()));
    expect(timerCount()).toBeLessThan(before + 20);
  });
});
