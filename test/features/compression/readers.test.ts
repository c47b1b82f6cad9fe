// Compression changes no byte that any reader gets, and no boundary between batches.
import { createHash } from "node:crypto";
import { silentLogger } from "@stratalog/base";
import { bytes, connect, type Stratalog } from "@stratalog/client";
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { plainCall } from "../../kit/clusters/plain-client.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { ORDER_TEXT } from "../../kit/loads/order-events.ts";
import { compressedSegments, segmentsWith } from "../../kit/observers/segment-files.ts";
import { LAST_RELEASE, releasedClient, releasedProgram } from "../../kit/repository/releases.ts";
import { START_MS, TOPICS, writeHistory } from "./history.ts";

type Topic = keyof typeof TOPICS;

interface Reader {
  readonly name: string;
  /** Default: all. */
  readonly topics?: readonly Topic[];
  /** Which of a topic's counts the result must have. Without one, any above zero will do. */
  readonly gets?: "count" | "uncommittedCount";
  /** One line for each record, or for each batch. */
  readonly read: (topic: Topic) => Promise<readonly string[]>;
}

const OLD = releasedProgram(LAST_RELEASE.version, "compressed segments with the released SDK");
const ALL = Object.keys(TOPICS) as Topic[];
const allBut = (one: Topic) => ALL.filter((topic) => topic !== one);
const TIMES_MS = [0, 1_295, 2_000, 3_990].map((ms) => START_MS + ms);

let cluster: ProcessCluster;
let gateway: GatewayProcess;
let log: Stratalog;
let old: Stratalog | undefined;
let commitPending: () => Promise<void>;
let nameCount = 0;
const before = new Map<Reader, Record<string, readonly string[]>>();

