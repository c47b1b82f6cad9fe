import { silentLogger } from "@stratalog/base";
import type { Admin, Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const DAY_MS = 86_400_000;
const rate = { max: 10, perMs: 1_000 };
const ALL = { unique: "key", rate, maxRunning: 3, keepDeadMs: 14 * DAY_MS } as const;

let cluster: TestCluster;
let log: Stratalog;
let admin: Admin;
const warnings: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual", settings: { "num.partitions": 3 } });
  const warn = (_fields: unknown, text: string): void => {
    // A busy machine adds warnings about slow answers.
    if (!text.startsWith("waiting:")) warnings.push(text);
  };
  log = cluster.connect({ logger: { ...silentLogger, warn } });
  admin = log.admin();
});

beforeEach(() => void (warnings.length = 0));

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

describe("unique keys and limits", () => {
  it("are compared with those of an existing queue", async () => {
    await admin.createQueue({ name: "twice", rate });
    await admin.createQueue({ name: "twice", rate, unique: "none", ifNotExists: true });
    expect(warnings).toEqual([]);
    const other = { rate: { max: 5, perMs: 1_000 }, unique: "key" } as const;
    await expect(admin.createQueue({ name: "twice", ...other, ifNotExists: true })).rejects.toThrow(
      "settings: unique is none, not key. ",
    );
  });

  it("are previewed, created, shown, changed and removed", async () => {
    const name = "hooks";
    expect(await admin.createQueue({ name, ...ALL, dryRun: true })).toMatchObject(ALL);
    expect(await admin.createQueue({ name, ...ALL })).toMatchObject({ ...ALL, partitionCount: 1 });
    expect(await admin.alterQueue(name, { rate: null, dryRun: true })).not.toHaveProperty("rate");
    expect(await admin.listQueues({ topic: name })).toMatchObject([ALL]);
    await admin.alterQueue(name, { maxRunning: 7, rate: undefined });
    expect(await admin.describeQueue(name)).toMatchObject({ ...ALL, maxRunning: 7 });
    await admin.alterQueue(name, { rate: null, maxRunning: null, keepDeadMs: null });
    const left = await log.queue({ name }).settings();
    expect(Object.keys(ALL).filter((each) => each in left)).toEqual(["unique"]);
    await expect(admin.alterQueue(name, { unique: "none" } as object)).rejects.toThrow(
      "cannot be changed",
    );
    expect(warnings).toEqual([]);
  });

  it.each([
    [{ rate: 10 }, "rate is 10; it must be { max, perMs }"],
    [{ rate: { max: 10 } }, "perMs is missing"],
    [{ rate: { max: 10, duration: 1_000 } }, 'write "perMs"'],
    [{ rate: { max: 0, perMs: 0 } }, "max is 0"],
    [{ maxRunning: 0 }, "maxRunning is 0"],
    [{ keepDeadMs: 14 }, "keepDeadMs is 14"],
    [{ keepResultsMs: Infinity }, "keepResultsMs is Infinity"],
    [{ maxRunningPerKey: 2 }, "maxRunningPerKey needs a fair queue"],
    [{ fairBy: "key", unique: "key" }, "fairBy cannot be combined with unique"],
    [{ fairBy: "key", orderBy: "key" }, "fairBy cannot be combined with orderBy"],
    [{ keepFirst: true }, "keepFirst needs a unique queue"],
    [{ unique: true }, 'it must be "key" or "none"'],
    [{ rate, partitions: 2 }, "need a topic with one partition, not 2"],
  ])("refuse %j, and create nothing", async (settings: object, reason) => {
    await expect(admin.createQueue({ name: "bad", ...settings })).rejects.toMatchObject({
      code: "INVALID_CONFIG",
      message: expect.stringContaining(reason),
    });
    expect((await admin.listTopics()).map(({ name }) => name)).not.toContain("bad");
  });

  it("are suggested for BullMQ's words", async () => {
    const advice = {
      limiter: '"rate"',
      removeOnFail: "keepDeadMs",
      debounce: "unique",
      concurrency: '"maxRunning"',
    };
    for (const [word, meant] of Object.entries(advice)) {
      await expect(admin.createQueue({ name: "bull", [word]: 2 })).rejects.toThrow(
        `write ${meant}`,
      );
    }
  });

  it("keep their topic from growing", async () => {
    const refused = { code: "INVALID_PARTITIONS" };
    await admin.createQueue({ name: "keys", unique: "key" });
    await expect(admin.addPartitions("keys", 4)).rejects.toMatchObject(refused);
    await admin.createQueue({ name: "slow", maxRunning: 1, keepDeadMs: DAY_MS });
    await expect(admin.addPartitions("slow", 2)).rejects.toMatchObject(refused);
    await admin.alterQueue("slow", { maxRunning: null });
    await admin.addPartitions("slow", 2);
    await expect(admin.alterQueue("slow", { rate })).rejects.toThrow("one partition, not 2");
  });
});

