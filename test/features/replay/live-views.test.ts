// Live views, waits for a write, and follows that share a fetch.
import { setImmediate } from "node:timers/promises";
import { json, MemorySnapshotStore } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { watchOpenStreams } from "./open-streams.ts";

const MISMATCH = { code: "OFFSET_OUT_OF_RANGE", details: { subcode: "snapshot-mismatch" } };
let cluster, log, writer, topic, logged;
let topicCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ settings: { "log.cleaner.backoff.ms": 100 } });
  writer = cluster.connect();
});

beforeEach(async () => {
  logged = [];
  const note = (_fields, text) => logged.push(text);
  log = cluster.connect({ logger: { debug() {}, info() {}, warn: note, error: note } });
  await newTopic();
});

afterEach(() => log.close());
afterAll(() => cluster.stop());

function newTopic(options = {}) {
  topic = `bank-${++topicCount}`;
  return writer.admin().createTopic({ name: topic, partitions: 1, ...options });
}

/** Writes one batch. */
function send(values, further = {}) {
  const records = Object.entries(values).map(([key, value]) => ({ key, value, ...further }));
  return writer.producer().sendBatch({ topic, records });
}

const sum = (total = 0, record) => total + record.json();
const live = (options) =>
  log.materialize({ topic, name: topic, fold: sum, follow: true, ...options });
const codeOf = (promise) =>
  promise.then(
    () => "resolved",
    (error) => error.code ?? error.message,
  );
const later = (value) => setImmediate(value);

async function countCalls(method) {
  const spy = vi.spyOn(await log.connection({ brokerId: cluster.brokerIds[0] }), "call");
  return () => spy.mock.calls.filter((call) => call[1] === method).length;
}

async function abortOne() {
  const aborted = writer.producer({ transactionalId: topic }).transaction(async (tx) => {
    await tx.send({ topic, partition: 0, key: "ann", value: 100 });
    throw new Error("undone");
  });
  await expect(aborted).rejects.toThrow("undone");
}

