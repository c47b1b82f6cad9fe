import { afterEach, expect, it, vi } from "vitest";
import { startTestCluster } from "./test-cluster.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const FAKES = {
  "Date.now": (nowMs: number) => vi.spyOn(Date, "now").mockReturnValue(nowMs),
  Date: (now: number) => vi.useFakeTimers({ toFake: ["Date"], now }),
};

it.each([
  ["Date.now", 2020],
  ["Date.now", 2090],
  ["Date", 2020],
] as const)("runs a job while %s is faked to %i", async (what, year) => {
  await using cluster = await startTestCluster();
  const nowMs = Date.UTC(year, 0, 15);
  FAKES[what](nowMs);
  await using log = cluster.connect();
  await log.admin().createQueue({ name: "mail", partitions: 1 });
  const queue = log.queue({ name: "mail" });
  await queue.add({ value: "hello" });
  const ran = Promise.withResolvers<number>();
  await queue.work({ handler: (job) => ran.resolve(job.timestamp) });
  expect(await ran.promise).toBe(nowMs);
});

it("skips a backoff when the date is moved forward", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createQueue({ name: "mail", partitions: 1 });
  const queue = log.queue({ name: "mail" });
  await queue.add({ value: "hello" });
  let attemptCount = 0;
  await queue.work({
    async handler(job) {
      if (job.attempt === 1) await job.retry({ delayMs: 3_600_000 });
      attemptCount++;
    },
  });
  await expect.poll(() => attemptCount).toBe(1);
  FAKES["Date.now"](Date.now() + 86_400_000);
  await expect.poll(() => attemptCount).toBe(2);
});
