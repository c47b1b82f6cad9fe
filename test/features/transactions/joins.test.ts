// Topics that share the states of a transform are handled in the order of their records' times.
import { randomBytes } from "node:crypto";
import { silentLogger } from "@stratalog/base";
import { until } from "@stratalog/base/testing";
import { json, type Stratalog, string } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, it } from "vitest";

const DAY_MS = 86_400_000;
const START_MS = Date.now() - DAY_MS;

let cluster: TestCluster;
let log: Stratalog;
let serial = 0;
const warnings: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
  const warn = (_fields: object, text: string): void => void warnings.push(text);
  log = cluster.connect({ logger: { ...silentLogger, warn } });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

/** Topics of prices and sales. Each sale names the price that is due, and gets a receipt. */
async function newShop(partitions = 1, producing = {}) {
  const group = `shop-${++serial}`;
  const [prices, sales, receipts] = ["prices", "sales", "receipts"].map((x) => `${group}-${x}`);
  for (const name of [prices, sales]) await log.admin().createTopic({ name, partitions });
  await log.admin().createTopic({ name: receipts, partitions: 1 });
  const producer = log.producer({ value: json(), ...producing });
  const topics = [prices, sales];
  let timestamp = START_MS;
  const charge = ({ topic, key, value }, { states }) =>
    topic === prices
      ? states.set("price", value.price)
      : { topic: receipts, key, value: [value.price, states.get("price") ?? null] };
  const newConsumer = (reading = {}) =>
    log.consumer({ group, topics, key: string, value: json(), ...reading });
  const start = (options = {}, consumer = newConsumer()) => {
    const states = { topic: `${group}-states` };
    const running = consumer.transform({ states, handler: charge, ...options });
    running.catch(() => {});
    return { consumer, running, [Symbol.asyncDispose]: () => consumer.close() };
  };
  const send = (topic: string, keys: string[], value: object, more = {}) => {
    const records = keys.map((key) => ({ key, value, timestamp: ++timestamp, ...more }));
    return producer.sendBatch({ topic, records });
  };
  return {
    group,
    prices,
    sales,
    charge,
    newConsumer,
    start,
    send,
    nextTime: () => ++timestamp,
    /** Sets a price for the keys, and then sells each of them. */
    async sell(keys: string[], price: number, saleCount = 1): Promise<void> {
      await send(prices, keys, { price });
      await send(sales, Array.from({ length: saleCount }, () => keys).flat(), { price });
    },
    /** Waits until all input is committed, and counts the receipts. */
    async outcome({ running }: { running: Promise<void> }) {
      const waits = topics.map((topic) => log.admin().waitForGroup(group, { topic, to: "end" }));
      await Promise.race([running, Promise.all(waits)]);
      const counts = { right: 0, wrong: 0 };
      for await (const receipt of log.replay({ topic: receipts })) {
        const [due, charged] = receipt.json();
        counts[due === charged ? "right" : "wrong"]++;
      }
      return counts;
    },
  };
}

const keysOf = (length: number): string[] => Array.from({ length }, (_, at) => `item-${at}`);
const warningOf = (text: string) => until(() => warnings.some((each) => each.includes(text)));

it("gives each sale of a backlog the price that was in force, and goes on live", async () => {
  const shop = await newShop();
  for (const price of [1, 2, 3, 4, 5]) await shop.sell(["tea"], price, 100);
  await using till = shop.start();
  expect(await shop.outcome(till)).toEqual({ right: 500, wrong: 0 });
  for (const price of [6, 7, 8]) await shop.sell(["tea"], price, 10);
  expect(await shop.outcome(till)).toEqual({ right: 530, wrong: 0 });
});

it("orders the results of another transform by the times of their inputs", async () => {
  const shop = await newShop();
  for (const price of [1, 2, 3]) {
    const headers = { "stratalog.input": `${shop.nextTime()}["front"]` };
    await shop.send(shop.prices, ["tea"], { price }, { headers, timestamp: Date.now() });
    await shop.send(shop.sales, ["tea"], { price });
  }
  await using till = shop.start();
  expect(await shop.outcome(till)).toEqual({ right: 3, wrong: 0 });
});

it("lets no record from the future hold back the prices of other keys", async () => {
  const shop = await newShop();
  await shop.send(shop.prices, ["odd"], { price: 0 }, { timestamp: Date.now() + DAY_MS / 48 });
  await shop.sell(["tea"], 1, 10);
  await using till = shop.start();
  expect(await shop.outcome(till)).toEqual({ right: 10, wrong: 0 });
});

it("holds the sales back while a price waits for its retry", async () => {
  const shop = await newShop();
  for (const price of [1, 2]) await shop.sell(["tea"], price, 5);
  const handler = (record, context) => {
    if (record.topic === shop.prices && context.attempt < 3) throw new Error("not yet");
    return shop.charge(record, context);
  };
  await using till = shop.start({ handler, retry: { backoffMs: 5 }, concurrency: 4 });
  expect(await shop.outcome(till)).toEqual({ right: 10, wrong: 0 });
});

