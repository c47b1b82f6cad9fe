// One client with many handles (producers, consumers and the like), and with a new one for
// each request. The brokers run as processes, so that this one's memory is the client's.
import { setImmediate as nextTurn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { silentLogger } from "@stratalog/base";
import { DEADLINES, postponeTimers } from "@stratalog/base/testing";
import { connect, json, type Stratalog } from "@stratalog/client";
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  it,
  onTestFinished,
  vi,
} from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { isRequired } from "../kit/skips.ts";

const MIB = 1024 * 1024;
/** Both are more than the 100 streams of a client's producers, and the 128 of one connection. */
const COUNT = isRequired("slow") ? 1_000 : 150;
const PATIENT = { timeout: DEADLINES.waitMs, interval: 50 };

let cluster: ProcessCluster;
let log: Stratalog;

function open(): Stratalog {
  const options = { requestTimeoutMs: DEADLINES.requestMs, logger: silentLogger };
  return connect({ brokers: cluster.addresses, ...options });
}

beforeAll(async () => {
  cluster = await ProcessCluster.create({
    brokers: 1,
    settings: { "group.initial.rebalance.delay.ms": 0 },
  });
  if (isRequired("slow")) cluster.broker(1).optimize();
  await cluster.startAll();
  await using setup = open();
  const admin = setup.admin();
  await admin.createQueue({ name: "mail", partitions: 1 });
  await admin.createTopic({ name: "orders", partitions: 1 });
  await admin.createTopic({ name: "accounts", partitions: 1, config: { "index.keys": "true" } });
});

beforeEach(() => {
  log = open();
});

afterEach(() => log.close({ timeoutMs: DEADLINES.waitMs }));
afterAll(() => cluster[Symbol.asyncDispose]());

setFlagsFromString("--expose-gc");
const gc = runInNewContext("gc") as () => void;

/** Bytes in use once garbage is collected, and what its finalizers let go of too. */
async function usedBytes(): Promise<number> {
  for (let round = 0; round < 4; round++) {
    await nextTurn();
    gc();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function all<T>(call: (n: number) => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: COUNT }, (_, n) => call(n)));
}

/** Makes `count` calls, `width` at a time. */
async function serve(
  count: number,
  call: (n: number) => Promise<unknown>,
  width = 8,
): Promise<void> {
  let next = 0;
  const loop = async (): Promise<void> => {
    while (next < count) await call(next++);
  };
  await Promise.all(Array.from({ length: width }, loop));
}

async function recordCount(topic: string): Promise<number> {
  await using reader = open();
  let count = 0;
  for await (const _ of reader.replay({ topic })) count++;
  return count;
}

