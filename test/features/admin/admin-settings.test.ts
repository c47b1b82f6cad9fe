// What the SDK's administration makes of settings and selections, against a real broker.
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
}, 60_000);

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

describe("ifNotExists", () => {
  it("names each setting in which a topic differs, and no other", async () => {
    const topic = {
      name: "d",
      partitions: 1,
      config: { "cleanup.policy": "delete,compact" },
      ifNotExists: true,
    };
    await admin.createTopic(topic);
    await admin.createTopic({ ...topic, keyIndex: false, deduplication: false });
    expect(warnings).toEqual([]);
    await admin.createTopic({ ...topic, partitions: 2, keyIndex: true });
    expect(warnings).toEqual([
      expect.stringMatching(/: partitions is 1, not 2; index.keys is unset, not true$/),
    ]);
  });

  it("names each setting in which a queue differs, and no other", async () => {
    const queue = {
      name: "e",
      partitions: 1,
      from: "latest",
      lockMs: 5_000,
      ifNotExists: true,
    } as const;
    await admin.createQueue(queue);
    await admin.createQueue(queue);
    expect(warnings).toEqual([]);
    await admin.createQueue({ ...queue, orderBy: "key", retry: { attempts: 9 } });
    expect(warnings).toEqual([
      expect.stringMatching(/: attempts is 5, not 9; orderBy is none, not key$/),
    ]);
    await expect(admin.createQueue({ ...queue, topic: "other" })).rejects.toThrow(
      "on another topic",
    );
  });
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
  it.each<[string, object, (name: string) => Promise<unknown>]>([
    ["createTopic", { removeDone: true }, async () => {}],
    ["alterConfig", {}, (name) => admin.alterConfig(name, { set: { "remove.done": "true" } })],
    ["createQueue", {}, (name) => admin.createQueue({ name, removeDone: true })],
    [
      "alterQueue",
      {},
      (name) =>
        admin.createQueue({ name }).then(() => admin.alterQueue(name, { removeDone: true })),
    ],
  ])("works in %s, with a warning", async (name, options, change) => {
    await admin.createTopic({ name, partitions: 1, keyIndex: true, ...options });
    await change(name);
    expect(warnings).toEqual([expect.stringContaining(`topic ${name} has a key index`)]);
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
  ])("is ruled out for %s, which a warning says if it is asked for", async (name, config, why) => {
    expect((await admin.createTopic({ name, config })).uncompressedReason).toBe(why);
    expect(warnings).toEqual([]);
    await admin.alterConfig(name, { set: { [DELAY]: "0" } });
    expect(warnings).toEqual([
      `${DELAY} has no effect on the segments of topic ${name}, because ${why}`,
    ]);
  });

  it("counts as on where ifNotExists finds it unset", async () => {
    const topic = { name: "unset", ifNotExists: true };
    await admin.createTopic(topic);
    await admin.createTopic({ ...topic, compressionDelayMs: 600_000 });
    expect(warnings).toEqual([]);
    await admin.createTopic({ ...topic, compressionDelayMs: -1 });
    expect(warnings).toEqual([expect.stringContaining(`${DELAY} is 600000, not -1`)]);
  });
});
