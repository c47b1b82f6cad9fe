// What every kind of reader must do: give Buffers, end as the others do, survive a handler that
// transfers its value, and read a well compressed backlog within its memory and without neglecting
// a quiet partition. The broker is a process of its own, so that this one's memory is the client's.
import { setTimeout as delay } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { bytes, connect, MemorySnapshotStore, string } from "@stratalog/client";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { MemoryDatabase } from "../../kit/loads/memory-database.ts";
import { isRequired } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const MIB = 1024 * 1024;
const bufferBytes = MIB;
const KEY = "the key";

let cluster: ProcessCluster;
let log;
let warnings: string[];
let group: string;
let groupCount = 0;
/** The options that a test adds to whichever reader it starts. */
let given: { signal?: AbortSignal; replay?: object; view?: object; projection?: object };
/** The reader that was opened last. */
let opened;

beforeAll(async () => {
  cluster = await ProcessCluster.start({ brokers: 1, settings: { "log.cleaner.backoff.ms": 100 } });
});
afterAll(() => cluster[Symbol.asyncDispose]());
beforeEach(() => {
  warnings = [];
  group = `reader-${++groupCount}`;
  given = {};
  log = newClient();
});
afterEach(() => log.close({ timeoutMs: 1_000 }).catch(() => {}));

function newClient() {
  // The client also logs any wait of two seconds, which depends on the machine's load.
  const warn = (_fields, text) => {
    if (!text.startsWith("waiting: ")) warnings.push(text);
  };
  return connect({ brokers: cluster.addresses, logger: { ...silentLogger, warn, error: warn } });
}

const common = () => ({ bufferBytes, signal: given.signal });
const consumer = (topic, more = {}) =>
  (opened = log.consumer({ group, topics: [topic], from: "earliest", ...common(), ...more }));
const replay = (topic, more = {}) =>
  (opened = log.replay({ topic, ...common(), ...given.replay, ...more }));
const run = (topic, handler, more = {}) => consumer(topic).run({ handler, ...more });

async function each(records, handle) {
  for await (const record of records) await handle(record);
}

/** Checks that each batch describes what it has delivered. */
async function eachOfBatches(batches, handle) {
  for await (const batch of batches) {
    const offsets: bigint[] = [];
    for (const record of batch) {
      offsets.push(record.offset);
      await handle(record);
    }
    expect(batch.count).toBe(offsets.length);
    expect(batch.endOffset).toBe((offsets.at(-1) ?? batch.firstOffset - 1n) + 1n);
  }
}

async function project(topic, handle, more = {}) {
  const apply = (records) => each(records, handle);
  const store = new MemoryDatabase();
  const options = { group, topics: [topic], store, apply, max: 10, ...common(), ...more };
  opened = await log.project({ ...options, ...given.projection });
  await opened.finished;
}

function follow(topic, handle, more = {}) {
  const options = { signal: given.signal, ...given.replay, ...more };
  opened = log.stream({ topic, value: bytes }).follow(options);
  return each(opened, ({ record }) => record && handle(record));
}

async function queueOn(topic) {
  await log.admin().createQueue({ name: group, topic, from: "earliest" });
  return log.queue({ name: group, topic });
}

