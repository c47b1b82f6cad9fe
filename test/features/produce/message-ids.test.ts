// Message ids against real brokers, whose clock the tests move.
import type { Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const HOUR_MS = 3_600_000;

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual" });
  log = cluster.connect();
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newTopic(name: string, partitions = 1, more: Record<string, string> = {}) {
  const config = { "message.id.window.ms": String(HOUR_MS), ...more };
  await log.admin().createTopic({ name, partitions, config });
  return name;
}

async function stored(topic: string): Promise<unknown[]> {
  const values = [];
  for await (const record of log.replay({ topic })) values.push(record.json());
  return values;
}

describe("a message id", () => {
  it("is stored once, through a restart, until its window is over", async () => {
    const record = { topic: await newTopic("hooks", 4), value: 1, id: "hook-1" };
    const first = await log.producer().send(record);
    expect(first.duplicate).toBe(false);
    await cluster.killBroker(1);
    await cluster.startBroker(1);
    await cluster.advance(HOUR_MS / 2);
    for (let again = 0; again < 8; again++) {
      expect(await log.producer().send(record)).toEqual({ ...first, duplicate: true });
    }
    await expect(log.admin().deleteRecords("hooks", { before: "latest" })).rejects.toThrow(
      "message.id.window.ms",
    );
    await cluster.advance(HOUR_MS);
    await expect.poll(async () => (await log.producer().send(record)).offset).toBe(1n);
  });

  it.each(["none", "gzip"] as const)(
    "may be known, new or repeated in a list (%s)",
    async (compression) => {
      const topic = await newTopic(`import-${compression}`);
      await using producer = log.producer({ compression, maxBatchBytes: 1_000 });
      const offsets = new Map<number, bigint>();
      const expected: number[] = [];
      for (const step of [3, 2, 1]) {
        // Each third record has no id, and each id comes twice.
        const values = Array.from({ length: 600 }, (_none, at) =>
          at % 3 === 2 ? -1 : Math.floor(at / 3) * step,
        );
        const records = values.map((value) =>
          value < 0 ? { value } : { value, id: `id-${value}` },
        );
        const results = await producer.sendBatch({ topic, records });
        for (const [at, value] of values.entries()) {
          const offset = offsets.get(value) ?? BigInt(expected.push(value) - 1);
          expect(results[at]).toMatchObject({ offset, duplicate: offsets.has(value) });
          if (value >= 0) offsets.set(value, offset);
        }
      }
      expect(await stored(topic)).toEqual(expected);
    },
  );

  it("under another key is another message, however it is written", async () => {
    const topic = await newTopic("tenants");
    await log.admin().createQueue({ name: topic });
    await using producer = log.producer();
    await using stream = log.stream({ topic });
    await using queue = log.queue({ name: topic });
    const writes = [
      (key, id) => producer.send({ topic, key, id, value: key }),
      (key, id) => producer.transaction((tx) => tx.send({ topic, key, id, value: key })),
      (key, id) => stream.append(key, [key], { id }),
      (key, id) => queue.add({ key, id, value: key }),
    ];
    for (const [id, write] of writes.entries()) {
      const duplicates = [];
      for (const key of "1212") duplicates.push((await write(key, `${id}`)).duplicate);
      expect(duplicates).toEqual([false, false, true, true]);
    }
    const records = ["1", "3", "4", "3", null].map((key) => ({ key, id: "0", value: 0 }));
    const results = await producer.sendBatch({ topic, records });
    expect(results.map(({ offset }) => offset)).toEqual([0n, 8n, 9n, 8n, 10n]);
  });

  it("of an append is known with all the others, or with none", async () => {
    await using stream = log.stream({ topic: await newTopic("appends") });
    const first = await stream.append("a", [1, 2], { ids: ["x", "y"] });
    expect(await stream.append("a", [1, 2], { ids: ["x", "y"] })).toEqual({
      ...first,
      duplicate: true,
    });
    const conflict = { code: "MESSAGE_ID_CONFLICT", outcomeUnknown: false };
    await expect(stream.append("a", [2, 3], { ids: ["y", "z"] })).rejects.toMatchObject(conflict);
    await expect(stream.append("a", [3, 3], { ids: ["z", "z"] })).rejects.toMatchObject(conflict);
    await stream.append("a", [3], { id: "z" });
    expect(await stored("appends")).toEqual([1, 2, 3]);
  });

  it("adds a job once", async () => {
    await log.admin().createQueue({ name: await newTopic("jobs") });
    await using queue = log.queue({ name: "jobs" });
    const job = { value: 1, id: "job-1", priority: 1 };
    const results = await Promise.all([queue.add(job), queue.add(job)]);
    expect(results.map(({ duplicate }) => duplicate)).toEqual([false, true]);
    expect(await stored("jobs")).toEqual([1]);
  });

  it("counts once its transaction has committed, and not after an abort", async () => {
    const topic = await newTopic("payments");
    await using producer = log.producer();
    const failing = producer.transaction(async (tx) => {
      await tx.send({ topic, value: 1, id: "p" });
      throw new Error("on purpose");
    });
    await expect(failing).rejects.toThrow("on purpose");
    const send = (value: number, id: string) =>
      producer.transaction((tx) => tx.send({ topic, value, id }));
    expect((await send(2, "p")).duplicate).toBe(false);
    expect(await send(3, "p")).toMatchObject({ offset: 1n, duplicate: true });
    await send(4, "q");
    expect(await stored(topic)).toEqual([2, 4]);
  });

  it("is refused without a window, while other records go on", async () => {
    await log.admin().createTopic({ name: "plain" });
    await using producer = log.producer();
    const [refused, taken] = await Promise.allSettled([
      producer.send({ topic: "plain", value: 1, id: "x" }),
      producer.send({ topic: "plain", value: 2 }),
    ]);
    expect(refused).toMatchObject({
      reason: { message: expect.stringContaining("message.id.window.ms") },
    });
    expect(taken).toMatchObject({ status: "fulfilled" });
    await log.admin().alterConfig("plain", { set: { "message.id.window.ms": "60000" } });
    await producer.send({ topic: "plain", value: 3, id: "x" });
    await expect(producer.send({ topic: "plain", value: 4, id: "" })).rejects.toThrow("id: pass");
    await log.admin().alterConfig("plain", { reset: ["message.id.window.ms"] });
    await expect(producer.send({ topic: "plain", value: 5, id: "y" })).rejects.toThrow(
      "message.id.window.ms",
    );
    expect(await stored("plain")).toEqual([2, 3]);
  });
});
