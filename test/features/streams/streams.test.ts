// Streams of entities against real brokers.
import { DEADLINES } from "@stratalog/base/testing";
import { json, partitionOfKey, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const INDEXED = { "index.keys": "true", "message.id.window.ms": "3600000" };
const CALL = { timeoutMs: DEADLINES.waitMs };
const sum = { initial: 0, fold: (state: number, event: number) => state + event };

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3 });
  log = cluster.connect();
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newStream(name: string, config: Record<string, string> = INDEXED, partitions = 3) {
  await log.admin().createTopic({ name, partitions, config });
  return log.stream({ topic: name, value: json<number>() });
}

function homeOf(key: string, partitions = 3): number {
  return partitionOfKey(Buffer.from(key), partitions);
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found = [];
  for await (const item of items) found.push(item);
  return found;
}

describe("a stream", () => {
  it("refuses a revision of another cluster, although the topic's id is the same", async () => {
    await using stream = await newStream("origins");
    await stream.append("a", [1]);
    const { revision: expected, origin } = await stream.read("a");
    const restored = { expected, expectedOrigin: origin.replace(/^[^/]+/, crypto.randomUUID()) };
    const refused = { code: "WRONG_EXPECTED_REVISION", outcomeUnknown: false };
    await expect(stream.append("a", [2], restored)).rejects.toMatchObject(refused);
    await expect(stream.delete("a", restored)).rejects.toMatchObject(refused);
    await stream.append("a", [3], { expected, expectedOrigin: origin });
    expect((await stream.read("a")).events).toEqual([1, 3]);
  });

  it("ends a read at pageBytes, and leaves out events that are deleted later", async () => {
    await using stream = await newStream("sizes");
    for (const event of [1, 2, 3]) await stream.append("a", [event]);
    expect(await stream.read("a", { pageBytes: 1 })).toMatchObject({ events: [1], next: 1n });
    await stream.delete("a");
    await stream.append("a", [4]);
    expect(await stream.read("a", { pageBytes: 1 })).toMatchObject({ events: [], revision: 4n });
  });

  it("takes an append at the expected revision only, and names the actual one", async () => {
    await using stream = await newStream("orders");
    expect(await stream.read("a")).toMatchObject({ events: [], revision: "none" });
    const refused = { code: "WRONG_EXPECTED_REVISION", outcomeUnknown: false };
    await expect(stream.append("a", [1], { expected: "some" })).rejects.toMatchObject(refused);
    const first = await stream.append("a", [1, 2], { expected: "none" });
    expect(first).toEqual({ revision: 1n, duplicate: false });
    for (const expected of ["none", 0n, 7] as const) {
      await expect(stream.append("a", [9], { expected })).rejects.toMatchObject({
        ...refused,
        details: { actualRevision: 1 },
      });
    }
    await stream.append("a", [3], { expected: first.revision });
    await stream.append("a", [4], { expected: "some", headers: (event) => ({ n: `${event}` }) });
    await log.producer().send({ topic: "orders", key: "a", value: 5 });
    const { events, records, revision } = await stream.read("a");
    expect({ events, revision }).toEqual({ events: [1, 2, 3, 4, 5], revision: 4n });
    expect(records[3]?.header("n")).toBe("4");
    expect(await stream.last("a")).toMatchObject({ event: 5, revision: 4n });
    expect(await stream.read("a", { from: 1, max: 2 })).toMatchObject({ events: [2, 3], next: 3n });
    const back = await stream.read("a", { direction: "backwards", from: 3n });
    expect(back).toMatchObject({ events: [4, 3, 2, 1], revision: 4n, next: undefined });
  });

  it("begins anew after a deletion", async () => {
    await using stream = await newStream("people");
    const kept = await stream.update("a", { ...sum, decide: () => [5] });
    await stream.delete("a", { expected: kept.revision });
    expect(await stream.last("a")).toEqual({ revision: "none" });
    expect((await stream.update("a", { ...sum, from: kept, decide: () => [1] })).state).toBe(1);
    const { events, records } = await stream.read("a");
    expect([events, records.map(({ value }) => value)]).toEqual([[1], [5, null, 1]]);
  });

  it("reads more events than one answer has, in both directions", async () => {
    await using stream = await newStream("long");
    const events = Array.from({ length: 12_000 }, (_none, at) => at);
    await Promise.all(
      [0, 1, 2].map((n) => stream.append("a", events.slice(n * 4e3, n * 4e3 + 4e3))),
    );
    expect((await stream.read("a")).events).toEqual(events);
    expect((await stream.read("a", { direction: "backwards" })).events).toEqual(
      events.toReversed(),
    );
  });

  it("lets one writer of an entity win, and never refuses those of others", async () => {
    await using stream = await newStream("races", INDEXED, 1);
    const keys = Array.from({ length: 300 }, (_none, at) => `key-${at % 100}`);
    const outcomes = await Promise.allSettled(
      keys.map((key, at) => stream.append(key, [at], { expected: "none" })),
    );
    expect(outcomes.map(({ status }) => status === "fulfilled")).toEqual(
      keys.map((_k, at) => at < 100),
    );
  });

  it("refuses what it would have to guess", async () => {
    await using stream = await newStream("strict");
    const invalid = { code: "INVALID_REQUEST" };
    const calls = [
      stream.append("a", []),
      stream.append("a", [null as never]),
      stream.append("a", [1], { expected: undefined as never }),
      stream.append("a", [1], { expectedVersion: 3 } as never),
      stream.append("a", [1, 2], { ids: ["one"] }),
      stream.append(7 as never, [1]),
      stream.update("a", { ...sum, decide: () => 1 as never }),
    ];
    for (const outcome of await Promise.allSettled(calls)) {
      expect(outcome).toMatchObject({ reason: invalid });
    }
    await using plain = await newStream("plain", {});
    const advice = { ...invalid, message: expect.stringContaining("index.keys=true") };
    await expect(plain.read("a")).rejects.toMatchObject(advice);
    await expect(plain.append("a", [1], { expected: "none" })).rejects.toMatchObject(advice);
    expect(await all(log.replay({ topic: "strict" }))).toEqual([]);
  });
});

