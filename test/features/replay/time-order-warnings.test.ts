// What breaks time order, who says so, and how to avoid it.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { type ConsumedRecord, json, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { beforeAll, beforeEach, describe, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const BROKER_TIME = { "message.timestamp.type": "LogAppendTime" };

let cluster: TestCluster;
let folder: string;
let log: Stratalog;
/** The client's clock. Each reading advances it. */
let nowMs: number;
/** The client's warnings that speak of time order, apart from those about waits. */
let warnings: string[];
let topicCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3, settings: { "log.cleaner.backoff.ms": 1_000 } });
  folder = await mkdtemp(join(tmpdir(), "strata-time-order-"));
  return async () => {
    await cluster.stop();
    await rm(folder, { recursive: true });
  };
});
beforeEach(() => {
  nowMs = Date.now() - DAY_MS;
  warnings = [];
  const warn = (_fields: unknown, text: string): void => {
    if (/time order|out of order/.test(text) && !text.startsWith("waiting: ")) warnings.push(text);
  };
  log = cluster.connect({ logger: { ...silentLogger, warn }, now: () => ++nowMs });
  return () => log.close();
});

const upTo = (count: number) => [...Array(count).keys()];
const strata = (line: string) => runStrata(line, { STRATALOG_BROKERS: cluster.addresses.join() });

async function newTopic(partitions: number, config = {}): Promise<string> {
  const name = `orders-${++topicCount}`;
  await log.admin().createTopic({ name, partitions, replicationFactor: 3, config });
  return name;
}

/** A producer that has written 0 to partition 0, because its first batch there may leave early. */
async function lingeringProducer(topic: string) {
  const producer = log.producer({ lingerMs: MINUTE_MS });
  await producer.enqueue({ topic, partition: 0, value: 0 });
  await producer.flush();
  return producer;
}

async function recordsOf(topic: string): Promise<ConsumedRecord[]> {
  const records = [];
  for await (const record of log.replay({ topic, orderBy: "time" })) records.push(record);
  return records;
}

const valuesOf = async (topic: string) => (await recordsOf(topic)).map((record) => record.json());

/** Reads a topic live, until the client closes. */
function follow(topic: string): unknown[] {
  const values: unknown[] = [];
  const read = async (): Promise<void> => {
    const records = log.replay({ topic, orderBy: "time", follow: true, value: json() });
    for await (const { value } of records) values.push(value);
  };
  read().catch(() => {});
  return values;
}

describe("a copy of a topic", () => {
  const COUNT = 60;

  async function history(): Promise<string> {
    const topic = await newTopic(3);
    for (const value of upTo(COUNT)) {
      await log.producer().send({ topic, partition: value % 3, key: `k${value}`, value });
      nowMs += MINUTE_MS;
    }
    return topic;
  }

  /** Resolves to the warnings of the load. */
  async function load(topic: string, input: string, flags = ""): Promise<string[]> {
    const file = join(folder, topic);
    await writeFile(file, input);
    const { code, stderr } = await strata(`produce ${topic} --json --file ${file} ${flags}`.trim());
    expect(code, stderr).toBe(0);
    return stderr.split("\n").filter((line) => line.includes("time order"));
  }

  const save = async (topic: string, order: string) =>
    (await strata(`replay ${topic} --order-by ${order} --json`)).stdout;

  it.for([
    { partitions: 3, order: "time", flags: "--keep-time-order" },
    { partitions: 3, order: "partition", flags: "--keep-time-order --compression gzip" },
    { partitions: 5, order: "time", flags: "--keep-time-order --repartition" },
  ])("keeps its order with --order-by $order and $flags", async ({ partitions, order, flags }) => {
    const copy = await newTopic(partitions);
    expect(await load(copy, await save(await history(), order), flags)).toEqual([]);
    expect(await valuesOf(copy)).toEqual(upTo(COUNT));
    expect(warnings).toEqual([]);
  });

  it("loses its order in a plain load, and both the load and the reader say so", async () => {
    const copy = await newTopic(3);
    expect(await load(copy, await save(await history(), "time"))).toEqual([
      expect.stringMatching(/does not keep time order.*--keep-time-order/),
    ]);
    expect(await valuesOf(copy)).not.toEqual(upTo(COUNT));
    expect(warnings[0]).toMatch(/is a stored batch whose timestamps begin at.*--keep-time-order/);
  });

  it("is warned of when it is repartitioned from an input that is not in time order", async () => {
    const input = await save(await history(), "partition");
    expect(await load(await newTopic(5), input, "--keep-time-order --repartition")).toEqual([
      expect.stringMatching(/line \d+ has an earlier timestamp than line \d+.*--order-by time/),
    ]);
  });

  it("is warned of when its topic has later records, or replaces timestamps", async () => {
    const line = JSON.stringify({ value: "old", timestamp: nowMs });
    expect(await load(await history(), line)).toEqual([
      expect.stringContaining("already has later timestamps"),
    ]);
    expect(await load(await newTopic(1, BROKER_TIME), line)).toEqual([
      expect.stringContaining("the input loses its timestamps"),
    ]);
  });

  it("keeps its order if a program awaits each send of a replay in time order", async () => {
    const copy = await newTopic(5);
    const producer = log.producer();
    for await (const record of log.replay({ topic: await history(), orderBy: "time" })) {
      const { keyBytes: key, valueBytes: value, headers, timestamp } = record;
      await producer.send({ topic: copy, key, value, headers, timestamp });
    }
    expect(await valuesOf(copy)).toEqual(upTo(COUNT));
    expect(warnings).toEqual([]);
  });

  it("is warned of by its reader if transform has kept the timestamps", async () => {
    const topic = await history();
    const copy = await newTopic(3);
    await using consumer = log.consumer({ group: topic, topics: [topic], from: "earliest" });
    void consumer.transform({
      handler: ({ partition, value, timestamp }) => [{ topic: copy, partition, value, timestamp }],
    });
    await log.admin().waitForGroup(topic, { topic, to: "end" });
    await expect.poll(() => valuesOf(copy)).toHaveLength(COUNT);
    expect(warnings[0]).toContain(`timestamps are out of order: ${copy}/`);
  });
});

