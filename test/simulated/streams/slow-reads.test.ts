import { silentLogger } from "@stratalog/base";
import { Stratalog } from "@stratalog/client";
import { decodeBatch } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { LocalPort } from "../../../packages/server/gateways/src/local/local-port.ts";
import { ChangingCluster } from "../../kit/simulation/changing-cluster.ts";

const topic = "accounts";
const KEYS = Array.from({ length: 8 }, (_, at) => `key-${at}`);
const EVENTS = Array.from({ length: 300 }, (_, at) => at);
const DISK_READ_MS = 5;

function clientOf(cluster) {
  const { services, node } = cluster.machine(1);
  const { clock, timers, random } = node;
  const carry = (task) => node.schedule(1, task);
  const port = new LocalPort({ listener: "client", clock, timers, services, port: 0, carry });
  void port.start();
  const transport = { connect: () => port.connect("client") };
  const environment = { clock, timers, random, logger: silentLogger, transport };
  return new Stratalog(environment, { brokers: ["127.0.0.1:1"] });
}

/** A restarted broker whose disk serves one read at a time. Each event is in another batch. */
async function historiesOnSlowDisk(cluster, readMs = DISK_READ_MS) {
  await cluster.start(1);
  const writer = clientOf(cluster);
  const creation = { name: topic, partitions: 1, replicationFactor: 1, keyIndex: true };
  await cluster.settled(writer.admin().createTopic(creation));
  const producer = writer.producer({ compression: "none" });
  for (const event of EVENTS) {
    const records = KEYS.map((key) => ({ key, value: `${event}` }));
    if (event % 30 === 0) records.push({ key: "short", value: `${event}` });
    // A larger batch shares no read of the disk with the next one.
    records.push({ key: "filler", value: "x".repeat(33_000) });
    await cluster.settled(producer.sendBatch({ topic, records }));
  }
  await cluster.pass(2_000);
  cluster.crash(1);
  await cluster.start(1);
  const log = clientOf(cluster);
  const fold = (events, event) => [...events, event];
  const stream = log.stream({ topic, initial: [], fold });
  await cluster.settled(stream.read(KEYS[0], { max: 1 }));
  const { node } = cluster.machine(1);
  const disk = { readCount: 0, idle: Promise.resolve() };
  cluster.diskOf(1).fileSystem.observer = ({ operation, path }) => {
    if (operation !== "read" || !path.endsWith(".seg")) return undefined;
    disk.readCount++;
    disk.idle = disk.idle.then(() => new Promise((done) => void node.schedule(readMs, done)));
    return disk.idle;
  };
  return { log, stream, disk };
}

test.each([
  ["read", async ({ stream }, key) => (await stream.read(key)).events],
  [
    "read backwards",
    async ({ stream }, key) =>
      (await stream.read(key, { direction: "backwards" })).events.toReversed(),
  ],
  ["load", async ({ stream }, key) => (await stream.load(key)).state],
  [
    "replay",
    async ({ log }, key) => {
      const events = [];
      const records = log.replay({ topic, keys: [key] });
      for await (const record of records) events.push(Number(record.text()));
      return events;
    },
  ],
])("concurrent calls of %s get whole histories from a slow disk", async (_, read) => {
  using cluster = new ChangingCluster({ seed: 1, founders: 1, joiners: 0 });
  const broker = await historiesOnSlowDisk(cluster);
  const reading = Promise.allSettled(KEYS.map((key) => read(broker, key)));
  await cluster.pass(40_000);
  const whole = { status: "fulfilled", value: EVENTS };
  expect(await cluster.settled(reading)).toEqual(KEYS.map(() => whole));
  expect(broker.disk.readCount).toBeGreaterThanOrEqual(KEYS.length * EVENTS.length);
});

test("a broker stops reading for a call that has timed out", async () => {
  using cluster = new ChangingCluster({ seed: 1, founders: 1, joiners: 0 });
  const { log, disk } = await historiesOnSlowDisk(cluster);
  const connection = await cluster.settled(log.connection({ brokerId: 1 }));
  const request = { topic, key: Buffer.from(KEYS[0]) };
  const call = connection.call("StreamService", "read", request, { timeoutMs: 100 });
  await expect(cluster.settled(call)).rejects.toMatchObject({ code: "REQUEST_TIMED_OUT" });
  await cluster.pass(5_000);
  expect(disk.readCount).toBeLessThan(EVENTS.length / 4);
});

/** Pages as the SDK up to 0.5.0 asks for them: all at once, large, and with a short timeout. */
async function readLikeReleased({ log }, key) {
  const connection = await log.connection({ brokerId: 1 });
  const request = { topic, key: Buffer.from(key), maxRecords: 5_000, wholeBatches: true };
  const events = [];
  for (let fromOffset = 0; fromOffset !== undefined;) {
    const page = { ...request, fromOffset };
    const read = await connection.call("StreamService", "read", page, { timeoutMs: 2_000 });
    const records = read.batches.flatMap((batch) => [...decodeBatch(batch)]);
    events.push(...records.map(({ value }) => Number(Buffer.from(value))));
    fromOffset = read.nextOffset;
  }
  return events;
}

