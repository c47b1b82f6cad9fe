// The order and the times of `log.close()`, against a real broker with a client whose clock
// the tests move.
import { silentLogger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { clientOn } from "@stratalog/client/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { VirtualTime } from "../../../packages/testing/src/virtual-time.ts";

let cluster: TestCluster;
/** Stays open, to prepare each test and to look at its result. */
let observer: Stratalog;
/** The client that each test closes. */
let log: Stratalog;
let time: VirtualTime;
let warnings: string[];
let count = 0;

beforeAll(async () => {
  cluster = await startTestCluster();
  observer = cluster.connect();
});

afterAll(() => cluster.stop());

beforeEach(() => {
  warnings = [];
  // A jump of the clock makes requests in flight look slow.
  const warn = (_fields: unknown, text = "") => text.startsWith("waiting:") || warnings.push(text);
  time = new VirtualTime();
  log = clientOn(time, cluster.addresses, { ...silentLogger, warn });
});

async function newTopic(...values: unknown[]) {
  const name = `topic-${++count}`;
  await observer.admin().createTopic({ name, partitions: 1 });
  await observer.producer().sendBatch({ topic: name, records: values.map((value) => ({ value })) });
  return name;
}

async function newQueue(...values: unknown[]) {
  const name = `queue-${++count}`;
  await observer.admin().createQueue({ name, partitions: 1 });
  await observer.queue({ name }).addBatch(values.map((value) => ({ value })));
  return name;
}

async function stored(topic: string) {
  const values = [];
  for await (const record of observer.replay({ topic })) values.push(record.text());
  return values;
}

async function unfinishedJobs(name: string) {
  const { waiting, locked, retrying, dead } = await observer.queue({ name }).counts();
  return waiting + locked + retrying + dead;
}

async function committed(group: string) {
  return (await observer.admin().describeGroup(group)).offsets[0]?.offset;
}

function consumerOf(topic: string, commit: "after" | "manual" = "after") {
  return log.consumer({ group: topic, topics: [topic], fromBeginning: true, commit });
}

/** Moves the clock, once the close has set its timers. */
async function pass(durationMs: number) {
  await new Promise((resolve) => setImmediate(resolve));
  await time.advance(durationMs);
}

/** Application code that runs until the test lets it go on. */
function slowWork() {
  const [begun, finish] = [
    Promise.withResolvers<AbortSignal | undefined>(),
    Promise.withResolvers<void>(),
  ];
  return {
    begun: begun.promise,
    run: (signal?: AbortSignal) => (begun.resolve(signal), finish.promise),
    /** Closes the client, and lets the work go on when `afterMs` have passed. */
    async outlast(options: { timeoutMs?: number }, afterMs: number) {
      await begun.promise;
      const closing = log.close(options);
      await pass(afterMs);
      finish.resolve();
      await closing;
    },
  };
}

const LONG = { timeoutMs: 120_000 };

describe("closing a client", () => {
  it("lets a job's handler use the caller's timeout, and send in every way", async () => {
    const [name, next, topic] = [await newQueue(1, 2), await newQueue(), await newTopic()];
    const [mail, producer, work] = [log.queue({ name: next }), log.producer(), slowWork()];
    const handler = async () => {
      await work.run();
      await mail.add({ value: "added" });
      await producer.send({ topic, value: "sent" });
      await producer.transaction((tx) => tx.send({ topic, value: "committed" }));
      void log.producer({ lingerMs: 30_000 }).enqueue({ topic, value: "flushed" });
    };
    await log.queue({ name }).work({ handler });
    await work.outlast({}, 20_000);
    expect(await stored(topic)).toEqual(["sent", "committed", "flushed"]);
    expect(await stored(next)).toEqual(["added"]);
    expect(await unfinishedJobs(name)).toBe(1);
    expect(warnings).toEqual([]);
  });

  it("lets a record's handler use the caller's timeout, and commits its record", async () => {
    const [input, topic, work] = [await newTopic(1, 2), await newTopic(), slowWork()];
    const producer = log.producer();
    const run = consumerOf(input).run({
      handler: async (record) => {
        await work.run();
        await producer.send({ topic, value: record.json() });
      },
    });
    await work.outlast(LONG, 12_000);
    await run;
    expect(await stored(topic)).toEqual(["1"]);
    expect(await committed(input)).toBe(1n);
    expect(warnings).toEqual([]);
  });

  it("lets a transform commit the result of its running handler", async () => {
    const [input, topic, work] = [await newTopic(1), await newTopic(), slowWork()];
    const run = consumerOf(input).transform({
      handler: (record) => work.run().then(() => ({ topic, value: record.json() })),
    });
    await work.outlast(LONG, 5_000);
    await run;
    expect(await stored(topic)).toEqual(["1"]);
    expect(await committed(input)).toBe(1n);
  });

  it("lets a loop finish its record, also in a transaction with its offset", async () => {
    const [input, topic, work] = [await newTopic(1, 2), await newTopic(), slowWork()];
    const [consumer, producer] = [consumerOf(input, "manual"), log.producer()];
    const loop = (async () => {
      for await (const record of consumer) {
        await work.run();
        await producer.transaction(async (tx) => {
          await tx.send({ topic, value: record.json() });
          await tx.commitOffsets(consumer);
        });
      }
    })();
    await work.outlast(LONG, 5_000);
    await loop;
    expect(await stored(topic)).toEqual(["1"]);
    expect(await committed(input)).toBe(1n);
  });

  it("lets a loop over a queue settle its job", async () => {
    const [name, work] = [await newQueue(1, 2), slowWork()];
    const loop = (async () => {
      for await (const job of log.queue({ name })) await work.run().then(() => job.done());
    })();
    await work.outlast(LONG, 5_000);
    await loop;
    expect(await unfinishedJobs(name)).toBe(1);
    expect(warnings).toEqual([]);
  });

  it("lets a running transaction use another producer", async () => {
    const [topic, work] = [await newTopic(), slowWork()];
    const audit = log.producer();
    const transaction = log.producer({ transactionTimeoutMs: 60_000 }).transaction(async (tx) => {
      await work.run();
      await audit.send({ topic, value: "audit" });
      await tx.send({ topic, value: "order" });
    });
    await work.outlast(LONG, 12_000);
    await transaction;
    expect(await stored(topic)).toEqual(["audit", "order"]);
  });

  it("lets a running update of a stream append its events", async () => {
    const [topic, work] = ["accounts", slowWork()];
    await observer.admin().createTopic({ name: topic, config: { "index.keys": "true" } });
    const update = log.stream({ topic }).update("a-1", {
      initial: 0,
      fold: (sum) => sum + 1,
      decide: () => work.run().then(() => ["opened"]),
    });
    await work.outlast({}, 100);
    expect(await update).toMatchObject({ state: 1 });
    expect(await stored(topic)).toEqual([JSON.stringify("opened")]);
  });

  it("starts no worker while it waits for a handler", async () => {
    const [name, work] = [await newQueue(1), slowWork()];
    const queue = log.queue({ name });
    await queue.work({ handler: () => work.run() });
    await work.begun;
    const closed = work.outlast(LONG, 0);
    await expect(queue.work({ handler() {} })).rejects.toMatchObject({ code: "CLOSED" });
    await closed;
  });

  it("works as a listener of a signal, and refuses a dry run without closing", async () => {
    await expect(log.close({ dryRun: true })).rejects.toMatchObject({ code: "INVALID_REQUEST" });
    expect(await log.admin().listTopics()).toBeInstanceOf(Array);
    await log.close("SIGTERM");
    expect(() => log.admin()).toThrow("closed");
  });

  it("commits the record of a loop that closes it", async () => {
    const input = await newTopic(1, 2);
    const consumer = consumerOf(input);
    for await (const _ of consumer) await log.close();
    await log.close();
    expect(await committed(input)).toBe(1n);
  });
});

describe.each([
  ["its drainTimeoutMs, under a long timeout", { drainTimeoutMs: 500 }, LONG, 1_000],
  ["the default time, without a timeout", {}, {}, 25_100],
  [
    "the timeout, under a long drainTimeoutMs",
    { drainTimeoutMs: 90_000 },
    { timeoutMs: 8_000 },
    7_010,
  ],
])("a handler that outlasts %s", (_name, drain, closing, afterMs) => {
  const expectAbort = async (work: ReturnType<typeof slowWork>) => {
    const signal = await work.begun;
    const closed = log.close(closing);
    await pass(afterMs);
    expect(signal?.aborted).toBe(true);
    await closed;
    expect(warnings).toContainEqual(expect.stringMatching(/again\..*timeoutMs.*drainTimeoutMs/));
  };

  it("loses its job, with a warning", async () => {
    const [name, work] = [await newQueue(1), slowWork()];
    await log.queue({ name }).work({ ...drain, handler: (_job, { signal }) => work.run(signal) });
    await expectAbort(work);
    expect(await unfinishedJobs(name)).toBe(1);
  });

  it("leaves its record to the next member, with a warning", async () => {
    const [input, work] = [await newTopic(1), slowWork()];
    const run = consumerOf(input).run({ ...drain, handler: (_, { signal }) => work.run(signal) });
    await expectAbort(work);
    await run;
    expect((await committed(input)) ?? 0n).toBe(0n);
  });
});

it("gives a record's handler its drainTimeoutMs when close has no timeout", async () => {
  const [input, work] = [await newTopic(1), slowWork()];
  const run = consumerOf(input).run({ drainTimeoutMs: 90_000, handler: () => work.run() });
  await work.outlast({}, 8_000);
  await run;
  expect(await committed(input)).toBe(1n);
});