describe("a redrive", () => {
  /** Moves the records of partition 0 that the group has not handled yet to dead letters. */
  async function failOrders(topic: string): Promise<void> {
    await using consumer = log.consumer({ group: topic, topics: [topic], from: "earliest" });
    void consumer.run({
      retry: { attempts: 1 },
      deadLetter: true,
      handler: ({ partition }) => (partition === 0 ? Promise.reject(new Error("no")) : undefined),
    });
    await log.admin().waitForGroup(topic, { topic, to: "end" });
  }

  /** An order that fails, and the customer that it needs. */
  async function failedOrder(config = {}): Promise<string> {
    const topic = await newTopic(2, config);
    await log.producer().send({ topic, partition: 0, value: { is: "order" } });
    await failOrders(topic);
    await log.producer().send({ topic, partition: 1, value: { is: "customer" } });
    return topic;
  }

  const eventsOf = async (topic: string) => (await valuesOf(topic)).map((value) => value.is);

  it("keeps the old timestamp, as the dead letter does, and both writers say so", async () => {
    const topic = await failedOrder();
    expect(warnings).toEqual([expect.stringContaining("dead letters keep their old timestamps")]);
    for (const flags of [" --dry-run", ""]) {
      const { stderr } = await strata(`dlq redrive ${topic}.dlq${flags}`);
      expect(stderr).toMatch(/keep their old timestamps.*--new-timestamp/);
    }
    expect(await eventsOf(topic)).toEqual(["order", "order", "customer"]);
  });

  it("with --new-timestamp comes last, and keeps the first timestamp in a header", async () => {
    const topic = await failedOrder();
    for (const _ of upTo(2)) {
      const { stderr } = await strata(`dlq redrive ${topic}.dlq --new-timestamp`);
      expect(stderr).not.toContain("timestamp");
      await failOrders(topic);
    }
    expect(await eventsOf(topic)).toEqual(["order", "customer", "order", "order"]);
    const [original, , ...copies] = await recordsOf(topic);
    for (const copy of copies) {
      expect(copy.headers).toHaveLength(1);
      expect(copy.header("redrive.original.timestamp")).toBe(String(original.timestamp));
    }
  });

  it("needs no flag and no warning if the brokers set the timestamps", async () => {
    const topic = await failedOrder(BROKER_TIME);
    expect((await strata(`dlq redrive ${topic}.dlq`)).stderr).not.toContain("timestamp");
    expect(await eventsOf(topic)).toEqual(["order", "customer", "order"]);
  });
});

