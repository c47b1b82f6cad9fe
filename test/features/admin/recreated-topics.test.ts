// Readers, jobs and writes from before their topic was deleted and created again by another client.
import { silentLogger } from "@stratalog/base";
import type { Consumer } from "@stratalog/client";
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