/** Each reader calls `handle` with every record. `commits` says that it reads for the group. */
const READERS = [
  { name: "a consumer's loop", commits: true, read: (t, handle) => each(consumer(t), handle) },
  {
    name: "a consumer that commits first",
    commits: true,
    read: (t, handle) => each(consumer(t, { commit: "before" }), handle),
  },
  ...[{}, { max: 7 }, { max: 7, whole: true }].flatMap((size) => [
    {
      name: `a consumer's batches of ${JSON.stringify(size)}`,
      commits: true,
      read: (t, handle) => eachOfBatches(consumer(t).batches(size), handle),
    },
    {
      name: `a replay's batches of ${JSON.stringify(size)}`,
      read: (t, handle) => eachOfBatches(replay(t).batches(size), handle),
    },
  ]),
  {
    name: "batches that are copied into arrays",
    commits: true,
    read: (t, handle) => each(consumer(t).batches({ max: 7 }), (batch) => each([...batch], handle)),
  },
  { name: "run", commits: true, read: run },
  {
    name: "run with dead letters",
    commits: true,
    read: (t, handle) => run(t, handle, { deadLetter: true }),
  },
  {
    name: "run with handlers that overlap",
    commits: true,
    read: (t, handle) => {
      const handler = async (record) => {
        const { partition, position, key, value, headers } = record;
        await delay(1);
        await handle({ partition, position, key, value, headers });
      };
      return run(t, handler, { concurrency: 4, orderBy: "none" });
    },
  },
  {
    name: "transform",
    commits: true,
    read: (t, handle) => consumer(t).transform({ handler: (record) => handle(record) }),
  },
  { name: "a replay", read: (t, handle) => each(replay(t), handle) },
  {
    name: "a replay with a serde",
    read: (t, handle) => each(replay(t, { value: bytes }), handle),
  },
  { name: "a replay that follows", read: (t, handle) => each(replay(t, { follow: true }), handle) },
  {
    name: "a replay in time order",
    read: (t, handle) => each(replay(t, { orderBy: "time" }), handle),
  },
  {
    name: "a replay by the key index",
    isByKey: true,
    read: (t, handle) => each(replay(t, { keys: [KEY] }), handle),
  },
  {
    name: "a view",
    read: async (topic, handle) => {
      const fold = (_state, record) => Promise.try(handle, record).then(() => "seen");
      opened = await log.materialize({ topic, ...common(), follow: true, fold, ...given.view });
      await opened.closed;
    },
  },
  { name: "a projection", commits: true, read: project },
  {
    name: "a projection in time order",
    commits: true,
    read: (t, handle) => project(t, handle, { orderBy: "time" }),
  },
  {
    name: "an entity's events",
    isByKey: true,
    read: async (topic, handle) => {
      const stream = log.stream({ topic, value: bytes });
      for (let from = 0n; from !== undefined;) {
        const page = await stream.read(KEY, { from, max: 50 });
        await each(page.records, handle);
        from = page.next;
      }
    },
  },
  {
    name: "a stream that is followed",
    isByKey: true,
    read: follow,
  },
  {
    name: "a worker",
    read: async (t, handler) => {
      const options = { handler, concurrency: 4, signal: given.signal };
      opened = await (await queueOn(t)).work(options);
      await opened.finished;
    },
  },
  {
    name: "a loop over jobs",
    read: async (t, handle) => {
      opened = (await queueOn(t)).jobs({ signal: given.signal });
      await each(opened, (job) => handle(job).then(() => job.done()));
    },
  },
];

/** These differ from another reader only in an option that does not decide what is buffered. */
const VARIANT =
  /commits first|"whole"|copied into|dead letters|with a serde|that follows|loop over jobs/;
/** The readers for the tests that need megabytes of records. */
const MAIN_READERS = READERS.filter(({ name }) => isRequired("slow") || !VARIANT.test(name));

/** Starts a reader, and resolves once `isDone` holds. Rejects if the reader fails before that. */
async function readUntil(reading: Promise<unknown>, isDone: () => boolean) {
  const done = eventually("the reader has had its records", isDone, { pollMs: 10 });
  await Promise.race([done, reading.then(() => done)]);
}

describe("keys, values and headers", () => {
  const COMPRESSIONS = ["none", "gzip", "lz4", "zstd"];
  const BATCH_SIZE = 10;

  beforeAll(async () => {
    await using writer = connect({ brokers: cluster.addresses });
    await writer.admin().createTopic({ name: "codecs", partitions: 1, keyIndex: true });
    const records = Array.from({ length: BATCH_SIZE }, (_none, at) => {
      return { key: KEY, value: "a".repeat(at * 300), headers: { currency: "EUR", empty: "" } };
    });
    for (const compression of COMPRESSIONS) {
      await writer.producer({ compression }).sendBatch({ topic: "codecs", records });
    }
  });

  it.for(READERS)("are Buffers for $name, whatever the compression", async ({ read }) => {
    const classes: string[] = [];
    const handle = async ({ key, value, headers, keyBytes = key }) => {
      const fields = [keyBytes, value, ...headers.map((header) => header.value)];
      classes.push(fields.map((field) => field.constructor.name).join());
    };
    const count = COMPRESSIONS.length * BATCH_SIZE;
    await readUntil(read("codecs", handle), () => classes.length >= count);
    expect(new Set(classes)).toEqual(new Set(["Buffer,Buffer,Buffer,Buffer"]));
  });
});

