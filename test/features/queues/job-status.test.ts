// get, progress and abort, from the SDK to real brokers.
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { type Job, json, type NewQueue, type Queue, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const PATIENT = { timeout: DEADLINES.waitMs, interval: 10 };
const CALL = { timeoutMs: DEADLINES.waitMs };
const INVALID = { code: "INVALID_REQUEST" };
const ABORT = { abort: true };
/** No lock is renewed during a test, so nothing can travel with a renewal. */
const LOCK_MS = 3_600_000;

let cluster: TestCluster;
let log: Stratalog;
const logged: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3, clock: "virtual" });
  const note = (_fields: unknown, text?: string): void => void logged.push(text ?? "");
  log = cluster.connect({ logger: { ...silentLogger, warn: note, error: note } });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newQueue(settings: NewQueue) {
  await log.admin().createQueue({ lockMs: LOCK_MS, ...settings });
  return log.queue({ name: settings.name });
}

async function leaderOf(name: string): Promise<number> {
  return (await log.admin().describeQueue(name)).partitions[0]!.leader;
}

/** Starts a worker whose handlers wait for `finish`, and then throw if their signal has aborted. */
async function hold(queue: Queue, count: number) {
  const [jobs, gate, onError] = [[] as Job[], Promise.withResolvers<void>(), vi.fn<() => void>()];
  const handler = async (job: Job): Promise<void> => {
    jobs.push(job);
    await gate.promise;
    if (job.signal.aborted) throw new Error("interrupted");
  };
  await queue.work({ concurrency: 5, drainTimeoutMs: 1, handler, onError });
  await expect.poll(() => jobs.length, PATIENT).toBe(count);
  return { jobs, job: jobs[0]!, onError, finish: () => gate.resolve() };
}

describe("get", () => {
  it("follows a job through its states", async () => {
    await using queue = await newQueue({ name: "life" });
    const dueMs = cluster.now() + 600_000;
    const added = await queue.add({ value: "a", at: dueMs, attempts: 2 });
    expect(await queue.get(added)).toMatchObject({
      state: "delayed",
      attempts: 0,
      maxAttempts: 2,
      dueMs,
    });
    expect((await queue.get(added.address))?.record?.text()).toBe("a");
    expect((await queue.get(added, { records: false }))?.record).toBeUndefined();
    await cluster.advance(600_000);
    const { job } = await hold(queue, 1);
    expect(await queue.get(job)).toMatchObject({ state: "locked", attempts: 1 });
    await job.fail("no");
    expect(await queue.get(job.address)).toMatchObject({ state: "dead", error: { message: "no" } });
    expect(await queue.cancel("0/0")).toBe("cancelled");
    await log.admin().deleteRecords("life", { before: "latest" });
    expect(await queue.get(added)).toEqual({
      ...added,
      address: "0/0",
      state: "finished",
      outcome: "dead",
    });
    expect([await queue.get("0/1"), await queue.get("9/0")]).toEqual([undefined, undefined]);
  });

  it("refuses what identifies no job of its queue", async () => {
    await using queue = await newQueue({ name: "strict" });
    const added = await queue.add({ key: "k", value: 1 });
    for (const job of ["k", "0/-1", null, {}, { key: "k" }, { ...added, topic: "other" }]) {
      await expect(queue.get(job as never)).rejects.toMatchObject(INVALID);
      await expect(queue.cancel(job as never, ABORT)).rejects.toMatchObject(INVALID);
    }
    expect(await queue.cancel({ ...added, key: "another" })).toBe("cancelled");
  });

  it("sees a job behind an open transaction, as does a dry run of cancel", async () => {
    await using queue = await newQueue({ name: "behind", unique: "key" });
    await using producer = log.producer();
    const seen: unknown[] = [];
    const aborting = producer.transaction(async (tx) => {
      await tx.add(queue, { key: "a", value: 1 });
      await vi.waitFor(async () => expect(await queue.get("0/0")).toBeDefined(), PATIENT);
      const added = await queue.add({ key: "b", value: 2 });
      seen.push((await queue.get(added))?.state, (await queue.get({ key: "b" }))?.state);
      seen.push(await queue.cancel(added, { dryRun: true }));
      throw new Error("undo");
    });
    await expect(aborting).rejects.toThrow("undo");
    expect(seen).toEqual(["waiting", "waiting", "cancelled"]);
    await expect.poll(() => queue.get("0/0"), PATIENT).toBeUndefined();
  });
});

