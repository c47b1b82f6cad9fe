// A replay by time returns what a filter over the whole log does, and reads little more.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { testRandom } from "@stratalog/base/testing";
import { connect } from "@stratalog/client/fetch";
import { startTestCluster } from "@stratalog/testing";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { readAll } from "../../kit/clusters/enforced-cluster.ts";
import { isRequired } from "../../kit/skips.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const DAY_MS = 86_400_000;
const FIRST_MS = Date.UTC(2020, 0, 1);
const DAYS = 5 * 365;
const COUNT = 12_000;
const SEGMENTS = { "segment.bytes": "65536", "remote.storage.enable": "false" };
const FORMS = {
  plain: { ...SEGMENTS, "segment.compression.delay.ms": "-1", "index.keys": "true" },
  compressed: { ...SEGMENTS, "segment.compression.delay.ms": "0" },
  archived: {
    ...SEGMENTS,
    "remote.storage.enable": "true",
    "remote.upload.interval.ms": "1000",
    "local.retention.bytes": "0",
  },
};

const archive = await mkdtemp(join(tmpdir(), "stratalog-by-time-"));
const cluster = await startTestCluster({ archive, http: true });
const log = cluster.connect({ logger: silentLogger });
const http = connect({ url: cluster.httpUrl });

afterAll(async () => {
  await log.close();
  await cluster.stop();
  await rm(archive, { recursive: true });
});

const dayAt = (day: number) => ({ timestamp: FIRST_MS + day * DAY_MS });

/** Mostly in order. Some are late, early, of the present or of the future, and many are equal. */
function timestampOf(at: number): number {
  const inOrderMs = FIRST_MS + Math.floor((at * DAYS) / COUNT) * DAY_MS;
  if (at % 400 === 7) return Date.now();
  if (at === 2_000) return Date.now() + 400 * DAY_MS;
  if (at === COUNT - 1_500) return FIRST_MS + 100 * DAY_MS;
  const chance = testRandom.fraction();
  if (chance < 0.04) return inOrderMs - Math.floor(5 * DAY_MS * testRandom.fraction());
  return chance < 0.05 ? inOrderMs + DAY_MS : inOrderMs;
}

const placeOf = ({ partition, offset }) => `${partition}/${offset}`;

/** The places by partition, and within each in the order in which they came. */
const placesOf = (records) => records.toSorted((a, b) => a.partition - b.partition).map(placeOf);

async function sentBytes(): Promise<number> {
  const metrics = await (await fetch(new URL("/metrics", cluster.consoleUrls[0]))).text();
  return Number(/^stratalog_\w*fetch_bytes\S* (.*)/m.exec(metrics)?.[1]);
}

/** Each way reads a range, and may stop after `split` records to go on from its cursor. */
const WAYS = {
  records: (range, split) => resumed(log, range, split),
  "in time order": (range, split) => resumed(log, { ...range, orderBy: "time" }, split),
  "over HTTP": (range, split) => resumed(http, range, split),
  async batches(range, split) {
    const records = [];
    for await (const batch of log.replay(range).batches({ max: split })) {
      const [count, own] = [batch.count, [...batch]];
      expect([count, batch.firstOffset]).toEqual([own.length, own[0].offset]);
      records.push(...own);
    }
    return records;
  },
};

async function resumed(client, range, split: number) {
  const replay = client.replay(range);
  const first = [];
  for await (const record of replay) if (first.push(record) === split) break;
  return [
    ...first,
    ...(await readAll(client.replay({ ...range, from: { cursor: replay.cursor } }))),
  ];
}

