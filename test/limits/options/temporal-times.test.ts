// Every call that takes a time also takes Temporal's exact times, and refuses those without a zone.
import { silentLogger } from "@stratalog/base";
import { connect as connectHttp } from "@stratalog/client/fetch";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, describe, expect, it } from "vitest";

/** Behaves like a value of Temporal, which some builds of Node lack. */
function standIn(name: string, fields = {}) {
  const valueOf = () => {
    throw new TypeError(`a Temporal.${name} has no primitive value`);
  };
  const prototype = { [Symbol.toStringTag]: `Temporal.${name}`, toString: () => name, valueOf };
  return Object.create({ ...prototype, ...fields });
}

const { Temporal } = globalThis;
const instant = (epochMilliseconds: number) =>
  Temporal?.Instant.fromEpochMilliseconds(epochMilliseconds) ??
  standIn("Instant", { epochMilliseconds });
const zoned = (epochMilliseconds: number) =>
  instant(epochMilliseconds).toZonedDateTimeISO?.("Asia/Tokyo") ??
  standIn("ZonedDateTime", { epochMilliseconds });
const WITHOUT_ZONE = Temporal?.PlainDateTime.from("2026-01-31T12:00") ?? standIn("PlainDateTime");

const HOUR_MS = 3_600_000;
const START_MS = Date.UTC(2026, 1);
const TIMES_MS = [3, 2, 1].map((hours) => START_MS - hours * HOUR_MS);
const [, MIDDLE_MS] = TIMES_MS;

const cluster = await startTestCluster({ clock: "virtual", startAt: zoned(START_MS), http: true });
const log = cluster.connect({ logger: silentLogger });
const http = connectHttp({ url: cluster.httpUrl });
const admin = log.admin();
afterAll(() => cluster.stop());

let topicCount = 0;

async function newTopic(): Promise<string> {
  const topic = `times-${++topicCount}`;
  await admin.createTopic({ name: topic, partitions: 1, keyIndex: true });
  const records = TIMES_MS.map((timestamp) => ({ key: "a", value: 1, timestamp }));
  await log.producer().sendBatch({ topic, records });
  return topic;
}

const timesIn = (records) => Array.fromAsync(records, ({ timestamp }) => timestamp);
const lastTimeIn = async (topic) => (await timesIn(log.replay({ topic }))).at(-1);
const counter = (topic) => log.stream({ topic, initial: () => 0, fold: (count) => count + 1 });

async function firstTimeOf(consumer, prepare = async () => {}) {
  await using reader = consumer;
  await prepare();
  for await (const { timestamp } of reader) return timestamp;
  return undefined;
}

/** Each call gets the time of the middle record, and returns the given result. */
const CALLS = {
  send: [
    MIDDLE_MS,
    async (topic, timestamp) => {
      await log.producer().send({ topic, value: 1, timestamp });
      return await lastTimeIn(topic);
    },
  ],
  "send over HTTP": [
    MIDDLE_MS,
    async (topic, timestamp) => {
      await http.producer().send({ topic, value: 1, timestamp });
      return await lastTimeIn(topic);
    },
  ],
  append: [
    MIDDLE_MS,
    async (topic, time) => {
      await counter(topic).append("a", [1], { expected: "any", timestamp: () => time });
      return await lastTimeIn(topic);
    },
  ],
  load: [2, async (topic, to) => (await counter(topic).load("a", { to })).state],
  "a replay's start": [
    TIMES_MS.slice(1),
    (topic, timestamp) => timesIn(log.replay({ topic, from: { timestamp } })),
  ],
  "a replay's end": [
    TIMES_MS.slice(0, 1),
    (topic, timestamp) => timesIn(log.replay({ topic, to: { timestamp } })),
  ],
  "a replay over HTTP": [
    TIMES_MS.slice(1),
    (topic, timestamp) => timesIn(http.replay({ topic, from: { timestamp } })),
  ],
  "a group's start": [
    MIDDLE_MS,
    (topic, from) => firstTimeOf(log.consumer({ group: topic, topics: [topic], from })),
  ],
  seekTo: [
    MIDDLE_MS,
    (topic, timestamp) => {
      const consumer = log.consumer({ group: topic, topics: [topic] });
      return firstTimeOf(consumer, () => consumer.seekTo({ timestamp }));
    },
  ],
  listOffsets: [
    1n,
    async (topic, timestamp) => (await admin.listOffsets({ topic, at: { timestamp } }))[0].offset,
  ],
  resetOffsets: [
    1n,
    async (topic, timestamp) => {
      await admin.resetOffsets(topic, { topic, to: { timestamp } });
      return (await admin.groupLag(topic))[0].committed;
    },
  ],
};

describe.each(Object.entries(CALLS))("%s", (_name, [expected, call]) => {
  it.for([instant, zoned])("takes an exact time of Temporal (%#)", async (timeAt) => {
    expect(await call(await newTopic(), timeAt(MIDDLE_MS))).toEqual(expected);
  });

  it("refuses a time without a zone", async () => {
    await expect(Promise.try(call, await newTopic(), WITHOUT_ZONE)).rejects.toMatchObject({
      code: expect.stringMatching(/^INVALID_/),
    });
  });
});

it("delays a job until an exact time, and selects jobs by one", async () => {
  await admin.createQueue({ name: "mail" });
  const queue = log.queue({ name: "mail" });
  const dueMs = START_MS + HOUR_MS;
  await queue.add({ value: 1, at: instant(dueMs) });
  const selected = await queue.peek({ since: zoned(dueMs), until: instant(dueMs + 1) });
  expect(selected.map(({ timeMs }) => timeMs)).toEqual([dueMs]);
  await expect(queue.add({ value: 1, at: WITHOUT_ZONE })).rejects.toThrow(/at is .*with a zone/);
});

it("refuses to start a test cluster at a time without a zone", async () => {
  const starting = startTestCluster({ clock: "virtual", startAt: WITHOUT_ZONE });
  await expect(starting).rejects.toThrow("startAt is");
});
