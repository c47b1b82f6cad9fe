// Cached states and snapshots make commands cheap, and never change a result.
import { randomUUID } from "node:crypto";
import { deserialize, serialize } from "node:v8";
import { bytes } from "@stratalog/client";
import { crc32c } from "@stratalog/record-batch";
import { startTestCluster } from "@stratalog/testing";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

let cluster;
let log;
let other;
let topicCount = 0;
const warnings: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
  const quiet = { debug() {}, info() {}, error() {}, child: () => logger };
  const logger = { ...quiet, warn: (_fields, text) => void warnings.push(text) };
  log = cluster.connect({ logger });
  other = cluster.connect();
});

afterAll(() => cluster.stop());

const list = { initial: () => [], fold: (state, event) => (state.push(event), state) };
const adding = (...events) => ({ decide: () => events });
const refuse = (state) => {
  throw new Error(`refused at ${state.join()}.`);
};
const EXPIRING = { deduplication: undefined, config: { "retention.ms": "86400000" } };
const create = (name, settings = {}) =>
  other
    .admin()
    .createTopic({ name, partitions: 1, keyIndex: true, deduplication: true, ...settings });

async function recreate(name) {
  await other.admin().deleteTopic(name);
  await create(name);
}

async function scene(settings = {}) {
  const topic = `states-${topicCount++}`;
  const snapshots = { topic: `${topic}-snapshots` };
  await Promise.all([create(topic, settings), create(snapshots.topic)]);
  const decoded = [];
  const value = {
    serialize: String,
    deserialize: (data) => (decoded.push(Number(Buffer.from(data))), decoded.at(-1)),
  };
  const open = (options = {}) =>
    log.stream({ topic, ...list, value, snapshots, snapshotEvery: 3, ...options });
  /** Loads through a new stream object, and waits for its snapshot. */
  const loadCold = async (options = {}, key = "a") => {
    decoded.length = 0;
    await using stream = open(options);
    return await stream.load(key);
  };
  const stored = other.stream({ ...snapshots, value: bytes });
  return { topic, open, loadCold, decoded, stored, outsider: other.stream({ topic }) };
}