describe("how a read ends", () => {
  const FAILS = "OFFSET_OUT_OF_RANGE";
  /** What each event does to a kind of reader. The brokers keep the positions of jobs. */
  const ENDS = [
    { of: /view/, signal: "ends", close: "ends", deletion: FAILS, tombstone: "rebuilds" },
    { of: /projection/, signal: "ends", close: "ends", deletion: FAILS, tombstone: FAILS },
    { of: /worker/, signal: "ends", close: "ends" },
    { of: /jobs/, signal: "ABORTED", close: "ends" },
    { of: /follow/, signal: "ABORTED", close: "ends", deletion: FAILS, tombstone: FAILS },
    { of: /replay/, signal: "ABORTED", close: "CLOSED", deletion: FAILS, tombstone: FAILS },
    { of: /./, signal: "ABORTED", close: "ends", deletion: FAILS, tombstone: FAILS },
  ];
  const ROWS = [
    ...READERS.filter(({ name }) => name !== "an entity's events"),
    {
      name: "the batches of a replay that follows",
      read: (t, handle) => eachOfBatches(replay(t, { follow: true }).batches(), handle),
    },
    { name: "a follower of one key", read: (t, handle) => follow(t, handle, { keys: [KEY] }) },
  ].map((reader) => ({ ...reader, ...ENDS.find(({ of }) => of.test(reader.name)) }));
  const RESUMING = ROWS.filter(({ deletion }) => deletion !== undefined);

  const outcomeOf = (reading: Promise<unknown>) =>
    reading.then(
      () => "ends",
      (error) => error.code ?? error,
    );
  const put = (key, value) => log.producer().send({ topic: group, key, value });

  beforeAll(async () => {
    await using writer = connect({ brokers: cluster.addresses });
    await writer.admin().createTopic({ name: "ending", partitions: 1, keyIndex: true });
    await writer.producer().send({ topic: "ending", key: KEY, value: 1 });
  });

  /** Interrupts a reader that has had its record. One with an end is held just before that end. */
  async function interrupt({ read, close }, event: () => unknown) {
    const [first, interrupted] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    opened = undefined;
    const handle = async () => {
      first.resolve();
      if (close === "CLOSED") await interrupted.promise;
    };
    const outcome = outcomeOf(read("ending", handle));
    await Promise.race([first.promise, outcome]);
    // A call that is still starting a view or a projection rejects, like any other call.
    await eventually("the reader has started", () => opened !== undefined, { pollMs: 10 });
    await event();
    interrupted.resolve();
    return await outcome;
  }

  it.for(ROWS)("at an aborted signal, $name: $signal", async (row) => {
    const stop = new AbortController();
    given.signal = stop.signal;
    expect(await interrupt(row, () => stop.abort())).toBe(row.signal);
  });

  it.for(ROWS)("at the client's close, $name: $close", async (row) => {
    expect(await interrupt(row, () => log.close())).toBe(row.close);
  });

  /** Reads a table of one record, stops, and prepares the reader's next run. */
  async function runOnce({ name, read, commits }) {
    const lags = { "max.compaction.lag.ms": "100", "delete.retention.ms": "0" };
    const config = { "cleanup.policy": "compact,delete", ...lags };
    await log.admin().createTopic({ name: group, partitions: 1, keyIndex: true, config });
    const written = await put(KEY, 1);
    given.view = { name: group, store: new MemorySnapshotStore(), snapshotEvery: 1 };
    given.projection = { store: new MemoryDatabase() };
    let hasRead = false;
    opened = undefined;
    const reading = read(group, async () => void (hasRead = true));
    await readUntil(reading, () => hasRead && opened !== undefined);
    if (commits) await log.admin().waitForGroup(group, { to: written });
    if (/replay|follow/.test(name)) given.replay = { from: { cursor: opened.cursor } };
    await log.close();
    await reading;
    log = newClient();
  }

  /** The outcome of the next run, which is "goes on" if that gets a record. */
  function resume({ read }) {
    const next = Promise.withResolvers<string>();
    const outcome = outcomeOf(read(group, async () => next.resolve("goes on")));
    return Promise.race([outcome, next.promise]);
  }

  it.for(RESUMING)("after deleted records, $name: $deletion", async (row) => {
    await runOnce(row);
    await put(KEY, 2);
    await log.admin().deleteRecords(group, { before: "latest" });
    await put(KEY, 3);
    expect(await resume(row)).toBe(row.deletion);
  });

  it.for(RESUMING)("after a missed tombstone, $name: $tombstone", async (row) => {
    await runOnce(row);
    await put(KEY, null);
    await put("other", 2);
    const recordsLeft = () => Array.fromAsync(log.replay({ topic: group }));
    await eventually("the tombstone is removed", async () => (await recordsLeft()).length === 1);
    const outcome = await resume(row);
    const isRebuilt = outcome === "goes on" && warnings.some((text) => text.includes("rebuilt"));
    expect(isRebuilt ? "rebuilds" : outcome).toBe(row.tombstone);
  });
});