describe.each(Object.entries(FORMS))("a %s log of five years", (topic, config) => {
  let all;
  const within = ({ from, to }) =>
    all.filter(
      ({ timestamp }) =>
        timestamp >= (from?.timestamp ?? 0) && timestamp < (to?.timestamp ?? Infinity),
    );

  beforeAll(async () => {
    const admin = log.admin();
    await admin.createTopic({ name: topic, partitions: 2, config });
    await using producer = log.producer({ maxBatchBytes: 2_048 });
    await using packing = log.producer({ maxBatchBytes: 2_048, compression: "gzip" });
    for (let first = 0; first < COUNT; first += 500) {
      const records = Array.from({ length: 500 }, (_, at) => first + at).map((at) => {
        return { key: `k${at % 7}`, value: `${at}`.padEnd(200), timestamp: timestampOf(at) };
      });
      await (first % 4_000 === 0 ? packing : producer).sendBatch({ topic, records });
    }
    await eventually(`the log is ${topic}`, async () => {
      if (topic === "archived") {
        const partitions = await admin.describeTopicArchive(topic);
        return partitions.every(({ localStartOffset }) => localStartOffset > COUNT / 4);
      }
      const size = (await admin.describeTopicSizes()).topics.find(({ name }) => name === topic);
      return topic === "plain" || size.storedBytes < size.sizeBytes / 2;
    });
    all = await readAll(log.replay({ topic }));
  });

  it("sends at most twice the bytes of a month, also at the first replay", async () => {
    const range = { topic, from: dayAt(900), to: dayAt(931) };
    const before = await sentBytes();
    const records = await readAll(log.replay(range));
    const returnedBytes = records.reduce((sum, { valueBytes }) => sum + valueBytes.length, 0);
    expect(placesOf(records)).toEqual(placesOf(within(range)));
    expect((await sentBytes()) - before).toBeLessThan(2 * returnedBytes);
  });

  it("sends little more for the last months, although early records have later times", async () => {
    const range = { topic, from: dayAt(DAYS - 150) };
    const before = await sentBytes();
    const records = await readAll(log.replay(range));
    const returnedBytes = records.reduce((sum, { valueBytes }) => sum + valueBytes.length, 0);
    expect(placesOf(records)).toEqual(placesOf(within(range)));
    expect((await sentBytes()) - before).toBeLessThan(3 * returnedBytes);
  });

  it("gives what a filter over the whole log does", async () => {
    const ranges = fc.record({
      day: fc.integer({ min: -10, max: DAYS + 10 }),
      days: fc.integer({ min: 0, max: 120 }),
      shiftMs: fc.constantFrom(0, 0, 1, -1),
      open: fc.constantFrom("none", "none", "none", "from", "to"),
      split: fc.integer({ min: 1, max: 300 }),
      way: fc.constantFrom(...Object.keys(WAYS), "by key"),
    });
    const property = fc.property(ranges, async ({ day, days, shiftMs, open, split, way }) => {
      const range = {
        topic,
        ...(open !== "from" && { from: { timestamp: dayAt(day).timestamp + shiftMs } }),
        ...(open !== "to" && { to: dayAt(day + days) }),
      };
      const isByKey = way === "by key";
      const got = await (isByKey
        ? resumed(log, { ...range, keys: ["k3"] }, split)
        : WAYS[way](range, split));
      const wanted = within(range).filter((record) => !isByKey || record.keyText() === "k3");
      expect(placesOf(got)).toEqual(placesOf(wanted));
    });
    await fc.assert(property, { numRuns: isRequired("slow") ? 25 : 12, endOnFailure: true });
  });

  it("finds the record that is dated in the future, and the one that came years late", async () => {
    const future = { from: { timestamp: Date.now() + DAY_MS } };
    expect(within(future)).toHaveLength(1);
    for (const range of [future, { from: dayAt(DAYS + 9) }, { from: dayAt(100), to: dayAt(101) }]) {
      expect(placesOf(await readAll(log.replay({ topic, ...range })))).toEqual(
        placesOf(within(range)),
      );
    }
  });
});

it("a record of 1970 can be stored by its Date, and sent on as it was read", async () => {
  const [topic, timestamp] = ["old", 1_767_225_600];
  await log.admin().createTopic({ name: topic, partitions: 1, config: SEGMENTS });
  for (const client of [log, http]) {
    const producer = client.producer();
    await expect(producer.send({ topic, value: 1, timestamp })).rejects.toThrow("seconds");
    await producer.send({ topic, value: 1, timestamp: new Date(timestamp) });
    const [record] = await readAll(client.replay({ topic }));
    // oxlint-disable-next-line typescript/no-misused-spread -- applications copy records this way
    await producer.send({ ...record, topic, value: 2 });
  }
  const stored = await readAll(log.replay({ topic }));
  expect(stored.map((record) => record.timestamp)).toEqual(Array(4).fill(timestamp));
});