test.each([
  ["this SDK", async ({ stream }, key) => (await stream.read(key)).events],
  ["a released SDK", readLikeReleased],
])("a hundred long reads of %s all finish, and a short one passes them", async (_, read) => {
  using cluster = new ChangingCluster({ seed: 1, founders: 1, joiners: 0 });
  const broker = await historiesOnSlowDisk(cluster, 2);
  const keys = Array.from({ length: 100 }, (_none, at) => KEYS[at % KEYS.length]);
  const reading = Promise.allSettled(keys.map((key) => read(broker, key)));
  await cluster.pass(500);
  const before = broker.disk.readCount;
  const short = broker.stream.read("short").then(({ events }) => [events, broker.disk.readCount]);
  const [events, after] = await cluster.settled(short);
  expect(events).toHaveLength(10);
  expect(after - before).toBeLessThan(60);
  await cluster.pass(90_000);
  expect(await cluster.settled(reading)).toEqual(
    keys.map(() => ({ status: "fulfilled", value: EVENTS })),
  );
});

/** One broker, whose reads of keys are counted and can be held up. */
async function watchedBroker(cluster) {
  await cluster.start(1);
  const log = clientOf(cluster);
  for (const name of [topic, "snapshots"]) {
    const creation = { name, partitions: 1, replicationFactor: 1, keyIndex: true };
    await cluster.settled(log.admin().createTopic(creation));
  }
  const { streams } = cluster.machine(1).services;
  const read = streams.read.bind(streams);
  const reads = { recordCount: 0, longCount: 0, longCountMax: 0, pause: async () => {} };
  streams.read = async (request, principal) => {
    const isLong = Number(request.maxRecords > 256);
    reads.longCountMax = Math.max(reads.longCountMax, (reads.longCount += isLong));
    await reads.pause(request);
    const result = await read(request, principal).finally(() => (reads.longCount -= isLong));
    reads.recordCount += result.batches.flatMap((batch) => [...decodeBatch(batch)]).length;
    return result;
  };
  const sleep = (ms) => new Promise((done) => void cluster.machine(1).node.schedule(ms, done));
  return { log, reads, sleep };
}

const SUM = { initial: () => 0, fold: (sum, event) => sum + event };

test("loads and updates do not download the history of a deleted entity", async () => {
  using cluster = new ChangingCluster({ seed: 1, founders: 1, joiners: 0 });
  const { log, reads } = await watchedBroker(cluster);
  const stream = log.stream({ topic, ...SUM });
  await cluster.settled(stream.append("ann", EVENTS));
  await cluster.settled(stream.load("ann"));
  await cluster.settled(log.stream({ topic }).delete("ann"));
  reads.recordCount = 0;
  expect(await cluster.settled(stream.load("ann"))).toMatchObject({ state: 0, revision: "none" });
  const decide = () => [1];
  expect((await cluster.settled(stream.update("ann", { decide }))).state).toBe(1);
  const own = stream.update("ann", { initial: 0, fold: SUM.fold, decide });
  expect((await cluster.settled(own)).state).toBe(2);
  expect(reads.recordCount).toBeLessThan(10);
  expect((await cluster.settled(stream.read("ann"))).records).toHaveLength(EVENTS.length + 3);
});

test("snapshots are used again as soon as a stalled broker responds", async () => {
  using cluster = new ChangingCluster({ seed: 1, founders: 1, joiners: 0 });
  const { log, reads, sleep } = await watchedBroker(cluster);
  const open = () => log.stream({ topic, ...SUM, snapshots: { topic: "snapshots" } });
  await cluster.settled(open().update("ann", { decide: () => EVENTS }));
  await cluster.pass(1_000);
  const stream = open();
  const stall = sleep(3_000);
  reads.pause = () => stall;
  await cluster.settled(stream.load("another"));
  await cluster.pass(500);
  reads.recordCount = 0;
  expect((await cluster.settled(stream.load("ann"))).count).toBe(EVENTS.length);
  expect(reads.recordCount).toBeLessThan(10);
});

test.each([
  ["slow", 1_500, "fulfilled", 60_000],
  ["silent", 3_600_000, "rejected", 35_000],
])(
  "the SDK queues long pages for a %s broker, which takes %i ms: all are %s",
  async (_, ms, status, endMs) => {
    using cluster = new ChangingCluster({ seed: 1, founders: 1, joiners: 0 });
    const { log, reads, sleep } = await watchedBroker(cluster);
    const stream = log.stream({ topic });
    await cluster.settled(stream.append("ann", EVENTS));
    reads.pause = ({ maxRecords }) => (maxRecords > 256 ? sleep(ms) : undefined);
    let outcomes;
    const all = Array.from({ length: 100 }, () => stream.read("ann"));
    void Promise.allSettled(all).then((settled) => (outcomes = settled.map((one) => one.status)));
    await cluster.pass(1_000);
    expect(reads.longCountMax).toBe(4);
    await cluster.pass(endMs);
    expect(outcomes).toEqual(all.map(() => status));
  },
);