describe("a key", () => {
  it("goes through the serde, and is found in any partition", async () => {
    await log.admin().createQueue({ name: "spread", unique: "key", partitions: 3 });
    await using queue = log.queue({ name: "spread", key: json<string>() });
    for (const partition of [0, 1, 2]) {
      const replaced = await queue.add({ key: "k", value: 1, partition });
      const { address } = await queue.add({ key: "k", value: 2, partition });
      expect(await queue.get(replaced)).toMatchObject({ state: "finished" });
      expect(await queue.get({ key: "k" })).toMatchObject({ address, record: { key: "k" } });
      expect(await queue.get({ key: "k", partition: (partition + 1) % 3 })).toBeUndefined();
      expect(await queue.cancel({ key: "k" })).toBe("cancelled");
      expect(await queue.get({ key: "k" })).toBeUndefined();
    }
    expect(await queue.cancel({ key: "k" })).toBe("not-found");
  });

  it("gives way to an address beside it", async () => {
    await using queue = await newQueue({ name: "stored", unique: "key" });
    const stored = { key: "k", address: (await queue.add({ key: "k", value: 1 })).address };
    await queue.add({ key: "k", value: 2 });
    expect(await queue.cancel(stored)).toBe("not-found");
    expect(await queue.get(stored)).toMatchObject({ state: "finished" });
  });

  it("names its waiting job before a running or dead one", async () => {
    await using queue = await newQueue({ name: "beside", unique: "key" });
    await queue.addBatch([
      { key: "", value: 1 },
      { key: "dead", value: 1 },
    ]);
    const { jobs, job } = await hold(queue, 2);
    await jobs[1]!.fail("no");
    expect(await queue.get({ key: "dead" })).toMatchObject({ state: "dead" });
    for (const key of ["", "dead"]) {
      const { address } = await queue.add({ key, value: 2, delayMs: LOCK_MS });
      expect(await queue.get({ key })).toMatchObject({ address });
      expect(await queue.cancel({ key })).toBe("cancelled");
    }
    expect(await queue.cancel({ key: "" })).toBe("locked");
    await queue.add({ key: "", value: 3, delayMs: LOCK_MS });
    expect(await queue.cancel({ key: "", ...ABORT })).toBe("aborted");
    await expect.poll(() => job.signal.aborted, PATIENT).toBe(true);
    expect(await queue.peek()).toMatchObject([{ isAborted: true }, { state: "dead" }]);
  });
});

describe("progress", () => {
  it("is a number, or JSON of up to 1,024 bytes", async () => {
    await using queue = await newQueue({ name: "bars" });
    await queue.add({ value: 1 });
    const { job } = await hold(queue, 1);
    for (const progress of [0, 0.5, { page: 3 }, "é".repeat(511)]) {
      job.progress(progress);
      await expect.poll(() => queue.get(job), PATIENT).toMatchObject({ progress });
      expect(await queue.peek()).toMatchObject([{ progress }]);
    }
    for (const wrong of [NaN, Infinity, undefined, null, 1n, "x".repeat(1_023), "é".repeat(512)]) {
      await job.progress(wrong as never);
    }
    expect(await queue.get(job)).toMatchObject({ state: "locked", progress: "é".repeat(511) });
  });

  it("and aborts work with unary calls", async () => {
    await using queue = await newQueue({ name: "unary" });
    const added = await queue.add({ value: 1 });
    const broker = await log.connection({ brokerId: await leaderOf("unary") });
    const name = { queue: "unary" };
    const taken = await broker.call("QueueService", "take", { ...name, maxWaitMs: 9_000 }, CALL);
    const { token } = taken.jobs[0]!;
    const report = (progress: string) => {
      const settlements = [{ token, action: "JOB_ACTION_PROGRESS", progress }] as const;
      return broker.call("QueueService", "settle", { ...name, settlements }, CALL);
    };
    for (const wrong of ["", "half", "1".repeat(1_025)]) {
      await expect(report(wrong)).rejects.toMatchObject(INVALID);
    }
    await queue.cancel(added, ABORT);
    const aborted = [{ partition: 0, token, offset: 0 }];
    expect(await report("7")).toEqual({ refused: [], aborted });
    const renewed = await broker.call("QueueService", "renew", { ...name, tokens: [token] }, CALL);
    expect(renewed).toEqual({ endedTokens: [], aborted });
    expect(await queue.get(added)).toMatchObject({ progress: 7, isAborted: true });
  });
});

describe("an abort", () => {
  it("stops one job of a lock, which keeps its slot until the handler returns", async () => {
    await using queue = await newQueue({ name: "shared", maxRunning: 2 });
    await queue.addBatch([{ value: 0 }, { value: 1 }, { value: 2 }]);
    const { jobs, job, onError, finish } = await hold(queue, 2);
    expect([await queue.cancel(job), await queue.cancel(job, ABORT)]).toEqual([
      "locked",
      "aborted",
    ]);
    const reason = { code: "ABORTED", details: { subcode: "job-cancelled" } };
    await expect.poll((): unknown => job.signal.reason, PATIENT).toMatchObject(reason);
    expect(await queue.counts()).toMatchObject({ locked: 2, waiting: 1 });
    finish();
    await expect.poll(() => queue.peek(), PATIENT).toEqual([]);
    expect(jobs.map(({ signal }) => signal.aborted)).toEqual([true, false, false]);
    expect(onError).not.toHaveBeenCalled();
    expect(logged.join()).not.toContain("queue shared");
  });

  it("outlives the leader, whose successor also learns the progress", async () => {
    await using queue = await newQueue({ name: "failover" });
    await queue.addBatch([{ value: 0 }, { value: 1 }]);
    const { jobs, job, finish } = await hold(queue, 2);
    job.progress(40);
    await queue.cancel(job, ABORT);
    const status = { progress: 40, isAborted: true };
    await expect.poll(() => queue.get(job), PATIENT).toMatchObject(status);
    await cluster.killBroker(await leaderOf("failover"));
    expect(await queue.get(job)).toMatchObject({ isAborted: true });
    await expect.poll(() => queue.get(job), PATIENT).toMatchObject(status);
    await queue.cancel(jobs[1]!, ABORT);
    await expect.poll(() => jobs[1]!.signal.aborted, PATIENT).toBe(true);
    finish();
    await expect.poll(() => queue.peek(), PATIENT).toEqual([]);
    expect(jobs).toHaveLength(2);
  });
});
