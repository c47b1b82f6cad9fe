// The SDK's queues against real brokers, whose clock the tests move.
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { type Job, jobHeaders, json, type NewQueue, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const NONE = { waiting: 0, delayed: 0, locked: 0, retrying: 0, dead: 0 };
const HOUR_MS = 3_600_000;
const PATIENT = { timeout: DEADLINES.waitMs, interval: 10 };
const CALL = { timeoutMs: DEADLINES.waitMs };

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
  await log.admin().createQueue(settings);
  return log.queue({ name: settings.name });
}

function until(check: () => unknown): Promise<unknown> {
  return vi.waitFor(check, PATIENT);
}

function untilCounts(queue: { counts(): Promise<object> }, counts: object): Promise<unknown> {
  return until(async () => expect(await queue.counts()).toMatchObject({ ...NONE, ...counts }));
}

function values(count: number): { value: number }[] {
  return Array.from({ length: count }, (_, value) => ({ value }));
}

function hang(): Promise<never> {
  return new Promise(() => {});
}

describe("a queue", () => {
  it("runs a delayed job when the cluster's clock has reached it, and once", async () => {
    await using queue = await newQueue({ name: "mail" });
    await cluster.advance(HOUR_MS);
    await queue.add({ key: "ada", value: { to: "ada" }, delayMs: HOUR_MS, priority: 9 });
    const seen: unknown[] = [];
    await queue.work({
      concurrency: 50,
      handler: async (job, { attempt }) => seen.push([job.json(), attempt, job.priority]),
    });
    expect(await queue.counts()).toEqual({ ...NONE, delayed: 1, oldestMs: 0 });
    await cluster.advance(HOUR_MS / 2);
    expect(seen).toEqual([]);
    await cluster.advance(24 * HOUR_MS);
    await untilCounts(queue, {});
    expect(seen).toEqual([[{ to: "ada" }, 1, 9]]);
  });

  it("gets a job together with its event, or neither", async () => {
    await using queue = await newQueue({ name: "receipts" });
    await log.admin().createTopic({ name: "sales", partitions: 1 });
    await using producer = log.producer();
    const jobs: string[] = [];
    await queue.work({ handler: async (job) => jobs.push(String(job.text())) });
    const sell = (value: string, before: () => unknown) =>
      producer.transaction(async (tx) => {
        await tx.send({ topic: "sales", value });
        await Promise.all([tx.add(queue, { value }), tx.add(queue, { value })]);
        await before();
      });
    const declined = sell("declined", () => Promise.reject(new Error("no money")));
    await expect(declined).rejects.toThrow("no money");
    await sell("paid", async () => expect(await queue.counts()).toMatchObject(NONE));
    await untilCounts(queue, {});
    const events: string[] = [];
    for await (const record of log.replay({ topic: "sales" })) events.push(String(record.text()));
    expect({ events, jobs }).toEqual({ events: ["paid"], jobs: ["paid", "paid"] });
  });

  it("is created, changed, paused and deleted, and its workers are told", async () => {
    const admin = log.admin();
    await using queue = await newQueue({ name: "life", topic: "lives", orderBy: "key" });
    const again = admin.createQueue({ name: "life" });
    await expect(again).rejects.toMatchObject({ code: "QUEUE_ALREADY_EXISTS" });
    const found = await admin.createQueue({ name: "life", ifNotExists: true });
    expect(found).toMatchObject({ isNew: false, topic: "lives", orderBy: "key" });
    expect(await admin.alterQueue("life", { attempts: 2 })).toMatchObject({ attempts: 2 });
    await queue.pause();
    await until(async () =>
      expect(await admin.listQueues({ topic: "lives" })).toMatchObject([{ isPaused: true }]),
    );
    const worker = await queue.work({ handler: () => {} });
    await queue.add({ value: 1 });
    expect(await admin.describeQueue("life")).toMatchObject({ partitions: [{ endOffset: 1n }] });
    await queue.resume();
    await untilCounts(queue, {});
    await admin.deleteQueue("life");
    await expect(worker.finished).rejects.toMatchObject({ code: "QUEUE_NOT_FOUND" });
    expect(logged.join()).toContain("a worker of queue life has stopped");
    await expect(queue.work({ handler: () => {} })).rejects.toMatchObject({
      code: "QUEUE_NOT_FOUND",
    });
  });

  it("keeps failed jobs with their errors, for revive, purge and cancel", async () => {
    await log.admin().createQueue({ name: "failing", attempts: 2, backoffMs: HOUR_MS });
    await using queue = log.queue({ name: "failing", value: json<string>() });
    await queue.addBatch(["throws", "final", "later", "hangs"].map((value) => ({ value })));
    await log
      .producer()
      .send({ topic: "failing", value: "{", headers: jobHeaders({ priority: 0 }) });
    let reason: unknown;
    const worker = await queue.work({
      timeoutMs: 100,
      handler: async (job, { signal }) => {
        if (job.value === "throws") throw Object.assign(new Error("busy"), { code: "SMTP_421" });
        if (job.value === "final") await job.fail({ code: "SMTP_550", message: "unknown" });
        if (job.value === "later") await job.retry({ delayMs: 1_000 * HOUR_MS });
        if (job.value !== "hangs") return;
        signal.addEventListener("abort", () => (reason = signal.reason));
        await hang();
      },
    });
    await untilCounts(queue, { retrying: 3, dead: 2 });
    expect(reason).toMatchObject({ code: "ABORTED", details: { subcode: "handler-timed-out" } });
    await cluster.advance(2 * HOUR_MS);
    await untilCounts(queue, { retrying: 1, dead: 4 });
    await worker.close();
    const dead = await queue.peek({ state: "dead" });
    expect(dead.map(({ error, failedCount }) => [error?.code, failedCount])).toEqual([
      ["SMTP_421", 2],
      ["SMTP_550", 1],
      ["HANDLER_TIMED_OUT", 2],
      ["SERDE_FAILED", 1],
    ]);
    expect([dead[0]?.error?.message, dead[0]?.record?.value, dead[3]?.priority]).toEqual([
      "busy",
      "throws",
      0,
    ]);
    expect(await queue.peek({ after: dead[1]!, max: 1 })).toMatchObject([{ state: "retrying" }]);
    await expect(queue.revive({})).rejects.toThrow("needs a count or a filter");
    await expect(queue.purge({ older: 1 } as never)).rejects.toThrow('no option "older"');
    expect(await queue.revive({ max: 3, dryRun: true })).toEqual({ count: 3 });
    expect(await queue.revive({ code: "SMTP_550" })).toEqual({ count: 1 });
    expect(await queue.cancel({ partition: 0, offset: 2n })).toBe("cancelled");
    expect(await queue.purge({ state: "dead" })).toEqual({ count: 3 });
    await untilCounts(queue, { waiting: 1 });
  });

  it("hands a loop one job at a time, to settle by hand", async () => {
    await using queue = await newQueue({ name: "by-hand", backoffMs: 0, maxBackoffMs: 0 });
    await queue.add({ value: "low", priority: 1 });
    await queue.add({ value: "high", priority: 8 });
    const jobs: Job[] = [];
    for await (const job of queue) {
      if (jobs.push(job) === 3) break;
      expect(await queue.counts()).toMatchObject({ locked: 1, waiting: 1 });
      await (jobs.length === 1 ? job.release() : job.done());
    }
    const seen = jobs.map((job) => `${job.text()} ${job.attempt}`);
    expect(seen).toEqual(["high 1", "high 1", "low 1"]);
    expect(jobs[1]!.token).toBeGreaterThan(jobs[0]!.token);
    await expect(jobs[0]!.done()).rejects.toMatchObject({ code: "LOCK_LOST" });
    // The loop has ended, so the last lock is not renewed.
    await cluster.advance(31_000);
    await untilCounts(queue, { waiting: 1 });
    await expect(jobs[2]!.done()).rejects.toMatchObject({ code: "LOCK_LOST" });
  });

  it("locks no more than its workers can begin, also in partitions that are added", async () => {
    await using queue = await newQueue({ name: "spread", partitions: 11 });
    const gate = Promise.withResolvers<void>();
    const running: number[] = [];
    const handler = (job: Job): Promise<void> => (running.push(job.partition), gate.promise);
    await queue.work({ handler });
    await queue.addBatch(values(33).map((job) => ({ ...job, partition: job.value % 11 })));
    await untilCounts(queue, { locked: 1, waiting: 32 });
    await queue.work({ handler, concurrency: 20 });
    await untilCounts(queue, { locked: 21, waiting: 12 });
    await until(() => expect(running).toHaveLength(21));
    gate.resolve();
    await log.admin().addPartitions("spread", 12);
    await queue.add({ value: "new", partition: 11 });
    await untilCounts(queue, {});
    expect([running.length, new Set(running).size]).toEqual([34, 12]);
  });

  it("gets the jobs of a closed worker back, without an attempt", async () => {
    await using queue = await newQueue({ name: "closing" });
    await queue.addBatch(values(3));
    const gate = Promise.withResolvers<void>();
    const signals: AbortSignal[] = [];
    const worker = await queue.work({
      concurrency: 2,
      drainTimeoutMs: 200,
      handler: (_job, { signal }) => (signals.push(signal) === 1 ? gate.promise : hang()),
    });
    await until(() => expect(signals).toHaveLength(2));
    const closing = worker.close();
    gate.resolve();
    await closing;
    await worker.finished;
    expect(signals.map(({ reason }) => reason?.code)).toEqual([undefined, "CLOSED"]);
    const left = { state: "waiting", failedCount: 0 };
    expect(await queue.peek()).toMatchObject([left, left]);
  });

  it("tells a worker whose event loop was blocked past its lock", async () => {
    await using queue = await newQueue({ name: "blocked", lockMs: 1_000, attempts: 1 });
    await queue.add({ value: 1 });
    const told = Promise.withResolvers<unknown>();
    await queue.work({
      handler: async (_job, { signal }) => {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_100);
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        told.resolve(signal.reason);
      },
    });
    expect(await told.promise).toMatchObject({ code: "LOCK_LOST", details: { lockMs: 1_000 } });
    expect(logged.join()).toMatch(/queue blocked has lost its lock.*blocked for \d{4,} ms/);
    // The handler has returned because of the signal, so the job is not done.
    await untilCounts(queue, { dead: 1 });
  });

  it("runs the other jobs beside one that is released again and again", async () => {
    await using queue = await newQueue({ name: "kinds", partitions: 1 });
    await queue.addBatch(values(4));
    const done: unknown[] = [];
    await queue.work({
      handler: (job) => (job.json() === 0 ? job.release() : done.push(job.json())),
    });
    await until(() => expect(done).toEqual([1, 2, 3]));
  });

  it("spares the jobs that a silent worker had locked ahead, and then blames only a begun one", async () => {
    await using queue = await newQueue({ name: "crashes", partitions: 1, attempts: 1 });
    await queue.addBatch(values(3));
    const { leader } = (await log.admin().describeQueue("crashes")).partitions[0]!;
    const broker = await log.connection({ brokerId: leader });
    for (const isSuspect of [false, false, true]) {
      const [locked, answered] = [
        Promise.withResolvers<{ token: number; ranges: unknown }>(),
        Promise.withResolvers<void>(),
      ];
      const stream = broker.open("QueueService", "work", {
        onMessage: ({ deliveries: [delivery], receipts }) => {
          if (delivery !== undefined) locked.resolve(delivery.locks[0]!);
          if (receipts.length > 0) answered.resolve();
        },
        onEnd: () => {},
      });
      const ask = { id: 1, maxJobs: 3, maxWaitMs: 10_000, start: "JOB_START_AHEAD" } as const;
      stream.write({ open: { queue: "crashes" }, asks: [ask], stopsRenewing: true });
      const { token, ranges } = await locked.promise;
      expect(ranges).toMatchObject([{ count: 3, attempt: 1, isSuspect }]);
      const settlements = [{ token, offset: 1, action: "JOB_ACTION_BEGIN" }] as const;
      stream.write({ reports: [{ id: 1, settlements: isSuspect ? settlements : [] }] });
      await answered.promise;
      stream.cancel();
      await cluster.advance(31_000);
    }
    await untilCounts(queue, { waiting: 2, dead: 1 });
    await queue.work({ handler: () => {} });
    await untilCounts(queue, { dead: 1 });
    expect(await queue.peek()).toMatchObject([{ offset: 1n, error: { code: "LOCK_EXPIRED" } }]);
  });

  it("lets a plain worker release the jobs of a take whose response it has lost", async () => {
    await using queue = await newQueue({ name: "unheard", attempts: 1, lockMs: HOUR_MS });
    await queue.add({ value: 1 });
    const { leader } = (await log.admin().describeQueue("unheard")).partitions[0]!;
    const broker = await log.connection({ brokerId: leader });
    const call = (method, request) =>
      broker.call("QueueService", method, { queue: "unheard", ...request }, CALL);
    await call("take", { worker: "take-1", maxWaitMs: 9_000 });
    const { jobs } = await call("peekJobs", { filter: { states: ["locked"] } });
    const { offset, lock } = jobs.find((job) => job.lock.worker === "take-1");
    const settlements = [{ token: lock.token, offset, action: "JOB_ACTION_RELEASE" }];
    await call("settle", { settlements });
    expect(await queue.peek()).toMatchObject([{ state: "waiting", failedCount: 0 }]);
  });

  it("serves plain calls, whose locks run out when the clock is moved", async () => {
    await using queue = await newQueue({ name: "plain", replicationFactor: 1 });
    await queue.addBatch(values(2));
    const { leader } = (await log.admin().describeQueue("plain")).partitions[0]!;
    const other = await log.connection({ brokerId: (leader % 3) + 1 });
    await expect(
      other.call("QueueService", "take", { queue: "plain" }, CALL),
    ).rejects.toMatchObject({ code: "NOT_LEADER", details: { leaderId: leader } });
    const broker = await log.connection({ brokerId: leader });
    const { jobs } = await broker.call(
      "QueueService",
      "take",
      { queue: "plain", maxJobs: 5 },
      CALL,
    );
    expect(jobs.map(({ record, attempt }) => [String(record?.value), attempt])).toEqual([
      ["0", 1],
      ["1", 1],
    ]);
    const { token } = jobs[0]!;
    const settle = (offset: number) => {
      const settlements = [{ token, offset, action: "JOB_ACTION_DONE" }] as const;
      return broker.call("QueueService", "settle", { queue: "plain", settlements }, CALL);
    };
    const renew = () =>
      broker.call("QueueService", "renew", { queue: "plain", tokens: [token] }, CALL);
    expect(await settle(0)).toEqual({ refused: [], aborted: [] });
    expect(await renew()).toEqual({ endedTokens: [], aborted: [] });
    await cluster.advance(31_000);
    expect(await renew()).toEqual({ endedTokens: [token], aborted: [] });
    expect(await settle(0)).toMatchObject({ refused: [{ offset: 0, finished: true }] });
    expect(await settle(1)).toMatchObject({ refused: [{ offset: 1, finished: false }] });
  });

  it("runs no job twice through a moved clock and a killed leader", async () => {
    await log.admin().createQueue({ name: "long", partitions: 3 });
    await using queue = log.queue({ name: "long", producer: { compression: "gzip" } });
    await queue.addBatch(values(300).map((job) => ({ ...job, partition: job.value % 3 })));
    const gate = Promise.withResolvers<void>();
    const signals: AbortSignal[] = [];
    await queue.work({
      concurrency: 400,
      handler: (_job, { signal }) => (signals.push(signal), gate.promise),
    });
    await until(() => expect(signals).toHaveLength(300));
    await cluster.advance(24 * HOUR_MS);
    await untilCounts(queue, { locked: 300 });
    await cluster.killBroker((await log.admin().describeQueue("long")).partitions[0]!.leader);
    gate.resolve();
    await untilCounts(queue, {});
    expect([signals.length, signals.some(({ aborted }) => aborted)]).toEqual([300, false]);
  });
});