describe("a view's snapshot", () => {
  const fold = (plan = { until: new Date(0) }, record) =>
    record.json() > plan.until ? { until: new Date(record.json()) } : plan;

  it.each([undefined, json()])("is not resumed if its serde changes a state", async (state) => {
    const options = { topic, fold, state, name: topic, store: new MemorySnapshotStore() };
    await send({ ann: 1 });
    await log.materialize(options);
    await send({ ann: 2 });
    expect((await log.materialize(options)).get("ann")).toEqual({ until: new Date(2) });
    expect(logged.join()).toMatch(/Date in "until".*the view is rebuilt/);
  });

  it("with changed states is resumed only if it is accepted", async () => {
    const options = { topic, fold, name: topic, store: new MemorySnapshotStore() };
    await send({ ann: 1 });
    await log.materialize(options);
    await writer.admin().deleteRecords(topic, { before: "latest" });
    await expect(log.materialize(options)).rejects.toMatchObject(MISMATCH);
    expect((await log.materialize({ ...options, acceptSnapshot: true })).resumedKeys).toBe(1);
  });

  const count = (cart) => {
    const item = cart?.last ?? { count: 0 };
    item.count++;
    return cart ?? { items: [item], last: item, debt: -0 };
  };

  it.each([0, 2])("is rebuilt if its store rewrites JSON with an indent of %i", async (indent) => {
    const store = new MemorySnapshotStore();
    const save = store.save.bind(store);
    const rewrite = ([key, bytes]) => [
      key,
      Buffer.from(JSON.stringify(json().deserialize(bytes), null, indent)),
    ];
    store.save = (name, change) => save(name, { ...change, put: change.put.map(rewrite) });
    const open = () => log.materialize({ topic, name: topic, fold: count, store });
    for (const round of [1, 2, 3]) {
      await send({ ann: 1 });
      expect((await open()).get("ann").items).toEqual([{ count: round }]);
    }
    expect(logged).toEqual([expect.stringMatching(/white space.*early release saved it/)]);
    await writer.admin().deleteRecords(topic, { before: "latest" });
    await expect(open()).rejects.toMatchObject(MISMATCH);
  });

  it("is resumed after its last -0 has gone", async () => {
    const options = {
      topic,
      fold: (_debt, record) => -record.json(),
      name: topic,
      store: new MemorySnapshotStore(),
    };
    for (const ann of [0, 1, 2]) {
      await send({ ann });
      expect([(await log.materialize(options)).foldedCount, logged]).toEqual([1, []]);
    }
  });

  it("is resumed for more partitions, and is rebuilt or kept for others", async () => {
    await newTopic({ partitions: 3 });
    await send({ ann: 1 }, { partition: 0 });
    await send({ bob: 2 }, { partition: 1 });
    const store = new MemorySnapshotStore();
    const open = async (partitions, further) => {
      await using view = await live({ store, partitions, ...further });
      return [view.resumedKeys, Object.fromEntries(view)];
    };
    await open([0]);
    expect(await open([1])).toEqual([0, { bob: 2 }]);
    expect(await open([0, 1, 2])).toEqual([1, { ann: 1, bob: 2 }]);
    await writer.admin().deleteRecords(topic, { before: "latest" });
    for (const others of [[1], [2]]) await expect(open(others)).rejects.toMatchObject(MISMATCH);
    expect(await open([0, 1])).toEqual([2, { ann: 1, bob: 2 }]);
    expect(await open([1], { acceptSnapshot: true })).toEqual([2, { ann: 1, bob: 2 }]);
    expect(await open([1], { version: 2, from: "earliest" })).toEqual([0, {}]);
  });

  it("is kept after a restore, and continues at the restored end once it is accepted", async () => {
    const store = new MemorySnapshotStore();
    const options = { topic, name: topic, fold: sum, store };
    await send({ ann: 990 });
    await log.materialize(options);
    await writer.admin().deleteRecords(topic, { before: "latest" });
    // The lost cluster had more records, and one more partition.
    const header = json().serialize({
      ...json().deserialize((await store.load(topic)).header),
      origin: "lost",
      positions: [0, 1].map((partition) => ({ partition, offset: 5 })),
    });
    await store.save(topic, { header: Buffer.from(header), put: [], delete: [] });
    await expect(log.materialize(options)).rejects.toMatchObject(MISMATCH);
    await log.materialize({ ...options, acceptSnapshot: true });
    await send({ ann: 10 });
    expect((await log.materialize(options)).get("ann")).toBe(1000);
  });

  it("is resumed with its shared references and -0", async () => {
    const options = { topic, fold: count, name: topic, store: new MemorySnapshotStore() };
    for (const round of [1, 2, 3]) {
      await send({ ann: 1 });
      const view = await log.materialize(options);
      expect(view.get("ann")).toMatchObject({ items: [{ count: round }], debt: -0 });
      expect([view.foldedCount, logged]).toEqual([1, []]);
    }
  });
});

it("a view lacks deleted records only if it is told to, and keeps its snapshot otherwise", async () => {
  const store = new MemorySnapshotStore();
  await send({ ann: 1 });
  await send({ ann: 10 });
  await (await live({ store })).close();
  await writer.admin().deleteRecords(topic, { before: { offset: 1 } });
  for (const options of [{}, { store, version: 2 }]) {
    await expect(live(options)).rejects.toMatchObject({
      code: "OFFSET_OUT_OF_RANGE",
      message: expect.stringContaining('pass from: "earliest"'),
    });
  }
  expect((await live({ store })).get("ann")).toBe(11);
  expect((await live({ from: "earliest" })).get("ann")).toBe(10);
});

