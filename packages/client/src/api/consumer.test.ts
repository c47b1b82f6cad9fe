// Consumers against brokers and a coordinator that speak real gRPC on loopback.
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { connect } from "./connect.ts";
import { delay, FakeOrders, take, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

describe("a consumer", () => {
  test("leaves a silent broker that no longer leads", async () => {
    await orders.fillEvenly(40);
    const assign = [{ topic: "orders", partition: 0, offset: 0 }];
    const consumer = orders.log.consumer({ assign });
    expect((await take(consumer, 10)).length).toBe(10);
    consumer.pass();
    orders.cluster.broker(1).isMute = true;
    orders.cluster.moveLeader("orders", 0, 2);
    const reading = take(consumer, 1);
    await orders.log.producer().send({ topic: "orders", partition: 0, value: "99" });
    expect(await reading).toEqual([99]);
  });

  test("reads assigned partitions from the given offsets", async () => {
    await orders.fillEvenly(400);
    const consumer = orders.log.consumer({
      assign: [
        { topic: "orders", partition: 1, offset: 90n },
        { topic: "orders", partition: 2, offset: "latest" },
      ],
    });
    expect(await take(consumer, 10)).toEqual([361, 365, 369, 373, 377, 381, 385, 389, 393, 397]);
    await expect(consumer.commit()).rejects.toMatchObject({ code: "INVALID_REQUEST" });
  });

  test("seeks to a time, to the beginning and to the end", async () => {
    const producer = orders.log.producer();
    for (const value of [0, 1, 2, 3]) {
      const timestamp = 1_000 + value * 100;
      await producer.send({ topic: "orders", partition: 0, value: String(value), timestamp });
    }
    const offset = { timestamp: new Date(1_150) };
    const consumer = orders.log.consumer({ assign: [{ topic: "orders", partition: 0, offset }] });
    expect(await take(consumer, 2)).toEqual([2, 3]);
    await consumer.seekTo("earliest");
    expect(await take(consumer, 1)).toEqual([0]);
    await consumer.seekTo({ timestamp: 1_100 }, consumer.assignment);
    expect(await take(consumer, 1)).toEqual([1]);
    await consumer.seekTo("latest");
    expect(consumer.positions[0]?.offset).toBe(4n);
  });

  test("follows seek and pause", async () => {
    await orders.fillEvenly(400);
    const consumer = orders.log.consumer({
      assign: [
        { topic: "orders", partition: 0, offset: "earliest" },
        { topic: "orders", partition: 1, offset: 0 },
      ],
    });
    const seen: string[] = [];
    for await (const record of consumer) {
      seen.push(`${record.partition}/${record.offset}`);
      if (record.partition === 0 && record.offset === 99n) break;
      if (seen.length === 1) {
        consumer.pause([{ topic: "orders", partition: 0 }]);
        consumer.seek({ topic: "orders", partition: 1, offset: 97n });
      }
      if (seen.length === 4) consumer.resume();
    }
    expect(seen.slice(1, 4)).toEqual(["1/97", "1/98", "1/99"]);
    expect(seen.filter((each) => each.startsWith("0/"))).toHaveLength(100);
    expect(new Set(seen).size).toBe(seen.length);
  });

  test.each(["after", "manual"] as const)(
    "is done with a record that it committed, when it commits %s",
    async (commit) => {
      await orders.fill(10, 1);
      const consumer = orders.member({ commit });
      for await (const record of consumer) {
        if (record.position < 3) continue;
        await consumer.commit(record);
        // Time for a few of its periodic commits.
        await delay(100);
        break;
      }
      expect(orders.storedOf(0)).toBe(4);
      expect(await take(consumer, 1)).toEqual([4]);
      await consumer.close();
      expect(orders.storedOf(0)).toBe(4);
    },
  );

  test("keeps a commit that had to wait for the coordinator", async () => {
    await orders.fill(10, 1);
    const consumer = orders.member({ commitIntervalMs: 50 });
    for await (const record of consumer) {
      if (record.position === 3) await until(() => orders.storedOf(0) === 3);
      if (record.position < 4) continue;
      orders.group.isGone = true;
      orders.group.breakStreams();
      const commit = consumer.commit(record);
      // Its next periodic commit is due meanwhile.
      await delay(100);
      orders.group.isGone = false;
      await commit;
      break;
    }
    await consumer.close();
    expect(orders.storedOf(0)).toBe(5);
  });

  test("ends at once when its signal aborts, and commits the records that are done", async () => {
    const records = Array.from({ length: 10 }, (_, n) => ({ partition: 0, value: String(n) }));
    await orders.log.producer().sendBatch({ topic: "orders", records });
    const end = new AbortController();
    const consumer = orders.member({ signal: end.signal });
    const seen: number[] = [];
    const loop = (async () => {
      for await (const record of consumer) if (seen.push(record.position) === 3) end.abort();
    })();
    await expect(loop).rejects.toMatchObject({ code: "ABORTED" });
    expect(seen).toEqual([0, 1, 2]);
    await consumer.close();
    expect(orders.storedOf(0)).toBe(3);
  });

  test("delivers no record after close, also after a long pause of its loop", async () => {
    await orders.fill(10, 1);
    const consumer = orders.member();
    const records = consumer[Symbol.asyncIterator]();
    await records.next();
    await delay(600);
    const next = records.next();
    await consumer.close();
    expect(await next).toMatchObject({ done: true });
    expect(orders.storedOf(0)).toBe(1);
  });

  test("delivers the remaining records of a paused batch after resume", async () => {
    const records = Array.from({ length: 10 }, (_, n) => ({ partition: 0, value: String(n) }));
    await orders.log.producer().sendBatch({ topic: "orders", records });
    const assign = [{ topic: "orders", partition: 0, offset: 0 }];
    const consumer = orders.log.consumer({ assign });
    const seen: number[] = [];
    for await (const batch of consumer.batches()) {
      for (const record of batch) {
        seen.push(Number(record.text()));
        if (seen.length !== 3) continue;
        consumer.pause();
        setTimeout(() => consumer.resume(), 20);
      }
      if (seen.length > 3) break;
    }
    expect(seen).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  test("fails when its offset was deleted, unless told to continue at the oldest record", async () => {
    await orders.fillEvenly(400);
    orders.cluster.partition("orders", 0).start = 50;
    const assign = [{ topic: "orders", partition: 0, offset: 10 }];
    const lenient = orders.log.consumer({ assign, autoOffsetReset: "earliest" });
    expect((await take(lenient, 1)).length).toBe(1);
    expect(lenient.positions[0]?.offset).toBe(51n);
    const usual = orders.log.consumer({ assign, autoOffsetReset: "latest" });
    expect((await take(usual, 1)).length).toBe(1);
    expect(usual.positions[0]?.offset).toBe(51n);
    const strict = orders.log.consumer({ assign });
    await expect(take(strict, 1)).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
    await expect(take(strict, 1)).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
    await strict.seekTo("earliest");
    expect((await take(strict, 1)).length).toBe(1);
  });

  test.each([
    ["a group's member", { group: "billing", topics: ["orders"] }],
    ["a reader of partitions", { assign: [{ topic: "orders", partition: 0, offset: "latest" }] }],
  ] as const)("closes at once while it begins: %s", async (_, options) => {
    const consumer = orders.log.consumer(options);
    const running = consumer.run({ handler: () => {} });
    // `close` would wait for a run that continued, and the test would time out.
    await consumer.close({ timeoutMs: 120_000 });
    await running;
  });

  test("close ends a waiting loop in bounded time without a broker", async () => {
    await orders.fillEvenly(4);
    const consumer = orders.member();
    const loop = take(consumer, 5);
    await until(
      () => consumer.positions.every(({ lag }) => lag === 0n) && orders.storedCount === 4,
    );
    await orders.cluster.stop();
    await consumer.close({ timeoutMs: 300 });
    expect((await loop).length).toBe(4);
  });

  test("starts with the next loop when the first one failed to start", async () => {
    const lone = connect({ brokers: orders.cluster.addresses, requestTimeoutMs: 300 });
    orders.cluster.moveLeader("orders", 0, 9);
    const consumer = lone.consumer({
      assign: [{ topic: "orders", partition: 0, offset: "latest" }],
    });
    await expect(take(consumer, 1)).rejects.toMatchObject({ retriable: true });
    orders.cluster.moveLeader("orders", 0, 1);
    const reading = take(consumer, 1);
    await until(() => consumer.positions[0]?.lag === 0n);
    await orders.log.producer().send({ topic: "orders", partition: 0, value: "5" });
    expect(await reading).toEqual([5]);
    await lone.close();
  });

  test("needs a group and topics, or partitions", () => {
    expect(() => orders.log.consumer({ group: "g", topics: [] })).toThrow("topics");
  });
});
