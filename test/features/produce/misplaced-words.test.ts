// Conditions, ids and id headers that stand where a producer's call has none.
import type { Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

let cluster: TestCluster;
let log: Stratalog;
const warnings: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
  const quiet = { debug() {}, info() {}, error() {}, child: () => logger };
  const logger = { ...quiet, warn: (_fields: object, text: string) => void warnings.push(text) };
  log = cluster.connect({ logger });
}, 60_000);

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newTopic(name: string, partitions = 1, windowMs = 3_600_000) {
  const config = windowMs > 0 ? { "message.id.window.ms": String(windowMs) } : {};
  await log.admin().createTopic({ name, partitions, config });
  return name;
}

/** The id header of each record. */
async function storedIds(topic: string) {
  const ids = [];
  for await (const record of log.replay({ topic })) ids.push(record.header("message.id"));
  return ids;
}

describe("a word that a producer would ignore", { timeout: 60_000 }, () => {
  const words = [
    { expected: "none" },
    { expectedRevision: 0 },
    { idempotencyKey: "x" },
    { delayMs: 5 },
    { dryRun: true },
  ];

  it("is refused in every argument, also after many records", async () => {
    const topic = await newTopic("refused");
    const producer = log.producer();
    const record = { topic, value: 1 };
    const batch = { topic, partition: 0, records: [{ value: 1 }] };
    const append = { ...batch, expectedOffset: 200 };
    const besideRecord = (word: object) => [
      () => producer.send(record, word),
      () => producer.enqueue(record, word),
      () => producer.sendBatch({ ...batch, ...word }),
      () => producer.sendBatch(batch, word),
      () => producer.append({ ...append, ...word }),
      () => producer.append(append, word),
    ];
    const inRecord = (word: object) => [
      () => log.producer().send({ ...record, ...word }),
      () => producer.send({ ...record, ...word }),
      () => producer.sendBatch({ topic, records: [{ value: 1, ...word }] }),
    ];
    await producer.sendBatch({ topic, records: Array(200).fill({ value: 0 }) });
    const calls = [
      ...words.flatMap(inRecord),
      ...[...words, { id: "x" }, { headers: { a: "b" } }].flatMap(besideRecord),
    ];
    for (const call of calls) await expect(async () => await call()).rejects.toThrow("no option");
    expect(await storedIds(topic)).toHaveLength(200);
  });

  it("is accepted where it asks for nothing, and other words get one warning", async () => {
    const topic = await newTopic("accepted");
    const producer = log.producer();
    warnings.length = 0;
    await producer.send({ topic, value: 1, expected: "any", dryRun: false }, { dryRun: false });
    await producer.send({ topic, value: 2, id: "x", idempotencyKey: "x" });
    await producer.sendBatch({ topic, records: [{ value: 3 }], acks: -1 });
    expect(warnings).toEqual([
      expect.stringContaining('"expected"'),
      expect.stringContaining('"idempotencyKey"'),
      expect.stringMatching(/"acks".*log.producer/),
    ]);
  });

  it("is accepted where the record says the same, or where it belongs to a context", async () => {
    const topic = await newTopic("repeated");
    await log.admin().createQueue({ name: "contexts", partitions: 2 });
    const producer = log.producer();
    const record = { topic, key: "k", value: 1 };
    class Request {
      id = "request-1";
      headers = { authorization: "secret" };
      partition = 7;
      get signal() {
        return AbortSignal.abort();
      }
    }
    const request = Object.defineProperty(new Request(), "signal", { value: undefined });
    for (const options of [record, { key: "k" }, { headers: {}, delayMs: 0 }, request, request]) {
      await producer.send(record, options);
    }
    await producer.send({ ...record, priority: "high" });
    await producer.sendBatch({ topic, records: [record], key: "k" });
    await log.queue({ name: "contexts" }).add({ value: 1 }, request);
    await expect(producer.send(record, new Request())).rejects.toMatchObject({ code: "ABORTED" });
    expect(await storedIds(topic)).toEqual(Array(7).fill(undefined));
    expect(warnings).toContainEqual(expect.stringContaining("send got a record or a context"));
  });

  it("is not refused in later records if it was accepted in the first", async () => {
    const topic = await newTopic("later");
    const records = Array.from({ length: 150 }, (_, n) => ({ value: n, id: `${n}`, ids: [n] }));
    expect(await log.producer().sendBatch({ topic, records })).toHaveLength(150);
  });

  it("is honoured where a last argument names a partition", async () => {
    const topic = await newTopic("beside", 16);
    await log.admin().createQueue({ name: topic });
    const [producer, queue] = [log.producer(), log.queue({ name: topic })];
    const record = { topic, key: "a", value: 1 };
    const batch = { topic, records: [record] };
    const place = { partition: 3 };
    const results = [
      await producer.send(record, place),
      await producer.sendBatch(batch, place),
      await producer.transaction((tx) => tx.send(record, place)),
      await producer.transaction((tx) => tx.sendBatch(batch, place)),
      await queue.add({ key: "a", value: 1 }, place),
      await producer.send({ ...record, partition: 5 }, place),
    ];
    expect(results.flat().map(({ partition }) => partition)).toEqual([3, 3, 3, 3, 3, 5]);
  });

  it("is honoured where a batch names a partition", async () => {
    const topic = await newTopic("placed", 4);
    const records = [
      { key: "a", value: 1 },
      { key: "b", value: 2 },
      { partition: 0, value: 3 },
    ];
    const results = await log.producer().sendBatch({ topic, partition: 3, records });
    expect(results.map(({ partition }) => partition)).toEqual([3, 3, 0]);
  });
});