describe("a view of a topic with its own retention", () => {
  beforeEach(async () => {
    await newTopic({ config: { "retention.ms": "604800000" } });
    await send({ ann: 1 });
    await send({ ann: 10 });
  });
  const expireFirst = () => writer.admin().deleteRecords(topic, { before: { offset: 1 } });

  it("folds the records that are left, unless its snapshot has the others", async () => {
    const store = new MemorySnapshotStore();
    await (await live({ store })).close();
    await expireFirst();
    expect((await live()).get("ann")).toBe(10);
    expect((await live({ store })).get("ann")).toBe(11);
    expect((await live({ store, version: 2 })).get("ann")).toBe(10);
  });

  it("still starts once the retention is removed, until further records are deleted", async () => {
    await expireFirst();
    await writer.admin().alterConfig(topic, { reset: ["retention.ms"] });
    expect((await live()).get("ann")).toBe(10);
    await writer.admin().deleteRecords(topic, { before: { offset: 2 } });
    await expect(live()).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
  });

  it("notices records that expired after its snapshot, in a partition that was empty", async () => {
    await newTopic({ partitions: 2, config: { "retention.ms": "604800000" } });
    await send({ ann: 1 }, { partition: 0 });
    const options = { store: new MemorySnapshotStore(), snapshotEvery: 1 };
    await (await live(options)).close();
    await send({ bob: 1 }, { partition: 1 });
    await writer.admin().deleteRecords(topic, { partition: 1, before: { offset: 1 } });
    await expect(live(options)).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
  });

  it("begins again if records expire while it is built", async () => {
    for (let count = 0; count < 20; count++) await send({ bob: "x".repeat(2_000) });
    const { offset } = (await send({ ann: 100 }))[0];
    let expiring;
    const fold = async (total, record) => {
      await (expiring ??= writer.admin().deleteRecords(topic, { before: { offset } }));
      return record.keyText() === "ann" ? sum(total, record) : undefined;
    };
    expect((await live({ fold, bufferBytes: 1_024 })).get("ann")).toBe(100);
  });

  it("still starts if its states never load from their snapshot", async () => {
    const fold = (time, record) => new Date(sum(time?.getTime(), record));
    const options = { fold, store: new MemorySnapshotStore() };
    await (await live(options)).close();
    await expireFirst();
    expect((await live(options)).get("ann")).toEqual(new Date(10));
  });
});

describe.each([true, false])("a view whose fold has another text (follow: %s)", (follow) => {
  const doubled = (total = 0, record) => total + 2 * record.json();
  let store;
  /** Each process has its own object for a shared store. */
  const open = (options) => {
    const own = {
      load: store.load.bind(store),
      save: store.save.bind(store),
      clear: store.clear.bind(store),
    };
    return live({ follow, store: own, snapshotEvery: 1, ...options });
  };
  const start = async (options) => {
    await using view = await open(options);
    return [view.resumedKeys, Object.fromEntries(view)];
  };
  const deleteFirst = () => writer.admin().deleteRecords(topic, { before: { offset: 1 } });

  beforeEach(async () => {
    store = new MemorySnapshotStore();
    await send({ ann: 1 });
    await send({ bob: 10 });
    await start();
  });

  it("is built again, once", async () => {
    expect(await start({ fold: doubled })).toEqual([0, { ann: 2, bob: 20 }]);
    expect(await start({ fold: doubled })).toEqual([2, { ann: 2, bob: 20 }]);
    const keyed = { fold: doubled, keyOf: () => "all" };
    expect(await start(keyed)).toEqual([0, { all: 22 }]);
    expect(await start(keyed)).toEqual([1, { all: 22 }]);
    expect(logged).toEqual([]);
  });

  it("resumes from the only copy of deleted records", async () => {
    await deleteFirst();
    await send({ ann: 100 });
    const fold = (total, record) => sum(total, record);
    expect(await start({ fold, from: "earliest" })).toEqual([2, { ann: 101, bob: 10 }]);
    expect(await start()).toEqual([2, { ann: 101, bob: 10 }]);
    expect(logged).toEqual([expect.stringContaining("another source text")]);
  });

  it("keeps the snapshot until it has been built again", async () => {
    const stop = new AbortController();
    const fold = (total, record) => {
      if (record.keyText() === "bob") stop.abort();
      return doubled(total, record);
    };
    await expect(start({ fold, signal: stop.signal })).rejects.toMatchObject({ code: "ABORTED" });
    await deleteFirst();
    expect(await start()).toEqual([2, { ann: 1, bob: 10 }]);
  });

  it("resumes if the old records can no longer be folded", async () => {
    await send({ ann: 100 });
    const fold = (total, record) => (record.json() === 10 ? total.gone() : sum(total, record));
    expect(await start({ fold })).toEqual([2, { ann: 101, bob: 10 }]);
    expect(logged.join()).toContain("could not be built again");
  });

  it("resumes from a snapshot of 0.11.0, which names no text, and notices the next change", async () => {
    const old = json().deserialize((await store.load(topic)).header);
    const header = json().serialize({ ...old, foldChecksum: undefined, statesChecksum: undefined });
    await store.save(topic, { header: Buffer.from(header), put: [], delete: [] });
    expect(await start()).toEqual([2, { ann: 1, bob: 10 }]);
    expect(await start({ fold: doubled })).toEqual([0, { ann: 2, bob: 20 }]);
  });

  it("runs beside the old build, and neither resumes from states of the other", async () => {
    const [old, next] = [await open(), await open({ fold: doubled })];
    const written = await send({ ann: 100 });
    await next.waitFor(written);
    await next.close();
    await old.waitFor(await send({ ann: 1_000 }));
    await old.close();
    expect([old.get("ann"), next.get("ann")]).toEqual([1_101, 202]);
    expect(await start()).toEqual([0, { ann: 1_101, bob: 10 }]);
    expect(await start({ fold: doubled })).toEqual([0, { ann: 2_202, bob: 20 }]);
  });
});