describe("update", () => {
  it("loses and doubles nothing among writers, through the death of each broker", async () => {
    await newStream("counters");
    let hasFaults = true;
    const write = async (writer: number) => {
      await using stream = log.stream({ topic: "counters", value: json<number>() });
      let count = 0;
      // oxlint-disable-next-line no-unmodified-loop-condition
      for (; hasFaults || count < 5; count++) {
        const fold = (state: number[], event: number) => [...state, event];
        await stream.update(`c${writer % 2}`, { initial: [], fold, decide: (s) => [s.length] });
      }
      return count;
    };
    await using stream = log.stream({ topic: "counters", value: json<number>() });
    for (const key of ["c0", "c1"]) await stream.append(key, [0]);
    const writers = [0, 1, 2, 3].map(write);
    for (const id of [1, 2, 3]) {
      await cluster.killBroker(id);
      await stream.read("c0");
      await cluster.startBroker(id);
    }
    hasFaults = false;
    const [a = 0, b = 0, c = 0, d = 0] = await Promise.all(writers);
    expect((await stream.read("c0")).events).toEqual([...Array(1 + a + c).keys()]);
    expect((await stream.read("c1")).events).toEqual([...Array(1 + b + d).keys()]);
  });

  it("does not refuse a command for a kept state that is out of date", async () => {
    await using stream = await newStream("accounts");
    const from = await stream.update("a", { ...sum, decide: () => [10] });
    await stream.append("a", [90]);
    const decide = (balance: number) => {
      if (balance < 50) throw new Error("not enough");
      return [-50];
    };
    expect(await stream.update("a", { ...sum, from, decide })).toMatchObject({ state: 50 });
    await stream.update("a", { ...sum, from, decide });
    await expect(stream.update("a", { ...sum, from, decide })).rejects.toThrow("not enough");
  });

  it("runs a command with an id once", async () => {
    await using stream = await newStream("commands", INDEXED, 1);
    const command = { ...sum, id: "deposit-1", decide: () => [1, 2] };
    const first = await stream.update("a", command);
    const known = { state: 3, revision: first.revision, events: [], duplicate: true };
    expect(await stream.update("a", command)).toEqual(known);
    expect(await stream.update("a", { ...command, from: first })).toEqual(known);
    expect(await stream.update("b", command)).toMatchObject({ state: 3, duplicate: false });
  });
});