it("waits for a price that an open transaction hides, without counting as stuck", async () => {
  const shop = await newShop();
  const release = Promise.withResolvers<void>();
  const opened = Promise.withResolvers<void>();
  const hiding = log.producer({ transactionTimeoutMs: 600_000 }).transaction(async (tx) => {
    const value = { price: 0 };
    await tx.send({ topic: shop.prices, key: "other", value, timestamp: shop.nextTime() });
    opened.resolve();
    await release.promise;
  });
  await opened.promise;
  await shop.sell(["tea"], 1);
  const consumer = shop.newConsumer({ maxPollIntervalMs: 1_000, commitIntervalMs: 100 });
  const revoked: unknown[] = [];
  consumer.on("revoked", (partitions) => void revoked.push(partitions));
  await using till = shop.start({}, consumer);
  await warningOf(`holds its other topics back until ${shop.prices}/0 can be read`);
  release.resolve();
  await hiding;
  expect(await shop.outcome(till)).toEqual({ right: 1, wrong: 0 });
  expect(revoked).toEqual([]);
});

it("waits for a paused input only while that has records, of which no push tells", async () => {
  const shop = await newShop();
  await shop.sell(["tea"], 1);
  await using till = shop.start();
  await shop.outcome(till);
  till.consumer.pause([{ topic: shop.prices, partition: 0 }]);
  await shop.send(shop.sales, ["tea"], { price: 1 });
  expect(await shop.outcome(till)).toEqual({ right: 2, wrong: 0 });
  await shop.sell(["tea"], 2);
  await warningOf(`until ${shop.prices}/0 is resumed`);
  till.consumer.resume();
  expect(await shop.outcome(till)).toEqual({ right: 3, wrong: 0 });
});

it("runs different partitions at the same time, and each of them one record at a time", async () => {
  const shop = await newShop(3);
  for (const price of [1, 2, 3]) await shop.sell(keysOf(12), price);
  const busy = new Set<number>();
  const allBusy = Promise.withResolvers<void>();
  const handler = async (record, context) => {
    expect(busy).not.toContain(record.partition);
    if (busy.add(record.partition).size === 3) allBusy.resolve();
    await allBusy.promise;
    busy.delete(record.partition);
    return shop.charge(record, context);
  };
  await using till = shop.start({ handler, concurrency: 8, orderBy: "key", retry: false });
  expect(await shop.outcome(till)).toEqual({ right: 36, wrong: 0 });
});

it.each(["none", "gzip"])(
  "goes on when the batches of many partitions exceed the buffer, with compression %s",
  async (compression) => {
    const shop = await newShop(24, { compression });
    const keys = keysOf(60);
    const padding = randomBytes(500).toString("hex").repeat(3);
    for (const price of [1, 2, 3]) {
      for (const topic of [shop.prices, shop.sales])
        await shop.send(topic, keys, { price, padding });
    }
    await using till = shop.start({}, shop.newConsumer({ bufferBytes: 4_096 }));
    expect(await shop.outcome(till)).toEqual({ right: 180, wrong: 0 });
  },
);

it("keeps the order when a second instance takes partitions over in a backlog", async () => {
  const shop = await newShop(3);
  for (const price of [1, 2, 3, 4]) await shop.sell(keysOf(12), price, 3);
  const second = shop.newConsumer();
  const halfway = Promise.withResolvers<void>();
  const handler = (record, context) => {
    if (record.value.price < 3 || second.assignment.length > 0) return shop.charge(record, context);
    halfway.resolve();
    throw new Error("not before the rebalance");
  };
  const retry = { attempts: 1_000_000, backoffMs: 20, maxBackoffMs: 20 };
  await using first = shop.start({ handler, retry, concurrency: 3 });
  await halfway.promise;
  await using other = shop.start({}, second);
  const running = Promise.race([first.running, other.running]);
  expect(await shop.outcome({ running })).toEqual({ right: 144, wrong: 0 });
});

it("brings the same partitions together for consumers that have joined before", async () => {
  const shop = await newShop(3);
  const consumers = [shop.newConsumer(), shop.newConsumer()];
  const stop = new AbortController();
  const idling = consumers.map((each) => each.run({ handler() {}, signal: stop.signal }));
  // Three partitions for each member cannot be whole pairs.
  await until(() => consumers.every(({ assignment }) => assignment.length === 3));
  stop.abort();
  await Promise.allSettled(idling);
  for (const price of [1, 2]) await shop.sell(keysOf(12), price);
  await using first = shop.start({}, consumers[0]);
  await using second = shop.start({}, consumers[1]);
  const running = Promise.race([first.running, second.running]);
  expect(await shop.outcome({ running })).toEqual({ right: 24, wrong: 0 });
  expect(await log.admin().describeGroup(shop.group)).toMatchObject({ assignor: "range" });
});