describe("two views with one name in a store", () => {
  const times = (factor) => (total, record) => (total ?? 0) + factor * record.json();
  const tenfold = times(10);

  it.each([true, false])("are refused if their code differs (follow: %s)", async (follow) => {
    const shared = { follow, store: new MemorySnapshotStore() };
    await send({ ann: 1 });
    await (await live(shared)).close();
    await using first = await live(shared);
    await expect(live({ ...shared, fold: tenfold })).rejects.toThrow("give each view its own");
    await using named = await live({ ...shared, fold: tenfold, name: "tenfold" });
    expect([first.get("ann"), first.foldedCount, named.get("ann")]).toEqual([1, 0, 10]);
  });

  it("have their own states at each start if they are closures of one function", async () => {
    const store = new MemorySnapshotStore();
    for (const round of [1, 2]) {
      await send({ ann: 1 });
      await using first = await live({ store, fold: times(1) });
      await using second = await live({ store, fold: tenfold });
      expect([first.get("ann"), second.get("ann")]).toEqual([round, 10 * round]);
    }
  });

  it("leave no mixture if the one that is behind saves last", async () => {
    const options = { topic, name: topic, fold: sum, store: new MemorySnapshotStore() };
    const behind = await log.materialize(options);
    await send({ ann: 1 });
    await send({ bob: 1 });
    await log.materialize(options);
    await behind.refresh({ to: { offset: 1 } });
    expect(Object.fromEntries(await log.materialize(options))).toEqual({ ann: 1, bob: 1 });
  });

  it("go on saving if one replaces the other", async () => {
    const store = new MemorySnapshotStore();
    const fold = () => (total, record) => (record.value === null ? undefined : sum(total, record));
    await send({ ann: 1, bob: 1, eve: 1 });
    const first = await live({ store, fold: fold() });
    const second = await live({ store, fold: fold() });
    await first.close();
    await second.waitFor(await send({ ann: 2, bob: null }));
    await second.close();
    await writer.admin().deleteRecords(topic, { before: "latest" });
    await using third = await live({ store, fold: fold() });
    expect(Object.fromEntries(third)).toEqual({ ann: 3, eve: 1 });
  });

  it("keep their own states if the second outlives the first", async () => {
    const store = new MemorySnapshotStore();
    for (const round of [0, 1]) {
      const first = await live({ store, fold: times(1) });
      await using second = await live({ store, fold: tenfold });
      expect([first.get("ann") ?? 0, second.get("ann") ?? 0]).toEqual([round, 10 * round]);
      await first.close();
      await second.waitFor(await send({ ann: 1 }));
    }
  });

  it("do not mix the states of two versions", async () => {
    const options = { topic, fold: sum, name: topic, store: new MemorySnapshotStore() };
    await send({ ann: 1 });
    const first = await log.materialize(options);
    await log.materialize({ ...options, fold: tenfold, version: 2 });
    await first.waitFor(await send({ bob: 1 }));
    expect((await log.materialize(options)).get("ann")).toBe(1);
  });

  it("share the snapshot if the same code runs again", async () => {
    const store = new MemorySnapshotStore();
    for (const round of [1, 2, 3]) {
      await send({ ann: 1 });
      const view = await log.materialize({ topic, name: topic, store, fold: times(1) });
      expect([view.get("ann"), view.foldedCount, logged]).toEqual([round, 1, []]);
    }
  });
});

it("shows a fold the earlier records of its batch, in a view that is not live", async () => {
  const fold = (_depth, record) =>
    record.value ? (depths.get(record.text()) ?? 0) + 1 : undefined;
  const depths = await log.materialize({ topic, fold });
  await depths.waitFor(await send({ a: "root", b: "a", c: "b" }));
  expect(Object.fromEntries(depths)).toEqual({ a: 1, b: 2, c: 3 });
  const changes = [];
  depths.on("change", ({ key, state }) => changes.push(`${key} ${state}`));
  await depths.waitFor(await send({ c: null, never: null, d: "c" }));
  expect(changes).toEqual(["c undefined", "d 1"]);
});