describe("a cached state", () => {
  it("saves the read, and is out of reach of decide and of the caller", async () => {
    const { topic, open, decoded } = await scene();
    const stream = open({ snapshots: undefined });
    (await stream.update("a", adding(1))).state.push("caller");
    const written = await stream.update("a", { decide: (state) => (state.push("decide"), [2]) });
    expect(decoded).toEqual([1, 2]);
    expect(written).toMatchObject({ state: [1, 2], topic, partition: 0, offset: 1n });
    expect(await stream.load("a", { to: 0 })).toEqual({ state: [1], revision: 0n, count: 1 });
  });

  it("keeps an event out on which the fold throws", async () => {
    const { open } = await scene();
    const stream = open({ fold: (state, n) => (n < 0 ? refuse(state) : list.fold(state, n)) });
    await stream.update("a", adding(1));
    await expect(stream.update("a", adding(2, -1))).rejects.toThrow("refused");
    expect((await stream.update("a", adding(3))).state).toEqual([1, 3]);
  });

  it("does not decide about expected, or about a repeat", async () => {
    const { open, outsider } = await scene();
    const stream = open();
    await stream.update("a", { ...adding(1), expected: "none" });
    await outsider.append("a", [2]);
    await expect(stream.update("a", { ...adding(9), expected: 0n })).rejects.toMatchObject({
      code: "WRONG_EXPECTED_REVISION",
      details: { actualRevision: 1 },
    });
    await expect(stream.update("a", { ...adding(9), expected: undefined })).rejects.toThrow(
      "expected is",
    );
    await outsider.append("a", [3]);
    const command = { id: "x", ...adding(4), expected: 2n };
    await stream.update("a", command);
    for (const repeat of [command, { id: "x", decide: refuse }, { id: "x", ...adding(4) }]) {
      const known = { state: [1, 2, 3, 4], duplicate: true, offset: 3n };
      expect(await stream.update("a", repeat)).toMatchObject(known);
    }
  });

  it("does not remember the id of a command that has stored nothing", async () => {
    const stream = (await scene()).open();
    await stream.update("a", { id: "x", ...adding() });
    await expect(stream.update("a", { id: "x", decide: refuse })).rejects.toThrow("refused");
    const repeat = await stream.update("a", { id: "x", ...adding(1) });
    expect(repeat).toMatchObject({ state: [1], duplicate: false });
  });

  it("is not used in a recreated topic that has the same event at its revision", async () => {
    const { topic, open, outsider } = await scene();
    const stream = open();
    await stream.update("a", adding(1, 5));
    await recreate(topic);
    await outsider.append("a", [2, 5]);
    expect((await stream.update("a", { decide: ([first]) => [first] })).state).toEqual([2, 5, 2]);
  });

  it("needs a serde that restores it", async () => {
    const { open, decoded } = await scene();
    const set = { initial: () => new Set(), fold: async (state, n) => state.add(n) };
    const decide = (state) => [state.add("decide").size];
    for (const [key, state] of [["json"], ["v8", { serialize, deserialize }]]) {
      const stream = open({ ...set, state });
      await stream.update(key, { decide });
      decoded.length = 0;
      expect((await stream.update(key, { decide })).state).toEqual(new Set([1, 2]));
      expect(decoded.includes(1)).toBe(key === "json");
    }
    expect(warnings).toContainEqual(expect.stringMatching(/not cached.*Set/));
  });

  it("may have undefined fields, and so may a snapshot", async () => {
    const { open, loadCold, decoded, outsider } = await scene();
    const summing = {
      initial: () => ({ closedAt: undefined, sum: 0 }),
      fold: (state, n) => ({ ...state, sum: state.sum + n }),
    };
    await outsider.append("a", [1, 2, 3]);
    await loadCold(summing);
    expect((await loadCold(summing)).state).toStrictEqual({ closedAt: undefined, sum: 6 });
    expect(decoded).toEqual([3]);
    const stream = open({ ...summing, snapshots: undefined });
    await stream.load("a");
    decoded.length = 0;
    const { state } = await stream.update("a", adding(4));
    expect([state, decoded]).toStrictEqual([{ closedAt: undefined, sum: 10 }, [4]]);
  });

  it("that JSON would not restore is separate for each use in a command", async () => {
    const { open, outsider } = await scene();
    const stream = open({
      initial: () => ({ total: 0, notes: new Set() }),
      fold: (state, n) => ((state.total += n), state),
    });
    await outsider.append("a", [1]);
    let seen;
    const decide = (state) => ((seen = Object.freeze(state)), [2]);
    const { state } = await stream.update("a", { decide });
    state.notes.add("mine");
    expect([state.total, seen.notes.size]).toEqual([3, 0]);
    await log.updateStreams(async (tx) => {
      const first = await tx.update(stream, "a", adding(4));
      const second = await tx.update(stream, "a", adding(5));
      first.state.notes.add("mine");
      expect(second.state).toEqual({ total: 12, notes: new Set() });
    });
  });

  it("warns once of states that it cannot cache, whatever their fields are called", async () => {
    const { topic, open } = await scene();
    const stream = open({ fold: (_state, event) => ({ [event]: new Date(0) }) });
    for (const event of [1, 2]) await stream.update("a", adding(event));
    expect(warnings.filter((text) => text.includes(`${topic} is not cached`))).toHaveLength(1);
  });

  it.each([[[2]], [[]]])("decides again if an uncached entity is deleted (%j)", async (events) => {
    const { open, outsider } = await scene();
    await outsider.append("a", [1]);
    class Tags extends Set {}
    const stream = open({ initial: () => new Tags(), fold: (state, event) => state.add(event) });
    const decide = async ({ size }) => {
      if (size > 0) await outsider.delete("a");
      return events;
    };
    expect((await stream.update("a", { decide })).state).toEqual(new Tags(events));
  });

  it("folds the events if the serde of its states is asynchronous", async () => {
    const { loadCold, outsider } = await scene();
    await outsider.append("a", [1, 2, 3]);
    await loadCold();
    await outsider.append("a", [4]);
    const state = {
      serialize: (value) => Promise.resolve(JSON.stringify(value)),
      deserialize: (data) => Promise.resolve(Buffer.from(data).toString()).then(JSON.parse),
    };
    expect((await loadCold({ state })).state).toEqual([1, 2, 3, 4]);
    expect(warnings).toContainEqual(expect.stringContaining("must be synchronous"));
  });

  it("can be loaded at the revision that an entity had before its first event", async () => {
    const stream = (await scene()).open();
    const before = await stream.load("a");
    await stream.update("a", adding(1));
    expect(await stream.load("a", { to: before.revision })).toEqual(before);
  });
});