const newName = () => `reader-${++nameCount}`;
const hashOf = (data: Uint8Array | string) => createHash("md5").update(data).digest("hex");
const placeOf = ({ partition, offset }) => `${partition}@${String(offset).padStart(4, "0")}`;
const lineOf = (record) => {
  const { keyBytes = record.key, value, timestamp, headers } = record;
  const fields = [timestamp, keyBytes, headers.map((each) => `${each.key}=${each.value}`)];
  return `${placeOf(record)} ${fields.join(" ")} ${hashOf(value)}`;
};
/** Keeps the order within each partition, which is all that most readers promise. */
const byPartition = (lines: readonly string[]) =>
  lines.toSorted((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
const partitionsOf = (topic: Topic) => [...Array(TOPICS[topic].partitions).keys()];

async function linesOf(records, count = Infinity): Promise<string[]> {
  const lines: string[] = [];
  for await (const record of records) if (lines.push(lineOf(record)) === count) break;
  return lines;
}

async function boundariesOf(batches, recordCount = Infinity): Promise<string[]> {
  const lines: string[] = [];
  for await (const batch of batches) {
    lines.push([...batch].map(placeOf).join());
    if ((recordCount -= batch.count) <= 0) break;
  }
  return byPartition(lines);
}

const replay = (topic: Topic, options = {}, client = log) =>
  client.replay({ topic, to: "stable", ...options });
const consumer = (topic: Topic, options = {}, client = log) =>
  client.consumer({ group: newName(), topics: [topic], from: "earliest", ...options });

/** The readers that the released SDK has too. */
function readersOf(sdk: string, client: () => Stratalog | undefined): Reader[] {
  const replayed = (options: object) => async (topic: Topic) =>
    byPartition(await linesOf(replay(topic, options, client())));
  const readers: Reader[] = [
    { name: "a replay", gets: "count", read: replayed({}) },
    { name: "a replay with a small buffer", gets: "count", read: replayed({ bufferBytes: 4_096 }) },
    {
      name: "an uncommitted replay",
      gets: "uncommittedCount",
      read: replayed({ uncommitted: true, to: "end" }),
    },
    {
      name: "a replay between two offsets",
      read: replayed({ from: { offset: 151 }, to: { offset: 389 } }),
    },
    {
      name: "a replay in time order",
      gets: "count",
      read: (topic) => linesOf(replay(topic, { orderBy: "time" }, client())),
    },
    { name: "a replay of two keys", read: replayed({ keys: ["account-0", "account-3"] }) },
    {
      name: "a replay's stored batches",
      read: (topic) => boundariesOf(replay(topic, {}, client()).batches({ max: 1, whole: true })),
    },
    {
      name: "a replay's default batches",
      read: (topic) => boundariesOf(replay(topic, {}, client()).batches()),
    },
    {
      name: "a consumer",
      gets: "count",
      async read(topic) {
        await using reading = consumer(topic, {}, client());
        return byPartition(await linesOf(reading, TOPICS[topic].count));
      },
    },
  ];
  return readers.map((reader) => ({ ...reader, name: `${reader.name} of ${sdk}` }));
}

/** Reads each partition with unary calls, as generated stubs do. */
const fetched = (options: object, linesIn: (response) => string[]) => async (topic: Topic) => {
  const lines: string[] = [];
  for (const { partition, offset: start } of await log
    .admin()
    .listOffsets({ topic, at: "earliest" })) {
    for (let offset = Number(start), last = -1; offset > last;) {
      const request = { topic, partition, offset, maxRecords: 150, maxBytes: 50_000, ...options };
      const { response } = await plainCall(cluster.addresses[0], "FetchService/fetch", request);
      lines.push(...linesIn(response));
      [last, offset] = [offset, Number(response.nextOffset)];
    }
  }
  return lines;
};
const fetchedRecords = ({ records }) => records.map((record) => hashOf(JSON.stringify(record)));

async function overHttp(path: string): Promise<string[]> {
  const lines: string[] = [];
  for (let page = { hasMore: true, cursor: undefined }; page.hasMore;) {
    const cursor = page.cursor === undefined ? "" : `&cursor=${encodeURIComponent(page.cursor)}`;
    page = await gateway.call(`${path}?max=700&format=base64${cursor}`);
    expect(page.status).toBe(200);
    lines.push(...page.records.map((one) => `${placeOf(one)} ${hashOf(JSON.stringify(one))}`));
  }
  return byPartition(lines);
}

const withKafkajs = (gets: NonNullable<Reader["gets"]>) => async (topic: Topic) => {
  const kafka = new Kafka({ brokers: cluster.kafkaAddresses, logLevel: logLevel.NOTHING });
  const readUncommitted = gets === "uncommittedCount";
  const reader = kafka.consumer({ groupId: newName(), readUncommitted, maxWaitTimeInMs: 50 });
  const [lines, done] = [[] as string[], Promise.withResolvers<void>()];
  reader.on(reader.events.CRASH, ({ payload }) => done.reject(payload.error));
  await reader.subscribe({ topic, fromBeginning: true });
  await reader.run({
    autoCommit: false,
    async eachMessage({ partition, message }) {
      const headers = Object.entries(message.headers).map(([key, value]) => ({ key, value }));
      const line = lineOf({ ...message, partition, headers });
      if (lines.push(line) === TOPICS[topic][gets]) done.resolve();
    },
  });
  await Promise.allSettled([done.promise]);
  await reader.disconnect();
  await done.promise;
  return byPartition(lines);
};

async function eventsOf(options: object): Promise<string[]> {
  await using stream = log.stream({ topic: "accounts", value: bytes });
  const lines: string[] = [];
  for (let page; page === undefined || page.next !== undefined;) {
    page = await stream.read("account-0", { ...options, ...(page && { from: page.next }) });
    lines.push(`revision ${page.revision}`, ...page.records.map(lineOf));
  }
  return lines;
}

const READERS: readonly Reader[] = [
  ...readersOf("this SDK", () => log),
  ...(OLD === undefined ? [] : readersOf("the released SDK", () => old)),
  {
    name: "an uncommitted consumer",
    topics: ["payments", "pending"],
    gets: "uncommittedCount",
    async read(topic) {
      await using reading = consumer(topic, { uncommitted: true });
      return await linesOf(reading, TOPICS[topic].uncommittedCount);
    },
  },
  {
    name: "a consumer's stored batches",
    async read(topic) {
      await using reading = consumer(topic);
      return await boundariesOf(reading.batches({ max: 1, whole: true }), TOPICS[topic].count);
    },
  },
  {
    name: "a search by time",
    async read(topic) {
      const find = (timestamp: number) => log.admin().listOffsets({ topic, at: { timestamp } });
      return (await Promise.all(TIMES_MS.map(find))).flat().map(placeOf);
    },
  },
  {
    name: "a replay between two times",
    async read(topic) {
      const range = { from: { timestamp: TIMES_MS[1] }, to: { timestamp: TIMES_MS[3] } };
      return byPartition(await linesOf(replay(topic, range)));
    },
  },
  { name: "an entity's events", topics: ["accounts"], read: () => eventsOf({ max: 100 }) },
  {
    name: "an entity's events, backwards",
    topics: ["accounts"],
    read: () => eventsOf({ max: 100, direction: "backwards" }),
  },
  {
    name: "a queue",
    topics: ["payments", "trimmed", "accounts", "codecs"],
    gets: "count",
    async read(topic) {
      const [name, lines, done] = [newName(), [] as string[], Promise.withResolvers<void>()];
      await log.admin().createQueue({ name, topic, from: "earliest" });
      await using _worker = await log.queue({ name, topic }).work({
        concurrency: 200,
        handler: (job) => {
          if (lines.push(lineOf(job)) === TOPICS[topic].count) done.resolve();
        },
      });
      await done.promise;
      return lines.toSorted();
    },
  },
  { name: "unary gRPC", gets: "count", read: fetched({}, fetchedRecords) },
  {
    name: "uncommitted unary gRPC",
    topics: ["payments", "pending"],
    gets: "uncommittedCount",
    read: fetched({ uncommitted: true }, fetchedRecords),
  },
  {
    name: "unary gRPC for whole batches",
    read: fetched({ wholeBatches: true }, ({ batches }) => batches.map(hashOf)),
  },
  {
    name: "the HTTP API",
    topics: allBut("pending"),
    gets: "count",
    read: (topic) => overHttp(`/v1/topics/${topic}/records`),
  },
  // kafkajs has no lz4 and no zstd of its own.
  { name: "kafkajs", topics: allBut("codecs"), gets: "count", read: withKafkajs("count") },
  {
    name: "kafkajs, uncommitted",
    topics: ["payments", "pending"],
    gets: "uncommittedCount",
    read: withKafkajs("uncommittedCount"),
  },
];

async function readAll({ topics = ALL, read }: Reader) {
  const results = topics.map(async (topic) => [topic, await read(topic)] as const);
  return Object.fromEntries(await Promise.all(results));
}

beforeAll(async () => {
  const settings = { "log.cleaner.backoff.ms": 100, "groups.topic.num.partitions": 1 };
  cluster = await ProcessCluster.start({ brokers: 1, servesKafka: true, settings });
  gateway = await GatewayProcess.start(["--brokers", cluster.addresses.join()]);
  log = connect({ brokers: cluster.addresses, logger: silentLogger });
  old = OLD === undefined ? undefined : releasedClient(OLD, cluster.addresses);
  commitPending = await writeHistory(log);
  for (const reader of READERS) before.set(reader, await readAll(reader));
  const plain = await segmentsWith(cluster.directory, ORDER_TEXT);
  expect(plain.filter(({ isCompressed }) => isCompressed)).toEqual([]);

  const set = { "segment.compression.delay.ms": "0" };
  for (const topic of ALL) await log.admin().alterConfig(topic, { set });
  const compressed = await compressedSegments(cluster.directory, ORDER_TEXT);
  const folders = new Set(compressed.map(({ path }) => path.split("/").at(-2)));
  expect(folders.size).toBe(ALL.flatMap(partitionsOf).length);
  // The broker would serve these records from its cache.
  await cluster.broker(1).stop();
  await cluster.broker(1).start();
});

afterAll(async () => {
  await Promise.allSettled([log, old].map(async (client) => client?.close({ timeoutMs: 0 })));
  await gateway?.[Symbol.asyncDispose]();
  await cluster?.[Symbol.asyncDispose]();
});

test.for(READERS)("$name gets the same before and after compression", async (reader) => {
  const after = await readAll(reader);
  expect(after).toEqual(before.get(reader));
  for (const [topic, { length }] of Object.entries(after)) {
    if (reader.gets === undefined) expect(length, topic).toBeGreaterThan(0);
    else expect(length, topic).toBe(TOPICS[topic][reader.gets]);
  }
});

test("in time order, each effect follows its cause", async () => {
  const numbers = [];
  for await (const record of replay("causes", { orderBy: "time" })) {
    numbers.push(record.json().number);
  }
  expect(numbers).toEqual([...Array(TOPICS.causes.count).keys()]);
});

test("a transaction whose record is in a block can still commit", async () => {
  await commitPending();
  const all = await linesOf(replay("pending", { uncommitted: true, to: "end" }));
  expect(await linesOf(replay("pending", { to: "end" }))).toEqual(all);
});

test("records can be deleted up to the middle of a block", async () => {
  const all = await linesOf(replay("trimmed"));
  await log.admin().deleteRecords("trimmed", { before: { offset: 333 } });
  expect(await linesOf(replay("trimmed"))).toEqual(all.slice(333 - 130));
});
