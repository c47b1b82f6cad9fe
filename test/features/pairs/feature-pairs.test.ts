// Each pair in docs/reference/combining-features.md, at the point where its two features meet.
import { rename } from "node:fs/promises";
import { DEADLINES } from "@stratalog/base/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { COMPACTED, IDS, INDEXED, startPairCluster, TIERED } from "./pair-cluster.ts";

let cluster, log, store, warnings, newTopic, stop;

beforeAll(async () => {
  ({ cluster, log, store, warnings, newTopic, stop } = await startPairCluster());
});

afterAll(() => stop?.());

/** `expect.poll` does not work in concurrent tests. */
function becomes(read, expected) {
  const check = async () => expect(await read()).toEqual(expected);
  return vi.waitFor(check, { timeout: DEADLINES.waitMs, interval: 100 });
}

function refusal(words, code = "INVALID_CONFIG") {
  return { code, message: expect.stringContaining(words) };
}

async function eventsOf(topic, key) {
  const { records } = await log.stream({ topic: topic.name }).read(key);
  return records.map((record) => record.text());
}

async function consumerOfOrder() {
  const input = await newTopic();
  await input.send({ value: "order" });
  return log.consumer({ group: input.name, topics: [input.name], fromBeginning: true });
}

async function fullQueue() {
  const topic = await newTopic({ "hold.max.bytes": "1" });
  await topic.createQueue({ removeDone: true });
  await topic.send({ value: "old" });
  await becomes(async () => (await log.admin().describeQueue(topic.name)).bounds, ["hold"]);
  return topic;
}