describe("a live view", () => {
  const add = (state = { cents: 0 }, cents) => Object.assign(state, { cents: state.cents + cents });
  const slowJson = {
    serialize: (value) => later(JSON.stringify(value)),
    deserialize: (bytes) => later(json().deserialize(bytes)),
  };

  it.each([
    ["a fold in place", { fold: (state, record) => add(state, record.json()) }],
    ["an async fold", { fold: async (state, record) => await later(add(state, record.json())) }],
    [
      "async serdes",
      {
        value: slowJson,
        state: slowJson,
        fold: (state, record) => record.value.then((cents) => add(state, cents)),
      },
    ],
  ])("never shows half of a batch, with %s", async (_name, options) => {
    const totals = new Set();
    const store = new MemorySnapshotStore();
    const saves = vi.spyOn(store, "save");
    await send({ ann: 100, bob: 0 });
    await (await live({ ...options, store })).close();
    const view = await live({ ...options, store, snapshotEvery: 1 });
    const check = vi.fn(() => totals.add(view.get("ann").cents + view.get("bob").cents));
    view.on("change", check);
    const written = Promise.all([1, 2, 3].map((cents) => send({ ann: -cents, bob: cents })));
    while (view.foldedCount < 6) await later(check());
    await view.waitFor(await written);
    await view.close();
    for (const [, { put }] of saves.mock.calls) {
      totals.add(put.reduce((total, [, bytes]) => total + json().deserialize(bytes).cents, 0));
    }
    expect([...totals]).toEqual([100]);
    expect(check).toHaveBeenCalledWith({ key: "bob", state: { cents: 6 } });
    expect([view.resumedKeys, logged]).toEqual([2, []]);
  });

  it.each([true, false])("waits for writes in any form (follow: %s)", async (follow) => {
    await using view = await live({ follow });
    const forms = [([one]) => one, (written) => ({ written }), JSON.stringify];
    for (const [index, form] of forms.entries()) {
      await view.waitFor(form(await send({ ann: 1 })));
      expect(view.get("ann")).toBe(index + 1);
    }
    await view.waitFor([{ written: [] }, { topic, partition: 0, offset: -1n }]);
    const place = { topic, partition: 0, offset: 0 };
    for (const bad of [
      undefined,
      "x",
      later(),
      { ...place, topic: "x" },
      { ...place, offset: "" },
    ]) {
      expect(await codeOf(view.waitFor(bad))).toBe("INVALID_REQUEST");
    }
    expect(await codeOf(view.waitFor({ ...place, partition: 9 }))).toMatch("UNKNOWN_TOPIC");
  });

  it.each([(result) => result, JSON.stringify])(
    "waits for each result of a stream",
    async (form) => {
      await newTopic({ keyIndex: true, config: { "message.id.window.ms": "600000" } });
      const accounts = writer.stream({
        topic,
        initial: () => 0,
        fold: (all, cents) => all + cents,
      });
      const transfer = () =>
        writer.updateStreams(async (tx) => {
          await tx.update(accounts, "bob", { id: "t", decide: () => [-4] });
          await tx.update(accounts, "ann", { decide: () => [4] });
        });
      const twice = (write) => () => write().then(write);
      const fold = (total, record) => (record.value === null ? undefined : sum(total, record));
      // A view that does not follow stays behind if a result names too low an offset.
      const views = [await live({ fold }), await live({ fold, follow: false })];
      for (const [write, expected] of [
        [() => accounts.update("ann", { decide: () => [] }), undefined],
        [() => writer.updateStreams(() => {}), undefined],
        [() => accounts.append("ann", [1, 1]), 2],
        [twice(() => accounts.append("ann", [1], { id: "a" })), 3],
        [twice(() => accounts.update("ann", { id: "u", decide: () => [2] })), 5],
        [twice(transfer), 9],
        [() => accounts.delete("ann"), undefined],
        [() => accounts.update("ann", { decide: () => [] }), undefined],
      ]) {
        const written = form(await write());
        for (const view of views) {
          await view.waitFor(written);
          expect(view.get("ann")).toBe(expected);
        }
      }
    },
  );

  it("passes aborted and skipped records, and reads added partitions", async () => {
    await using view = await live({ keyOf: (record) => (record.json() === 0 ? null : "all") });
    await view.waitFor(await send({ ann: 0 }));
    await abortOne();
    await view.refresh();
    await writer.admin().addPartitions(topic, 2);
    await view.waitFor(await send({ ann: 5 }, { partition: 1 }));
    expect([view.get("all"), view.offsets]).toEqual([5, { 0: 2n, 1: 1n }]);
  });

  it("outlasts a failed listener or snapshot, and ends with a failed fold", async () => {
    const store = new MemorySnapshotStore();
    vi.spyOn(store, "save").mockRejectedValue(new Error("disk"));
    await using view = await live({ store, snapshotEvery: 1 });
    view.on("change", () => Promise.reject(new Error("deaf")));
    await view.waitFor(await send({ ann: 1 }));
    const waiting = codeOf(view.waitFor({ topic, partition: 0, offset: 1 }));
    await send({ ann: 1, bob: "no JSON" });
    expect([await waiting, await codeOf(view.closed)]).toEqual(["SERDE_FAILED", "SERDE_FAILED"]);
    expect(() => view.get("ann")).toThrow("not JSON");
    expect(logged.join()).toMatch(/deaf.*disk.*has stopped/);
  });

  it.each(["CLOSED", "ABORTED"])("saves, and ends its streams and waits with %s", async (code) => {
    const streams = await watchOpenStreams(log, cluster.brokerIds);
    const [store, stop] = [new MemorySnapshotStore(), new AbortController()];
    const view = await live({ store, signal: stop.signal });
    await view.waitFor(await send({ ann: 1 }));
    const waiting = codeOf(view.waitFor({ topic, partition: 0, offset: 1 }));
    if (code === "CLOSED") await view.close();
    else stop.abort();
    await view.closed;
    expect([await waiting, streams.size, view.get("ann")]).toEqual([code, 0, 1]);
    expect((await live({ store })).resumedKeys).toBe(1);
  });

  it("is rebuilt when compaction overtakes it", async () => {
    const lags = { "max.compaction.lag.ms": "1000", "delete.retention.ms": "1000" };
    await newTopic({ config: { "cleanup.policy": "compact", ...lags } });
    await send({ ann: "here" });
    let gate, open;
    const fold = async (_state, record) => (await gate) ?? record.text() ?? undefined;
    await using view = await live({ fold, bufferBytes: 1024 });
    const changes = [];
    view.on("change", (change) => changes.push(change));
    gate = new Promise((resolve) => (open = resolve));
    for (let count = 0; count < 3; count++) await send({ bob: "x".repeat(2_000) });
    const deleted = await send({ ann: null });
    await send({ bob: "last" });
    const stored = async () => (await writer.materialize({ topic, fold: () => 1 })).foldedCount;
    await expect.poll(stored, { interval: 250 }).toBe(1);
    open();
    await view.waitFor(deleted);
    expect([...view]).toEqual([["bob", "last"]]);
    expect(changes).toContainEqual({ key: "ann", state: undefined });
  });
});

