// The rules of log.project, with a store in memory. test/features/projections has the real database.
import { channel } from "node:diagnostics_channel";
import { setTimeout as sleep } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { json, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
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
import { MemoryDatabase } from "../../kit/loads/memory-database.ts";

let cluster: TestCluster;
let log: Stratalog;
let store: MemoryDatabase<unknown>;
let lines: string[];
let topic: string;
let orderBy: "time" | undefined;
let testCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ settings: { "log.cleaner.backoff.ms": 500 } });
});
afterAll(() => cluster.stop());
beforeEach(async () => {
  testCount += 1;
  orderBy = undefined;
  store = new MemoryDatabase();
  lines = [];
  topic = `bank-${testCount}`;
  // The client also logs any wait of two seconds, which depends on the machine's load.
  const note = (_fields, text) => {
    if (!text.startsWith("waiting: ")) lines.push(text);
  };
  log = cluster.connect({ logger: { ...silentLogger, warn: note, error: note } });
  await log.admin().createTopic({ name: topic, partitions: 2 });
});
afterEach(() => log.close());

const apply = (records, tx) => tx.push(...records.map(({ value }) => value));
const project = (options = {}, client = log) =>
  client.project({
    group: topic,
    topics: [topic],
    orderBy,
    value: json(),
    store,
    apply,
    retry: { backoffMs: 1 },
    ...options,
  });
const failureOf = (options = {}) =>
  project(options)
    .then(({ finished }) => finished)
    .catch((error) => error);
const send = (...values) =>
  log.producer().sendBatch({ topic, records: values.map((value) => ({ partition: 0, value })) });
const caughtUp = () => log.admin().waitForGroup(topic, { topic, to: "end" });
const fail = () => Promise.reject(new Error("no such column"));

