import { silentLogger } from "@stratalog/base";
import { Stratalog } from "@stratalog/client";
import { expect, test } from "vitest";
import { LocalPort } from "../../../packages/gateways/src/local/local-port.ts";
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
async function historiesOnSlowDisk(cluster) {
  await cluster.start(1);
  const writer = clientOf(cluster);
  const creation = { name: topic, partitions: 1, replicationFactor: 1, keyIndex: true };
  await cluster.settled(writer.admin().createTopic(creation));
  const producer = writer.producer();
  for (const event of EVENTS) {
    const records = KEYS.map((key) => ({ key, value: `${event}` }));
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
    disk.idle = disk.idle.then(() => new Promise((done) => void node.schedule(DISK_READ_MS, done)));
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
