// Which removed tombstones are a gap for a group or a cursor, and how a reader goes on after one.
// every-reader.test.ts checks that each kind of reader notices such a gap.
import { silentLogger } from "@stratalog/base";
import { string } from "@stratalog/client";
import { connect } from "@stratalog/client/fetch";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import { joinCursor, parseCursor } from "../../../packages/client/src/replay/core/topic-cursor.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const cluster = await startTestCluster({ http: true, settings: { "log.cleaner.backoff.ms": 50 } });
const warnings: string[] = [];
const warn = (_fields, text) => void warnings.push(text);
const log = cluster.connect({ logger: { ...silentLogger, warn } });
const http = connect({ url: cluster.httpUrl });
const MISSED = { code: "OFFSET_OUT_OF_RANGE", message: expect.stringContaining("tombstones") };
const EXPIRED = { code: "OFFSET_OUT_OF_RANGE", details: { subcode: "cursor-expired" } };
let topic: string;
let topicCount = 0;

afterAll(() => cluster.stop());

beforeEach(async () => {
  topic = `table-${++topicCount}`;
  warnings.length = 0;
  const lags = { "max.compaction.lag.ms": "100", "delete.retention.ms": "0" };
  const config = { "cleanup.policy": "compact", ...lags };
  await log.admin().createTopic({ name: topic, partitions: 1, config });
  for (const key of ["a", "b", "c"]) await put(key, 1);
});

const put = (key, value) => log.producer().send({ topic, key, value });
const keysOf = (records) => Array.fromAsync(records, (record) => record.keyText());
const member = (more = {}) => log.consumer({ group: topic, topics: [topic], ...more });

/** Deletes a key, writes another one, and waits until the tombstone is gone. */
async function loseTombstone(deleted = "c", next = "d") {
  await put(deleted, null);
  await put(next, 1);
  const isRemoved = async () => !(await keysOf(log.replay({ topic }))).includes(deleted);
  await eventually("the tombstone is removed", isRemoved);
}

/** The ways in which a group stores that a record is done. */
const COMMITS = {
  plainly: (consumer, record) => consumer.commit(record),
  "in a transaction": (consumer, record) =>
    log
      .producer({ transactionalId: topic })
      .transaction((tx) => tx.commitOffsets(consumer, record)),
};

/** One run of a service, which commits each key up to the last one. */
async function runUpTo(last: string, more = {}, commit = COMMITS.plainly) {
  await using consumer = member({ commit: "manual", ...more });
  const keys: string[] = [];
  for await (const record of consumer) {
    await commit(consumer, record);
    if (keys[keys.push(record.keyText()) - 1] === last) break;
  }
  return keys;
}

/** The cursor after the first record. */
async function cursorOfFirst(client) {
  const replay = client.replay({ topic });
  for await (const _record of replay) break;
  return replay.cursor;
}

describe.for(Object.entries(COMMITS))("a group that commits %s", ([_name, commit]) => {
  it("passes earlier tombstones over several runs, and stops at a later one", async () => {
    await loseTombstone();
    for (const key of ["a", "b", "d"]) expect(await runUpTo(key, {}, commit)).toEqual([key]);
    await loseTombstone("a", "e");
    for (const _run of [1, 2]) await expect(runUpTo("e", {}, commit)).rejects.toMatchObject(MISSED);
  });
});

describe("a group that has missed a tombstone", () => {
  beforeEach(async () => {
    await runUpTo("a");
    await loseTombstone();
  });

  it.for([
    [0, ["a", "b", "d"]],
    [1, ["b", "d"]],
  ])("goes on after command %i of its error", async ([at, keys]) => {
    const { message } = await runUpTo("d").catch((error) => error);
    const commands = [...message.matchAll(/`strata (.*?)`/g)].map((match) => match[1]);
    await runStrata(commands[at], { STRATALOG_BROKERS: cluster.addresses.join() });
    expect([...(await runUpTo("b")), ...(await runUpTo("d"))]).toEqual(keys);
  });

  it.for(["earliest", "latest"])("skips no record with autoOffsetReset %s", async (reset) => {
    expect(await runUpTo("b", { autoOffsetReset: reset })).toEqual(["b"]);
    expect(warnings.filter((text) => text.includes("tombstones"))).toHaveLength(1);
    expect(await runUpTo("d")).toEqual(["d"]);
  });

  it("goes on after a seek", async () => {
    await using consumer = member();
    const records = consumer[Symbol.asyncIterator]();
    await expect(records.next()).rejects.toMatchObject(MISSED);
    consumer.seek({ topic, partition: 0, offset: 1 });
    for await (const record of consumer) return expect(record.keyText()).toBe("b");
  });

  it("goes on from an offset of another client, which does not say when it began", async () => {
    await log.admin().commitOffsets(topic, [{ topic, partition: 0, offset: 1 }]);
    expect(await runUpTo("d")).toEqual(["b", "d"]);
  });
});

