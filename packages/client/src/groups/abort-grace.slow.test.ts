// What a consumer gives back after its signal has aborted, and what its program can still do.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Scope } from "../runtime/scope.ts";
import { delay, FakeOrders, useSteppedTime } from "../testing/index.ts";
import type { Consumer } from "../api/consumer.ts";

const ABORTED = { code: "ABORTED" };
let orders: FakeOrders;
let end: AbortController;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  await orders.fill(10, 1);
  end = new AbortController();
});

afterEach(() => orders.stop());

async function abortAtThird(consumer: Consumer, finish = async () => {}) {
  for await (const record of consumer) {
    if (record.position !== 2) continue;
    end.abort();
    await finish();
  }
}

it("commits and leaves its group, and later calls end as they did before", async () => {
  const consumer = orders.member({ signal: end.signal, commitIntervalMs: 3_600_000 });
  await expect(abortAtThird(consumer)).rejects.toMatchObject(ABORTED);
  await consumer.closed;
  expect([orders.group.members.size, orders.storedOf(0)]).toEqual([0, 3]);
  await expect(abortAtThird(consumer)).rejects.toMatchObject(ABORTED);
  await expect(consumer.run({ handler() {} })).rejects.toMatchObject(ABORTED);
  await consumer.commit();
  await consumer.close();
  await expect(consumer.commit()).rejects.toMatchObject({ code: "CLOSED" });
});

it("leaves after a run", async () => {
  const consumer = orders.member({ signal: end.signal });
  const handler = vi.fn(() => end.abort());
  await expect(consumer.run({ handler })).rejects.toMatchObject(ABORTED);
  await consumer.closed;
  expect([orders.group.members.size, orders.storedOf(0)]).toEqual([0, handler.mock.calls.length]);
});

it("leaves after maxPollIntervalMs, without committing the unfinished record", async () => {
  const times = { maxPollIntervalMs: 1_000, commitIntervalMs: 3_600_000 };
  const consumer = orders.member({ signal: end.signal, ...times });
  for await (const record of consumer) if (record.position === 2) break;
  end.abort();
  await consumer.closed;
  expect([orders.group.members.size, orders.storedOf(0)]).toEqual([0, 2]);
});

it("keeps its partitions until the loop has finished its record", async () => {
  const consumer = orders.member({ signal: end.signal });
  await expect(abortAtThird(consumer, () => delay(3_500))).rejects.toMatchObject(ABORTED);
  await consumer.closed;
  expect(orders.storedOf(0)).toBe(3);
});

it("keeps its partitions until a manual commit", async () => {
  const consumer = orders.member({ signal: end.signal, commit: "manual" });
  await expect(abortAtThird(consumer)).rejects.toMatchObject(ABORTED);
  await delay(500);
  expect(orders.group.members.size).toBe(1);
  await consumer.commit();
  await consumer.closed;
  expect([orders.group.members.size, orders.storedOf(0)]).toEqual([0, 3]);
});

it("waits only briefly for more metadata if the program already awaits closed", async () => {
  const consumer = orders.member({ signal: end.signal, commit: "manual" });
  const { closed } = consumer;
  const { topic, partition } = (await consumer[Symbol.asyncIterator]().next()).value;
  consumer.pass();
  await consumer.commit([{ topic, partition, offset: 1n, metadata: "file-1" }]);
  using sleep = vi.spyOn(Scope.prototype, "sleep");
  end.abort();
  await closed;
  const waitedMs = 100 * sleep.mock.calls.filter(([ms]) => ms === 100).length;
  expect(waitedMs).toBeGreaterThanOrEqual(3_000);
  expect(waitedMs).toBeLessThan(10_000);
});

it("closes when its signal had aborted from the start", async () => {
  const consumer = orders.member({ signal: AbortSignal.abort() });
  await consumer.closed;
  await expect(abortAtThird(consumer)).rejects.toMatchObject(ABORTED);
});
