// Outages of real brokers are in test/features/groups/readiness.test.ts.
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Consumer } from "../api/consumer.ts";
import { FakeOrders, take, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

const handler = (): void => {};
const at = (partition: number) => ({ topic: "orders", partition, offset: 0 });
const reach = (consumer: Consumer, state: string) => until(() => consumer.status.state === state);

test.each([
  ["a member", () => orders.member()],
  ["a reader of fixed partitions", () => orders.log.consumer({ assign: [at(0), at(1)] })],
])("%s connects, runs, pauses and closes", async (_, create) => {
  const consumer = create();
  consumer.pause();
  expect(consumer.status).toEqual({ state: "connecting", error: undefined });
  const running = consumer.run({ handler });
  await reach(consumer, "paused");
  consumer.resume([at(0)]);
  await reach(consumer, "running");
  consumer.pause([at(0)]);
  expect(consumer.status.state).toBe("paused");
  const closing = consumer.close();
  expect(JSON.stringify(consumer.status)).toBe('{"state":"closed"}');
  await Promise.all([closing, running]);
});

test("a member tells why it has not joined, or has lost its coordinator", async () => {
  orders.group.isGone = true;
  const consumer = orders.member();
  void consumer.run({ handler });
  await until(() => consumer.status.error !== undefined);
  const error = { code: "COORDINATOR_NOT_AVAILABLE" };
  expect(consumer.status).toMatchObject({ state: "connecting", error });
  orders.group.isGone = false;
  await reach(consumer, "running");
  consumer.pause();
  orders.group.isGone = true;
  orders.group.breakStreams();
  await until(() => consumer.status.error?.message.includes("gone by the test") === true);
  expect(consumer.status.state).toBe("disconnected");
  orders.group.isGone = false;
  await reach(consumer, "paused");
  expect(consumer.status.error).toBeUndefined();
});

test("a consumer is disconnected only when it has lost the leaders of all that it reads", async () => {
  const consumer = orders.log.consumer({ assign: [at(0), at(1)] });
  const single = orders.log.consumer({ assign: [at(1)] });
  for (const each of [consumer, single]) void each.run({ handler });
  await Promise.all([reach(consumer, "running"), reach(single, "running")]);
  await orders.cluster.broker(2).stop();
  await reach(single, "disconnected");
  single.seek(at(1));
  expect(single.status).toMatchObject({ state: "disconnected", error: expect.any(Error) });
  expect(consumer.status).toEqual({ state: "running", error: undefined });
  orders.cluster.moveLeader("orders", 1, 1);
  await reach(single, "running");
});

test("a failed run is reported until the consumer is read again", async () => {
  await orders.fill(1, 1);
  const consumer = orders.member();
  const error = new Error("the database is gone");
  const failing = consumer.run({ retry: { attempts: 1 }, handler: () => Promise.reject(error) });
  await expect(failing).rejects.toBe(error);
  expect(consumer.status).toEqual({ state: "closed", error });
  void consumer.run({ handler });
  expect(consumer.status).toEqual({ state: "running", error: undefined });
});

test("an error that ends a loop is reported, also after close", async () => {
  await orders.fill(10, 1);
  orders.cluster.partition("orders", 0).start = 5;
  const consumer = orders.log.consumer({ assign: [at(0)], autoOffsetReset: "none" });
  const error = { code: "OFFSET_OUT_OF_RANGE" };
  await expect(take(consumer, 1)).rejects.toMatchObject(error);
  expect(consumer.status).toMatchObject({ state: "closed", error });
  // This loop meets the error without waiting.
  await expect(consumer.batches().next()).rejects.toMatchObject(error);
  expect(consumer.status).toMatchObject({ state: "closed", error });
  await consumer.close();
  expect(consumer.status).toMatchObject({ state: "closed", error });
});

test("a member that has left because of a slow record is disconnected until it is back", async () => {
  await orders.fill(1, 1);
  const consumer = orders.member({ maxPollIntervalMs: 100 });
  await take(consumer, 1);
  await reach(consumer, "disconnected");
  expect(consumer.status.error?.message).toContain("maxPollIntervalMs");
  void consumer.run({ handler });
  await reach(consumer, "running");
});

test("a consumer is closed as soon as its signal aborts", () => {
  expect(orders.member({ signal: AbortSignal.abort() }).status.state).toBe("closed");
});