it.for(["seek", "commit"])(
  "a %s goes back before tombstones that the group has had",
  async (way) => {
    await runUpTo("c");
    await log.admin().alterConfig(topic, { set: { "delete.retention.ms": "3600000" } });
    await put("c", null);
    await put("d", 1);
    await runUpTo("d");
    await log.admin().alterConfig(topic, { set: { "delete.retention.ms": "0" } });
    await eventually(
      "it is removed",
      async () => (await keysOf(log.replay({ topic }))).length === 3,
    );
    await put("e", 1);
    const consumer = member({ commit: "manual" });
    const back = { topic, partition: 0, offset: 1 };
    for await (const record of consumer) {
      if (way === "commit") await consumer.commit([back]);
      else if (record.keyText() === "e") {
        consumer.seek(back);
        continue;
      } else await consumer.commit(record);
      break;
    }
    await consumer.close();
    expect(await runUpTo("e")).toEqual(way === "commit" ? ["b", "d", "e"] : ["d", "e"]);
  },
);

it("a transform with states stops, and does not advise a reset of its group", async () => {
  const transform = (consumer) =>
    consumer.transform({
      states: { topic: `states-of-${topic}` },
      handler: (_record, { states }) => void states.set("seen", true),
    });
  const first = member({ key: string });
  await Promise.race([transform(first), log.admin().waitForGroup(topic, { topic, to: "end" })]);
  await first.close();
  await loseTombstone();
  await using second = member({ key: string });
  await expect(transform(second)).rejects.toThrow(/tombstones.*new topic for its states/);
});

describe.for([
  ["the SDK", log],
  ["the fetch client", http],
])("a cursor of %s", ([_name, client]) => {
  const resumed = (cursor, more = {}) => client.replay({ topic, from: { cursor }, ...more });

  it("passes earlier tombstones, and expires at a later one", async () => {
    await loseTombstone();
    const replay = resumed(await cursorOfFirst(client));
    expect(await keysOf(replay)).toEqual(["b", "d"]);
    await loseTombstone("a", "e");
    for (const follow of [false, true]) {
      await expect(keysOf(resumed(replay.cursor, { follow }))).rejects.toMatchObject(EXPIRED);
    }
  });

  it("has no gap while it has read nothing", async () => {
    const cursor = await client.replay({ topic }).start();
    await loseTombstone();
    expect(await keysOf(resumed(cursor))).toEqual(["a", "b", "d"]);
  });

  it("goes on if 0.11.0 has stored it, and notices the next gap", async () => {
    const { subject, offsets } = parseCursor(await cursorOfFirst(client));
    await loseTombstone();
    const replay = resumed(joinCursor(subject.split("_")[0], offsets));
    expect(await keysOf(replay)).toEqual(["b", "d"]);
    await loseTombstone("a", "e");
    await expect(keysOf(resumed(replay.cursor))).rejects.toMatchObject(EXPIRED);
  });
});

it("a group that begins at a cursor has that cursor's gap", async () => {
  const cursor = await cursorOfFirst(log);
  await loseTombstone();
  for (const _run of [1, 2]) {
    await expect(runUpTo("d", { from: { cursor } })).rejects.toMatchObject(MISSED);
  }
});

it("a running replay fails when compaction overtakes it", async () => {
  const value = "x".repeat(50_000);
  for (const key of ["large", "larger", "largest"]) await put(key, value);
  const records = log.replay({ topic, follow: true, bufferBytes: 1_024 })[Symbol.asyncIterator]();
  await records.next();
  await loseTombstone("a");
  await expect(keysOf({ [Symbol.asyncIterator]: () => records })).rejects.toMatchObject(MISSED);
});