describe("a load", () => {
  const numbers = (length) => Array.from({ length }, (_, at) => at);

  it("to a date stops before the first later event, whatever is cached", async () => {
    const { open, loadCold, outsider } = await scene();
    const at = async (ms) => await stream.load("a", { to: new Date(ms) });
    const events = [...numbers(6_000), 5];
    await outsider.append("a", events, { timestamp: (n) => 1_000 + n });
    await loadCold();
    const stream = open();
    await stream.load("a");
    expect(await at(999)).toEqual({ state: [], revision: "none", count: 0 });
    expect(await at(1_010)).toEqual({ state: numbers(11), revision: 10n, count: 11 });
    expect((await at(6_500)).state).toEqual(numbers(5_501));
    expect((await at(7_000)).state).toEqual(events);
    await at(1_000);
    expect((await stream.update("a", { ...adding(1), attempts: 1 })).state).toEqual([...events, 1]);
    await expect(at(Number.NaN)).rejects.toThrow("invalid Date");
  });

  it("to a date has no deleted events, and goes past the later time of their deletion", async () => {
    const stream = (await scene()).open();
    await stream.append("a", [1], { timestamp: 1_000 });
    await stream.delete("a");
    await stream.append("a", [2, 3], { timestamp: (n) => n * 1_000 });
    expect((await stream.load("a", { to: new Date(1_500) })).state).toEqual([]);
    expect((await stream.load("a", { to: new Date(2_500) })).state).toEqual([2]);
  });

  it("shares its pass with concurrent ones, which get their own states and all earlier events", async () => {
    const { open, decoded, outsider } = await scene();
    await outsider.append("a", numbers(4_000));
    const gate = Promise.withResolvers<void>();
    const [reached, cancel] = [Promise.withResolvers<void>(), new AbortController()];
    const fold = (state, event) => {
      reached.resolve();
      return event === 3_999
        ? gate.promise.then(() => list.fold(state, event))
        : list.fold(state, event);
    };
    const stream = open({ snapshots: undefined, fold });
    const cancelled = stream.load("a", { signal: cancel.signal });
    const early = numbers(50).map(() => stream.load("a"));
    await reached.promise;
    cancel.abort();
    await expect(cancelled).rejects.toMatchObject({ code: "ABORTED" });
    await outsider.append("a", [4_000]);
    const late = numbers(50).map(() => stream.load("a"));
    gate.resolve();
    const states = (await Promise.all([...early, ...late])).map(({ state }) => state);
    expect(states.slice(50).map(({ length }) => length)).toEqual(Array(50).fill(4_001));
    expect(new Set(states).size).toBe(100);
    expect(decoded.length).toBeLessThan(4_010);
  });
});