describe("a handle for each request, which nobody closes", () => {
  const requests = {
    producer: (n: number) => log.producer({ value: json() }).send({ topic: "orders", value: n }),
    queue: (n: number) => log.queue({ name: "mail", value: json() }).add({ value: n }),
    stream: (n: number) => log.stream({ topic: "accounts" }).append(`account-${n}`, [n]),
    transaction: (n: number) =>
      log.producer().transaction((tx) => tx.send({ topic: "orders", value: n })),
    "unused part": async () => [
      log.producer(),
      log.queue({ name: "mail" }),
      log.stream({ topic: "accounts" }),
    ],
  };

  it.each(Object.entries(requests))("leaves no memory behind: %s", async (name, request) => {
    const count = name === "transaction" ? 300 : 1_500;
    await serve(count / 5, request);
    const beforeBytes = await usedBytes();
    await serve(count, request);
    // A handle that stayed in memory would take at least 2 KiB, and one that has sent 80 KiB.
    await vi.waitFor(
      async () => expect((await usedBytes()) - beforeBytes).toBeLessThan(2 * MIB),
      PATIENT,
    );
  });

  it("leaves no transactional id behind", async () => {
    const idCount = async () => (await log.admin().listTransactions({ includeIdle: true })).length;
    const before = await idCount();
    await serve(50, requests.transaction);
    await vi.waitFor(async () => {
      await usedBytes();
      expect(await idCount()).toBeLessThanOrEqual(before);
    }, PATIENT);
  });

  it("is flushed when the client closes", async () => {
    await log.admin().createQueue({ name: "late", partitions: 1 });
    await log
      .admin()
      .createTopic({ name: "late-events", partitions: 1, config: { "index.keys": "true" } });
    // The end of the longest linger would send the records too.
    onTestFinished(postponeTimers(10_000));
    const lingering = { lingerMs: 60_000 };
    // A batch that waits for its producer's id does not linger, so a first record fetches the id.
    await (async () => {
      const producer = log.producer(lingering);
      await producer.enqueue({ topic: "late", value: 0 });
      await producer.flush();
      void producer.enqueue({ topic: "late", value: 1 });
    })();
    const sent = [
      log.queue({ name: "late", producer: lingering }).add({ value: 2 }),
      log.stream({ topic: "late-events" }).append("one", [3]),
    ];
    await usedBytes();
    await log.close();
    await Promise.all(sent);
    expect([await recordCount("late"), await recordCount("late-events")]).toEqual([3, 1]);
  });

  it("has its failure reported when the client closes", async () => {
    const client = open();
    void client.producer().enqueue({ topic: "orders", value: new Uint8Array(2 * MIB) });
    await vi.waitFor(() => expect(client.metrics().recordsGivenUp).toBe(1), PATIENT);
    await client.producer().send({ topic: "orders", value: "takes over the buffers" });
    await usedBytes();
    await expect(client.close()).rejects.toMatchObject({ code: "MESSAGE_TOO_LARGE" });
  });

  it("does not disturb a handle that the program holds", async () => {
    const held = log.producer();
    const { closed } = log.queue({ name: "mail" });
    await held.send({ topic: "orders", value: "before" });
    await serve(50, requests.producer);
    await usedBytes();
    await held.send({ topic: "orders", value: "after" });
    await log.close();
    await closed;
    await expect(held.send({ topic: "orders", value: "late" })).rejects.toMatchObject({
      code: "CLOSED",
    });
  });
});

describe("a client with many", () => {
  it("producers stores each record once", async () => {
    await log.admin().createTopic({ name: "many", partitions: 1 });
    const producers = Array.from({ length: COUNT }, () => log.producer());
    for (const value of ["a", "b"]) {
      await Promise.all(producers.map((producer) => producer.send({ topic: "many", value })));
    }
    expect(await recordCount("many")).toBe(2 * COUNT);
  });

  it("streams appends to each, and follows each", async () => {
    await log
      .admin()
      .createTopic({ name: "carts", partitions: 1, config: { "index.keys": "true" } });
    const events = await all(async (n) => {
      const stream = log.stream({ topic: "carts" });
      await stream.append(`cart-${n}`, [n], { expected: "none" });
      // The follow stays open until the client closes.
      const items = stream.follow({ keys: [`cart-${n}`] });
      const first = await items.next();
      await items.next();
      void items.next();
      return first.value?.kind === "event" ? first.value.event : undefined;
    });
    expect(events).toEqual([...events.keys()]);
  });

  it("group members and replays gives each its record", async () => {
    await log.admin().createTopic({ name: "news", partitions: 1 });
    await log.producer().send({ topic: "news", value: "hello" });
    const loops = Array.from({ length: COUNT }, (_, n) => [
      log.consumer({ group: `group-${n}`, topics: ["news"], fromBeginning: true }),
      log.replay({ topic: "news" }),
    ]).flatMap((readers) => readers.map((reader) => reader[Symbol.asyncIterator]()));
    const firsts = await Promise.all(loops.map((loop) => loop.next()));
    expect(firsts.map(({ value }) => value?.text())).toEqual(Array(2 * COUNT).fill("hello"));
    // Closing the client would wait for the loops to finish their records.
    await Promise.all(loops.map(async (loop) => await loop.return?.()));
  });

  // This test comes last, because its topics would cost the broker CPU time in all later ones.
  it("queues runs a job of each", async () => {
    await serve(COUNT, (n) => log.admin().createQueue({ name: `tenant-${n}`, partitions: 1 }), 50);
    const done = new Set<number>();
    await all(async (n) => {
      const queue = log.queue({ name: `tenant-${n}` });
      await queue.work({ handler: () => void done.add(n) });
      await queue.add({ value: n });
    });
    await vi.waitFor(() => expect(done.size).toBe(COUNT), PATIENT);
  });
});
