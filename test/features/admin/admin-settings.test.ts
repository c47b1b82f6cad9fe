// What the SDK's administration makes of settings and selections, against a real broker.
import { setTimeout } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import type { Admin, Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

let cluster: TestCluster;
let log: Stratalog;
let admin: Admin;
const warnings: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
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

async function ownSettings(topic: string): Promise<object> {
  const { config } = await admin.describeTopic(topic);
  const own = config.filter(({ source }) => source === "topic");
  return Object.fromEntries(own.map(({ name, value }) => [name, value]));
}

describe("createTopic", () => {
  it("turns typed options into settings, beside those of config", async () => {
    const config = { "retention.ms": "5000", "index.keys": "true" };
    await admin.createTopic({
      name: "a",
      keyIndex: true,
      deduplication: { windowMs: 60_000 },
      config,
    });
    expect(await ownSettings("a")).toEqual({ ...config, "message.id.window.ms": "60000" });
    await admin.createTopic({ name: "b", deduplication: true, removeDone: true });
    expect(await ownSettings("b")).toEqual({
      "message.id.window.ms": "86400000",
      "remove.done": "true",
    });
    expect(warnings).toEqual([]);
  });

  it.each<[object, object]>([
    [{ keyIndex: true }, { "index.keys": "false" }],
    [{ deduplication: false }, { "message.id.window.ms": "1000" }],
    [{ tieredStorage: {} }, { "remote.storage.enable": "false" }],
    [{ tieredStorage: { localRetentionMs: 1 } }, { "local.retention.ms": "2" }],
  ])("refuses %o beside the setting %o", async (typed, config) => {
    const created = admin.createTopic({ name: "never", ...typed, config } as never);
    await expect(created).rejects.toThrow(/but config sets it to/);
  });

  it("refuses settings that were put into its second argument", async () => {
    const created = admin.createTopic({ name: "c" }, { partitions: 3 } as never);
    await expect(created).rejects.toThrow('no option "partitions"');
  });
});

const refusal = (text: RegExp) => ({
  code: "INVALID_CONFIG",
  message: expect.stringMatching(text),
});

describe("ifNotExists", () => {
  const config = { "cleanup.policy": "delete,compact", "retention.ms": "5000" };
  const topic = { name: "d", partitions: 2, config, ifNotExists: true };
  const queue = { name: "e", from: "latest", keepDeadMs: 9_000, ifNotExists: true } as const;

  beforeAll(async () => {
    await admin.createTopic({ ...topic, deduplication: { windowMs: 5_000 } });
    await admin.createQueue(queue);
  });

  it.each([
    {},
    { keyIndex: false, deduplication: true, deletionProtection: false },
    { partitions: 1, deduplication: { windowMs: 4_000 }, compressionDelayMs: -1 },
    { config: { "cleanup.policy": "compact, delete", "retention.ms": 4_000 } },
    { config: { "max.message.bytes": "2000", "segment.ms": "1000", "flush.ms": "1" } },
  ])("accepts a topic that has all that %j needs", async (named) => {
    expect(await admin.createTopic({ ...topic, ...named })).toMatchObject({ isNew: false });
    expect(warnings).toEqual([]);
  });

  it.each([
    [{ partitions: 3 }, /: partitions is 2, not 3\. .*addPartitions/],
    [{ deduplication: { windowMs: 6_000 } }, /window.ms is 5000, not 6000\. .*alterConfig/],
    [{ config: { "retention.ms": "-1" } }, /: retention.ms is 5000, not -1\./],
    [{ config: { "cleanup.policy": "delete" } }, /: cleanup.policy is compact,delete, not delete/],
    [{ deletionProtection: true }, /: deletion.protection is false, not true\./],
    [
      { config: {}, keyIndex: true, erasure: { withinMs: 60_000 } },
      /: index.keys is false, not true; erasure.ms is -1, not 60000\./,
    ],
  ])("refuses a topic that lacks %j", async (named, text) => {
    await expect(admin.createTopic({ ...topic, ...named })).rejects.toMatchObject(refusal(text));
  });

  it.each([
    { from: "earliest", attempts: 5, orderBy: "none", deduplication: false, keepDeadMs: 8_000 },
    { lockMs: 5_000, backoffMs: 1, rate: { max: 1, perMs: 1 }, maxRunning: 2 },
    { replicationFactor: 3, keepFirst: false },
  ])("accepts a queue that has all that %j needs", async (named) => {
    expect(await admin.createQueue({ ...queue, ...named })).toMatchObject({ isNew: false });
    expect(warnings).toEqual([]);
  });

  it.each([
    [{ retry: { attempts: 1 } }, /: attempts is 5, not 1\. .*alterQueue/],
    [{ orderBy: "key" }, /: orderBy is none, not key\. .*another queue/],
    [{ keepDeadMs: Infinity }, /: keepDeadMs is 9000, not forever\./],
    [{ keepResultsMs: 1_000 }, /: keepResultsMs is none, not 1000\./],
    [{ deduplication: true }, /: message.id.window.ms is 0, not .*topic e with alterConfig/],
  ])("refuses a queue that lacks %j", async (named, text) => {
    await expect(admin.createQueue({ ...queue, ...named })).rejects.toMatchObject(refusal(text));
  });

  it("refuses a retention that a topic has never had", async () => {
    await admin.createTopic({ name: "visits" });
    await admin.createTopic({ name: "protected", deletionProtection: true });
    for (const name of ["visits", "protected"]) {
      const call = admin.createTopic({
        name,
        config: { "retention.ms": 7_000 },
        ifNotExists: true,
      });
      await expect(call).rejects.toMatchObject(refusal(/retention.ms is -1, not 7000/));
    }
  });

  it("starts each version that once fitted a topic, and refuses a new value", async () => {
    const name = "tuned";
    const start = (ms: number) =>
      admin.createTopic({
        name,
        config: { "retention.ms": ms },
        keyIndex: false,
        ifNotExists: true,
      });
    await start(7_000);
    for (const ms of ["9000", "-1", "3000"]) {
      await admin.alterConfig(name, { set: { "retention.ms": ms, "index.keys": "true" } });
      await start(7_000);
    }
    for (const ms of [8_000, 9_000, -1]) await start(ms);
    expect(warnings.at(-1)).toMatch(
      /tuned keeps its present settings: retention.ms is 3000, not -1/,
    );
    expect(await ownSettings(name)).toMatchObject({ "retention.ms": "3000" });
    await expect(start(10_000)).rejects.toMatchObject(
      refusal(/: retention.ms is 3000, not 10000\./),
    );
  });

  it("starts each version that once fitted a queue, however often that has changed", async () => {
    const name = "mail";
    const start = (attempts: number) =>
      admin.createQueue({ name, retry: { attempts }, ifNotExists: true });
    await start(3);
    for (const attempts of [10, 4]) await admin.alterQueue(name, { attempts });
    for (const attempts of [3, 10, 4]) await start(attempts);
    await expect(start(7)).rejects.toMatchObject(refusal(/attempts is 4, not 7/));
    for (let attempts = 20; attempts < 60; attempts++) await admin.alterQueue(name, { attempts });
    for (const attempts of [3, 40]) expect(await start(attempts)).toMatchObject({ attempts: 59 });
  });

  it("neither refuses nor undoes what an operator has turned off", async () => {
    const name = "lifted";
    const wanted = {
      name,
      partitions: 1,
      removeDone: true,
      holdsRecords: true,
      keepResultsMs: 9_000,
      keepDeadMs: Infinity,
      deduplication: true,
      deletionProtection: true,
      ifNotExists: true,
    };
    await admin.createQueue(wanted);
    for (const setting of ["deletion.protection", "message.id.window.ms"])
      await admin.alterConfig(name, { reset: [setting] });
    const off = { removeDone: false, holdsRecords: false, keepResultsMs: null, keepDeadMs: 1_000 };
    await admin.alterQueue(name, off);
    await admin.addPartitions(name, 2);
    const before = await ownSettings(name);
    expect(await admin.createQueue(wanted)).toMatchObject({ isNew: false, removeDone: false });
    expect(await ownSettings(name)).toEqual(before);
  });

  it("creates queues after the topic's producer has started, in any order", async () => {
    const topic = "early";
    await admin.createTopic({ name: topic });
    await log.producer().send({ topic, value: 1 });
    for (const name of ["invoicing", "shipping"]) {
      await admin.createQueue({ name, topic, ifNotExists: true });
      expect(await log.queue({ name }).counts()).toMatchObject({ waiting: 1 });
    }
  });

  it("does not find a queue on another topic", async () => {
    await expect(admin.createQueue({ ...queue, topic: "other" })).rejects.toThrow(
      "on another topic",
    );
  });

  it("starts every instance, although the first already adds jobs", async () => {
    await admin.createTopic({ name: "shared" });
    const options = { deduplication: true, deletionProtection: true, ifNotExists: true };
    const instances = [0, 0, 5, 20, 100].map(async (delayMs, id) => {
      await using own = cluster.connect();
      await setTimeout(delayMs);
      const { isNew } = await own.admin().createQueue({ name: "shared", ...options });
      await own.queue({ name: "shared" }).add({ id: `${id}`, value: id });
      return isNew;
    });
    expect((await Promise.all(instances)).filter(Boolean)).toHaveLength(1);
    expect(await log.queue({ name: "shared" }).counts()).toMatchObject({ waiting: 5 });
  });
});

it("a new queue needs a start while its topic has the records of a deleted one", async () => {
  const name = "recreated";
  await admin.createQueue({ name });
  await log.queue({ name }).add({ value: 1 });
  await expect(admin.createQueue({ name })).rejects.toMatchObject({ code: "QUEUE_ALREADY_EXISTS" });
  await admin.deleteQueue(name);
  for (const more of [{ dryRun: true }, { ifNotExists: true, deduplication: true }]) {
    await expect(admin.createQueue({ name, ...more })).rejects.toMatchObject(refusal(/"from"/));
  }
  expect([await admin.listQueues({ topic: name }), await ownSettings(name)]).toEqual([[], {}]);
  await admin.createQueue({ name, from: "earliest" });
  expect(await log.queue({ name }).counts()).toMatchObject({ waiting: 1 });
  await admin.deleteRecords(name, { before: "latest" });
  await admin.createQueue({ name: "after-deletion", topic: name });
});

it.each(["retention.ms", "retention.bytes"])("refuses 0 for %s, but copies it", async (name) => {
  const [config, refused] = [{ [name]: 0 }, refusal(/is 0.* -1 for no limit/)];
  await expect(admin.createTopic({ name, config })).rejects.toMatchObject(refused);
  await admin.createTopic({ name, config: { ...config, "import.source": "old" } });
  await expect(admin.alterConfig(name, { set: config })).rejects.toMatchObject(refused);
});

describe("retry of a queue", () => {
  it("is spelled as that of consumer.run", async () => {
    const retry = { attempts: 20, backoffMs: 5, maxBackoffMs: 50 };
    expect(await admin.createQueue({ name: "f", retry })).toMatchObject(retry);
    expect(await admin.alterQueue("f", { retry: { attempts: 2 } })).toMatchObject({
      ...retry,
      attempts: 2,
    });
    await expect(admin.alterQueue("f", { attempts: 3, retry })).rejects.toThrow(
      "but retry.attempts is 20",
    );
  });
});

describe("removeDone on a topic with a key index", () => {
  const create = (name: string, options = {}) =>
    admin.createTopic({ name, partitions: 1, keyIndex: true, ...options });

  it.each<[string, (name: string) => Promise<unknown>]>([
    ["createTopic", (name) => create(`${name}-2`, { removeDone: true })],
    ["alterConfig", (name) => admin.alterConfig(name, { set: { "remove.done": "true" } })],
    ["createQueue", (name) => admin.createQueue({ name, removeDone: true })],
    [
      "alterQueue",
      (name) =>
        admin.createQueue({ name }).then(() => admin.alterQueue(name, { removeDone: true })),
    ],
  ])("is refused by %s", async (name, change) => {
    await create(name);
    await expect(change(name)).rejects.toThrow("both a key index and removeDone");
  });
});

describe("a selection", () => {
  it("of one partition or topic leaves the others alone, and is refused when misspelt", async () => {
    for (const name of ["g", "h"]) await admin.createTopic({ name, partitions: 2 });
    const places = ["g", "h"].flatMap((topic) => [0, 1].map((partition) => ({ topic, partition })));
    for (const place of places) await log.producer().send({ ...place, value: 1 });
    await admin.commitOffsets(
      "readers",
      places.map((place) => ({ ...place, offset: 0 })),
    );
    const reset = await admin.resetOffsets("readers", { to: "latest", topic: "g", partition: 1 });
    expect(reset).toMatchObject([{ topic: "g", partition: 1 }]);
    expect(await admin.deleteRecords("g", { before: "latest", partition: 1 })).toMatchObject([
      { partition: 1 },
    ]);
    const misspelt = { before: "latest", partitons: [1] } as const;
    await expect(admin.deleteRecords("g", misspelt)).rejects.toThrow('write "partitions"');
  });
});

it("refuses settings that alterConfig would drop, because they stand outside of set", async () => {
  await admin.createTopic({ name: "i" });
  await expect(admin.alterConfig("i", { "retention.ms": "1" } as never)).rejects.toThrow(
    "it takes set, reset",
  );
});

it("refuses to cancel a job of another queue", async () => {
  for (const name of ["reminders", "refunds"]) await admin.createQueue({ name, partitions: 1 });
  const [reminders, refunds] = [log.queue({ name: "reminders" }), log.queue({ name: "refunds" })];
  const [reminder, refund] = [await reminders.add({ value: 1 }), await refunds.add({ value: 2 })];
  const [peeked] = await reminders.peek();
  for (const job of [reminder, peeked!]) {
    await expect(refunds.cancel(job)).rejects.toThrow("the job is in topic reminders");
  }
  expect(await refunds.cancel(refund)).toBe("cancelled");
});

describe("the compression of a topic", () => {
  const DELAY = "segment.compression.delay.ms";

  it("is set by a typed option", async () => {
    const later = await admin.createTopic({ name: "later", compressionDelayMs: 5_000 });
    expect(await ownSettings("later")).toEqual({ [DELAY]: "5000" });
    expect(later).not.toHaveProperty("uncompressedReason");
    const never = await admin.createTopic({ name: "never", compressionDelayMs: -1 });
    expect(never.uncompressedReason).toBe(`${DELAY} is -1`);
    expect(warnings).toEqual([]);
  });

  it.each([
    ["table", { "cleanup.policy": "compact" }, "the topic is compacted"],
    ["brief", { "retention.ms": "86399999" }, "retention.ms is below one day"],
  ])("is ruled out for %s, which its description says", async (name, config, why) => {
    expect((await admin.createTopic({ name, config })).uncompressedReason).toBe(why);
  });
});
