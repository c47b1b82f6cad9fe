import { setTimeout as delay } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import type { Job } from "@stratalog/client";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { TestClusterOptions } from "./cluster-options.ts";
import { startTestCluster } from "./test-cluster.ts";

const DAY_MS = 86_400_000;
const NIGHTLY = { name: "nightly", cron: "30 2 * * *", timeZone: "Europe/Berlin" };

/** A nightly schedule. `runs` has the day of the month and the time in UTC of each attempt. */
async function nightly(options: TestClusterOptions = {}) {
  const cluster = await startTestCluster({
    clock: "virtual",
    startAt: "2025-06-10T12:00Z",
    ...options,
  });
  const log = cluster.connect({ logger: silentLogger });
  onTestFinished(() => cluster.stop());
  onTestFinished(() => log.close({ timeoutMs: 200 }));
  await log.admin().createQueue({ name: "reports", attempts: 3 });
  const queue = log.queue({ name: "reports" });
  await queue.schedule(NIGHTLY);
  const runs: string[] = [];
  const work = (handle: (job: Job) => unknown = () => {}) =>
    queue.work({
      handler: async (job) => {
        runs.push(job.scheduledAt!.toISOString().slice(8, 16));
        await handle(job);
      },
    });
  return { cluster, log, queue, runs, work };
}

describe("a daily schedule on the virtual clock", () => {
  it.each([
    [
      "an ordinary week",
      "2025-06-10",
      "11T00:30 12T00:30 13T00:30 14T00:30 15T00:30 16T00:30 17T00:30",
    ],
    [
      "the week that lacks a 02:30",
      "2025-03-26",
      "27T01:30 28T01:30 29T01:30 30T01:00 31T00:30 01T00:30 02T00:30",
    ],
    [
      "the week with 02:30 twice",
      "2025-10-22",
      "23T00:30 24T00:30 25T00:30 26T00:30 27T01:30 28T01:30 29T01:30",
    ],
  ])("runs once a day in %s", async (_, date, expected) => {
    const { cluster, queue, runs, work } = await nightly({ startAt: `${date}T12:00Z` });
    await work();
    for (let day = 1; day <= 7; day++) {
      await cluster.advance(DAY_MS);
      expect(runs).toHaveLength(day);
    }
    expect(runs.join(" ")).toBe(expected);
    expect(await queue.schedules()).toMatchObject([
      { runCount: 7, skippedCount: 0, missedCount: 0 },
    ]);
  });

  it("runs seven times in one advance of a week, and the clock waits for each handler", async () => {
    const { cluster, work } = await nightly({ startAt: new Date("2101-01-01T12:00Z") });
    const ends: string[] = [];
    await work(async () => {
      await delay(50);
      ends.push(new Date(cluster.now()).toISOString().slice(0, 15));
    });
    await cluster.advance(7 * DAY_MS);
    expect(ends).toEqual([2, 3, 4, 5, 6, 7, 8].map((day) => `2101-01-0${day}T01:3`));
  });

  it("uses up the attempts of a failing job before the next day", async () => {
    const { cluster, queue, runs, work } = await nightly();
    await work(() => Promise.reject(new Error("the database is down")));
    await cluster.advance(30 * DAY_MS);
    expect(runs).toHaveLength(90);
    expect(await queue.counts()).toMatchObject({ dead: 30 });
  });

  it("loses no day to a rate limit", async () => {
    const { cluster, log, queue, runs, work } = await nightly();
    await log.admin().alterQueue("reports", { rate: { max: 1, perMs: 60_000 } });
    await queue.schedule({ ...NIGHTLY, name: "second" });
    await work();
    await cluster.advance(14 * DAY_MS);
    expect(runs).toHaveLength(28);
  });

  it("adds one job for the days on which its handler blocks", async () => {
    const { cluster, queue, runs, work } = await nightly();
    const gate = Promise.withResolvers<void>();
    await work(() => gate.promise);
    await cluster.advance(7 * DAY_MS);
    expect(await queue.schedules()).toMatchObject([
      { runCount: 1, nextRunMs: Date.parse("2025-06-12T00:30Z") },
    ]);
    gate.resolve();
    await expect.poll(() => runs).toEqual(["11T00:30", "17T00:30"]);
    await cluster.advance(DAY_MS);
    await expect.poll(() => runs).toEqual(["11T00:30", "17T00:30", "18T00:30"]);
    expect(await queue.schedules()).toMatchObject([{ runCount: 3, missedCount: 5 }]);
  });

  it("runs the newest night once its workers are back", async () => {
    const { cluster, runs, work } = await nightly();
    await cluster.advance(3 * DAY_MS);
    await work();
    await expect.poll(() => runs).toEqual(["11T00:30", "13T00:30"]);
  });

  it("adds one job for all times at which the broker was down", async () => {
    const { cluster, queue, runs, work } = await nightly();
    await cluster.killBroker(1);
    await cluster.advance(3 * DAY_MS);
    await cluster.startBroker(1);
    await work();
    await cluster.advance(DAY_MS);
    expect(runs).toEqual(["13T00:30", "14T00:30"]);
    expect(await queue.schedules()).toMatchObject([{ missedCount: 2 }]);
  });

  it("loses no day to an election", async () => {
    const { cluster, log, runs, work } = await nightly({ brokers: 3 });
    await work();
    await cluster.advance(2 * DAY_MS);
    const { partitions } = await log.admin().describeTopic("reports");
    await cluster.killBroker(partitions[0]!.leader!);
    await cluster.advance(5 * DAY_MS);
    expect(runs).toEqual([11, 12, 13, 14, 15, 16, 17].map((day) => `${day}T00:30`));
  });

  it("stays exact beside a schedule that is too frequent to follow", async () => {
    const { cluster, queue, work } = await nightly();
    const stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => stderr.mockRestore());
    await queue.schedule({ name: "ping", everyMs: 60_000 });
    await work();
    await cluster.advance(7 * DAY_MS);
    const [daily, ping] = await queue.schedules();
    expect(daily).toMatchObject({ runCount: 7, missedCount: 0 });
    expect(ping?.runCount).toBeGreaterThanOrEqual(400);
    expect(ping?.missedCount).toBeGreaterThan(9_000);
    expect(stderr.mock.calls).toEqual([
      [expect.stringContaining("ping of queue reports is due more")],
    ]);
  });
});

it.each<TestClusterOptions>([
  { startAt: "2025-06-10" },
  { clock: "virtual", startAt: "next Monday" },
  { clock: "virtual", startAt: "12.01.2024" },
  { clock: "virtual", startAt: 1_750_000_000 },
])("a test cluster refuses %j", async (options) => {
  await expect(startTestCluster(options)).rejects.toThrow(/^startAt /);
});