describe.for([undefined, "time"])("with orderBy %s", (order) => {
  beforeEach(() => void (orderBy = order));

  it("applies whole batches with their tombstones, and continues after a restart", async () => {
    await send(1, 2, null);
    await send(3);
    const options = { max: 1, apply: (records, tx) => tx.push(records.map(({ value }) => value)) };
    const first = await project(options);
    await caughtUp();
    expect(first.status).toEqual({ state: "running", error: undefined });
    await first.close();
    await send(4);
    await project(options);
    await caughtUp();
    expect(store.rows).toEqual([[1, 2, null], [3], [4]]);
    expect(lines).toEqual([]);
  });

  it("applies a backlog of single events in a few transactions", async () => {
    const producer = log.producer();
    for (let value = 0; value < 300; value++) await producer.send({ topic, partition: 0, value });
    const counted = vi.fn(apply);
    await project({ apply: counted });
    await caughtUp();
    expect(store.rows).toHaveLength(300);
    expect(counted.mock.calls.length).toBeLessThan(5);
  });

  it("moves the store and the group past an aborted transaction at the end", async () => {
    const aborted = log.producer().transaction(async (tx) => {
      await tx.send({ topic, partition: 0, value: 1 });
      await fail();
    });
    await expect(aborted).rejects.toThrow("no such column");
    await project();
    await caughtUp();
    expect(store.partitions.get(`${topic}/0`)).toMatchObject({ offset: 1n, rows: [] });
  });

  it("has moved the group back to an emptied store when it resolves", async () => {
    await send(1, 2);
    const first = await project();
    await caughtUp();
    await first.close();
    store.partitions.clear();
    await project({ apply: fail });
    const { offsets } = await log.admin().describeGroup(topic);
    expect(offsets.map(({ offset }) => offset)).toEqual([0n, 0n]);
    expect(lines[0]).toContain(
      `its group has handled ${topic}/0 up to offset 2, but its store has 0`,
    );
  });

  it("reports an apply that keeps throwing, and retries all of its records", async () => {
    await send(1, 2);
    const broken = vi.fn((records, _tx) => records.pop() && fail());
    const projection = await project({ apply: broken });
    await expect.poll(() => broken.mock.calls.length).toBeGreaterThan(6);
    const text = `applying offsets 0 to 1 of ${topic}/0 has failed`;
    expect(projection.status.state).toBe("retrying");
    expect(projection.status.error).toMatchObject({
      message: expect.stringContaining(text),
      details: { topic, partition: 0, firstOffset: 0, lastOffset: 1 },
      cause: { message: "no such column" },
    });
    expect(lines[0]).toContain(`${text} in attempt 1: Error: no such column`);
    broken.mockImplementation(apply);
    await caughtUp();
    expect([store.rows, projection.status.state]).toEqual([[1, 2], "running"]);
  });

  it("stops at a record that cannot be parsed, and after its last attempt", async () => {
    await send(1, Buffer.from("{"), 3);
    expect(await failureOf()).toMatchObject({
      code: "SERDE_FAILED",
      details: { topic, partition: 0, offset: 1, firstOffset: 0, lastOffset: 2 },
    });
    expect(lines).toEqual([expect.stringContaining(`value of ${topic}/0 at 1`)]);
    const error = await failureOf({ apply: fail, retry: { attempts: 2 } });
    expect(error.message).toMatch(/offsets 0 to 2 .*no such column/);
    expect(store.partitions.get(`${topic}/0`)).toMatchObject({ offset: 0n, rows: [] });
  });

  it("stops at deleted records, and goes on in the ways that it names", async () => {
    for (const value of [1, 2, 3]) await send(value);
    await log.admin().deleteRecords(topic, { partitions: [0], before: { offset: 2 } });
    expect((await failureOf()).message).toMatch(/offsets 0 to 1 .* pass from: "earliest"/);
    store.setOffset(`${topic}/0`, 1);
    expect((await failureOf({ from: "earliest" })).message).toContain("set its stored offset to 2");
    store.setOffset(`${topic}/0`, 9);
    expect((await failureOf()).message).toMatch(/beyond the end .* rebuild/);
    store.partitions.clear();
    await project({ from: "earliest" });
    await caughtUp();
    expect(store.rows).toEqual([3]);
  });

  it("has no lag in a partition that was emptied, and restarts there without a warning", async () => {
    await send(1, 2);
    await log.admin().deleteRecords(topic, { before: "latest" });
    const offsets = async () =>
      (await log.admin().describeGroup(topic)).offsets.map(({ offset }) => offset);
    for (const _start of [1, 2]) {
      await using _projection = await project({ from: "earliest" });
      await expect.poll(offsets).toEqual([2n, 0n]);
    }
    await send(3);
    const projection = await project({ from: "earliest" });
    await caughtUp();
    await projection.close();
    expect([store.rows, lines]).toEqual([[3], []]);
    store.partitions.clear();
    await project({ from: "earliest" });
    await expect.poll(() => store.rows).toEqual([3]);
    expect(lines).toEqual([expect.stringContaining("up to offset 3, but its store has 0")]);
  });

  it("stops when its topic is created again, and does not start on another cluster", async () => {
    await send(1);
    const failure = failureOf();
    await caughtUp();
    await log.admin().deleteTopic(topic);
    await log.admin().createTopic({ name: topic, partitions: 2 });
    await send(2, 3);
    const refusal = {
      details: { subcode: "other-origin" },
      message: expect.stringContaining("rebuild"),
    };
    expect(await failure).toMatchObject(refusal);
    await using other = await startTestCluster();
    await using client = other.connect({ logger: silentLogger });
    await client.admin().createTopic({ name: topic });
    await expect(project({}, client)).rejects.toMatchObject(refusal);
    expect(store.rows).toEqual([1]);
  });

  it("does not count an apply that returns because its time is over", async () => {
    await send(1);
    await project({
      timeoutMs: 50,
      apply: (records, tx, { attempt, signal }) =>
        attempt > 1
          ? apply(records, tx)
          : new Promise((resolve) => void signal.addEventListener("abort", resolve)),
    });
    await caughtUp();
    expect(store.rows).toEqual([1]);
    expect(lines[0]).toContain("did not finish within timeoutMs");
  });

  it("finishes a transaction that awaits its close", async () => {
    const projection = await project({
      apply: async (records, tx) => {
        await projection.close();
        await apply(records, tx);
      },
    });
    await send(1);
    await projection.finished;
    expect(store.rows).toEqual([1]);
  });

  it("finishes its transaction when its signal aborts", async () => {
    await send(1);
    const [stop, gate] = [new AbortController(), Promise.withResolvers()];
    const held = vi.fn((records, tx) => gate.promise.then(() => apply(records, tx)));
    const projection = await project({ signal: stop.signal, apply: held });
    await expect.poll(() => held).toHaveBeenCalled();
    stop.abort();
    expect(projection.status.state).toBe("closed");
    gate.resolve();
    await projection.finished;
    await caughtUp();
    expect(store.rows).toEqual([1]);
  });

  it("starts before its topic exists, and gives each transaction with records a span", async () => {
    topic = `later-${topic}`;
    const startSpan = vi.fn(() => ({ headers: () => ({}), run: (work) => work(), end() {} }));
    await using traced = cluster.connect({ telemetry: { startSpan }, logger: silentLogger });
    await project({}, traced);
    await log.admin().createTopic({ name: topic });
    await send(1, 2);
    await caughtUp();
    expect(startSpan.mock.calls).toMatchObject([
      [{ type: "process", topic, group: topic, recordCount: 2 }],
    ]);
  });

  it.for([3, 1_000])(
    "narrows a failure down to one stored batch, with %d attempts",
    async (attempts) => {
      for (let value = 0; value < 40; value += 2) await send(value, value + 1);
      const projection = await project({
        retry: { backoffMs: 1, maxBackoffMs: 20, attempts },
        apply: (records, tx) =>
          records.some(({ value }) => value === 27) ? fail() : apply(records, tx),
      });
      await expect
        .poll(() => projection.status)
        .toMatchObject({
          state: attempts === 3 ? "closed" : "retrying",
          error: { details: { firstOffset: 26, lastOffset: 27 } },
        });
      expect(store.rows).toEqual([...Array(26).keys()]);
    },
  );

  it("uses up its attempts only with failures in a row", async () => {
    for (let value = 0; value < 16; value++) await send(value);
    let calls = 0;
    const projection = await project({
      retry: { backoffMs: 1, attempts: 3 },
      apply: (records, tx) => (++calls % 3 === 0 ? apply(records, tx) : fail()),
    });
    await Promise.race([projection.finished, caughtUp()]);
    expect(store.rows).toEqual([...Array(16).keys()]);
  });

  it("keeps its batches large behind a rate limit", async () => {
    for (let value = 0; value < 200; value++) await send(value);
    const sizes = [];
    let calls = 0;
    await project({
      max: 20,
      apply: (records, tx) =>
        ++calls % 4 === 1 ? sizes.push(records.length) && apply(records, tx) : fail(),
    });
    await caughtUp();
    expect(store.rows).toEqual([...Array(200).keys()]);
    expect(sizes.length).toBeLessThan(30);
  });

  it("lets apply set aside only the bad record on its last attempt", async () => {
    for (let value = 0; value < 30; value++) await send(value);
    const setsAside = (records, tx, { attempt }) => {
      if (!records.some(({ offset }) => offset === 3n)) return apply(records, tx);
      return attempt === 3 ? undefined : fail();
    };
    await project({ retry: { backoffMs: 1, attempts: 3 }, apply: setsAside });
    await caughtUp();
    expect(store.rows).toEqual([...Array(30).keys()].filter((value) => value !== 3));
  });

  it("does not fetch its records again after a failure that passes", async () => {
    for (let value = 0; value < 10; value++) await send(value);
    const fetches = channel("stratalog:client:fetched");
    let fetchedCount = 0;
    const count = (event) => {
      if (event.topic === topic) fetchedCount += event.recordCount;
    };
    fetches.subscribe(count);
    onTestFinished(() => fetches.unsubscribe(count));
    await project({
      max: 2,
      apply: (records, tx, { attempt }) => (attempt === 1 ? fail() : apply(records, tx)),
    });
    await caughtUp();
    expect([store.rows, fetchedCount]).toEqual([[...Array(10).keys()], 10]);
  });

  it("applies a backlog that does not fit its time limit", async () => {
    for (let value = 0; value < 8; value++) await send(value);
    const slow = (records, tx) =>
      records.length > 2 ? Promise.withResolvers().promise : apply(records, tx);
    await project({ timeoutMs: 50, apply: slow });
    await caughtUp();
    expect(store.rows).toEqual([...Array(8).keys()]);
  });

  it("says so when its store gets no connection", async () => {
    const hang = () => Promise.withResolvers().promise;
    const { status } = await project({ timeoutMs: 50, store: { advance: hang, advanceAll: hang } });
    expect(status.error.message).toContain("no connection to the database came");
  });

  it("starts at latest only once, also in empty, added and awaited partitions", async () => {
    await send(1);
    const later = `later-${topic}`;
    const options = { from: "latest", topics: [topic, later] };
    await (await project(options)).close();
    await log.admin().addPartitions(topic, 3);
    await log.admin().createTopic({ name: later, partitions: 2 });
    for (const partition of [0, 1, 2]) await log.producer().send({ topic, partition, value: 2 });
    const to = await log.producer().send({ topic: later, partition: 1, value: 3 });
    await project(options);
    await Promise.all([caughtUp(), log.admin().waitForGroup(topic, { to })]);
    expect(store.rows.toSorted((a, b) => a - b)).toEqual([2, 2, 2, 3]);
  });

  it("takes a time as a position, also for a rebuild while it runs", async () => {
    for (const timestamp of [100, 300, 150])
      await log.producer().send({ topic, partition: 0, timestamp, value: timestamp });
    await project({ from: { timestamp: new Date(200) } });
    await caughtUp();
    expect(store.rows).toEqual([300, 150]);
    store.partitions.clear();
    await send(1);
    await expect.poll(() => store.rows).toEqual([300, 150, 1]);
  });

  it("stops at missed tombstones, but not at those from before a rebuild", async () => {
    topic = `compacted-${topic}`;
    const lags = { "max.compaction.lag.ms": "100", "delete.retention.ms": "0" };
    const config = { "cleanup.policy": "compact", ...lags };
    await log.admin().createTopic({ name: topic, partitions: 1, config });
    const put = (key, value) => log.producer().send({ topic, key, value });
    for (const [value, key] of ["ann", "bob"].entries()) await put(key, value);
    const first = await project();
    await caughtUp();
    await first.close();
    await put("eve", 2);
    await put("bob", null);
    await put("joe", 3);
    const count = async () => (await log.materialize({ topic, fold: () => 1 })).foldedCount;
    await expect.poll(count, { interval: 250 }).toBe(3);
    for (const _start of [1, 2]) expect((await failureOf()).message).toMatch(/tombstones.*rebuild/);
    expect(store.rows).toEqual([0, 1]);

    store.partitions.clear();
    const stalling = (records, tx) => (records[0].value === 0 ? apply(records, tx) : fail());
    const interrupted = await project({ max: 1, apply: stalling });
    await expect.poll(() => store.rows).toEqual([0]);
    await interrupted.close();
    const resumed = await project();
    await Promise.race([resumed.finished, caughtUp()]);
    expect(store.rows).toEqual([0, 2, 3]);
  });

  it("reads a partition that is added later", async () => {
    await project();
    await log.admin().addPartitions(topic, 3);
    await log.producer().send({ topic, partition: 2, value: 1 });
    await caughtUp();
    expect(store.rows).toEqual([1]);
  });
});