describe.concurrent("features that work together", () => {
  it("queues and transactions: only committed jobs run, and aborted ones are removed too", async () => {
    const topic = await newTopic();
    const queue = await topic.createQueue({ removeDone: true });
    const ran = await topic.work();
    await topic.abort({ value: "aborted" });
    await topic.commit({ value: "committed" }, async () => {
      await queue.add({ value: "behind" });
      expect(await queue.counts()).toMatchObject({ waiting: 0, locked: 0 });
      expect(ran).toEqual([]);
    });
    await becomes(() => ran, ["committed", "behind"]);
    await becomes(() => topic.values({ uncommitted: true }), []);
  });

  it("queues and message ids: a finished job keeps its id for the window", async () => {
    const topic = await newTopic(IDS);
    const queue = await topic.createQueue({ removeDone: true });
    const ran = await topic.work();
    await queue.add({ id: "a", value: "first" });
    await becomes(() => ran, ["first"]);
    expect(await queue.add({ id: "a", value: "again" })).toMatchObject({ duplicate: true });
    await topic.endWindow();
    await becomes(() => topic.values(), []);
    await queue.add({ id: "a", value: "later" });
    await becomes(() => ran, ["first", "later"]);
  });

  it("queues and message ids: finished jobs are removed while new ids keep coming", async () => {
    const topic = await newTopic({ "message.id.window.ms": "2000" });
    const queue = await topic.createQueue({ removeDone: true });
    await topic.work();
    let count = 0;
    await becomes(async () => {
      await queue.add({ id: `${count++}`, value: "job" });
      const [{ offset }] = await log.admin().listOffsets({ topic: topic.name, at: "earliest" });
      return offset > 0n;
    }, true);
  });

  it("queues and key index: events run as jobs, and stay in their stream", async () => {
    const topic = await newTopic(INDEXED);
    await topic.createQueue({ orderBy: "key" });
    const [ran, stream] = [await topic.work(), log.stream({ topic: topic.name })];
    const { revision } = await stream.append("k", [1], { expected: "none" });
    await becomes(() => ran, ["1"]);
    await expect(stream.append("k", [9], { expected: "none" })).rejects.toThrow("revision");
    await stream.append("k", [2], { expected: revision });
    await becomes(() => ran, ["1", "2"]);
    expect(await eventsOf(topic, "k")).toEqual(["1", "2"]);
  });

  it("queues and tiered storage: a backlog runs from the archive, which removeDone empties", async () => {
    const topic = await newTopic(TIERED);
    await topic.send({ value: "plain" });
    await topic.abort({ value: "aborted" });
    await topic.commit({ value: "committed" });
    await topic.leaveDisk();
    await topic.createQueue({ removeDone: true });
    const ran = await topic.work();
    await becomes(() => ran, ["plain", "committed"]);
    await becomes(() => topic.values(), []);
  });

  it("transactions and message ids: an id counts only if its transaction commits", async () => {
    const topic = await newTopic(IDS);
    await topic.abort({ id: "a", value: "aborted" });
    await topic.commit({ id: "a", value: "committed" });
    await topic.commit({ id: "a", value: "repeated" });
    expect(await topic.send({ id: "a", value: "plain" })).toMatchObject({ duplicate: true });
    expect(await topic.values()).toEqual(["committed"]);
  });

  it("transactions and compaction: an open or aborted value replaces none", async () => {
    const topic = await newTopic();
    await topic.send({ key: "k", value: "old" });
    await topic.commit({ key: "k", value: "committed" });
    await topic.roll();
    const stored = () => topic.values({ uncommitted: true });
    await topic.abort({ key: "k", value: "aborted" }, async () => {
      await topic.roll();
      await topic.set(COMPACTED);
      await becomes(stored, ["committed", "aborted"]);
    });
    await topic.roll();
    await becomes(stored, ["committed"]);
  });

  it("transactions and tiered storage: uploads wait for the outcome, and omit aborted records", async () => {
    const topic = await newTopic();
    await topic.commit({ value: "committed" });
    await topic.abort({ value: "aborted" }, async () => {
      await topic.send({ value: "behind" });
      await topic.set(TIERED);
      await becomes(async () => (await topic.archive()).endOffset, 1n);
    });
    await topic.leaveDisk();
    expect(await topic.values({ uncommitted: true })).toEqual(["committed", "behind"]);
  });

  it("message ids and key index: a repeated append is a duplicate, not a conflict", async () => {
    const topic = await newTopic(IDS, INDEXED);
    const stream = log.stream({ topic: topic.name });
    const append = (id) => stream.append("k", [1], { id, expected: "none" });
    await append("a");
    expect(await append("a")).toMatchObject({ duplicate: true });
    await expect(append("b")).rejects.toThrow("revision");
    expect(await eventsOf(topic, "k")).toEqual(["1"]);
  });

  it("message ids and compaction: a replaced value keeps its id for the window", async () => {
    const [topic, witness] = [await newTopic(IDS, COMPACTED), await newTopic(IDS, COMPACTED)];
    for (const each of [topic, witness]) {
      for (const value of ["old", "new"]) await each.send({ key: "k", id: value, value });
      await each.roll();
    }
    await witness.endWindow();
    await becomes(() => witness.values(), ["new"]);
    await topic.send({ key: "k", id: "old", value: "old" });
    expect(await topic.values()).toEqual(["old", "new"]);
  });

  it("message ids and tiered storage: uploaded records stay on disk for the window", async () => {
    const topic = await newTopic(IDS, TIERED);
    await topic.send({ id: "a", value: "first" });
    await topic.upload();
    expect(await topic.archive()).toMatchObject({ localStartOffset: 0n });
    expect(await topic.send({ id: "a", value: "again" })).toMatchObject({ duplicate: true });
    await topic.endWindow();
    await topic.leaveDisk();
    expect(await topic.values()).toEqual(["first"]);
  });

  it("key index and compaction: a stream keeps its last event and its revision", async () => {
    const topic = await newTopic(INDEXED, COMPACTED);
    const stream = log.stream({ topic: topic.name });
    const [first, last] = [await stream.append("k", [1]), await stream.append("k", [2])];
    await topic.roll();
    await becomes(() => eventsOf(topic, "k"), ["2"]);
    await expect(stream.append("k", [9], { expected: first.revision })).rejects.toThrow("revision");
    await stream.append("k", [3], { expected: last.revision });
  });

  it("key index and tiered storage: uploaded streams stay on disk, and outlast their archive", async () => {
    const topic = await newTopic(INDEXED);
    await topic.send({ key: "k", value: "1" });
    await topic.set(TIERED);
    await topic.upload();
    expect(await topic.archive()).toMatchObject({ localStartOffset: 0n });
    await topic.set({ "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" });
    await becomes(() => topic.archive(), {});
    expect(await eventsOf(topic, "k")).toEqual(["1"]);
  });

  it("compaction and tiered storage: a value stays until its replacement is uploaded", async () => {
    const paused = { "remote.log.copy.disable": "true" };
    const [topic, witness] = [await newTopic(COMPACTED, TIERED, paused), await newTopic(COMPACTED)];
    for (const each of [topic, witness]) {
      for (const value of ["old", "new"]) await each.send({ key: "k", value });
      await each.roll();
    }
    await becomes(() => witness.values(), ["new"]);
    expect(await topic.values()).toEqual(["old", "new"]);
    await topic.set({ "remote.log.copy.disable": "false" });
    await becomes(() => topic.values(), ["new"]);
    expect(await topic.archive()).toMatchObject({ localStartOffset: 0n });
  });
});