it("lets queued refreshes share the next pass, but not the running one or an abort", async () => {
  const store = new MemorySnapshotStore();
  const view = await live({ follow: false, store });
  const lookUps = await countCalls("listOffsets");
  await send({ ann: 1 });
  const queued = [];
  let perPass;
  vi.spyOn(store, "save").mockImplementationOnce(async () => {
    perPass = lookUps();
    await send({ ann: 1 });
    const stop = new AbortController();
    const aborted = view.refresh({ signal: stop.signal });
    queued.push(...Array.from({ length: 50 }, () => view.refresh()));
    stop.abort();
    expect(await codeOf(aborted)).toBe("ABORTED");
  });
  await view.refresh();
  await Promise.all(queued);
  expect([view.get("ann"), lookUps() / perPass]).toEqual([2, 2]);
});

describe("waitForGroup", () => {
  const member = () =>
    writer.consumer({ group: topic, topics: [topic], from: "earliest", commitIntervalMs: 100 });

  it("waits for a group that has not started, in one poll, past holes and empty partitions", async () => {
    await newTopic({ partitions: 2 });
    const to = await send({ ann: 1 }, { partition: 0 });
    await abortOne();
    const polls = await countCalls("describeGroup");
    const handler = vi.fn();
    const waits = Array.from({ length: 1_000 }, async (_none, index) => {
      await log.admin().waitForGroup(topic, index === 0 ? { topic, to: "end" } : { to });
      return handler.mock.calls.length;
    });
    await expect.poll(polls).toBeGreaterThan(1);
    await using consumer = member();
    void consumer.run({ handler });
    expect(new Set(await Promise.all(waits))).toEqual(new Set([1]));
    expect(polls()).toBeLessThan(1_000);
  });

  it("does not wait for a manual commit in a partition that has only aborted records", async () => {
    await newTopic({ partitions: 2 });
    await abortOne();
    await send({ ann: 1 }, { partition: 1 });
    const options = { group: topic, topics: [topic], from: "earliest", commit: "manual" };
    await using consumer = writer.consumer(options);
    for await (const _ of consumer) break;
    const polls = await countCalls("describeGroup");
    const onEnd = vi.fn();
    const waiting = log.admin().waitForGroup(topic, { topic, to: "end" }).then(onEnd);
    await expect.poll(polls).toBeGreaterThan(21);
    expect(onEnd).not.toHaveBeenCalled();
    await consumer.commit([{ topic, partition: 1, offset: 1n }]);
    await waiting;
  });

  it("sees a consumer that seeks to the offset in its database and gets no record", async () => {
    const to = await send({ ann: 1 });
    await using consumer = member();
    consumer.on("assigned", () => consumer.seek({ topic, partition: 0, offset: 1 }));
    void consumer.run({ handler() {} });
    const signal = AbortSignal.timeout(15_000);
    expect(await codeOf(log.admin().waitForGroup(topic, { to, signal }))).toBe("resolved");
  });

  it("refuses what it cannot wait for, and ends with its signal or client", async () => {
    const to = await send({ ann: 1 });
    const wait = (options) => codeOf(log.admin().waitForGroup(topic, options));
    for (const bad of [undefined, { to: "end" }, { topic }, { topic: "other", to }]) {
      expect(await wait(bad)).toBe("INVALID_REQUEST");
    }
    const waiting = wait({ to });
    expect(await wait({ to, signal: AbortSignal.timeout(50) })).toBe("ABORTED");
    await log.close();
    expect(await waiting).toBe("CLOSED");
  });
});