describe("a few days in the wrong order", () => {
  const topic = "days";
  const daysOf = async (options) =>
    (await readAll(log.replay({ topic, ...options }))).map((record) => record.json());

  beforeAll(async () => {
    await log.admin().createTopic({ name: topic, partitions: 1, config: SEGMENTS });
    const records = [1, 2, 5, 3, 9, 6, 8].map((value) => ({ value, ...dayAt(value) }));
    await log.producer().sendBatch({ topic, records });
  });

  it("are selected by the command line, which resumes from its cursor", async () => {
    const strata = (line: string) =>
      runStrata(line, { STRATALOG_BROKERS: cluster.addresses.join() });
    const [from, to] = [dayAt(4).timestamp, dayAt(9).timestamp];
    const first = await strata(`replay days --from @${from} --to @${to} --max 1 --print-cursor`);
    const [, cursor] = /cursor: (\S+)/.exec(first.stderr);
    const rest = await strata(`replay days --from ${cursor} --to @${to}`);
    expect(first.stdout + rest.stdout).toBe("5\n6\n8\n");
    expect((await strata(`replay days --from @${from / 1000}`)).stderr).toContain("seconds");
  });

  it("are followed from a position, in the SDK and over HTTP", async () => {
    for (const client of [log, http]) {
      const days = [];
      for await (const record of client.replay({ topic, from: dayAt(4), follow: true })) {
        if (days.push(record.json()) === 5) break;
      }
      expect(days).toEqual([5, 3, 9, 6, 8]);
    }
  });

  it("cannot be read beyond the time to which a cursor has passed records", async () => {
    const replay = log.replay({ topic, to: dayAt(4) });
    await readAll(replay);
    for (const more of [{}, { to: dayAt(5) }, { follow: true }]) {
      await expect(daysOf({ from: { cursor: replay.cursor }, ...more })).rejects.toThrow("same to");
    }
  });

  it("fail a replay of the times that are deleted, and no other", async () => {
    await log.admin().deleteRecords(topic, { before: { offset: 4 } });
    const refused = { code: "OFFSET_OUT_OF_RANGE" };
    await expect(daysOf({ from: dayAt(5), to: dayAt(7) })).rejects.toMatchObject(refused);
    await expect(readAll(http.replay({ topic, from: dayAt(5) }))).rejects.toMatchObject(refused);
    expect(await daysOf({ from: { timestamp: dayAt(5).timestamp + 1 } })).toEqual([9, 6, 8]);
    expect(await daysOf({ from: "earliest", to: dayAt(9) })).toEqual([6, 8]);
    await log.admin().deleteRecords(topic, { before: "latest" });
    await expect(daysOf({ from: dayAt(9) })).rejects.toMatchObject(refused);
    expect(await daysOf({ from: dayAt(10) })).toEqual([]);
  });
});

it("waits for an open transaction only if a record of its range is held up", async () => {
  const topic = "held-up";
  await log.admin().createTopic({ name: topic, partitions: 1 });
  const eventOf = (day: number) => ({ topic, value: "x".repeat(1_000), ...dayAt(day) });
  const [stored, decided] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  await log.producer().send(eventOf(1));
  const open = log.producer({ transactionTimeoutMs: 600_000 }).transaction(async (tx) => {
    await tx.send(eventOf(2));
    stored.resolve();
    await decided.promise;
  });
  await stored.promise;
  for (let day = 3; day < 300; day++) await log.producer().send(eventOf(day));

  const offsetsBefore = async (day: number) =>
    (await readAll(log.replay({ topic, to: dayAt(day) }))).map(({ offset }) => offset);
  const waiting = offsetsBefore(4);
  expect(await offsetsBefore(2)).toEqual([0n]);
  decided.resolve();
  await open;
  expect(await waiting).toEqual([0n, 1n, 2n]);
});