it("hands partitions over while it retries", async () => {
  for (const partition of [0, 1]) await log.producer().send({ topic, partition, value: 1 });
  const broken = await project({
    apply: fail,
    retry: { backoffMs: 600_000, maxBackoffMs: 600_000 },
  });
  await project();
  await expect.poll(() => store.rows).toEqual([1]);
  await broken.close();
  await caughtUp();
  expect(store.rows).toEqual([1, 1]);
});

it("lets other partitions go on while one is retried", async () => {
  await send(1);
  const projection = await project({
    apply: (records, tx) =>
      records[0].partition === 0 && store.rows.length === 0 ? fail() : apply(records, tx),
  });
  await expect.poll(() => projection.status.state).toBe("retrying");
  await log.producer().send({ topic, partition: 1, value: 2 });
  await caughtUp();
  expect([store.rows.length, projection.status.state]).toEqual([2, "running"]);
});

it("in time order, one transaction covers several partitions, and batches of equal times go by topics", async () => {
  const topics = [`causes-of-${topic}`, topic];
  await log.admin().createTopic({ name: topics[0], partitions: 2 });
  for (const value of [3, 2, 1, 0]) {
    const [partition, timestamp] = value < 2 ? [1, 100] : [0, 200];
    await log.producer().send({ topic: topics[value % 2], partition, timestamp, value });
  }
  const counted = vi.fn(apply);
  await expect(project({ topics, orderBy: "time", instanceId: "a" })).rejects.toThrow(
    "join no group",
  );
  await project({ topics, orderBy: "time", apply: counted });
  await caughtUp();
  expect(store.rows).toEqual([0, 1, 2, 3]);
  expect(counted.mock.calls.length).toBeLessThan(4);
  expect(lines).toEqual([]);
});