describe("the metadata of events", () => {
  const noting = {
    withMetadata: true,
    fold: (state, n, { timestamp, header }) => [
      ...state,
      [n, timestamp, header("by"), header("message.id")].join(),
    ],
  };
  const logged = async (stream) =>
    (await stream.read("a")).records.map((one) =>
      [one.value, one.timestamp, one.header("by"), one.header("message.id")].join(),
    );
  /** Lets the clock move on between a fold and its append. */
  const slowly = (seen = []) => ({
    ...noting,
    async fold(...call) {
      seen.push(call[2].timestamp);
      await new Promise((resolve) => setTimeout(resolve, 3));
      return noting.fold(...call);
    },
  });

  it("reaches no fold that has not asked for it", async () => {
    const { open } = await scene();
    const stream = open({ initial: () => 0, fold: (sum, n, rate = 2) => sum + n * rate });
    expect((await stream.update("a", adding(3))).state).toBe(6);
    expect((await open({ initial: () => 0, fold: Math.max }).load("a")).state).toBe(3);
  });

  it("is the same before and after a command is stored", async () => {
    const { open, outsider } = await scene();
    const seen = [];
    const stream = open(slowly(seen));
    await stream.update("a", { ...adding(1), id: "x", headers: { by: "ann" } });
    expect(new Set(seen).size).toBe(1);
    const { result } = await log.updateStreams(async (tx) => {
      tx.append(open(), "a", [2], { timestamp: new Date(5) });
      tx.append(open(), "a", [3]);
      return await tx.update(stream, "a", { ...adding(4), id: "y", headers: { by: "bob" } });
    });
    expect(result.state).toEqual(await logged(outsider));
    expect(result.state.join(" ")).toMatch(/^1,\d+,ann,x 2,5,, 3,\d+,, 4,\d+,bob,y$/);
  });

  it("has the broker's time in results, caches and snapshots if the topic uses that", async () => {
    const config = { "message.timestamp.type": "LogAppendTime" };
    const { open, loadCold, outsider } = await scene({ config });
    const stream = open({ ...slowly(), snapshotEvery: 1 });
    for (const n of [1, 2]) {
      expect((await stream.update("a", adding(n))).state).toEqual(await logged(outsider));
    }
    await log.updateStreams((tx) => tx.update(stream, "a", adding(3)));
    expect((await stream.load("a")).state).toEqual(await logged(outsider));
    await stream.close();
    expect((await loadCold(noting)).state).toEqual(await logged(outsider));
  });

  it("does not fail an update whose stored events cannot be read back", async () => {
    const { open } = await scene();
    let folds = 0;
    const fold = (state, n) => (++folds === 2 ? refuse(state) : list.fold(state, n));
    const stream = open({ withMetadata: true, fold });
    expect(await stream.update("a", adding(1))).toMatchObject({ state: [1], revision: 0n });
    expect((await stream.update("a", adding(2))).state).toEqual([1, 2]);
  });
});

