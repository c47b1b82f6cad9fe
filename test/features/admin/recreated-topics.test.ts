// Readers, jobs and writes from before their topic was deleted and created again by another client.
import { setImmediate } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { type Consumer, partitionOfKey } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";

const OTHER_ORIGIN = { code: "INVALID_REQUEST", details: { subcode: "other-origin" } };
const LATER = { delayMs: 3_600_000 };
let cluster, admin;

beforeAll(async () => {
  cluster = await startTestCluster();
  admin = connect().admin();
});
afterAll(() => cluster.stop());

const connect = () => cluster.connect({ logger: silentLogger });
const andJson = (result) => [result, JSON.parse(JSON.stringify(result))];
const refuses = (call) => expect(call).rejects.toMatchObject(OTHER_ORIGIN);

it("refuses a job of the old topic, wherever it came from, in every call", async () => {
  const name = "statements";
  const create = () => admin.createQueue({ name, partitions: 1, keepResultsMs: 3_600_000 });
  await create();
  const log = connect();
  const queue = log.queue({ name });
  const added = await queue.add({ value: "ann" });
  const jobs = [added, await queue.get(added), ...(await queue.peek())];
  const worker = await queue.work({ handler: (job) => void jobs.push(job) });
  jobs.push(await queue.wait(added), await queue.get(added), ...(await queue.history()));
  await worker.close();
  jobs.push(...(await queue.addBatch([{ value: "ann" }])));
  jobs.push(await log.producer().transaction((tx) => tx.add(queue, { value: "ann" })));
  jobs.push({ address: added.address, origin: added.origin });
  expect(jobs.map(({ origin }) => origin)).toEqual(Array(10).fill(added.origin));

  await admin.deleteQueue(name);
  await admin.deleteTopic(name);
  await create();
  const fresh = await connect().queue({ name }).add({ value: "bob" }, LATER);
  const calls = jobs
    .flatMap(andJson)
    .flatMap((job) => [
      queue.get(job),
      queue.wait(job),
      queue.result(job),
      queue.cancel(job),
      queue.cancel(job, { abort: true }),
    ]);
  await Promise.all([...calls, queue.peek({ after: added })].map(refuses));

  // The client's cache still has the old topic.
  for (const job of [...andJson(fresh), added.address, { ...added, origin: "Europe/Paris" }]) {
    expect(await queue.get(job)).toMatchObject({ state: "delayed", origin: fresh.origin });
  }
  expect(await queue.cancel(await queue.add({ value: "cy" }, LATER))).toBe("cancelled");
});

it("refuses to wait for a write to the old topic, or in a view of it", async () => {
  const topic = "bank";
  const create = () => admin.createTopic({ name: topic, partitions: 1, keyIndex: true });
  const send = (log) => log.producer().send({ topic, key: "ann", value: 1 });
  await create();
  const [writer, reader, idle] = [connect(), connect(), connect()];
  await send(idle);
  const old = await send(writer);
  const stream = writer.stream({ topic, initial: () => 0, fold: (sum, event) => sum + event });
  const ofStream = [
    await stream.append("ann", [1]),
    await stream.update("ann", { decide: () => [1] }),
    await stream.update("ann", { decide: () => [] }),
    await writer.updateStreams((tx) => tx.append(stream, "ann", [1])),
    await stream.delete("ann"),
  ];
  const oldView = await reader.materialize({ topic, fold: () => 1 });

  await admin.deleteTopic(topic);
  await create();
  const log = connect();
  const fresh = [await send(log), await send(log), await send(log)];
  await admin.commitOffsets("totals", [{ topic, partition: 0, offset: 3n }]);
  const view = await log.materialize({ topic, fold: () => 1, follow: true });
  for (const to of [old, ...ofStream, [...fresh, old]].flatMap(andJson)) {
    await refuses(view.waitFor(to));
    await refuses(writer.admin().waitForGroup("totals", { to }));
  }
  await expect(oldView.waitFor(fresh)).rejects.toThrow("create a new view");
  for (const to of [fresh, { ...old }]) {
    await view.waitFor(to);
    await idle.admin().waitForGroup("totals", { to });
  }
});