describe("in time order with many partitions", () => {
  const PARTITIONS = 40;
  /** Writes a chain of events, and waits for each before it writes the next. */
  async function sendEach(partitions: readonly number[]): Promise<void> {
    for (const partition of partitions) {
      const to = await log.producer().send({ topic, partition, value: partition });
      await log.admin().waitForGroup(topic, { to });
      await sleep(2);
    }
  }
  beforeEach(async () => {
    orderBy = "time";
    await log.admin().addPartitions(topic, PARTITIONS);
  });

  it("an event gives the store only a few positions", async () => {
    await project();
    await sendEach([1]);
    const advanceAll = vi.spyOn(store, "advanceAll");
    await sendEach([...Array(20).keys()]);
    const counts = advanceAll.mock.calls.map(([keys]) => keys.length).toSorted((a, b) => a - b);
    // The others may have coincided with the check of all positions.
    expect(counts[10]).toBeLessThanOrEqual(6);
  });

  it("a store that replaces all its positions in each call gets all keys, as in 0.8.0", async () => {
    let positions = [];
    const applied: number[] = [];
    const advanceAll = async (_keys, work) => void (positions = await work(applied, positions));
    await project({ store: { advance: fail, advanceAll } });
    const values = [...Array(20).keys()];
    await sendEach(values);
    expect([applied.length, lines]).toEqual([values.length, []]);
    expect(positions).toHaveLength(PARTITIONS);
  });

  it("an event commits only its own partition, and all are committed at intervals", async () => {
    await project();
    await sendEach([1]);
    const offsetOfFirst = async () => {
      const { offsets } = await log.admin().describeGroup(topic);
      return offsets.find(({ partition }) => partition === 1).offset;
    };
    const offsets = [];
    // A round may coincide with the commit of all offsets.
    while (!offsets.includes(0n) && offsets.length < 10) {
      await log.admin().resetOffsets(topic, { topic, partition: 1, to: "earliest" });
      await sendEach([2]);
      offsets.push(await offsetOfFirst());
    }
    expect(offsets).toContain(0n);
    await expect.poll(offsetOfFirst).toBe(1n);
  });

  it("no event is applied before the lost ones of other partitions", async () => {
    await project();
    await sendEach([1, 2, 3, 4, 5, 6, 7, 8]);
    const backup = new Map(store.partitions);
    await sendEach([9]);
    store.partitions = backup;
    await sendEach([10]);
    expect(store.rows).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  it("the check of all positions is made even while events arrive", async () => {
    await project();
    await sendEach([1, 2, 3, 4, 5, 6, 7, 8]);
    store.setOffset(`${topic}/1`, 0);
    while (!lines.join().includes(`${topic}/1 has gone back`)) await sendEach([8]);
    await expect.poll(() => store.rows.filter((row) => row === 1)).toEqual([1, 1]);
  });
});

it.for([
  [{ deadLetter: true }, "skips no record"],
  [{ from: { offset: 1 }, topics: ["a", "b"] }, "belong to one topic"],
  [{ from: { offset: 9 } }, "not 9"],
  [{ orderBy: "time", store: { advance: fail } }, "needs a store with advanceAll"],
  [{ orderBy: "time", topics: [] }, "topics is empty"],
  [{ store: {} }, "an offset store"],
  [{ store: { advance: async () => {} } }, "must await work"],
  [{ store: { advance: (_key, work) => work([], { next_offset: 1 }) } }, "must be a bigint"],
])("refuses %o", async ([options, text]) => {
  await expect(project(options)).rejects.toThrow(text);
});