describe("follow and replay", () => {
  it("give the history, the word that it is over, and what comes", async () => {
    await using stream = await newStream("followed");
    await stream.append("order-1", [1, 2]);
    await stream.append("other", [3]);
    for (const options of [{ prefix: "order-" }, { keys: ["order-1"] }]) {
      const { events } = await stream.read("order-1");
      const seen = [];
      for await (const item of stream.follow(options)) {
        seen.push(item.kind === "event" ? item.event : item.kind);
        if (item.kind === "caughtUp") await stream.append("other", [4]);
        if (item.kind === "caughtUp") await stream.append("order-1", [events.length * 10]);
        if (seen.length > events.length + 1) break;
      }
      expect(seen).toEqual([...events, "caughtUp", events.length * 10]);
    }
    const stop = new AbortController();
    const late = stream.follow({ from: "latest", signal: stop.signal });
    expect((await late.next()).value).toEqual({ kind: "caughtUp" });
    await stream.delete("other");
    expect((await late.next()).value).toMatchObject({ kind: "deleted", key: "other" });
    const waiting = late.next();
    stop.abort();
    await expect(waiting).rejects.toMatchObject({ code: "ABORTED" });
  });

  it("replay finds keys by the index, in the order of their partition", async () => {
    await newStream("keyed", INDEXED, 2);
    await using producer = log.producer({ compression: "gzip", maxBatchBytes: 2_000 });
    const records = Array.from({ length: 3_000 }, (_none, at) => ({
      key: `k${at % 7}`,
      value: at,
    }));
    await producer.sendBatch({ topic: "keyed", records });
    const keys = ["k1", "k2", "k3", "k5", "k1", "missing"];
    const range = { topic: "keyed", from: { offset: 10 }, to: { offset: 900 }, bufferBytes: 4_096 };
    const shown = async (options: object) =>
      (await all(log.replay({ ...range, ...options })))
        .toSorted((a, b) => a.partition - b.partition)
        .filter((record) => keys.includes(record.keyText() ?? ""))
        .map(({ partition, position }) => `${partition}/${position}`);
    const fetchedBefore = JSON.stringify(log.metrics());
    const indexed = await shown({ keys });
    expect(JSON.stringify(log.metrics())).toBe(fetchedBefore);
    expect(indexed.length).toBeGreaterThan(500);
    expect(indexed).toEqual(await shown({}));
  });
});