describe("a handler that transfers its value", () => {
  const COUNT = 60;
  const VALUE_BYTES = 10_000;
  const LOGS = [
    { shape: "single", batchSize: 1, compression: "none" },
    { shape: "batched", batchSize: 15, compression: "none" },
    { shape: "compressed", batchSize: 15, compression: "gzip" },
  ];

  beforeAll(async () => {
    await using writer = connect({ brokers: cluster.addresses });
    for (const { shape, batchSize, compression } of LOGS) {
      const producer = writer.producer({ compression });
      for (const keyIndex of [false, true]) {
        const topic = keyIndex ? `${shape}-by-key` : shape;
        await writer.admin().createTopic({ name: topic, partitions: 2, keyIndex });
        for (let first = 0; first < COUNT; first += batchSize) {
          const partition = keyIndex ? undefined : (first / batchSize) % 2;
          const records = Array.from({ length: batchSize }, (_none, at) => {
            return { key: KEY, partition, value: new Uint8Array(VALUE_BYTES).fill(first + at) };
          });
          await producer.sendBatch({ topic, records });
        }
      }
    }
  });

  describe.for(LOGS)("in a log of $shape records", ({ shape }) => {
    it.for(READERS)("costs $name no record", async ({ read, isByKey, commits }) => {
      const topic = isByKey ? `${shape}-by-key` : shape;
      const seen: number[] = [];
      const handle = async ({ value, attempt = 1 }) => {
        const moved = structuredClone(value, { transfer: [value.buffer] });
        const isIntact = moved.length === VALUE_BYTES && moved.every((byte) => byte === moved[0]);
        seen.push(isIntact && attempt === 1 ? moved[0] : -1);
      };
      await readUntil(read(topic, handle), () => seen.length >= COUNT);
      if (commits) await log.admin().waitForGroup(group, { topic, to: "end" });
      expect(seen.toSorted((a, b) => a - b)).toEqual([...Array(COUNT).keys()]);
      expect(warnings.length).toBeLessThanOrEqual(1);
      for (const text of warnings) expect(text).toContain("new Uint8Array(record.value)");
    });
  });

  it("keeps a partition's order and a replay's cursor, and warns once", async () => {
    const reading = replay("batched");
    const positions: number[][] = [[], []];
    let cursor;
    for await (const { partition, position, value } of reading) {
      positions[partition].push(position);
      structuredClone(value, { transfer: [value.buffer] });
      cursor ??= reading.cursor;
    }
    const all = [...Array(COUNT / 2).keys()];
    expect(positions).toEqual([all, all]);
    expect(warnings).toEqual([expect.stringContaining("was transferred")]);
    let restCount = 0;
    for await (const _ of replay("batched", { from: { cursor } })) restCount++;
    expect(restCount).toBe(COUNT - 1);
  });

  it.for([
    { topic: "single", follow: false },
    { topic: "single", follow: true },
    { topic: "batched", follow: false },
    { topic: "batched", follow: true },
  ])("keeps the time order of %j", async (options) => {
    const orders: string[][] = [[], []];
    for (const order of orders) {
      for await (const record of log.replay({ ...options, orderBy: "time" })) {
        const { partition, position, value } = record;
        if (order.push(`${partition}/${position}`) === COUNT) break;
        if (order === orders[1]) structuredClone(value, { transfer: [value.buffer] });
      }
    }
    expect(orders[1]).toEqual(orders[0]);
    expect(warnings).toEqual([expect.stringContaining("was transferred")]);
  });

  it.for([{}, { deadLetter: true }])("gets that value again in a retry, with %j", async (more) => {
    const lengths: number[] = [];
    const handler = ({ value }) => {
      lengths.push(structuredClone(value, { transfer: [value.buffer] }).length);
      if (lengths.length === 1) throw new Error("the worker thread has crashed");
    };
    const running = run("single", handler, { retry: { backoffMs: 1 }, ...more });
    await readUntil(running, () => lengths.length > COUNT);
    expect(lengths).toEqual(Array(COUNT + 1).fill(VALUE_BYTES));
  });

  it("makes an earlier record that shared the buffer throw, and not read as empty", async () => {
    const records = replay("batched")[Symbol.asyncIterator]();
    const { value: earlier } = await records.next();
    const { value } = (await records.next()).value;
    structuredClone(value, { transfer: [value.buffer] });
    for (const use of [() => earlier.value, () => earlier.text(), () => earlier.keyText()]) {
      expect(use).toThrow(/was transferred/);
    }
    expect([earlier.headers, earlier.header("none")]).toEqual([[], undefined]);
  });
});