describe.concurrent("a full queue", () => {
  it("makes a transform wait", async () => {
    const topic = await fullQueue();
    const consumer = await consumerOfOrder();
    const handler = vi.fn(() => [{ topic: topic.name, value: "job" }]);
    const running = consumer.transform({ deadLetter: true, handler });
    await Promise.race([running, becomes(() => handler.mock.calls.length > 2, true)]);
    const ran = await topic.work();
    await becomes(() => ran, ["old", "job"]);
    await consumer.close();
    await running;
  });

  it("makes a dead letter wait", async () => {
    const topic = await fullQueue();
    const consumer = await consumerOfOrder();
    const handler = vi.fn(() => Promise.reject(new Error("bad order")));
    const deadLetter = { topic: topic.name };
    const running = consumer.run({ retry: { attempts: 1 }, deadLetter, handler });
    await becomes(() => handler.mock.calls.length, 1);
    const ran = await topic.work();
    await Promise.race([running, becomes(() => ran, ["old", "order"])]);
    await consumer.close();
  });

  it("leaves a consumer's handler all its attempts", async () => {
    const topic = await fullQueue();
    await using consumer = await consumerOfOrder();
    const handler = vi.fn(() => topic.send({ value: "job" }));
    const running = consumer.run({ retry: { attempts: 3, backoffMs: 1 }, handler });
    await expect(running).rejects.toMatchObject({ code: "QUEUE_FULL" });
    expect(handler).toHaveBeenCalledTimes(3);
  });

  it("leaves a job whose transaction it aborts all its attempts", async () => {
    const topic = await fullQueue();
    const queue = await (await newTopic()).createQueue({ attempts: 3, backoffMs: 0 });
    const producer = log.producer();
    const handler = vi.fn(() =>
      producer.transaction((tx) =>
        Promise.allSettled([tx.send({ topic: topic.name, value: "job" })]),
      ),
    );
    await queue.add({ value: "order" });
    await queue.work({ handler });
    await becomes(async () => (await queue.counts()).dead, 1);
    expect(handler).toHaveBeenCalledTimes(3);
  });
});

