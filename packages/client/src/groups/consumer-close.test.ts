// What a close waits for. A close that waited for its own caller would end with a warning.
import { until } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { connect } from "../api/connect.ts";
import type { Consumer } from "../api/consumer.ts";
import type { Stratalog } from "../api/stratalog.ts";
import { delay, FakeOrders, useSteppedTime } from "../testing/index.ts";

let orders: FakeOrders;
let log: Stratalog;
let warnings: string[];

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
  await orders.fill(3, 3);
  warnings = [];
  const logger = { warn: (_fields, text) => warnings.push(text) };
  log = connect({ brokers: orders.cluster.addresses, logger });
});

afterEach(async () => {
  await log.close();
  await orders.stop();
  expect(warnings).toEqual([]);
});

const member = (options = {}) => orders.member({ commitIntervalMs: 3_600_000, ...options }, log);
const sentCount = () => orders.cluster.partition("orders", 1).end;

type Work = (offset: bigint) => Promise<unknown>;
const READERS: Record<string, (consumer: Consumer, work: Work) => Promise<void>> = {
  handler: (consumer, work) => consumer.run({ handler: ({ offset }) => work(offset) }),
  loop: async (consumer, work) => {
    for await (const { offset } of consumer) await work(offset);
  },
  "loop over batches": async (consumer, work) => {
    for await (const batch of consumer.batches({ max: 1 })) await work(batch.firstOffset);
  },
  "loop over generators": async (consumer, work) => {
    async function* offsets() {
      for await (const { offset } of consumer) yield offset;
    }
    async function* delegated() {
      yield* offsets();
    }
    for await (const offset of delegated()) await work(offset);
  },
};

describe.each(Object.entries(READERS))("a %s", (_name, read) => {
  test.each(["consumer", "client"])("that closes its %s completes its record", async (what) => {
    const consumer = member();
    let storedAtClose: number | undefined;
    await read(consumer, async (offset) => {
      if (offset === 0n) return;
      await delay(1);
      await (what === "client" ? log : consumer).close();
      storedAtClose = orders.storedOf(0);
    });
    await consumer.closed;
    expect([storedAtClose, orders.storedOf(0), orders.group.members.size]).toEqual([1, 2, 0]);
  });

  test("that awaits its close through a callback completes its record", async () => {
    const consumer = member();
    await read(consumer, async () => {
      const closed = Promise.withResolvers<void>();
      void consumer.close({ timeoutMs: 3_500 }).then(() => closed.resolve());
      await closed.promise;
    });
    await consumer.closed;
    expect(orders.storedOf(0)).toBe(1);
  });

  test("holds up a close from outside, which commits and flushes at once", async () => {
    const [begun, finish] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const producer = log.producer({ lingerMs: 60_000 });
    const reading = read(member(), async (offset) => {
      if (offset === 0n)
        return await producer.enqueue({ topic: "orders", partition: 1, value: "" });
      begun.resolve();
      await finish.promise;
      await log.producer().send({ topic: "orders", partition: 1, value: "" });
    });
    await begun.promise;
    let isClosed = false;
    const closing = log.close().then(() => (isClosed = true));
    await until(() => orders.storedOf(0) === 1 && sentCount() === 1);
    await delay(200);
    expect(isClosed).toBe(false);
    finish.resolve();
    await Promise.all([closing, reading]);
    expect([orders.storedOf(0), sentCount()]).toEqual([2, 2]);
  });
});

test("a handler that closes its client waits for the other handlers", async () => {
  const steps: bigint[] = [];
  await member().run({
    concurrency: 3,
    orderBy: "none",
    handler: async ({ offset }) => {
      await delay(offset === 1n ? 300 : 20);
      if (offset !== 1n) await log.close();
      steps.push(offset);
    },
  });
  await log.close();
  expect([steps[0], orders.storedOf(0)]).toEqual([1n, 3]);
});

test("a handler that closes its client completes its record beside one that hangs", async () => {
  await member().run({
    concurrency: 2,
    orderBy: "none",
    drainTimeoutMs: 2_500,
    handler: ({ offset }) =>
      offset === 0n ? delay(50).then(() => log.close()) : Promise.withResolvers().promise,
  });
  await log.close();
  expect([orders.storedOf(0), warnings.splice(0).length]).toEqual([1, 1]);
});

test("a close that a handler has begun and does not await waits for that handler", async () => {
  const stored = Promise.withResolvers<number>();
  await member().run({
    handler: async () => {
      void log.close().then(() => stored.resolve(orders.storedOf(0)));
      await delay(300);
    },
  });
  expect(await stored.promise).toBe(1);
});

test("a handler that closes another consumer waits for that one's handler", async () => {
  const [begun, other] = [Promise.withResolvers<void>(), member()];
  void other.run({ handler: () => (begun.resolve(), delay(300)) });
  await begun.promise;
  const reader = log.consumer({ assign: [{ topic: "orders", partition: 0, offset: 2 }] });
  const stored = Promise.withResolvers<number>();
  void reader.run({
    handler: async () => {
      await other.close();
      stored.resolve(orders.storedOf(0));
    },
  });
  expect(await stored.promise).toBe(1);
});

test("a loop that has committed its record closes its consumer fully", async () => {
  const consumer = member();
  for await (const _ of consumer) {
    await consumer.commit();
    await consumer.close();
    expect(orders.group.members.size).toBe(0);
  }
});

test("a later timeout ends the wait for an iterator that nobody reads on", async () => {
  const consumer = member();
  await (() => consumer[Symbol.asyncIterator]().next())();
  await Promise.all([consumer.close(), log.close({ timeoutMs: 500 })]);
  expect(warnings.splice(0)[0]).toContain("after 300 ms");
});