describe("a snapshot", () => {
  it("saves reading a long history, and is not replaced by an older version", async () => {
    const { loadCold, decoded, outsider } = await scene();
    const events = [...Array(6_000).keys()];
    await outsider.append("a", events);
    for (const version of [1, 2, 1]) {
      expect((await loadCold({ version })).state).toEqual(events);
      expect(decoded).toContain(0);
    }
    expect(await loadCold({ version: 2 })).toMatchObject({ state: events, count: 6_000 });
    expect(decoded).toEqual([5_999]);
  });

  it.each([
    ["five events behind", 5, 0, 2],
    ["six events behind", 6, 0, 1],
    ["50 minutes old", 0, 50, 2],
    ["70 minutes old", 0, 70, 1],
  ])("of a higher version gives way after a rollback: %s", async (...[, count, minutes, kept]) => {
    const { loadCold, stored, outsider } = await scene();
    await outsider.append("a", [1, 2, 3]);
    await loadCold({ version: 2 });
    const timestamp = Date.now() - minutes * 60_000;
    await stored.append("a", [(await stored.last("a")).event], { timestamp });
    if (count > 0) await outsider.append("a", Array(count).fill(4));
    await loadCold({ version: 1 });
    expect(Buffer.from((await stored.last("a")).event).toString()).toContain(`"version":${kept}`);
  });

  it.each([
    ["the same events", "layout", "layout", 7],
    ["another event at its revision", /"checksum":\d+/, '"checksum":1', 1],
    ["a revision that the log has lost", '"lastOffset":2', '"lastOffset":9', 1],
    ["the cluster before a restore", '"origin":"', '"origin":"old-', 1],
  ])("is used only if it fits the log: one of %s", async (...[, field, changed, first]) => {
    const { loadCold, stored, outsider } = await scene();
    await outsider.append("a", [1, 2, 3]);
    await loadCold();
    const text = Buffer.from((await stored.last("a")).event).toString("utf8", 4);
    const edited = Buffer.from(`....${text.replace(field, changed).replace("[1,", "[7,")}`);
    edited.writeUInt32BE(crc32c(edited, 4));
    await stored.append("a", [edited]);
    expect((await loadCold()).state).toEqual([first, 2, 3]);
  });

  it("is not used once retention has removed some of its events", async () => {
    const { topic, open, loadCold } = await scene(EXPIRING);
    const stream = open();
    await stream.update("a", adding(1, 2, 3));
    await loadCold();
    await other.admin().deleteRecords(topic, { before: { offset: 1 } });
    expect([(await stream.load("a")).state, (await loadCold()).state]).toEqual([
      [2, 3],
      [2, 3],
    ]);
  });

  it.each([1, 3])("stays when %i of its events are removed", async (offset) => {
    const { topic, loadCold, stored, outsider } = await scene(EXPIRING);
    await outsider.append("a", [1, 2, 3]);
    await loadCold();
    await other.admin().deleteRecords(topic, { before: { offset } });
    await loadCold();
    await outsider.append("a", [4, 5, 6]);
    await loadCold();
    expect((await stored.last("a")).revision).toBe(0n);
    await outsider.delete("a");
    await loadCold();
    expect((await stored.last("a")).revision).toBe("none");
  });

  it("goes with its entity, whoever deletes that", async () => {
    const { open, loadCold, stored, outsider } = await scene();
    for (const deleter of [open(), outsider]) {
      await outsider.append("a", [1, 2, 3]);
      await loadCold();
      expect((await stored.last("a")).revision).not.toBe("none");
      await deleter.delete("a");
      if (deleter === outsider) await loadCold();
      expect((await stored.last("a")).revision).toBe("none");
    }
  });

  it("outlasts a refused deletion, but not one that is pending at a close", async () => {
    const { open, loadCold, stored, outsider } = await scene();
    await outsider.append("a", [1, 2, 3]);
    await loadCold();
    for (const expected of ["none", "some"]) {
      const stream = open();
      await Promise.allSettled([stream.delete("a", { expected }), stream.close()]);
      expect((await stored.last("a")).revision).toBe(expected === "none" ? 0n : "none");
    }
  });

  it("that is written after a deletion is taken back", async () => {
    const { loadCold, stored, outsider } = await scene();
    await outsider.append("a", [1, 2, 3]);
    await loadCold({ fold: async (state) => (await outsider.delete("a"), state) });
    expect((await stored.last("a")).revision).toBe("none");
  });

  const reversed = { fold: (state, event) => [event, ...state] };
  const reworded = { fold: (state, event) => [...state, event] };

  it("of a fold with another text is ignored, however many entities agree, and replaced", async () => {
    const { open, loadCold, decoded, outsider } = await scene();
    const keys = ["b", "c", "d", "e"];
    for (const key of [...keys, "a"]) {
      await outsider.append(key, key === "a" ? [1, 2, 3] : [7, 7, 7]);
      await loadCold({}, key);
    }
    const corrected = open(reversed);
    for (const key of keys) await corrected.load(key);
    expect((await corrected.load("a")).state).toEqual([3, 2, 1]);
    await corrected.close();
    expect((await loadCold(reversed)).state).toEqual([3, 2, 1]);
    expect(decoded).toEqual([3]);
  });

  it("gives two builds that run side by side their own states", async () => {
    const { open } = await scene();
    const events = [];
    for (const build of [{}, reversed, reversed, {}, reversed, {}]) {
      const added = [1, 2, 3].map((n) => events.length + n);
      events.push(...added);
      await using stream = open(build);
      const { state } = await stream.update("a", adding(...added));
      expect(state).toEqual(build === reversed ? events.toReversed() : events);
    }
  });

  it("of a second text has another version for 0.11.0, which would stop at its states", async () => {
    const { loadCold, stored, outsider } = await scene();
    const headerOf = async (key) => Buffer.from((await stored.last(key)).event).toString();
    for (const key of ["a", "b"]) await outsider.append(key, [1, 2, 3]);
    await loadCold();
    expect(await headerOf("a")).toMatch(/{"layout":1,"version":1,"fold":\d+,"history"/);
    for (const key of ["b", "a"]) {
      await loadCold(reversed, key);
      expect(await headerOf(key)).toContain(`{"layout":1,"version":${Number.MAX_SAFE_INTEGER},`);
    }
  });

  it("of another text stays if it is the only copy of removed events", async () => {
    const { topic, loadCold, stored, outsider } = await scene(EXPIRING);
    await outsider.append("a", [1, 2, 3]);
    await loadCold();
    await other.admin().deleteRecords(topic, { before: { offset: 3 } });
    await loadCold(reworded);
    await outsider.append("a", [4, 5, 6]);
    expect((await loadCold(reworded)).state).toEqual([4, 5, 6]);
    expect((await stored.last("a")).revision).toBe(0n);
  });

  it("of another text still loads an entity whose old events no longer decode", async () => {
    const { loadCold, stored, outsider } = await scene();
    await outsider.append("a", [1, 2, 3]);
    await loadCold();
    await outsider.append("a", [4, 5, 6]);
    const deserialize = (data) =>
      String(Buffer.from(data)) === "2" ? refuse([]) : Number(Buffer.from(data));
    const build = { ...reworded, value: { serialize: String, deserialize } };
    expect((await loadCold(build)).state).toEqual([1, 2, 3, 4, 5, 6]);
    expect((await stored.last("a")).revision).toBe(0n);
    await expect(loadCold({ ...build, version: 2 })).rejects.toMatchObject({
      code: "SERDE_FAILED",
    });
  });

  it("names its event topic, and another may take over only once that is gone", async () => {
    const [first, second] = [await scene(), await scene()];
    const snapshots = { topic: `${first.topic}-snapshots` };
    for (const { outsider } of [first, second]) await outsider.append("a", [1, 2, 3]);
    await first.loadCold();
    await expect(second.loadCold({ snapshots })).rejects.toMatchObject({
      code: "INVALID_CONFIG",
      message: expect.stringContaining(`has the snapshots of ${first.topic}`),
    });
    await other.admin().deleteTopic(first.topic);
    expect((await second.loadCold({ snapshots })).state).toEqual([1, 2, 3]);
  });

  it("may lack its topic", async () => {
    const { open } = await scene();
    await using stream = open({ snapshots: { topic: "missing" } });
    expect((await stream.update("a", adding(1, 2, 3))).state).toEqual([1, 2, 3]);
    await stream.delete("a");
    expect(warnings).toContainEqual(expect.stringContaining("in missing could not be read"));
  });
});

describe("the origin of a result", () => {
  const own = { ...list, initial: [], decide: ([first = 1]) => [first] };

  it("is in the JSON of every call, whether or not that has stored anything", async () => {
    const stream = (await scene()).open();
    const transact = (command) => log.updateStreams((tx) => tx.update(stream, "a", command));
    const calls = [
      () => stream.update("a", adding()),
      () => stream.update("a", { ...own, ...adding() }),
      () => stream.update("a", { id: "cached", ...adding(1) }),
      () => stream.update("b", { id: "own", ...own, from: { state: [], revision: "none" } }),
      () => transact(adding()),
      async () => (await transact({ id: "tx", ...adding(1) })).written[0],
      () => stream.load("a"),
      () => stream.delete("a", { id: "delete" }),
    ];
    const { origin } = await stream.append("c", [1]);
    expect(origin).toMatch(/.\/./);
    for (const call of [...calls, ...calls]) {
      expect(JSON.parse(JSON.stringify(await call())).origin).toBe(origin);
    }
  });

  it("keeps its state out of a recreated topic that has the same revision", async () => {
    const { topic, open, outsider } = await scene();
    const from = await open().update("a", own);
    await recreate(topic);
    await outsider.append("a", [2]);
    expect((await open().update("a", { ...own, from })).state).toEqual([2, 2]);
  });

  it("keeps its state out of a restored cluster, while a bare revision is trusted", async () => {
    const stream = (await scene()).open();
    const { revision, origin } = await stream.append("a", [2]);
    const stateFrom = async (from) =>
      (await stream.update("a", { ...own, ...adding(), from })).state;
    expect(
      await stateFrom({ state: [7], revision, origin: randomUUID() + origin.slice(36) }),
    ).toEqual([2]);
    expect(await stateFrom({ state: [7], revision })).toEqual([7]);
    expect(await stateFrom({ state: [7], revision, origin: "my cache" })).toEqual([7]);
  });
});

it("cached, snapshotted and freshly folded states agree", async () => {
  const writes = ["update", "update", "update", "append", "append", "refuse", "nothing", "load"];
  const upsets = ["delete", "deleteOutside", "version", "recreate", "damage"];
  const step = fc.record({
    kind: fc.constantFrom(...writes, ...writes, ...upsets),
    key: fc.constantFrom("a", "b"),
    who: fc.nat(1),
    events: fc.array(fc.integer({ min: 1, max: 2 }), { minLength: 1, maxLength: 3 }),
  });
  const property = fc.property(fc.array(step, { minLength: 25 }), async (steps) => {
    const { topic, open, loadCold, stored, outsider } = await scene();
    const folding = (version) => ({ version, fold: (state, n) => list.fold(state, n * version) });
    const versions = [1, 1];
    const streams = versions.map((version) => open(folding(version)));
    for (const { kind, key, who, events } of steps) {
      const stream = streams[who];
      const fresh = async () => (await outsider.read(key)).events.map((n) => n * versions[who]);
      const agrees = async (call) => expect((await call).state).toEqual(await fresh());
      const before = await fresh();
      await {
        async update() {
          let seen;
          const decide = (state) => ((seen = state), events);
          await agrees(stream.update(key, { decide, attempts: 1 }));
          expect(seen).toEqual(before);
        },
        append: () => outsider.append(key, events),
        async refuse() {
          await expect(stream.update(key, { decide: refuse })).rejects.toThrow(
            `at ${before.join()}.`,
          );
        },
        nothing: () => agrees(stream.update(key, adding())),
        load: () => agrees(stream.load(key)),
        delete: () => stream.delete(key),
        deleteOutside: () => outsider.delete(key),
        async version() {
          await stream.close();
          streams[who] = open(folding(++versions[who]));
        },
        async recreate() {
          // The new topic has each key at the same revision, but with other events.
          const { records } = await outsider.read(key);
          await recreate(topic);
          const length = (records.at(-1)?.position ?? 0) + 1;
          await outsider.append(
            key,
            Array.from({ length }, () => events[0]),
          );
        },
        async damage() {
          const damaged = Buffer.from((await stored.last(key)).event ?? "no snapshot");
          damaged[damaged.length - 2]++;
          await stored.append(key, [damaged]);
        },
      }[kind]();
      // A load would tell the client of the new topic before a cached state is put to the test.
      if (kind === "recreate") continue;
      const state = await fresh();
      expect(await loadCold(folding(versions[who]), key)).toMatchObject({
        state,
        count: state.length,
      });
    }
    await Promise.all(streams.map((stream) => stream.close()));
  });
  await fc.assert(property, { numRuns: 6, endOnFailure: true });
});
