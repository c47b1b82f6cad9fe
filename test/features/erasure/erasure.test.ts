// Erasure as programs see it, against a real broker whose clock the tests advance.
import { silentLogger } from "@stratalog/base";
import { type Stratalog, string } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const DAY_MS = 86_400_000;
const WEEKLY = { partitions: 1, keyIndex: true, erasure: { withinMs: 7 * DAY_MS } };
const SUM = { initial: () => 0, fold: (sum: number, event: number) => sum + event };
const WITHIN = { timeout: 50_000 };
const MARK = { value: null, headers: { "stratalog.erase": "" } };

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual" });
  log = cluster.connect({ logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newStream(name: string, options = {}) {
  await log.admin().createTopic({ name, ...WEEKLY, ...options });
  return log.stream({ topic: name, ...SUM });
}

/** The options of a stream that saves a snapshot after each event. */
async function withSnapshots(topic: string, ofSnapshots = {}, options = {}) {
  const config = { "cleanup.policy": "compact" };
  await log.admin().createTopic({ name: topic, ...WEEKLY, ...options });
  await log.admin().createTopic({ name: `${topic}-states`, ...WEEKLY, config, ...ofSnapshots });
  return { topic, ...SUM, version: 1, snapshots: { topic: `${topic}-states` }, snapshotEvery: 1 };
}

async function untilErased(written): Promise<void> {
  await cluster.advance(7 * DAY_MS);
  const erased = { isErased: true, waitsFor: [] };
  await expect.poll(() => log.admin().describeErasure(written)).toEqual(erased);
}

/** All records of a topic as "offset key value". */
async function stored(topic: string): Promise<string[]> {
  const lines = [];
  for await (const record of log.replay({ topic, key: string })) {
    lines.push(`${record.offset} ${record.key} ${record.text() ?? null}`);
  }
  return lines;
}

const snapshotsIn = async (topic: string) =>
  (await stored(`${topic}-states`)).filter((line) => line.includes("history"));

describe("delete with erase", () => {
  it("removes an entity's events at the deadline, and leaves all others as they were", async () => {
    await using stream = await newStream("bank");
    // Concurrent appends share batches, of which the erasure has to take a part.
    for (const n of [1, 2]) await Promise.all(["ann", "bob"].map((key) => stream.append(key, [n])));
    const [before, bob] = [await stored("bank"), await stream.load("bob")];
    const written = await stream.delete("ann", { erase: true });
    await stream.append("ann", [40], { expected: "none" });
    const { isErased, waitsFor } = await log.admin().describeErasure(written);
    expect(isErased).toBe(false);
    expect(waitsFor).toMatchObject([{ kind: "replica", topic: "bank", partition: 0, brokerId: 1 }]);
    expect(waitsFor.join()).toMatch(/^bank\/0: the replica on broker 1 /);

    await untilErased(JSON.stringify(written));
    const ofBob = before.filter((line) => line.includes("bob"));
    expect(await stored("bank")).toEqual([...ofBob, "4 ann null", "5 ann 40"]);
    await using fresh = log.stream({ topic: "bank", ...SUM });
    expect(await fresh.load("bob")).toEqual(bob);
    expect(await fresh.load("ann")).toEqual({ state: 40, revision: 5n, count: 1 });
    await fresh.append("bob", [3], { expected: bob.revision });
  });

  it("erases an entity that was deleted, or erased, and an unknown key only if told to", async () => {
    await using stream = await newStream("deleted");
    await stream.append("ann", [1]);
    await stream.delete("ann");
    const written = [];
    for (const key of ["ann", "ann"]) written.push(await stream.delete(key, { erase: true }));
    const unknown = { code: "WRONG_EXPECTED_REVISION", details: { key: "nobody" } };
    await expect(stream.delete("nobody", { erase: true })).rejects.toMatchObject(unknown);
    const transaction = log.updateStreams((tx) => tx.delete(stream, "nobody", { erase: true }));
    await expect(transaction).rejects.toMatchObject(unknown);
    written.push(await stream.delete("nobody", { erase: true, expected: "any" }));
    await untilErased(written);
    expect(await stored("deleted")).toEqual(["2 ann null", "3 ann null", "4 nobody null"]);
  });

  it("can be turned on later, which leaves earlier deletions alone", async () => {
    await using stream = await newStream("later", { erasure: undefined });
    for (const key of ["ann", "bob"]) await stream.append(key, [1]);
    await stream.delete("bob");
    await expect(stream.delete("ann", { erase: true })).rejects.toThrow("set erasure.ms");
    const mark = log.producer().send({ topic: "later", key: "ann", ...MARK });
    await expect(mark).rejects.toThrow("set erasure.ms");
    await log.admin().alterConfig("later", { set: { "erasure.ms": `${DAY_MS}` } });
    await untilErased(await stream.delete("ann", { erase: true }));
    expect(await stored("later")).toEqual(["1 bob 1", "2 bob null", "3 ann null"]);
  });

  it("leaves holes that live views and queues pass", async () => {
    await using stream = await newStream("holes");
    const fold = vi.fn((sum = 0, { value }) => (value === null ? undefined : sum + Number(value)));
    await using live = await log.materialize({ topic: "holes", fold });
    for (const key of ["ann", "bob", "ann", "cy", "ann"]) await stream.append(key, [1]);
    const written = await stream.delete("ann", { erase: true });
    await live.waitFor(written);
    const foldCount = fold.mock.calls.length;
    await untilErased(written);
    await live.waitFor(await stream.append("bob", [1]));
    // A view that took the holes for compaction would have folded everything again.
    expect(fold.mock.calls.length).toBe(foldCount + 1);
    await using rebuilt = await log.materialize({ topic: "holes", fold });
    for (const view of [live, rebuilt]) {
      expect(["ann", "bob", "cy"].map((key) => view.get(key))).toEqual([undefined, 2, 1]);
    }

    await log.admin().createQueue({ name: "on-holes", topic: "holes", from: "earliest" });
    const offsets = [];
    const queue = log.queue({ name: "on-holes" });
    await using _worker = await queue.work({ handler: (job) => void offsets.push(job.offset) });
    await expect.poll(() => offsets.toSorted((a, b) => Number(a - b))).toEqual([1n, 3n, 5n, 6n]);
  });

  it('takes "true" for true, as its warning says', async () => {
    await using stream = await newStream("text");
    await stream.append("ann", [1]);
    await untilErased(await stream.delete("ann", { erase: "true" }));
    expect(await stored("text")).toEqual(["1 ann null"]);
  });

  it('refuses a key that never existed if it expects "some"', async () => {
    await using stream = await newStream("misspelt");
    const erasure = stream.delete("nobody", { erase: true, expected: "some" });
    await expect(erasure).rejects.toMatchObject({ code: "WRONG_EXPECTED_REVISION" });
  });

  it("keeps its place among appends that are not awaited", async () => {
    await using stream = log.stream(await withSnapshots("ordered"));
    await Promise.all([
      stream.append("ann", [1]),
      stream.delete("ann", { erase: true }),
      stream.append("ann", [2]),
    ]);
    expect((await stream.read("ann")).events).toEqual([2]);
  });
});

describe("an erasure with a known message id", () => {
  const CONFLICT = { code: "MESSAGE_ID_CONFLICT" };

  it("is a duplicate only of an erasure of the same entity", async () => {
    await using stream = await newStream("ids", { deduplication: true });
    await stream.delete("bob", { erase: true, expected: "any" });
    await stream.append("bob", [1], { id: "of-an-event" });
    await stream.delete("bob", { id: "of-a-deletion" });
    const first = await stream.delete("ann", { erase: true, expected: "any", id: "of-ann" });
    await stream.append("ann", [2]);
    const before = await stored("ids");
    await using producer = log.producer();
    for (const id of ["of-an-event", "of-a-deletion"]) {
      await expect(stream.delete("bob", { erase: true, id })).rejects.toMatchObject(CONFLICT);
      const sent = producer.send({ topic: "ids", key: "bob", ...MARK, id });
      await expect(sent).rejects.toMatchObject(CONFLICT);
    }
    const repeat = await stream.delete("ann", { erase: true, id: "of-ann", expected: "some" });
    expect(repeat).toMatchObject({ duplicate: true, marks: [{ offset: first.offset }] });
    expect(await stored("ids")).toEqual(before);
    expect((await stream.delete("bob", { erase: true, id: "of-ann" })).duplicate).toBe(false);
  });

  it.each(["delete", "append"])("on tx.%s erases another entity too", async (call) => {
    await using stream = await newStream(`id-on-${call}`, { deduplication: true });
    const carryOver = (key: string, id: string) =>
      log.updateStreams((tx) => {
        tx.delete(stream, key, { erase: true, expected: "any", ...(call === "delete" && { id }) });
        tx.append(stream, key, [1, 2], call === "append" ? { id } : {});
      });
    await stream.append("cy", [1]);
    await carryOver("bob", "year-1");
    const first = await carryOver("ann", "year-2");
    expect(await carryOver("ann", "year-2")).toMatchObject({ duplicate: true, marks: first.marks });
    // Bob has the mark of an earlier erasure, and cy has none.
    for (const key of ["bob", "cy"]) {
      const { duplicate, marks } = await carryOver(key, "year-2");
      expect([duplicate, marks[0].offset > first.marks[0].offset]).toEqual([false, true]);
    }
  });

  it("tells the original's mark from an earlier one if a repeat has other events", async () => {
    await using stream = await newStream("other-events", { deduplication: true });
    const carryOver = (key: string, id: string, count: number) =>
      log.updateStreams((tx) => {
        tx.delete(stream, key, { erase: true, expected: "any" });
        for (let event = 0; event < count; event++) tx.append(stream, key, [event]);
        tx.append(stream, "audit", [1], { id });
      });
    await carryOver("bob", "year-1", 1);
    const { marks } = await carryOver("ann", "year-2", 3);
    expect(await carryOver("ann", "year-2", 1)).toMatchObject({ duplicate: true, marks });
    const ofBob = await carryOver("bob", "year-2", 20);
    expect(ofBob).toMatchObject({ duplicate: true, marks: [] });
    await expect(log.admin().describeErasure(ofBob)).rejects.toThrow("with a new id");
  });

  it("does not wait for a long window, and forgets only the ids of the erased events", async () => {
    await using stream = await newStream("long", { deduplication: { windowMs: 32 * DAY_MS } });
    const isKnown = async (key: string) => (await stream.append(key, [1], { id: "1" })).duplicate;
    for (const key of ["ann", "bob"]) await isKnown(key);
    const erase = () => stream.delete("ann", { erase: true, id: "2" });
    const erased = await erase();
    expect(await isKnown("ann")).toBe(true);
    await untilErased(erased);
    expect(await stored("long")).toEqual(["1 bob 1", "2 ann null"]);
    expect((await erase()).duplicate).toBe(true);
    expect([await isKnown("bob"), await isKnown("ann")]).toEqual([true, false]);
  });
});

describe("an unfinished job", () => {
  async function withJob(name: string, state: string, options = {}) {
    await using stream = await newStream(name);
    await log.admin().createQueue({ name, topic: name, attempts: 1, ...options });
    const queue = log.queue({ name });
    const delayMs = state === "delayed" ? 100 * DAY_MS : 0;
    // Reading one job of several keeps their batch in the leader's memory.
    await queue.addBatch([
      { key: "ann", value: "secret", delayMs },
      { key: "bob", value: "other" },
    ]);
    const written = await stream.delete("ann", { erase: true });
    const handler = (job) => (job.offset === 0n ? Promise.reject(new Error("failed")) : undefined);
    await using _worker = await queue.work({ handler, onError: () => {} });
    await expect.poll(() => queue.peek()).toMatchObject([{ state }]);
    return { queue, written };
  }

  it.each(["dead", "delayed"])("that is %s is named until it is cancelled", async (state) => {
    const { queue, written } = await withJob(state, state);
    await cluster.advance(7 * DAY_MS);
    const waits = async () => (await log.admin().describeErasure(written)).waitsFor.join();
    await expect.poll(waits).toContain(`queue ${state} has the ${state} job 0/0`);
    await queue.cancel("0/0");
    await untilErased(written);
  });

  it("loses its record in a queue that holds none, also from the leader's memory", async () => {
    const { queue, written } = await withJob("unheld", "dead", { holdsRecords: false });
    const texts = async () => (await queue.peek()).map((job) => job.record?.text());
    expect(await texts()).toEqual(["secret"]);
    await untilErased(written);
    expect(await texts()).not.toContain("secret");
  });
});

describe("a deleted topic", () => {
  const HOUR_MS = 3_600_000;
  const erasure = { withinMs: 8 * HOUR_MS };
  const deletedNames = async (prefix: string) =>
    (await log.admin().listDeletedTopics({ prefix })).map(({ name }) => name);

  it("is erased in time, and comes back without the erased events", async () => {
    await using stream = await newStream("binned", { erasure });
    for (const key of ["ann", "bob"]) await stream.append(key, [1]);
    const written = await stream.delete("ann", { erase: true });
    await log.admin().deleteTopic("binned");
    const passes = async () => {
      const metrics = await (await fetch(new URL("/metrics", cluster.consoleUrls[0]))).text();
      return Number(/erasure_passes\w* (\d+)/.exec(metrics)?.[1]);
    };
    const before = await passes();
    await cluster.advance(7 * HOUR_MS);
    await expect.poll(passes).toBeGreaterThan(before);
    await log.admin().undeleteTopic({ name: "binned" });
    expect(await stored("binned")).toEqual(["1 bob 1", "2 ann null"]);
    await untilErased(written);
  });

  it("is purged before the deadline if a resting job holds its erasure up", async () => {
    await using stream = await newStream("resting", { erasure });
    await log.admin().createQueue({ name: "resting", topic: "resting" });
    await log.queue({ name: "resting" }).add({ key: "ann", value: "secret" });
    await stream.delete("ann", { erase: true });
    await log.admin().deleteTopic("resting");
    await cluster.advance(4.5 * HOUR_MS);
    expect(await deletedNames("resting")).toEqual(["resting"]);
    await cluster.advance(2.5 * HOUR_MS);
    // The broker must see the obstacle for a minute. It reads its disk in real time, and may see it
    // first after the hours have passed. So the last hour passes slowly: a minute for each second.
    const namesAfterAMinute = () => cluster.advance(60_000).then(() => deletedNames("resting"));
    await expect.poll(namesAfterAMinute, { ...WITHIN, interval: 1_000 }).toEqual([]);
  });
});

describe("describeErasure", () => {
  it("refuses what is no erasure, and an erasure of an earlier topic", async () => {
    await using stream = await newStream("checked");
    const describeErasure = (written) => log.admin().describeErasure(written);
    const [appended, deleted] = [await stream.append("ann", [1]), await stream.delete("ann")];
    const written = await stream.delete("bob", { erase: true, expected: "any" });
    const beyond = { topic: "checked", partition: 0, offset: 99 };
    const { topic, partition, offset } = deleted;
    for (const other of [
      appended,
      deleted,
      { topic, partition, offset },
      beyond,
      [deleted, written],
    ]) {
      await expect(describeErasure(other)).rejects.toThrow("is no erasure mark");
    }
    for (const other of [[], undefined, "ann", {}]) {
      await expect(describeErasure(other)).rejects.toMatchObject({ code: "INVALID_REQUEST" });
    }
    await log.admin().deleteTopic("checked");
    await log.admin().createTopic({ name: "checked", ...WEEKLY });
    await expect(describeErasure(JSON.stringify(written))).rejects.toThrow(
      "erase the entity again",
    );
  });

  it("finds a mark in a compressed batch, and one that was deleted", async () => {
    await using stream = await newStream("gone");
    await using producer = log.producer({ compression: "gzip" });
    const records = [
      { key: "ann", value: "x".repeat(9_000) },
      { key: "ann", ...MARK },
    ];
    const [, mark] = await producer.sendBatch({ topic: "gone", records });
    await untilErased(mark);
    const written = await stream.delete("bob", { erase: true, expected: "any" });
    const deleted = await stream.delete("cy");
    await log.admin().deleteRecords("gone", { before: "latest" });
    await expect(log.admin().describeErasure(deleted)).rejects.toThrow("is no erasure mark");
    await untilErased(written);
  });
});

describe("snapshots", () => {
  async function storeSnapshot(options, key: string): Promise<void> {
    await using stream = log.stream(options);
    await stream.update(key, { decide: () => [7] });
  }

  it("are erased too, and the result waits for both topics", async () => {
    const options = await withSnapshots("saved");
    await using other = log.stream(options);
    await storeSnapshot(options, "ann");
    expect([(await other.load("ann")).state, await snapshotsIn("saved")]).toMatchObject([7, [{}]]);
    await using stream = log.stream(options);
    const written = JSON.parse(JSON.stringify(await stream.delete("ann", { erase: true })));
    expect(written.marks.map(({ topic }) => topic)).toEqual(["saved", "saved-states"]);
    await untilErased(written);
    expect(await snapshotsIn("saved")).toEqual([]);
    // The other stream still has the old state in memory.
    expect((await other.update("ann", { decide: () => [1] })).state).toBe(1);
  });

  const ownerOf = async (topic: string) =>
    (await log.admin().describeTopic(`${topic}-states`)).config.find(
      ({ name }) => name === "snapshots.of",
    )?.value;

  it.for(["owned", "unowned"])("are found by a plain stream, in an %s topic", async (topic) => {
    const options = await withSnapshots(topic);
    for (const key of ["ann", "bob", "eve"]) await storeSnapshot(options, key);
    expect(await ownerOf(topic)).toBe(topic);
    // That leaves the topic as earlier releases did.
    if (topic === "unowned")
      await log.admin().alterConfig(`${topic}-states`, { reset: ["snapshots.of"] });
    await using plain = log.stream({ topic });
    await untilErased([
      await plain.delete("ann", { erase: true }),
      await log.updateStreams((tx) => tx.delete(plain, "bob", { erase: true })),
    ]);
    expect(await snapshotsIn(topic)).toEqual([expect.stringContaining("eve")]);
    await using reader = log.stream(options);
    await reader.load("eve");
    await expect.poll(() => ownerOf(topic)).toBe(topic);
  });

  it("keep a bare mark from being confirmed, unless its entity has none", async () => {
    await storeSnapshot(await withSnapshots("bare"), "ann");
    const mark = (key: string) => log.producer().send({ topic: "bare", key, ...MARK });
    const [ofAnn, ofBob] = [await mark("ann"), await mark("bob")];
    await untilErased(ofBob);
    expect(await log.admin().describeErasure(ofAnn)).toMatchObject({
      isErased: false,
      waitsFor: [{ kind: "snapshots", message: expect.stringContaining("bare-states") }],
    });
  });

  it("that cannot be erased refuse the call before it stores anything", async () => {
    await using stream = log.stream(await withSnapshots("unsafe", { erasure: undefined }));
    await stream.append("ann", [1]);
    const refusal = /nothing was erased.*unsafe-states.*erasure\.ms/;
    await expect(stream.delete("ann", { erase: true })).rejects.toThrow(refusal);
    const transaction = log.updateStreams((tx) => tx.delete(stream, "ann", { erase: true }));
    await expect(transaction).rejects.toThrow(refusal);
    expect(await stored("unsafe")).toEqual(["0 ann 1"]);
  });

  it("are kept when the expected revision is wrong", async () => {
    const options = await withSnapshots("guarded");
    await storeSnapshot(options, "ann");
    await using stream = log.stream(options);
    const erasure = stream.delete("ann", { erase: true, expected: "none" });
    await expect(erasure).rejects.toMatchObject({ code: "WRONG_EXPECTED_REVISION" });
    expect(await stored("guarded-states")).toHaveLength(1);
  });

  it("of the old state are not saved by a load that the erasure overtakes", async () => {
    const options = await withSnapshots("raced");
    await using stream = log.stream(options);
    await stream.append("ann", [7]);
    let written;
    const deserialize = async (value: Uint8Array) => {
      written ??= stream.delete("ann", { erase: true });
      await written;
      return Number(Buffer.from(value).toString());
    };
    const slow = log.stream({ ...options, value: { serialize: String, deserialize } });
    expect((await slow.load("ann")).state).toBe(7);
    await slow.close();
    expect(await snapshotsIn("raced")).toEqual([]);
  });

  it("and the history are replaced by a balance in one step, also when it is repeated", async () => {
    const options = await withSnapshots("carried", {}, { deduplication: true });
    await storeSnapshot(options, "bob");
    await using stream = log.stream({ ...options, snapshotEvery: 100 });
    const carryOver = () =>
      log.updateStreams(async (tx) => {
        const { state, revision } = await stream.load("bob");
        tx.delete(stream, "bob", { expected: revision, erase: true, id: "year-1" });
        tx.append(stream, "bob", [state + 100]);
      });
    const [first, repeat] = [await carryOver(), await carryOver()];
    expect(repeat).toMatchObject({ duplicate: true, marks: [first.marks[0], {}] });
    await untilErased([JSON.stringify(first), repeat]);
    expect(await stored("carried")).toEqual(["1 bob null", "2 bob 107"]);
    expect(await snapshotsIn("carried")).toEqual([]);
  });
});

describe("erasure.ms", () => {
  const alter = (name: string, change) => log.admin().alterConfig(name, change);

  it("needs a key index and a deadline", async () => {
    const create = (options) => log.admin().createTopic({ name: "refused", ...WEEKLY, ...options });
    await expect(create({ keyIndex: false })).rejects.toThrow("needs a key index");
    await expect(create({ erasure: true })).rejects.toThrow("withinMs");
    await log.admin().createTopic({ name: "plain" });
    const both = { set: { "index.keys": "true", "erasure.ms": "60000" } };
    await expect(alter("plain", both)).rejects.toThrow("wait until the index is built");
  });

  it("can be changed, but neither it nor the index can be turned off", async () => {
    await log.admin().createTopic({ name: "kept", ...WEEKLY });
    for (const change of [
      { reset: ["erasure.ms"] },
      { reset: ["index.keys"] },
      { reset: ["erasure.ms", "index.keys"] },
      { set: { "erasure.ms": "-1" } },
      { set: { "index.keys": "false" } },
    ]) {
      await expect(alter("kept", change)).rejects.toThrow("cannot be turned off");
    }
    await alter("kept", { set: { "erasure.ms": "60000" } });
    await alter("kept", { set: { "message.id.window.ms": "30001" } });
  });
});
