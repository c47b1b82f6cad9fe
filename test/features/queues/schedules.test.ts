import { json, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const HOURLY = { name: "hourly", everyMs: 3_600_000 };

let cluster: TestCluster;
let log: Stratalog;
let queueCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3 });
  log = cluster.connect();
  await log.admin().createQueue({ name: "empty" });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newQueue() {
  const { name } = await log.admin().createQueue({ name: `queue-${++queueCount}`, partitions: 3 });
  return log.queue({ name, key: json<string>(), value: json<{ kind: string }>() });
}

it("a schedule adds the job that add would, with its name and time", async () => {
  const queue = await newQueue();
  const content = { key: "shop", value: { kind: "sales" }, priority: 7 };
  const own = { headers: { trace: "t-1" }, attempts: 1, backoffMs: 50 };
  await queue.schedule({ name: "größe", cron: "* * * * * *", ...content, ...own });
  const jobs = queue.jobs();
  const job = (await jobs.next()).value!;
  expect(job).toMatchObject({ ...content, scheduleName: "größe" });
  expect([job.header("trace"), job.header("deliver.backoff.ms")]).toEqual(["t-1", "50"]);
  const listed = await queue.schedules();
  const { partition, offset } = job;
  expect(listed).toMatchObject([
    {
      timeZone: "UTC",
      runCount: 1,
      lastRun: { scheduledMs: job.scheduledAt?.getTime(), partition, offset },
      job: { key: "shop", value: { kind: "sales" } },
    },
  ]);
  expect(JSON.stringify(listed)).toContain('"offset":"0"');

  expect([await queue.unschedule("größe"), await queue.unschedule("größe")]).toEqual([true, false]);
  await job.retry();
  expect(await queue.counts()).toMatchObject({ dead: 1 });
  expect(await queue.cancel(listed[0]!.lastRun!)).toBe("cancelled");

  await queue.add(content);
  const plain = (await jobs.next()).value!;
  expect(plain).toMatchObject({ partition, scheduleName: undefined, scheduledAt: undefined });
  await plain.done();
  await jobs.return();
});

it("instances that set a schedule at once get the same one, and a change replaces it", async () => {
  const queue = await newQueue();
  const results = await Promise.all([1, 2, 3].map(() => queue.schedule(HOURLY)));
  const again = await queue.schedule(HOURLY);
  expect(again).toEqual({ ...HOURLY, nextRunMs: expect.any(Number) });
  expect(results).toEqual([again, again, again]);
  await queue.schedule({ name: "hourly", cron: "@hourly" });
  expect(await queue.schedules()).toMatchObject([
    { cron: "@hourly", everyMs: undefined, job: { value: null } },
  ]);
});

it("a topic with message ids takes the jobs of a schedule", async () => {
  await log.admin().createTopic({ name: "with-ids", config: { "message.id.window.ms": "60000" } });
  await log.admin().createQueue({ name: "with-ids" });
  await using queue = log.queue({ name: "with-ids" });
  await queue.schedule({ name: "tick", everyMs: 1_000, key: "same", value: "same" });
  const times = new Set<unknown>();
  await queue.work({ handler: (job) => times.add(job.scheduledAt?.getTime()) });
  await expect.poll(() => times.size).toBeGreaterThan(1);
});

it("a dry run neither sets nor deletes a schedule", async () => {
  const queue = await newQueue();
  expect((await queue.schedule(HOURLY, { dryRun: true })).nextRunMs).toBeTypeOf("number");
  await queue.schedule({ ...HOURLY, dryRun: true } as never);
  expect(await queue.schedules()).toEqual([]);
  await queue.schedule(HOURLY);
  expect(await queue.unschedule("hourly", { dryRun: true })).toBe(true);
  expect(await queue.schedules()).toHaveLength(1);
});

it.each([
  [{}, /either cron or everyMs/],
  [{ ...HOURLY, cron: "@daily" }, /not both/],
  [{ cron: "61 * * * *" }, /61/],
  [{ cron: "" }, /pattern/],
  [{ cron: "@daily", timeZone: "Europe/Bonn" }, /Europe\/Bonn/],
  [{ cron: "@daily", timeZone: "" }, /time zone/],
  [{ everyMs: 0 }, /from 1000/],
  [{ everyMs: 1_000.5 }, /integer/],
  [{ ...HOURLY, name: undefined }, /name is missing/],
  [{ ...HOURLY, priority: 10 }, /priority/],
  [{ pattern: "@daily" }, /write "cron"/],
  [{ cron: "@daily", tz: "Asia/Tokyo" }, /write "timeZone"/],
  [{ cron: "@daily", timezone: "Asia/Tokyo" }, /write "timeZone"/],
  [{ every: 5_000 }, /write "everyMs"/],
  [{ repeat: { every: 5_000 } }, /"cron" or "everyMs"/],
  [{ ...HOURLY, data: 1 }, /write "value"/],
  [{ ...HOURLY, limit: 3 }, /unschedule/],
  [{ ...HOURLY, delayMs: 5 }, /use add/],
  [{ ...HOURLY, id: "a" }, /no message id/],
  [{ ...HOURLY, partition: 0 }, /decides the partition/],
])("schedule refuses %j with the reason", async (fields, reason) => {
  const queue = log.queue({ name: "empty" });
  await expect(queue.schedule({ name: "bad", ...fields } as never)).rejects.toMatchObject({
    code: "INVALID_REQUEST",
    message: expect.stringMatching(reason),
  });
  expect(await queue.schedules()).toEqual([]);
});

it("add points to schedule when it is asked to repeat a job", async () => {
  const queue = log.queue({ name: "empty" });
  await expect(queue.add({ value: 1, cron: "@daily" } as never)).rejects.toThrow("queue.schedule");
  const repeated = queue.add({ value: 1 }, { repeat: { every: 5_000 } } as never);
  await expect(repeated).rejects.toThrow("queue.schedule");
});

it("schedule does not create a missing queue, just as add does not", async () => {
  const queue = log.queue({ name: "missing" });
  const calls = [
    queue.add({ value: 1 }),
    queue.schedule(HOURLY),
    queue.schedules(),
    queue.unschedule("a"),
  ];
  const refusal = { reason: { code: "QUEUE_NOT_FOUND" } };
  expect(await Promise.allSettled(calls)).toMatchObject(calls.map(() => refusal));
});
