// Conditions, ids and id headers that stand where a producer's call has none.
import type { Stratalog } from "@stratalog/client";
import { connect } from "@stratalog/client/fetch";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

let cluster: TestCluster;
let log: Stratalog;
const warnings: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster({ http: true });
  const quiet = { debug() {}, info() {}, error() {}, child: () => logger };
  const logger = { ...quiet, warn: (_fields: object, text: string) => void warnings.push(text) };
  log = cluster.connect({ logger });
});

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

describe("a word that a producer would ignore", () => {
  const words = [
    { expected: "none" },
    { expectedRevision: 0 },
    { idempotencyKey: "x" },
    { delayMs: 5 },
    { dryRun: true },
    { colour: "red" },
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

  it("is refused in the last record or job of a long list, before the first is stored", async () => {
    const topic = await newTopic("later");
    await log.admin().createQueue({ name: topic });
    const [producer, queue] = [log.producer(), log.queue({ name: topic })];
    const endingWith = (last: object) => [...Array(500).fill({ value: 1 }), { value: 1, ...last }];
    const refusals = {
      'write "key"': () => producer.sendBatch({ topic, records: endingWith({ keey: "a" }) }),
      'write "delayMs"': () => queue.addBatch(endingWith({ delay: 5 })),
      "true or false": () =>
        producer.sendBatch({ topic, records: endingWith({ keepIdHeader: "no" }) }),
      "one call for each topic": () =>
        producer.sendBatch({ topic, records: endingWith({ topic: "b" }) }),
      "one call for each partition": () =>
        producer.append({
          topic,
          partition: 0,
          expectedOffset: 0,
          records: endingWith({ partition: 1 }),
        }),
    };
    for (const [says, call] of Object.entries(refusals)) await expect(call()).rejects.toThrow(says);
    expect(await storedIds(topic)).toEqual([]);
  });

  it("is refused in a request or a record that is passed as the options", async () => {
    const record = { topic: await newTopic("contexts"), key: "k", value: 1 };
    for (const options of [record, new Request("http://127.0.0.1/")]) {
      await expect(log.producer().send(record, options)).rejects.toThrow("signal");
    }
  });

  it("is accepted where it asks for nothing", async () => {
    const topic = await newTopic("accepted");
    warnings.length = 0;
    const record = { topic, value: 1, key: undefined, id: undefined, dryRun: false };
    await log.producer().send(record, { dryRun: false });
    expect(warnings).toEqual([]);
  });

  it("is accepted where it says where a record was read", async () => {
    const [source, topic] = [await newTopic("source"), await newTopic("sent-on")];
    await log.admin().createQueue({ name: topic });
    const [producer, queue] = [log.producer(), log.queue({ name: topic })];
    await producer.send({ topic: source, key: "k", value: "v" });
    const http = connect({ url: cluster.httpUrl });
    for await (const record of log.replay({ topic: source })) {
      await producer.send(record);
      await producer.sendBatch({ topic, records: [record] });
      await queue.add(record);
      const spread = { ...(record as object), topic };
      await producer.send({ ...spread, key: record.key, value: record.value });
      await expect(producer.send(spread)).rejects.toThrow("a spread does not copy");
    }
    for await (const record of http.replay({ topic: source })) {
      const copy = { ...(record as object), key: record.keyBytes, value: record.valueBytes };
      await http.producer().sendBatch({ topic, records: [copy] });
      await producer.send({ ...copy, topic });
    }
    const copies = [];
    for await (const record of log.replay({ topic }))
      copies.push([record.keyText(), record.text()]);
    expect(copies).toEqual(Array(7).fill(["k", "v"]));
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

describe("an id in forwarded headers", () => {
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
    await expect.poll(() => storedIds("inputs.dlq")).toEqual(["b"]);
    await expect.poll(() => storedIds(topic)).toHaveLength(3);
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