it("fairness is fixed at creation, and its limit and the time for results can change", async () => {
  const settings = { fairBy: "key", maxRunningPerKey: 5, keepResultsMs: DAY_MS } as const;
  expect(await admin.createQueue({ name: "fair", ...settings })).toMatchObject(settings);
  await admin.alterQueue("fair", { maxRunningPerKey: null, keepResultsMs: 2 * DAY_MS });
  const changed = await admin.describeQueue("fair");
  expect(changed).toMatchObject({ fairBy: "key", keepResultsMs: 2 * DAY_MS });
  expect(changed).not.toHaveProperty("maxRunningPerKey");
  await expect(admin.alterQueue("fair", { fairBy: "none" })).rejects.toThrow("cannot be changed");
  await expect(admin.addPartitions("fair", 4)).rejects.toThrow("has a queue with fairBy");
  await admin.createQueue({ name: "unfair" });
  await expect(admin.alterQueue("unfair", { maxRunningPerKey: 1 })).rejects.toThrow("a fair queue");
});

describe("deduplication", () => {
  it.each(["new", "existing"])("is turned on for a topic that is %s", async (name) => {
    if (name === "existing") await admin.createTopic({ name });
    await admin.createQueue({ name, deduplication: true });
    const queue = log.queue({ name });
    const first = await queue.add({ id: "a", value: 1 });
    expect(await queue.add({ id: "a", value: 2 })).toMatchObject({ address: first.address });
    expect(warnings).toEqual([]);
  });

  it("keeps the window of a topic, and is refused if that is too short", async () => {
    const name = "window";
    await admin.createTopic({ name, deduplication: { windowMs: 5_000 } });
    await expect(admin.createQueue({ name, deduplication: { windowMs: 9_000 } })).rejects.toThrow(
      "is 5000, not 9000",
    );
    await admin.createQueue({ name, deduplication: true });
    const { config } = await admin.describeTopic(name);
    expect(config.find((each) => each.name === "message.id.window.ms")?.value).toBe("5000");
  });
});

it("dead jobs expire on the virtual clock, and are counted", async () => {
  await admin.createQueue({ name: "mail", keepDeadMs: 14 * DAY_MS });
  const queue = log.queue({ name: "mail" });
  await queue.add({ value: "bad" });
  for await (const job of queue.jobs()) {
    await job.fail(new Error("no such address"));
    break;
  }
  await cluster.advance(13.9 * DAY_MS);
  expect(await queue.counts()).toMatchObject({ dead: 1 });
  await cluster.advance(0.2 * DAY_MS);
  expect(await queue.counts()).toMatchObject({ dead: 0, waiting: 0 });
  const metrics = await fetch(new URL("/metrics", cluster.consoleUrls[0]));
  expect(await metrics.text()).toMatch(/queue="mail",event="evicted".*\} 1$/m);
});

it("keepFirst decides which of a key's jobs stays, and can change", async () => {
  const wanted = { name: "first", unique: "key", keepFirst: true } as const;
  expect(await admin.createQueue(wanted)).toMatchObject(wanted);
  const queue = log.queue({ name: "first" });
  await queue.add({ key: "k", value: "one" });
  const dropped = await queue.add({ key: "k", value: "two" });
  expect(await queue.get({ key: "k" })).toMatchObject({ offset: 0n });
  expect(await queue.wait(dropped.address)).toMatchObject({ outcome: "replaced" });
  await admin.alterQueue("first", { keepFirst: false });
  expect(await admin.describeQueue("first")).not.toHaveProperty("keepFirst");
  await admin.createQueue({ ...wanted, keepFirst: false, ifNotExists: true });
});
