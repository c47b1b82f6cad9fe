// Replays with orderBy: "time". projection.test.ts and test/features/projections have the projections.
import { silentLogger } from "@stratalog/base";
import { json, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { beforeAll, beforeEach, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

let cluster: TestCluster;
let log: Stratalog;
let lines: string[];
let topic: string;
let [nowMs, testCount] = [Date.now(), 0];

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3 });
  return () => cluster.stop();
});
beforeEach(async () => {
  testCount += 1;
  [lines, topic] = [[], `orders-${testCount}`];
  const logger = { ...silentLogger, warn: (_fields, text) => void lines.push(text) };
  log = cluster.connect({ logger, now: () => ++nowMs });
  await log.admin().createTopic({ name: topic, partitions: 6 });
  return () => log.close();
});

const upTo = (count: number) => [...Array(count).keys()];
const replay = (options = {}) => log.replay({ topic, orderBy: "time", value: json(), ...options });
const send = (partition: number, ...values: number[]) =>
  log.producer().sendBatch({ topic, records: values.map((value) => ({ partition, value })) });

async function chain(values: readonly number[], options = {}): Promise<void> {
  const producer = log.producer(options);
  for (const value of values) await producer.send({ topic, key: `k${value}`.repeat(30), value });
}

async function read(records, count = Infinity, values = []): Promise<number[]> {
  for await (const { value } of records) if (values.push(value) === count) break;
  return values;
}

it("a live reader, a replay, its cursors and the command agree on a chain of writes", async () => {
  await chain(upTo(30), { compression: "gzip" });
  const live = read(replay({ follow: true }), 103);
  await chain(upTo(100).slice(30));
  await send(2, 100, 101, 102);
  expect(await live).toEqual(upTo(103));
  const [values, first] = [[], replay()];
  await read(first, 50, values);
  const second = replay({ from: { cursor: first.cursor }, follow: true });
  await read(second, 101, values);
  expect(await read(replay({ from: { cursor: second.cursor } }), Infinity, values)).toEqual(
    upTo(103),
  );
  expect(await read(replay({ to: { cursor: first.cursor } }))).toEqual(upTo(50));
  const { stdout } = await runStrata(`replay ${topic} --order-by time --json`, {
    STRATALOG_BROKERS: cluster.addresses.join(),
  });
  expect(
    stdout
      .trim()
      .split("\n")
      .map((line) => Number(JSON.parse(line).value)),
  ).toEqual(upTo(103));
  // The client also logs any wait of two seconds, which depends on the machine's load.
  expect(lines.filter((line) => !line.startsWith("waiting: "))).toEqual([]);
});

it("keys are merged too, although their topic has an index", async () => {
  topic = "indexed";
  await log.admin().createTopic({ name: topic, partitions: 6, keyIndex: true });
  for (const value of upTo(12)) await log.producer().send({ topic, key: "abcd"[value % 4], value });
  expect(await read(replay({ keys: ["a", "b", "d"] }))).toEqual([0, 1, 3, 4, 5, 7, 8, 9, 11]);
});

it("a stored batch goes by its largest timestamp, and no other partition interrupts it", async () => {
  const records = [10, 40, 20].map((value) => ({ value, timestamp: value }));
  await log.producer().append({ topic, partition: 0, records, expectedOffset: 0 });
  for (const value of [25, 30, 35, 45])
    await log.producer().send({ topic, partition: 1, value, timestamp: value });
  const batchesOf = async (size) => {
    const batches = [];
    for await (const batch of replay().batches(size))
      batches.push([...batch].map(({ value }) => value));
    return batches;
  };
  expect(await batchesOf({ max: 2 })).toEqual([[25, 30], [35], [10, 40], [20], [45]]);
  expect(await batchesOf({ max: 2, whole: true })).toEqual([[25, 30], [35], [10, 40, 20], [45]]);
  await expect(batchesOf({ maxWaitMs: 5 })).rejects.toThrow("leave maxWaitMs out");
});

it("each call has its own timestamp, also within one turn of the event loop", async () => {
  await send(0, 0);
  const producer = log.producer();
  await Promise.all(
    [1, 2, 3].map((value) => producer.send({ topic, partition: 5 - value, value })),
  );
  expect(await read(replay())).toEqual(upTo(4));
});

it("large batches of later partitions leave room for the one that is awaited", async () => {
  for (const value of upTo(40)) await send(5, value);
  for (const partition of upTo(5))
    await send(partition, ...upTo(500).map((at) => 40 + 500 * partition + at));
  expect(await read(replay({ bufferBytes: 1_024 }))).toEqual(upTo(2_540));
});

it.for([false, true])(
  "an open transaction holds all partitions back, with follow: %s",
  async (follow) => {
    const [opened, gate] = [Promise.withResolvers(), Promise.withResolvers()];
    const aborted = log.producer().transaction(async (tx) => {
      opened.resolve(await tx.send({ topic, partition: 0, value: -1 }));
      await gate.promise;
    });
    await opened.promise;
    await send(0, 0);
    await send(1, 1);
    const values = [];
    const reading = read(replay({ follow }), 2, values);
    await expect.poll(() => lines.join()).toContain(`until ${topic}/0 can be read`);
    expect(values).toEqual([]);
    gate.reject(new Error("undone"));
    await expect(aborted).rejects.toThrow("undone");
    expect(await reading).toEqual([0, 1]);
  },
);

it("a live reader waits for a partition whose broker is down, and says so", async () => {
  topic = "lone";
  await log.admin().createTopic({ name: topic, partitions: 2, replicationFactor: 1 });
  const values = [];
  const reading = read(replay({ follow: true }), 2, values);
  await send(0, 0);
  await expect.poll(() => values).toEqual([0]);
  const [{ leader }] = (await log.admin().describeTopic(topic)).partitions;
  await cluster.killBroker(leader);
  await send(1, 1);
  await expect.poll(() => lines.join()).toContain("until lone/0 can be read");
  expect(values).toEqual([0]);
  await cluster.startBroker(leader);
  expect(await reading).toEqual([0, 1]);
});