describe("an id in forwarded headers", { timeout: 60_000 }, () => {
  const headers = { "message.id": "first", trace: "t" };

  it("drops neither its record nor a later one", async () => {
    const topic = await newTopic("forwarded");
    const producer = log.producer();
    await producer.send({ topic, value: 1, headers });
    await producer.send({ topic, value: 2, id: "first" });
    const records = [
      { value: 3, headers },
      { value: 4, id: "second" },
    ];
    await producer.sendBatch({ topic, records });
    await log.stream({ topic }).append("a", [5, 6], { id: "third", headers });
    const none = undefined;
    expect(await storedIds(topic)).toEqual([none, "first", none, "second", none, "third"]);
  });

  it("drops no result of a transform, and stays on a dead letter", async () => {
    const [input, topic] = [await newTopic("inputs"), await newTopic("results")];
    await newTopic("inputs.dlq");
    const records = [
      { value: 1, id: "a" },
      { value: 2, id: "b" },
    ];
    await log.producer().sendBatch({ topic: input, records });
    await using consumer = log.consumer({ group: "g", topics: [input], fromBeginning: true });
    const handler = (record) => {
      if (record.json() === 2) throw new Error("no");
      const result = { topic, value: 0, headers: record.headers };
      return [result, result, { ...result, id: "own" }];
    };
    void consumer.transform({ handler, retry: { attempts: 1 }, deadLetter: true });
    await expect.poll(() => storedIds("inputs.dlq"), { timeout: 50_000 }).toEqual(["b"]);
    await expect.poll(() => storedIds(topic), { timeout: 50_000 }).toHaveLength(3);
  });

  it("stays on a copy, which is stored whatever is sent with it", async () => {
    const topic = await newTopic("copied");
    const copy = { value: 0, headers, keepIdHeader: true };
    const records = [copy, { value: 1, id: "second" }, copy, { value: 2, id: "first" }];
    const results = await log.producer().sendBatch({ topic, records });
    expect(results.map(({ duplicate }) => duplicate)).toEqual([false, false, false, true]);
    expect(await storedIds(topic)).toEqual(["first", "second", "first"]);
  });

  it("is an ordinary header in a topic without a window", async () => {
    const topic = await newTopic("plain", 1, 0);
    await log.producer().send({ topic, value: 1, headers });
    expect(await storedIds(topic)).toEqual(["first"]);
  });
});
