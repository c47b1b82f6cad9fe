import { machineClock, silentLogger } from "@stratalog/base";
import { CodedError, connect, PartialBatchError, type Stratalog } from "@stratalog/client";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const DAY_MS = 86_400_000;

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = connect({
    brokers: cluster.addresses,
    logger: silentLogger,
  });
});

afterEach(() => vi.restoreAllMocks());

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newQueue(name: string) {
  await log.admin().createQueue({ name, partitions: 1 });
  return log.queue({ name });
}

/** The value of each stored record, with its delay in days and its priority. */
async function timingsIn(topic: string) {
  const timings = [];
  for await (const record of log.replay({ topic })) {
    const header = (part: string) => {
      const value = record.headers.find(({ key }) => key === `deliver.${part}`)?.value;
      return value ? Number(Buffer.from(value).toString()) : undefined;
    };
    const days = Math.round(((header("at") ?? record.timestamp) - record.timestamp) / DAY_MS);
    timings.push([record.text(), Math.abs(days), header("priority")]);
  }
  return timings;
}

/** Lets six seconds pass on the monotonic clock. */
function skipTime(): void {
  vi.spyOn(machineClock, "monotonicMs").mockImplementation(() => performance.now() + 6_000);
}

describe("the last argument of add", () => {
  it("gives its time and priority to jobs that have none of their own", async () => {
    const queue = await newQueue("timed");
    await queue.add({ value: "a" }, { delayMs: DAY_MS });
    await queue.add({ value: "b" }, { at: Date.now() + 2 * DAY_MS, priority: 9 });
    const own = { value: "d", at: Date.now() + 4 * DAY_MS, priority: 1 };
    await queue.addBatch([{ value: "c" }, own], { delayMs: 3 * DAY_MS, priority: 7 });
    await log
      .producer()
      .transaction((tx) => tx.add(queue, { value: "e" }, { delayMs: 5 * DAY_MS }));
    expect(await timingsIn("timed")).toEqual([
      ["a", 1, undefined],
      ["b", 2, 9],
      ["c", 3, 7],
      ["d", 4, 1],
      ["e", 5, undefined],
    ]);
  });

  it.each([
    [{ delay: 5_000 }, 'write "delayMs"'],
    [{ startAfter: new Date() }, 'write "at"'],
    [{ jobId: "order-1" }, 'set "id" on the job itself'],
    [{ backoff: 3 }, 'write "backoffMs"'],
    [{ dryRun: true }, "no dry run"],
    [{ priority: 100 }, "0 to 9"],
  ])("refuses %o, which it cannot honour", async (options: object, advice) => {
    await log.admin().createQueue({ name: "refusing", partitions: 1, ifNotExists: true });
    const queue = log.queue({ name: "refusing" });
    await expect(queue.add({ value: 1 }, options)).rejects.toThrow(advice);
    await expect(queue.addBatch([{ value: 1 }], options)).rejects.toThrow(advice);
    const inTransaction = log.producer().transaction((tx) => tx.add(queue, { value: 1 }, options));
    await expect(inTransaction).rejects.toThrow(advice);
    expect(await timingsIn("refusing")).toEqual([]);
  });
});

describe("a list of jobs that fails", () => {
  const failureOf = (call: Promise<unknown>) => call.then(undefined, (error: unknown) => error);

  it("says which jobs the broker has stored", async () => {
    const queue = await newQueue("partial");
    const jobs = [{ value: "a" }, { value: new Uint8Array(2_000_000) }, { value: "c" }];
    const error = await failureOf(queue.addBatch(jobs));
    expect(error).toBeInstanceOf(PartialBatchError);
    expect(error).toBeInstanceOf(CodedError);
    expect(error).toMatchObject({ code: "MESSAGE_TOO_LARGE", outcomeUnknown: true });
    expect((error as PartialBatchError).outcomes).toMatchObject([
      { status: "stored", result: { offset: 0n } },
      { status: "failed", error: { code: "MESSAGE_TOO_LARGE" } },
      { status: "stored", result: { offset: 1n } },
    ]);
  });

  it("waits for the jobs before one that cannot be encoded, and sends none after it", async () => {
    const queue = await newQueue("cut");
    const error = await failureOf(
      queue.addBatch([{ value: "a" }, { value: "b", timestamp: 0.5 }, { value: "c" }]),
    );
    const statuses = (error as PartialBatchError).outcomes.map(({ status }) => status);
    expect(statuses).toEqual(["stored", "failed", "failed"]);
    expect(await timingsIn("cut")).toHaveLength(1);
  });

  it("calls jobs in flight unknown when the signal aborts", async () => {
    const queue = await newQueue("aborted");
    await queue.add({ value: "first" });
    const stop = new AbortController();
    const failure = failureOf(queue.addBatch([{ value: "a" }], { signal: stop.signal }));
    stop.abort();
    expect(((await failure) as PartialBatchError).outcomes).toMatchObject([
      { status: "unknown", error: { code: "ABORTED" } },
    ]);
  });

  it("is a plain error when nothing is stored", async () => {
    const queue = await newQueue("nothing");
    const error = await failureOf(queue.addBatch([{ value: new Uint8Array(2_000_000) }]));
    expect(error).not.toBeInstanceOf(PartialBatchError);
    expect(error).toMatchObject({ code: "MESSAGE_TOO_LARGE", outcomeUnknown: false });
  });

  it("stores none in a transaction", async () => {
    const queue = await newQueue("atomic");
    const jobs = [{ value: "a" }, { value: new Uint8Array(2_000_000) }];
    const adding = log
      .producer()
      .transaction((tx) => Promise.all(jobs.map((job) => tx.add(queue, job))));
    await expect(adding).rejects.toThrow(/bytes|large/);
    expect(await timingsIn("atomic")).toEqual([]);
  });
});

// The last tests of the file, because the monotonic clock steps back when its mock is removed.
describe("a queue object that outlives its queue", () => {
  it("refuses jobs while the queue is gone, and follows it to a new topic", async () => {
    const admin = log.admin();
    const queue = await newQueue("mail");
    const [moved, inTransaction] = [log.queue({ name: "mail" }), log.queue({ name: "mail" })];
    for (const each of [queue, moved, inTransaction]) await each.add({ value: "before" });
    await admin.deleteQueue("mail");
    skipTime();
    await expect(queue.add({ value: "lost" })).rejects.toMatchObject({ code: "QUEUE_NOT_FOUND" });

    await admin.createQueue({ name: "mail", topic: "mail-2", partitions: 1 });
    expect(await queue.add({ value: "after" })).toMatchObject({ topic: "mail-2" });
    await expect(moved.addBatch([{ value: "lost" }])).rejects.toThrow("now has topic mail-2");
    expect(await moved.add({ value: "after" })).toMatchObject({ topic: "mail-2" });
    const added = await log
      .producer()
      .transaction((tx) => tx.add(inTransaction, { value: "after" }));
    expect(added.topic).toBe("mail-2");
  });
});
