// Rates, maxRunning and holds against real brokers, whose clock the tests move.
import { present, silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import type { NewQueue, Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const HOUR_MS = 3_600_000;
const HOLD = { delayMs: HOUR_MS, holdQueue: true };

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3, clock: "virtual" });
  log = cluster.connect({ logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function backlog(settings: NewQueue, jobCount: number) {
  await log.admin().createQueue(settings);
  const queue = log.queue({ name: settings.name });
  await queue.addBatch(Array.from({ length: jobCount }, (_, value) => ({ value })));
  return queue;
}

function until(check: () => unknown): Promise<unknown> {
  return vi.waitFor(check, { timeout: DEADLINES.waitMs, interval: 10 });
}

function untilDescribed(name: string, counts: object, reason?: string): Promise<unknown> {
  return until(async () => {
    const found = await log.admin().describeQueue(name);
    expect(found).toMatchObject({ counts: { locked: 0, ...counts }, failures: [] });
    expect(found.throttle?.reason).toBe(reason);
  });
}

async function leaderOf(name: string): Promise<number> {
  return present((await log.admin().describeQueue(name)).partitions[0], "a partition").leader;
}

describe("a throttled queue", () => {
  it("shares its rate among the workers", async () => {
    await using queue = await backlog({ name: "shared", rate: { max: 30, perMs: HOUR_MS } }, 100);
    const handlers = Array.from({ length: 3 }, () => vi.fn<() => void>());
    await untilDescribed("shared", { waiting: 100 });
    for (const handler of handlers) await queue.work({ concurrency: 100, handler });
    await untilDescribed("shared", { waiting: 70 }, "rate");
    for (const handler of handlers) handler.mockClear();
    await log.admin().alterQueue("shared", { rate: { max: 60, perMs: HOUR_MS } });
    await untilDescribed("shared", { waiting: 40 }, "rate");
    for (const handler of handlers) expect(handler).toHaveBeenCalled();
  });

  it("locks no job ahead, and follows a change of maxRunning", async () => {
    await using queue = await backlog({ name: "few", maxRunning: 3 }, 110);
    const finish = Promise.withResolvers<void>();
    let count = 0;
    const handler = () => (++count > 100 ? finish.promise : undefined);
    await queue.work({ handler });
    await until(() => expect(count).toBe(101));
    expect(await queue.counts()).toMatchObject({ locked: 1 });
    await queue.work({ concurrency: 10, handler });
    await untilDescribed("few", { locked: 3 }, "maxRunning");
    await log.admin().alterQueue("few", { maxRunning: 5 });
    await untilDescribed("few", { locked: 5 }, "maxRunning");
    finish.resolve();
    await untilDescribed("few", { waiting: 0 });
  });

  it("starts no prefetched job after a hold, and goes on when it is resumed", async () => {
    await using queue = await backlog({ name: "resumed", backoffMs: 3_600_000 }, 1_000);
    let count = 0;
    await queue.work({ handler: (job) => void (++count === 500 && job.release(HOLD)) });
    await untilDescribed("resumed", { waiting: 501 }, "held");
    await queue.resume();
    await untilDescribed("resumed", { waiting: 0, retrying: 0, dead: 0 });
    expect(count).toBe(1_001);
  });

  it("refuses a hold on several partitions, but delays the job and keeps its worker", async () => {
    await using queue = await backlog({ name: "wide", partitions: 2, attempts: 1 }, 3);
    const releases: Promise<void>[] = [];
    await queue.work({
      handler: async (job) => {
        expect(() => job.release({ holdQueue: true })).toThrow("needs delayMs");
        releases.push(job.release(HOLD));
        await releases.at(-1);
      },
    });
    await untilDescribed("wide", { retrying: 3, dead: 0 });
    await expect(releases[0]).rejects.toThrow("one partition, and wide has 2. Only this job");
  });

  it("keeps a rate and a hold through a crash, a handover and a restart of all brokers", async () => {
    await using rated = await backlog({ name: "rated", rate: { max: 5, perMs: HOUR_MS } }, 20);
    await log.admin().createQueue({ name: "held", topic: "rated", from: "earliest" });
    await using held = log.queue({ name: "held" });
    let count = 0;
    await rated.work({ handler: () => {} });
    await held.work({ handler: (job) => ++count === 1 && job.release(HOLD) });
    const expectBothStopped = async (): Promise<void> => {
      await untilDescribed("rated", { waiting: 15 }, "rate");
      await untilDescribed("held", { waiting: 20 }, "held");
    };
    await expectBothStopped();
    for (const end of ["killBroker", "stopBroker"] as const) {
      await cluster.advance(0.4 * HOUR_MS);
      await expectBothStopped();
      const leader = await leaderOf("rated");
      await cluster[end](leader);
      await cluster.startBroker(leader);
      await expectBothStopped();
    }
    for (const id of [1, 2, 3]) await cluster.killBroker(id);
    await Promise.all([1, 2, 3].map((id) => cluster.startBroker(id)));
    await expectBothStopped();
    await cluster.advance(0.3 * HOUR_MS);
    await untilDescribed("rated", { waiting: 10 }, "rate");
    await untilDescribed("held", { waiting: 0 });
  });
});