describe.each([true, false])("follows of single keys (key index: %s)", (keyIndex) => {
  beforeEach(() => newTopic({ keyIndex }));
  const next = async (follower) => (await follower.next()).value;

  async function followAll(keys) {
    const followers = keys.map((key) => log.stream({ topic }).follow({ keys: [key] }));
    for (const each of followers) {
      expect(await next(each)).toMatchObject({ kind: "caughtUp", offsets: { 0: 0n } });
    }
    const first = Promise.all(followers.map(next));
    await send(Object.fromEntries(keys.map((key) => [key, 0])));
    await first;
    return followers;
  }

  it("share one fetch, which ends with the last of them", async () => {
    const streams = await watchOpenStreams(log, cluster.brokerIds);
    const keys = Array.from({ length: 30 }, (_none, index) => `k${index}`);
    const followers = await followAll(keys);
    const items = Promise.all(followers.map(next));
    const before = log.metrics().recordsFetched;
    await send({ other: 1 });
    await send(Object.fromEntries(keys.map((key) => [key, [key]])), { headers: { by: "ann" } });
    const seen = (await items).map(({ event, record }) => [...event, record.header("by")]);
    expect(seen).toEqual(keys.map((key) => [key, "ann"]));
    expect([log.metrics().recordsFetched - before, streams.size]).toEqual([31, 1]);
    for (const each of followers) await each.return();
    expect(streams.size).toBe(0);
  });

  it("keep little for a slow follower, which holds up nobody and misses nothing", async () => {
    const [slow, fast] = await followAll(["ann", "ann"]);
    const reads = await countCalls("read");
    const work = () => reads() + log.metrics().recordsFetched;
    for (let index = 0; index < 50; index++) {
      await send({ ann: [index, "x".repeat(200_000)] });
      expect((await next(fast)).event[0]).toBe(index);
    }
    const before = work();
    for (let index = 0; index < 50; index++) {
      expect((await next(slow)).event[0]).toBe(index);
      if (index === 5) expect(work()).toBeGreaterThan(before);
    }
    await send({ ann: 1 });
    expect([(await next(slow)).event, (await next(fast)).event]).toEqual([1, 1]);
  });
});