it("every way to read a record shows the changes that a program has made to its bytes", async () => {
  await log.admin().createTopic({ name: "masked", partitions: 1 });
  await log.producer().sendBatch({
    topic: "masked",
    records: [
      { key: "a", value: 1 },
      { key: "b", value: 2 },
    ],
  });
  const seen: unknown[] = [];
  for await (const batch of replay("masked", { value: string }).batches()) {
    for (const record of Array.from(batch)) {
      record.key[0]++;
      record.valueBytes[0]++;
      seen.push([
        record.keyText(),
        record.text(),
        record.json(),
        record.value,
        record.toJSON().value,
      ]);
    }
  }
  expect(seen).toEqual([
    ["b", "2", 2, "2", "2"],
    ["c", "3", 3, "3", "3"],
  ]);
});

describe("a backlog that is well compressed", () => {
  const PARTITION_COUNT = 32;
  const BATCH = Array(100).fill({ key: KEY, value: "a".repeat(9_000) });

  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc");

  /** Buffers are freed some time after the collection that has found them, or by the next one. */
  function usedBytes(): number {
    collect();
    collect();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return heapUsed + arrayBuffers;
  }

  beforeAll(async () => {
    await using writer = connect({ brokers: cluster.addresses });
    const producer = writer.producer({ compression: "gzip", maxBatchBytes: 1_000_000 });
    await writer.admin().createTopic({ name: "backlog", partitions: PARTITION_COUNT });
    await writer.admin().createTopic({ name: "backlog-by-key", partitions: 1, keyIndex: true });
    for (let count = 0; count < 2 * PARTITION_COUNT; count++) {
      const records = BATCH.map((record) => ({ ...record, partition: count % PARTITION_COUNT }));
      await producer.sendBatch({ topic: "backlog", records });
    }
    for (let count = 0; count < PARTITION_COUNT; count++) {
      await producer.sendBatch({ topic: "backlog-by-key", records: BATCH });
    }
  });

  it.for(MAIN_READERS)("does not fill the memory of $name", async ({ read, isByKey }) => {
    const beforeBytes = usedBytes();
    const measured = new AbortController();
    let count = 0;
    // By then a reader of small batches has been to every partition.
    const isHalted = () => count >= 10 * PARTITION_COUNT;
    const handle = async () => {
      count++;
      if (isHalted()) await delay(DEADLINES.testMs, undefined, measured).catch(() => {});
    };
    await readUntil(read(isByKey ? "backlog-by-key" : "backlog", handle), isHalted);
    // A reader that fetches and unpacks in the background gets time for that.
    await delay(300);
    const heldBytes = usedBytes() - beforeBytes;
    measured.abort();
    // One batch of each partition has 27 MiB, and so has the topic with one key.
    expect(heldBytes).toBeLessThan(12 * MIB);
  });

  it("is read to its end beside a record that never finishes, without keeping what is done", async () => {
    const beforeBytes = usedBytes();
    const measured = new AbortController();
    let count = 0;
    const handler = ({ position }) => {
      if (position === 0) return delay(DEADLINES.testMs, undefined, measured).catch(() => {});
      count++;
    };
    const options = { concurrency: 2, orderBy: "none", readAhead: 100_000 };
    const total = PARTITION_COUNT * BATCH.length;
    await readUntil(run("backlog-by-key", handler, options), () => count === total - 1);
    const heldBytes = usedBytes() - beforeBytes;
    measured.abort();
    expect(heldBytes).toBeLessThan(12 * MIB);
  });

  it("is read up to readAhead for other keys while many records wait behind one key", async () => {
    await log.admin().createTopic({ name: "stuck-key", partitions: 1 });
    const producer = log.producer({ compression: "gzip" });
    const records = BATCH.map(({ value }, at) => ({ key: at % 10 === 0 ? KEY : `${at}`, value }));
    for (let count = 0; count < 9; count++)
      await producer.sendBatch({ topic: "stuck-key", records });
    const done = new AbortController();
    let count = 0;
    const handler = (record) => {
      if (record.keyText() === KEY) return delay(DEADLINES.testMs, undefined, done).catch(() => {});
      count++;
    };
    await readUntil(
      run("stuck-key", handler, { concurrency: 4, orderBy: "key" }),
      () => count >= 810,
    );
    done.abort();
    expect(count).toBe(810);
  });

  it("is read in all other partitions while some are stuck", async () => {
    let count = 0;
    const handler = ({ partition }) => {
      if (partition < 4) throw new Error("this partition is stuck");
      count++;
    };
    const retry = { attempts: 100_000, backoffMs: 50, maxBackoffMs: 50 };
    const total = 2 * (PARTITION_COUNT - 4) * BATCH.length;
    await readUntil(run("backlog", handler, { retry }), () => count === total);
    expect(count).toBe(total);
  });
});