describe.each([
  [2, 6],
  [6, 2],
])("when a topic of %i partitions is created again with %i", (before, after) => {
  const keys = Array.from({ length: 20 }, (_, at) => `order-${at}`);
  const homeOf = (key) => partitionOfKey(Buffer.from(key), after);
  const homes = keys.map(homeOf);
  const partitionsOf = (results) => results.map(({ partition }) => partition);
  let log, topic;
  let topicCount = 0;

  async function recreate({ by = admin, ...settings } = {}) {
    log = connect();
    topic = `resized-${before}-${topicCount++}`;
    await admin.createTopic({ name: topic, partitions: before, ...settings });
    await log.producer().send({ topic, key: keys[0], value: "old" });
    const other = by === "itself" ? log.admin() : by;
    await other.deleteTopic(topic);
    await other.createTopic({ name: topic, partitions: after, ...settings });
  }

  it.each(["none", "gzip"])(
    "records keep their keys' partitions and order (compression: %s)",
    async (compression) => {
      await recreate();
      const producer = log.producer({ compression, maxBatchBytes: 1_024 });
      const sends: Promise<unknown>[] = [];
      const rounds = Array.from({ length: 30 }, (_, round) => round);
      for (const value of rounds) {
        sends.push(...keys.map((key) => producer.send({ topic, key, value })));
        await setImmediate();
      }
      const keyless = producer.sendBatch({ topic, records: [{ value: -1 }] });
      await producer.flush();
      const stored = await Array.fromAsync(connect().replay({ topic }));
      expect(stored).toHaveLength(sends.length + (await keyless).length);
      const results = await Promise.all(sends);
      for (const [at, key] of keys.entries()) {
        const own = stored.filter((record) => record.keyText() === key);
        expect(own.map((record) => [record.partition, record.json()])).toEqual(
          rounds.map((round) => [homes[at], round]),
        );
        expect(results[at]).toMatchObject({ partition: homes[at], offset: own[0].offset });
      }
    },
  );

  it("message ids and appends go to their new partitions", async () => {
    await recreate({ deduplication: true });
    const records = keys.map((id) => ({ id, value: 1 }));
    expect(partitionsOf(await log.producer().sendBatch({ topic, records }))).toEqual(homes);
    await recreate({ keyIndex: true });
    const stream = log.stream({ topic });
    expect(partitionsOf(await Promise.all(keys.map((key) => stream.append(key, [1]))))).toEqual(
      homes,
    );
  });

  it("a record stays in the partition that its caller names", async () => {
    await recreate();
    const records = keys.flatMap((key) => [
      { key, partition: 1, value: 1 },
      { key, value: 2 },
    ]);
    const results = await log.producer().sendBatch({ topic, records });
    expect(partitionsOf(results)).toEqual(homes.flatMap((home) => [1, home]));
  });

  it("the client that has done it commits its next transaction", async () => {
    await recreate({ by: "itself" });
    const records = keys.map((key) => ({ key, value: 1 }));
    const results = await log.producer().transaction((tx) => tx.sendBatch({ topic, records }));
    expect(partitionsOf(results)).toEqual(homes);
  });
});

it("names the restore of a deleted topic, and a partition that a new topic lacks", async () => {
  const [warm, cold, named] = [connect(), connect(), connect()];
  const send = (log, topic, partition) => log.producer().send({ topic, partition, value: 1 });
  for (const name of ["deleted", "shrunk"]) await admin.createTopic({ name, partitions: 2 });
  await Promise.all([send(warm, "deleted"), send(named, "shrunk", 1)]);
  for (const name of ["deleted", "shrunk"]) await admin.deleteTopic(name);
  await admin.createTopic({ name: "shrunk", partitions: 1 });
  const restore = "topic deleted was deleted: `strata topic restore deleted` brings it back";
  await Promise.all([
    expect(send(warm, "deleted")).rejects.toThrow(restore),
    expect(send(cold, "deleted")).rejects.toThrow(restore),
    expect(admin.describeTopic("deleted")).rejects.toThrow(restore),
    expect(send(named, "shrunk", 1)).rejects.toThrow("has partitions 0 to 0, not 1"),
  ]);
});

describe("when a topic is replaced while a client reads it", () => {
  let reader, writer, seen;

  beforeEach(() => {
    // The reader has its own client, so that it has to find out about the new topic.
    [reader, writer, seen] = [connect(), connect(), []];
  });

  const numbers = (from: number, count: number): readonly number[] =>
    Array.from({ length: count }, (_, n) => from + n);

  async function send(topic: string, values: readonly number[]): Promise<void> {
    await using producer = writer.producer();
    await producer.sendBatch({ topic, records: values.map((value) => ({ value })) });
  }

  /** Deletes a topic, and creates another one of the same name. */
  async function createAnew(topic: string): Promise<void> {
    await writer.admin().deleteTopic(topic);
    await writer.admin().createTopic({ name: topic, partitions: 1 });
  }

  /** Reads up to a value, which stays in hand. */
  async function readTo(last: number, consumer: Consumer): Promise<void> {
    for await (const record of consumer) {
      seen.push(record.json<number>());
      if (seen.at(-1) === last) break;
    }
  }

  it.each([
    ["a group", (topic: string) => ({ group: topic, topics: [topic], fromBeginning: true })],
    [
      "a consumer of chosen partitions",
      (topic: string) => ({ assign: [{ topic, partition: 0, offset: 0 }] }),
    ],
  ])("%s reads the new one from its first record, once", async (who, options) => {
    const topic = who.replaceAll(" ", "-");
    await writer.admin().createTopic({ name: topic, partitions: 1 });
    await send(topic, numbers(0, 5));
    await using consumer = reader.consumer(options(topic));
    await readTo(4, consumer);
    consumer.pass();
    const reading = readTo(119, consumer);
    await createAnew(topic);
    await send(topic, numbers(100, 20));
    await reading;
    expect(seen).toEqual([...numbers(0, 5), ...numbers(100, 20)]);
  });

  it("a replay ends with an error, and mixes in nothing of the new one", async () => {
    await writer.admin().createTopic({ name: "history", partitions: 1 });
    for (let n = 0; n < 40; n++) await send("history", numbers(n * 5, 5));
    const replay = reader.replay({ topic: "history", bufferBytes: 1_024 });
    const loop = (async () => {
      for await (const record of replay) {
        if (seen.push(record.json<number>()) !== 5) continue;
        await createAnew("history");
        for (let n = 0; n < 40; n++) await send("history", numbers(1_000 + n * 5, 5));
      }
    })();
    await expect(loop).rejects.toMatchObject({ code: "UNKNOWN_TOPIC_OR_PARTITION" });
    expect(seen).toEqual(numbers(0, seen.length));
  });
});
