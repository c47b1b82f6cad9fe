// Errors of callers whose wait ends before the broker has answered: the outcome is "none" only if
// the record is not stored.
import { CodedError } from "@stratalog/base";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { FakeOrders, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;
const place = { topic: "orders", partition: 0 };

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  await orders.log.producer().send({ ...place, value: "first" });
});

afterEach(() => orders.stop());

/** Lets brokers store without an answer; resolves when one has. */
function loseAnswers(): Promise<void> {
  return new Promise((resolve) => {
    orders.cluster.fateOf = () => {
      resolve();
      return "store-without-answer";
    };
  });
}

/** Code and outcome of what a promise rejects with. */
async function failureOf(promise: Promise<unknown>): Promise<unknown> {
  const error = await promise.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  return error instanceof CodedError ? [error.code, error.outcomeUnknown] : error;
}

describe("a signal", () => {
  const records = [{ value: "a" }, { value: "b" }];
  const producer = () => orders.log.producer();
  test.each([
    ["send", (signal: AbortSignal) => producer().send({ ...place, value: "a" }, { signal })],
    [
      "sendBatch",
      (signal: AbortSignal) => producer().sendBatch({ topic: "orders", records }, { signal }),
    ],
    [
      "append",
      (signal: AbortSignal) =>
        producer().append({ ...place, records, expectedOffset: 1 }, { signal }),
    ],
  ])("that ends a %s leaves in doubt what has left", async (_name, send) => {
    const controller = new AbortController();
    const isStored = loseAnswers();
    const failure = failureOf(send(controller.signal));
    await isStored;
    controller.abort();
    expect(await failure).toEqual(["ABORTED", true]);
  });

  test("gives the outcome 'none' when it ends a wait for memory", async () => {
    const small = orders.log.producer({ maxBufferBytes: 1_024 });
    void loseAnswers();
    await small.enqueue({ ...place, value: "x".repeat(2_000) });
    const controller = new AbortController();
    const failure = failureOf(small.send({ ...place, value: "a" }, controller));
    controller.abort();
    expect(await failure).toEqual(["ABORTED", false]);
  });

  test("gives an unknown outcome when it ends a change of the cluster", async () => {
    const createTopic = vi.fn(() => new Promise<object>(() => {}));
    for (const broker of orders.cluster.brokers) broker.extra.set("AdminService", { createTopic });
    const controller = new AbortController();
    const { signal } = controller;
    const created = orders.log.admin().createTopic({ name: "new", partitions: 1 }, { signal });
    const failure = failureOf(created);
    await expect.poll(() => createTopic).toHaveBeenCalled();
    controller.abort();
    expect(await failure).toEqual(["ABORTED", true]);
  });
});

test("a closed producer reports an unknown outcome only for records that were sent", async () => {
  const producer = orders.log.producer({ maxInFlight: 1 });
  const isStored = loseAnswers();
  const sent = failureOf(producer.send({ ...place, value: "a" }));
  await isStored;
  const waiting = failureOf(producer.send({ ...place, value: "b" }));
  await producer.close({ timeoutMs: 0 });
  expect([await sent, await waiting]).toEqual([
    ["CLOSED", true],
    ["CLOSED", false],
  ]);
});