describe("a key index", () => {
  const stateOf = async (topic: string) => (await log.admin().describeKeyIndex(topic)).state;
  const turnOn = (name: string) => log.admin().alterConfig(name, { set: { "index.keys": "true" } });

  it("is built for a topic with records, which then keeps its keys in place", async () => {
    await using stream = await newStream("grown", {});
    await stream.append("a", [1, 2]);
    await turnOn("grown");
    expect((await stream.read("a")).events).toEqual([1, 2]);
    await expect.poll(() => stateOf("grown")).toBe("ready");
    expect(await log.admin().describeKeyIndex("grown")).toMatchObject({ fraction: 1 });
    await expect(log.admin().addPartitions("grown", 4)).rejects.toThrow("key index");
    await using producer = log.producer();
    const inTransaction = producer.transaction((tx) =>
      tx.send({ topic: "grown", key: "a", value: 3 }),
    );
    await expect(inTransaction).rejects.toThrow("does not accept transactions");
    const partition = (homeOf("a") + 1) % 3;
    const outcomes = await Promise.allSettled([
      producer.send({ topic: "grown", partition, key: "a", value: 4 }),
      producer.send({ topic: "grown", partition, value: 5 }),
    ]);
    expect(outcomes).toMatchObject([
      { reason: { code: "WRONG_PARTITION" } },
      { value: { partition } },
    ]);
  });

  it("fails at a misplaced key, which it names, and leaves the topic as it was", async () => {
    await newStream("stray", {});
    const partition = (homeOf("a") + 1) % 3;
    const stray = { topic: "stray", partition, key: "a", value: 1 };
    await log.producer().send(stray);
    await turnOn("stray");
    await expect.poll(() => stateOf("stray")).toBe("failed");
    const { misplacedKey } = await log.admin().describeKeyIndex("stray");
    expect(misplacedKey).toEqual({ key: "a", partition, offset: 0n, rightPartition: homeOf("a") });
    await expect
      .poll(() =>
        log
          .producer()
          .send(stray)
          .then(() => "stored", String),
      )
      .toBe("stored");
    await log.admin().deleteRecords("stray", { before: "latest" });
    await turnOn("stray");
    await expect.poll(() => stateOf("stray")).toBe("ready");
  });

  it("leaves aborted records out", async () => {
    await using stream = await newStream("aborted", {});
    await using producer = log.producer();
    await producer.transaction((tx) => tx.send({ topic: "aborted", key: "a", value: 1 }));
    const failing = producer.transaction(async (tx) => {
      await tx.send({ topic: "aborted", key: "a", value: 2 });
      throw new Error("on purpose");
    });
    await expect(failing).rejects.toThrow("on purpose");
    await turnOn("aborted");
    expect(await stream.read("a")).toMatchObject({ events: [1], revision: 0n });
  });

  it("answers plain gRPC calls", async () => {
    await newStream("wire", INDEXED, 1);
    const { partitions } = await log.admin().describeTopic("wire");
    const broker = await log.connection({ brokerId: partitions[0]?.leader });
    const name = { topic: "wire", key: Buffer.from("a") };
    const append = (request: object) =>
      broker.call("StreamService", "append", { ...name, ...request }, CALL);
    const events = [{ value: Buffer.from("1"), id: "x" }, { value: Buffer.from("2") }];
    const first = { events, expected: { none: true } };
    expect(await append(first)).toMatchObject({ revision: 1, duplicate: false });
    expect(await append(first)).toMatchObject({ revision: 1, duplicate: true });
    await expect(append({ events: [...events, { id: "y" }] })).rejects.toMatchObject({
      code: "MESSAGE_ID_CONFLICT",
    });
    await expect(append({ events: [{}], expected: { revision: 0 } })).rejects.toMatchObject({
      code: "WRONG_EXPECTED_REVISION",
    });
    await expect(append({ events: [{}], expected: {} })).rejects.toMatchObject({
      code: "INVALID_REQUEST",
    });
    const read = await broker.call("StreamService", "read", { ...name, backwards: true }, CALL);
    expect(read.records.map(({ value }) => String(value))).toEqual(["2", "1"]);
    expect(read.revision).toBe(1);
    // After a tombstone, the next append expects `none`, and not the revision of the response.
    const { revision } = await append({ events: [{}] });
    const again = (expected: object) => append({ events: events.slice(1), expected });
    await expect(again({ revision })).rejects.toMatchObject({ code: "WRONG_EXPECTED_REVISION" });
    expect(await again({ none: true })).toMatchObject({ revision: 3 });
  });
});