describe.concurrent("refused pairs", () => {
  it("queues and compaction, in either order", async () => {
    const [compacted, queued] = [await newTopic(COMPACTED), await newTopic()];
    await expect(compacted.createQueue()).rejects.toMatchObject(refusal("is compacted"));
    await queued.createQueue();
    await expect(queued.set(COMPACTED)).rejects.toMatchObject(refusal("has a queue"));
  });

  it("removeDone and key index, in either order", async () => {
    const removing = { "remove.done": "true" };
    const refused = refusal("both a key index and removeDone");
    await expect((await newTopic(INDEXED)).set(removing)).rejects.toMatchObject(refused);
    await expect((await newTopic(removing)).set(INDEXED)).rejects.toMatchObject(refused);
  });

  it("compaction after a key index, once the topic has records", async () => {
    const [empty, used] = [await newTopic(INDEXED), await newTopic(INDEXED)];
    await used.send({ key: "k", value: "1" });
    await expect(used.set(COMPACTED)).rejects.toMatchObject(refusal("a key index and records"));
    await empty.set(COMPACTED);
    await empty.send({ key: "k", value: "1" });
    await empty.set({ "cleanup.policy": "compact,delete" });
  });

  it("transactions and key index, although earlier transactions are indexed", async () => {
    const topic = await newTopic();
    await topic.abort({ key: "k", value: "1" });
    await topic.commit({ key: "k", value: "2" }, () => topic.set(INDEXED));
    expect(await eventsOf(topic, "k")).toEqual(["2"]);
    await expect(topic.commit({ key: "k", value: "3" })).rejects.toThrow("has a key index");
  });

  it("a transform into an indexed topic ends, instead of making dead letters", async () => {
    const topic = await newTopic(INDEXED);
    await using consumer = await consumerOfOrder();
    const handler = () => [{ topic: topic.name, key: "k", value: "1" }];
    await expect(consumer.transform({ deadLetter: true, handler })).rejects.toThrow(
      "has a key index",
    );
  });

  it("a key index after tiered storage, unless the topic is compacted", async () => {
    const [plain, compacted] = [await newTopic(TIERED), await newTopic(TIERED, COMPACTED)];
    await expect(plain.set(INDEXED)).rejects.toMatchObject(refusal("before archiving"));
    await compacted.set(INDEXED);
  });

  it("turning compaction on or off under tiered storage", async () => {
    const [plain, compacted] = [await newTopic(TIERED), await newTopic(COMPACTED)];
    await compacted.set(TIERED);
    const refused = refusal("cannot be turned on or off");
    await expect(plain.set(COMPACTED)).rejects.toMatchObject(refused);
    await expect(compacted.set({ "cleanup.policy": "delete" })).rejects.toMatchObject(refused);
  });
});

describe("dangerous pairs", () => {
  const REMOVING = { "remove.done": "true" };
  const warningsOf = ({ name }) => warnings.filter((text) => text.startsWith(`topic ${name} has`));

  it.each([
    ["tiered storage and removeDone", TIERED, "queue create TOPIC --remove-done --dry-run"],
    [
      "tiered storage and removeDone",
      REMOVING,
      "topic alter TOPIC --set remote.storage.enable=true",
    ],
  ])("strata warns of %s, on %j at `%s`", async (pair, config, line) => {
    const { name } = await newTopic(config);
    const command = `${line.replace("TOPIC", name)} --brokers ${cluster.addresses[0]}`;
    const { code, stderr } = await runStrata(command, {});
    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining(pair) });
  });

  it("the SDK warns of a new topic and a changed queue, but not of a key-value table", async () => {
    expect(warningsOf(await newTopic(TIERED, REMOVING))).toHaveLength(1);
    expect(warningsOf(await newTopic(INDEXED, COMPACTED))).toEqual([]);
    const topic = await newTopic(TIERED);
    await topic.createQueue();
    expect(warningsOf(topic)).toEqual([]);
    await log.admin().alterQueue(topic.name, { removeDone: true });
    expect(warningsOf(topic)).toHaveLength(1);
  });
});

// This test is the last, because it takes the store away from all topics.
it("a queue hands out new jobs while the store with its old ones is away", async () => {
  const topic = await newTopic(TIERED);
  const queue = await topic.createQueue({ attempts: 1 });
  await queue.add({ value: "archived" });
  await topic.leaveDisk();
  await rename(store, `${store}.away`);
  await queue.add({ value: "new" });
  const ran = await topic.work();
  await becomes(() => ran, ["new"]);
  await rename(`${store}.away`, store);
  await becomes(() => ran, ["new", "archived"]);
});