describe("beside a compressed backlog", () => {
  const BUSY_COUNT = 8;
  const BATCH_SIZE = 600;
  const QUIET = BUSY_COUNT;
  const recordsOf = (partition: number, count: number) =>
    Array(count).fill({ key: KEY, partition, value: "a".repeat(1_000) });

  /** Each batch takes more than half of the buffer once it is decompressed. */
  async function fillBacklog(topic: string) {
    const producer = log.producer({ compression: "gzip", maxBatchBytes: 1_000_000 });
    for (let count = 0; count < 3 * BUSY_COUNT; count++) {
      await producer.sendBatch({ topic, records: recordsOf(count % BUSY_COUNT, BATCH_SIZE) });
    }
  }

  async function createSkewed(topic: string, quiet: { count: number; compression: string }) {
    await log.admin().createTopic({ name: topic, partitions: BUSY_COUNT + 1 });
    const producer = log.producer({ compression: quiet.compression });
    await producer.sendBatch({ topic, records: recordsOf(QUIET, quiet.count) });
    await fillBacklog(topic);
  }

  /** Resolves once the broker has answered, so that a reader does not run ahead of a stalled one. */
  const roundTrip = () => log.admin().listOffsets({ topic: "skewed", at: "latest" });
  const timeToFetch = () =>
    roundTrip()
      .then(() => delay(300))
      .then(roundTrip);

  /** How many other records a reader handles before it has had `count` of the quiet partition. */
  async function othersBefore(count: number, read: (handle) => Promise<unknown>) {
    const partitions: number[] = [];
    let quietCount = 0;
    // The first handlers wait, so that the reader has the records of all partitions to choose from.
    let fetching: Promise<unknown> | undefined;
    const handle = async ({ partition }) => {
      await (fetching ??= timeToFetch());
      if (quietCount === count) return;
      partitions.push(partition);
      if (partition === QUIET) quietCount++;
    };
    await readUntil(read(handle), () => quietCount === count);
    return partitions.length - count;
  }

  beforeAll(async () => {
    log = connect({ brokers: cluster.addresses });
    await createSkewed("skewed", { count: 3, compression: "gzip" });
    await createSkewed("burst", { count: 500, compression: "none" });
    await log.close();
  });

  it.for(MAIN_READERS.filter(({ isByKey }) => !isByKey))(
    "a quiet partition waits for one stored batch at most in $name",
    async ({ read }) => {
      const count = await othersBefore(3, (handle) => read("skewed", handle));
      expect(count).toBeLessThan(2 * BATCH_SIZE);
    },
  );

  it.for([
    { orderBy: "partition", concurrency: 1 },
    { orderBy: "key", concurrency: 2 },
    { orderBy: "none", concurrency: 2 },
  ])("a new record gets the next turn in a run with %j", async (options) => {
    const topic = `${group}-live`;
    await log.admin().createTopic({ name: topic, partitions: BUSY_COUNT + 1 });
    await fillBacklog(topic);
    let [count, countAtQuiet] = [0, -1];
    const handler = async ({ partition }) => {
      if (partition === QUIET) countAtQuiet = count;
      count++;
      await Promise.all([delay(5), countAtQuiet < 0 && roundTrip()]);
    };
    const running = run(topic, handler, options);
    await readUntil(running, () => count > 20);
    await log.producer({ compression: "gzip" }).sendBatch({ topic, records: recordsOf(QUIET, 1) });
    const countAtSend = count;
    await readUntil(running, () => countAtQuiet >= 0);
    expect(countAtQuiet - countAtSend).toBeLessThan(BATCH_SIZE / 2);
  });

  it.for([
    {
      name: "small batches",
      read: (h) => eachOfBatches(consumer("burst").batches({ max: 10 }), h),
    },
    { name: "run", read: (handle) => run("burst", handle) },
  ])("a partition without compression keeps pace in $name", async ({ read }) => {
    expect(await othersBefore(200, read)).toBeLessThan(2 * BATCH_SIZE);
  });

  it("every partition gets its turn in small batches", async () => {
    const partitions: number[] = [];
    const count = (BUSY_COUNT + 2) * BATCH_SIZE;
    const handle = async ({ partition }) => {
      if (partitions.push(partition) === 1) await timeToFetch();
    };
    const reading = eachOfBatches(replay("skewed").batches({ max: 7 }), handle);
    await readUntil(reading, () => partitions.length >= count);
    expect(new Set(partitions.slice(0, count)).size).toBe(BUSY_COUNT + 1);
  });

  it("a stuck partition and an uncompressed backlog do not keep large batches out", async () => {
    const topic = "mixed";
    await log.admin().createTopic({ name: topic, partitions: 2 });
    const compressing = log.producer({ compression: "gzip", maxBatchBytes: 1_000_000 });
    await compressing.sendBatch({ topic, records: recordsOf(0, BATCH_SIZE) });
    await log.admin().createTopic({ name: "plain", partitions: 3 });
    const records = Array.from({ length: 30_000 }, (_none, at) => ({
      partition: at % 3,
      value: 1,
    }));
    await log.producer().sendBatch({ topic: "plain", records });
    const seen = new Set<string>();
    const handler = async (record) => {
      seen.add(`${record.topic}/${record.partition}`);
      if (record.topic === "plain") await delay(5);
      else if (record.partition === 0) throw new Error("this partition is stuck");
    };
    const retry = { attempts: 2, backoffMs: 600_000, maxBackoffMs: 600_000 };
    const running = consumer(topic, { topics: [topic, "plain"] }).run({ handler, retry });
    await readUntil(running, () => seen.size === 4);
    await compressing.sendBatch({ topic, records: recordsOf(1, BATCH_SIZE) });
    await readUntil(running, () => seen.has("mixed/1"));
    expect(seen.size).toBe(5);
  });
});