describe("one record from a clock that is a day ahead", () => {
  async function write(topic: string, partitions: number): Promise<void> {
    await log.producer().send({ topic, partition: 0, value: 0, timestamp: nowMs + DAY_MS });
    for (const value of upTo(7).slice(1))
      await log.producer().send({ topic, partition: value % partitions, value });
  }

  it("is named once by a live reader and by each rebuild, which read on", async () => {
    const topic = await newTopic(2);
    await write(topic, 2);
    const live = follow(topic);
    await expect.poll(() => live).toHaveLength(7);
    expect(await valuesOf(topic)).toEqual([1, 3, 5, 0, 2, 4, 6]);
    nowMs += 2 * DAY_MS;
    await valuesOf(topic);
    expect(warnings).toEqual([
      expect.stringMatching(/\/0 at offset 0 .* is in the future.*\/0 at offset 1 .*LogAppendTime/),
      expect.stringContaining("is in the future"),
      expect.stringMatching(/\/0 at offset 1 .* comes after .*\/0 at offset 0 .*LogAppendTime/),
    ]);
  });

  it("does no harm to a reader of one partition", async () => {
    const topic = await newTopic(1);
    await write(topic, 1);
    expect(await valuesOf(topic)).toEqual(upTo(7));
    expect(warnings).toEqual([]);
  });
});

it("a transaction that awaits each cause has it before its effect", async () => {
  const topic = await newTopic(2);
  await log.producer().transaction(async (tx) => {
    for (const value of upTo(10)) await tx.send({ topic, partition: (value + 1) % 2, value });
  });
  expect(await valuesOf(topic)).toEqual(upTo(10));
});

describe("no warning comes from", () => {
  it("lingering, long transactions and pauses", async () => {
    const topic = await newTopic(2);
    const live = follow(topic);
    const lingering = await lingeringProducer(topic);
    for (const partition of [0, 1]) {
      await lingering.enqueue({ topic, partition: 0, value: 2 * partition + 1 });
      nowMs += MINUTE_MS / 2;
      await log.producer().send({ topic, partition, value: 2 * partition + 2 });
    }
    await lingering.flush();
    await log.producer().transaction(async (tx) => {
      await tx.send({ topic, partition: 0, value: 5 });
      nowMs += 10 * MINUTE_MS;
      await log.producer().send({ topic, partition: 0, value: 6 });
      await tx.send({ topic, partition: 1, value: 7 });
    });
    const aborted = log.producer().transaction(async (tx) => {
      await tx.send({ topic, partition: 0, value: -1 });
      throw new Error("undone");
    });
    await expect(aborted).rejects.toThrow("undone");
    nowMs += DAY_MS;
    await log.producer().send({ topic, partition: 0, value: 8 });
    await expect.poll(() => live).toHaveLength(9);
    expect(await valuesOf(topic)).toEqual([0, 2, 1, 3, 4, 5, 6, 7, 8]);
    expect(warnings).toEqual([]);
  });

  it("compaction", async () => {
    const config = { "cleanup.policy": "compact", "segment.ms": "100" };
    const topic = await newTopic(2, { ...config, "min.cleanable.dirty.ratio": "0.01" });
    let sentCount = 0;
    const writeAndCountRemoved = async (): Promise<number> => {
      for (const partition of upTo(2)) {
        const keys = ["replaced", `kept-${sentCount}`, "replaced too"];
        const records = keys.map((key) => ({ key, partition, value: sentCount++ }));
        await log.producer().sendBatch({ topic, records });
        nowMs += 10 * MINUTE_MS;
      }
      return sentCount - (await valuesOf(topic)).length;
    };
    await expect.poll(writeAndCountRemoved, { interval: 500 }).toBeGreaterThan(4);
    expect(warnings).toEqual([]);
  });

  it("a failover that delays one writer's batch by two minutes, behind another's", async () => {
    const topic = await newTopic(3);
    const live = follow(topic);
    const { partitions } = await log.admin().describeTopic(topic);
    const { leader } = partitions[0];
    // The linger only decides which of the two writers is stored first.
    const delayed = await lingeringProducer(topic);
    await cluster.killBroker(leader);
    await delayed.enqueue({ topic, partition: 0, value: 2 });
    nowMs += 2 * MINUTE_MS;
    await log.producer().send({ topic, partition: 0, value: 1 });
    await delayed.flush();
    await log.producer().send({ topic, partition: 1, value: 3 });
    await cluster.startBroker(leader);
    await expect.poll(() => live).toEqual(upTo(4));
    const records = await recordsOf(topic);
    expect(records[1].timestamp - records[2].timestamp).toBeGreaterThan(2 * MINUTE_MS);
    expect(warnings).toEqual([]);
  });
});
