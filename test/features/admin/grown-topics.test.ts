// A topic that has got partitions while it had records, so that its keys have moved.
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { DEADLINES, until } from "@stratalog/base/testing";
import { MemorySnapshotStore } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const COMPACT = { "cleanup.policy": "compact" };
const KEYS = Array.from({ length: 100 }, (_, at) => `item-${at}`);
let cluster, log, admin, topic;
let topicCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3 });
  log = cluster.connect({ logger: silentLogger, requestTimeoutMs: DEADLINES.requestMs });
  admin = log.admin();
});
afterAll(() => cluster.stop());

beforeEach(async () => {
  topic = `prices-${++topicCount}`;
  await admin.createTopic({ name: topic, partitions: 2 });
});

async function write(value) {
  const writer = cluster.connect();
  // One broker may be behind, and a replay asks all of them for the partitions.
  await Array.fromAsync(writer.replay({ topic, from: "latest" }));
  const records = KEYS.map((key) => ({ key, value }));
  const written = await writer.producer().sendBatch({ topic, records });
  await writer.close();
  // Writes within one millisecond have no order.
  const writtenMs = Date.now();
  await until(() => Date.now() > writtenMs);
  return written;
}

async function grow() {
  await admin.addPartitions(topic, 3);
  return await write("new");
}

const fold = (_price, record) => record.text();
const valuesOf = (entries) => [...new Set(new Map(entries).values())];
const lastValuesOf = (records) => valuesOf(records.map((each) => [each.keyText(), each.text()]));

it("gives views, replays and a copy with --repartition the newest values", async () => {
  await write("old");
  await grow();
  expect(valuesOf(await log.materialize({ topic, fold }))).toEqual(["new"]);
  expect(lastValuesOf(await Array.fromAsync(log.replay({ topic })))).toEqual(["new"]);

  await admin.createTopic({ name: "copy", partitions: 3, config: COMPACT });
  const brokers = `--brokers ${cluster.addresses[0]}`;
  await using folder = await mkdtempDisposable(join(tmpdir(), "stratalog-grown-"));
  const file = join(folder.path, "prices.jsonl");
  await writeFile(file, (await runStrata(`replay ${topic} --json ${brokers}`, {})).stdout);
  await runStrata(`produce copy --json --repartition --file ${file} ${brokers}`, {});
  expect(valuesOf(await log.materialize({ topic: "copy", fold }))).toEqual(["new"]);
});

it("leaves a cursor, a snapshot and the options of a reader valid", async () => {
  await write("old");
  const view = { topic, fold, name: topic, store: new MemorySnapshotStore() };
  await log.materialize(view);
  const before = log.replay({ topic });
  await Array.fromAsync(before);
  await write("middle");
  await grow();

  const resumed = await log.materialize(view);
  expect([resumed.resumedKeys, resumed.foldedCount, valuesOf(resumed)]).toEqual([
    100,
    200,
    ["new"],
  ]);
  const rest = await Array.fromAsync(log.replay({ topic, from: { cursor: before.cursor } }));
  expect([rest.length, lastValuesOf(rest)]).toEqual([200, ["new"]]);
  for (const options of [{ maxWaitMs: 10, max: 50 }, { whole: true }]) {
    const batches = await Array.fromAsync(log.replay({ topic }).batches(options));
    expect(batches.reduce((sum, { count }) => sum + count, 0)).toBe(300);
  }
  const ofKey = await Array.fromAsync(log.replay({ topic, keys: [KEYS[1]] }));
  expect(ofKey.map((record) => record.text())).toEqual(["old", "middle", "new"]);
});

it("puts a live view that is behind into time order", async () => {
  await write("first");
  const [isHeld, held] = [Promise.withResolvers(), Promise.withResolvers()];
  const slowFold = async (_price, record) => {
    if (record.text() === "held") await (isHeld.resolve(), held.promise);
    return record.text();
  };
  const reader = cluster.connect();
  await using view = await reader.materialize({ topic, fold: slowFold, follow: true });
  await write("held");
  await isHeld.promise;
  for (let count = 0; count < 8; count++) await write("old");
  await grow();
  await Array.fromAsync(reader.replay({ topic, from: "latest" }));
  held.resolve();
  await view.refresh();
  expect(valuesOf(view)).toEqual(["new"]);
});

it("refuses compaction, and a queue by key that would take the old records", async () => {
  await write("old");
  await grow();
  const refusal = {
    code: "INVALID_CONFIG",
    message: expect.stringMatching(/moved its keys.*--repartition/),
  };
  await expect(admin.alterConfig(topic, { set: COMPACT })).rejects.toMatchObject(refusal);
  const queue = { name: topic, topic, orderBy: "key" };
  await expect(admin.createQueue({ ...queue, from: "earliest" })).rejects.toMatchObject(refusal);
  await admin.createQueue({ ...queue, from: "latest" });
});

it("takes compaction if it has grown while it was empty", async () => {
  await grow();
  await admin.alterConfig(topic, { set: COMPACT });
});

it("does not grow while a group keeps states of it", async () => {
  const states = { topic: `${topic}-states` };
  const handler = (_record, context) => context.states.set("n", (context.states.get("n") ?? 0) + 1);
  const run = async () => {
    const written = await write("one");
    await using consumer = log.consumer({ group: topic, topics: [topic] });
    const running = consumer.transform({ states, handler });
    await Promise.race([running, admin.waitForGroup(topic, { to: written })]);
  };
  await run();
  for (const dryRun of [true, false]) {
    await expect(admin.addPartitions(topic, 3, { dryRun })).rejects.toMatchObject({
      code: "INVALID_PARTITIONS",
      message: expect.stringContaining(`group ${topic} keeps states of topic ${topic}`),
    });
  }
  await run();
  expect(valuesOf(await log.materialize({ ...states, fold }))).toEqual(["2"]);
  await admin.deleteGroup(topic);
  await admin.addPartitions(topic, 3);
});

it("takes the topic of the states along if a transform has stored none yet", async () => {
  const states = { topic: `${topic}-states` };
  await admin.createTopic({ name: states.topic, partitions: 2, config: COMPACT });
  const written = await grow();
  await using consumer = log.consumer({ group: topic, topics: [topic] });
  const running = consumer.transform({
    states,
    handler: (_record, context) => context.states.set("n", 1),
  });
  await Promise.race([running, admin.waitForGroup(topic, { to: written })]);
  expect((await log.materialize({ ...states, fold })).size).toBe(KEYS.length);
});
