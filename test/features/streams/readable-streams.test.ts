// Streams stay readable, and updates get the right state, whatever serdes and folds they are given.
import { json, perRecord, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const INDEXED = { "index.keys": "true", "message.id.window.ms": "3600000" };
const sum = { initial: 0, fold: (state: number, event: number) => state + event };

let cluster: TestCluster;
let log: Stratalog;
const warnings: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
  const quiet = { debug() {}, info() {}, error() {}, child: () => logger };
  const logger = { ...quiet, warn: (_fields: object, text: string) => void warnings.push(text) };
  log = cluster.connect({ logger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newStream(name: string, options = {}, partitions = 1) {
  await log.admin().createTopic({ name, partitions, config: INDEXED });
  return log.stream({ topic: name, ...options });
}

async function history(items) {
  const events = [];
  for await (const item of items) {
    if (item.kind === "caughtUp") break;
    events.push(item.event);
  }
  return events;
}

const parse = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString());

describe("an event that could not be read back", () => {
  const validate = (value) => (value.at instanceof Date ? { value } : { issues: ["no date"] });
  const refuse = (bytes: Uint8Array) => (parse(bytes).at ? Promise.reject(new Error("no")) : 1);

  it.each([
    ["validator", json({ "~standard": { version: 1, vendor: "test", validate } })],
    ["promise", { serialize: async (event) => JSON.stringify(event), deserialize: refuse }],
    ["per-record", perRecord(() => ({ serialize: JSON.stringify, deserialize: refuse }))],
    ["null", { serialize: () => null, deserialize: parse }],
  ])("is refused: %s", async (name, value) => {
    const stream = await newStream(`unreadable-${name}`, { value });
    const events = [{ at: new Date() }];
    const cause = name === "validator" ? "json(schema) would store" : "read back";
    const refused = { code: "SERDE_FAILED", message: expect.stringContaining(cause) };
    await expect(stream.append("a", events)).rejects.toMatchObject(refused);
    await expect(stream.update("a", { ...sum, decide: () => events })).rejects.toMatchObject(
      refused,
    );
    expect((await stream.read("a")).records).toEqual([]);
  });

  it("is stored by a stream that only writes", async () => {
    const reader = await newStream("write-only");
    const writer = (deserialize, options = {}) =>
      log.stream({ topic: "write-only", value: { serialize: String, deserialize }, ...options });
    await writer((_bytes) => Promise.reject(new Error("no key")), { readBack: false }).append(
      "a",
      [1],
    );
    await writer(() => Promise.reject(new Error("not implemented"))).append("a", [2]);
    expect((await reader.read("a")).events).toEqual([1, 2]);
  });
});

describe("an asynchronous serde", () => {
  const value = {
    serialize: async (event: number) => String(event),
    deserialize: async (bytes: Uint8Array) => Number(parse(bytes)),
  };

  it("gives events to read, last, update and follow", async () => {
    const stream = await newStream("promised", { value });
    await stream.append("a", [1, 2]);
    expect((await stream.update("a", { ...sum, decide: (state) => [state] })).state).toBe(6);
    expect((await stream.read("a")).events).toEqual([1, 2, 3]);
    expect((await stream.last("a")).event).toBe(3);
    const items = stream.follow();
    for (const event of [1, 2, 3, undefined]) expect((await items.next()).value.event).toBe(event);
    await stream.append("a", [4]);
    expect((await items.next()).value.event).toBe(4);
    await items.return();
  });

  it("keeps appends in the order of their calls", async () => {
    let release;
    const held = new Promise((resolve) => (release = resolve));
    const deserialize = async (bytes) => (parse(bytes) === 1 ? await held : parse(bytes));
    const stream = await newStream("ordered", { value: { ...value, deserialize } });
    const appends = [stream.append("a", [1]), stream.append("a", [2])];
    await stream.read("a");
    release(1);
    await Promise.all(appends);
    expect((await stream.read("a")).events).toEqual([1, 2]);
  });
});

describe("a fold", () => {
  const fold = (cart, item) => (cart.items.push(item), cart);

  it("gets new events as a reader would, and may return a promise", async () => {
    const stream = await newStream("dated");
    const command = { fold: async (_state, { at }) => at, decide: () => [{ at: new Date(0) }] };
    expect((await stream.update("a", command)).state).toBe("1970-01-01T00:00:00.000Z");
  });

  it("may change its state in place, although entities share `initial`", async () => {
    const stream = await newStream("carts");
    const initial = { items: [] };
    const add = (key, item) => stream.update(key, { initial, fold, decide: () => [item] });
    await add("ann", "tea");
    const states = await Promise.all([add("ann", "gin"), add("bob", "rum")]);
    expect(states.map(({ state }) => state.items)).toEqual([["tea", "gin"], ["rum"]]);
    expect(initial).toEqual({ items: [] });
  });

  it("does not get an event twice when a state that it has changed is passed again", async () => {
    const stream = await newStream("kept");
    const command = { initial: { items: [] }, fold };
    const from = await stream.update("a", { ...command, decide: () => ["tea"] });
    await stream.append("a", ["gin"]);
    await stream.update("a", { ...command, from, decide: () => [] });
    const { state } = await stream.update("a", { ...command, from, decide: () => ["rum"] });
    expect(state.items).toEqual(["tea", "gin", "rum"]);
  });

  class Basket {
    items = [];
  }
  class PrivateBasket {
    #items = [];
    get items() {
      return this.#items;
    }
  }
  const KINDS = [
    ["plain", () => ({ items: [] }), fold],
    ["shallow", () => ({ items: [] }), (cart, item) => ({ ...fold(cart, item) })],
    ["async", () => ({ items: [] }), async (cart, item) => fold(await cart, item)],
    ["class", () => new Basket(), fold],
    ["private", () => new PrivateBasket(), fold],
  ] as const;

  it.each(KINDS)("counts each event once from any earlier result: %s", async (name, make, add) => {
    const stream = await newStream(`overlap-${name}`);
    const decide = ({ items }) => [items.length];
    const next = (from, through = stream) =>
      through.update("a", { initial: make(), fold: add, decide, from });
    const first = await next();
    const [second] = await Promise.all([next(first), next(first), next(first)]);
    const fifth = await next(second);
    await next({ state: first.state, revision: fifth.revision });
    await Promise.all([next(fifth), next(fifth, log.stream({ topic: stream.topic }))]);
    expect((await next(fifth)).state.items).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
  });

  it.each(KINDS.slice(0, 3))("that throws keeps its event out: %s", async (name, make, add) => {
    const stream = await newStream(`throwing-${name}`);
    const strict = (cart, item) => add(cart, item.trim());
    const put = (items, from) =>
      stream.update("a", { initial: make(), fold: strict, decide: () => items, from });
    const from = await put(["tea"]);
    await expect(put(["gin", 7], from)).rejects.toThrow("trim");
    expect((await put(["rum"], from)).state.items).toEqual(["tea", "rum"]);
  });

  it.each(KINDS.slice(3))("that throws says that its event is stored: %s", async (name, make) => {
    const stream = await newStream(`late-${name}`);
    const strict = (cart, item) => fold(cart, item.trim());
    const update = stream.update("a", { initial: make(), fold: strict, decide: () => ["tea", 7] });
    await expect(update).rejects.toMatchObject({
      message: expect.stringContaining("the events are stored"),
      details: { stored: true, revision: 1 },
      cause: { name: "TypeError" },
      retriable: false,
    });
    expect((await stream.read("a")).events).toEqual(["tea", 7]);
  });

  it("gives an instance each stored event once, and no other", async () => {
    const stream = await newStream("once");
    const folded = [];
    await stream.append("a", ["tea"]);
    await stream.update("a", {
      initial: new Basket(),
      fold: (cart, item) => (folded.push(item), fold(cart, item)),
      async decide({ items }) {
        if (items.length > 1) return ["rum"];
        await stream.append("a", ["gin"]);
        return ["lost"];
      },
    });
    expect(folded).toEqual(["tea", "gin", "rum"]);
  });

  it.each([
    ["pure", (order) => ({ ...order, views: order.views + 1 })],
    ["in-place", (order) => (order.views++, order)],
  ])("costs one walk of a kept state before it, and one after: %s", async (name, view) => {
    const stream = await newStream(`walked-${name}`);
    let walks = 0;
    const line = new Proxy({ cents: 5 }, { ownKeys: (own) => (walks++, Reflect.ownKeys(own)) });
    const from = { state: { views: 0, lines: [line] }, revision: "none" };
    const { state } = await stream.update("a", { fold: view, from, decide: () => [1] });
    expect([walks, state.views, from.state.views]).toEqual([2, 1, 0]);
  });

  it("may change the objects that are the keys of a Map", async () => {
    const stream = await newStream("object-keys");
    const line = { count: 0 };
    const from = { state: { line, prices: new Map([[line, 5]]) }, revision: "none" };
    const add = (order, count) => ((order.line.count += count), order);
    const { state } = await stream.update("a", { fold: add, from, decide: () => [2] });
    expect([state.line.count, state.prices.get(state.line)]).toEqual([2, 5]);
    expect([line.count, from.state.prices.get(line)]).toEqual([0, 5]);
  });

  it("may change an instance of a class, which is then refused as `initial`", async () => {
    const stream = await newStream("instances");
    class Cart {
      items = [];
    }
    const command = { initial: new Cart(), fold, decide: () => ["tea"] };
    expect((await stream.update("a", command)).state).toBe(command.initial);
    await expect(stream.update("b", command)).rejects.toThrow("a new one for each call");
    const { state } = await stream.update("b", { ...command, initial: new Cart() });
    expect(state.items).toEqual(["tea"]);
  });

  it("of a view fails when it changes one object for all keys", async () => {
    const stream = await newStream("viewed");
    for (const key of ["a", "b"]) await stream.append(key, [1]);
    const shared = { items: [] };
    await log.materialize({ topic: "viewed", fold: () => shared });
    await log.materialize({ topic: "viewed", fold: (cart = { items: [] }) => fold(cart, 1) });
    const mixing = log.materialize({ topic: "viewed", fold: (cart = shared) => fold(cart, 1) });
    await expect(mixing).rejects.toThrow("state of several keys");
  });
});

describe("a repeated command on a kept state", () => {
  const refuse = () => {
    throw new Error("insufficient funds");
  };

  it.each([
    ["throws", refuse],
    ["returns nothing", () => []],
  ])("is a duplicate although decide %s", async (name, decide) => {
    const stream = await newStream(`repeat-${name.length}`);
    const from = await stream.update("a", { ...sum, id: "w-1", decide: () => [5] });
    const again = await stream.update("a", { ...sum, id: "w-1", from, decide });
    expect(again).toEqual({ ...from, events: [], duplicate: true });
    expect((await stream.read("a")).records).toHaveLength(1);
  });

  it("is told from a new command, and from another entity's", async () => {
    const stream = await newStream("new-commands");
    const from = await stream.update("a", { ...sum, decide: () => [5] });
    await stream.append("b", [1], { id: "other" });
    for (const id of ["new", "other"]) {
      await expect(stream.update("a", { ...sum, id, from, decide: refuse })).rejects.toThrow(
        "funds",
      );
    }
    const stored = await stream.update("a", { ...sum, id: "new", from, decide: () => [1] });
    expect(stored).toMatchObject({ state: 6, duplicate: false });
  });
});

describe("a read of a part of a stream", () => {
  it("has no events from before a deletion, in either direction", async () => {
    const stream = await newStream("paged");
    await stream.append("a", [1, 2, 3]);
    await stream.delete("a");
    expect((await stream.read("a", { max: 2 })).events).toEqual([]);
    await stream.append("a", [4, 5, 6]);
    for (const direction of ["forwards", "backwards"] as const) {
      const found = [];
      let from;
      do {
        const page = await stream.read("a", { direction, from, max: 2 });
        found.push(...page.events);
        from = page.next;
      } while (from !== undefined);
      expect(found).toEqual((await stream.read("a", { direction })).events);
    }
  });

  it("may begin at a key's revision, which other partitions do not have", async () => {
    const stream = await newStream("resumed", {}, 3);
    const { revision: offset } = await stream.append("a", [1, 2, 3]);
    await stream.append("a", [4]);
    const part = { keys: ["a"], from: { offset } };
    expect(await history(stream.follow(part))).toEqual([3, 4]);
    const replayed = [];
    for await (const record of log.replay({ topic: "resumed", ...part }))
      replayed.push(record.json());
    expect(replayed).toEqual([3, 4]);
    const beyond = history(stream.follow({ ...part, from: { offset: 99 } }));
    await expect(beyond).rejects.toMatchObject({ code: "OFFSET_OUT_OF_RANGE" });
  });
});

describe("the options of streams and views", () => {
  it("are refused where ignoring them would store an event unchecked", async () => {
    const stream = await newStream("words");
    const words = [
      { dryRun: true },
      { ifMatch: 0 },
      { deduplicationId: "x" },
      { timestamp: "yesterday" },
    ];
    for (const word of [...words, { expectedRevision: "none" }]) {
      const calls = [
        stream.append("a", [1], word),
        stream.delete("a", word),
        stream.update("a", { ...sum, decide: () => [1], ...word }),
      ];
      for (const outcome of await Promise.allSettled(calls)) {
        expect(outcome).toMatchObject({ reason: { code: "INVALID_REQUEST" } });
      }
    }
    for (const word of [{ dryRun: true }, { expected: "none" }, { id: "x" }]) {
      const updated = stream.update("a", { ...sum, decide: () => [1] }, word);
      await expect(updated).rejects.toThrow("move it into the argument before");
    }
    await expect(stream.append("a", [1], { expected: null })).rejects.toThrow("expected is null");
    expect((await stream.append("a", [1], { dryRun: false })).revision).toBe(0n);
  });

  it("are refused where they are unknown, with the right name", async () => {
    const stream = await newStream("hints");
    await expect(stream.last("a", { max: 3 })).rejects.toThrow('no option "max"');
    await expect(stream.delete("a", { hardDelete: true })).rejects.toThrow('write "erase"');
    const view = await log.materialize({ topic: "hints", fold: () => 1 });
    await expect(view.refresh({ until: "end" })).rejects.toThrow('write "to"');
    await expect(stream.close({ timeout: 5 })).rejects.toThrow('write "timeoutMs"');
  });
});

describe("a time in place of a revision", () => {
  it("is refused like any revision beyond the end, with the advice to pass a Date", async () => {
    const stream = await newStream("milliseconds", { ...sum, initial: () => 0 });
    const { revision } = await stream.append("a", [1]);
    expect((await stream.load("a", { to: revision })).state).toBe(1);
    expect((await stream.read("a", { from: 1 })).events).toEqual([]);
    const refusal = { code: "OFFSET_OUT_OF_RANGE" };
    for (const to of [1, Date.parse("2024-06-30")]) {
      const message = expect.stringContaining("pass a Date");
      await expect(stream.load("a", { to })).rejects.toMatchObject({ ...refusal, message });
      await expect(stream.read("a", { from: to + 1 })).rejects.toMatchObject(refusal);
      await expect(stream.last("a", { from: to + 1 })).rejects.toMatchObject(refusal);
    }
    await expect(stream.load("a", { to: "2024-06-01" })).rejects.toMatchObject({
      code: "INVALID_REQUEST",
      message: expect.stringContaining("pass a Date"),
    });
  });
});

describe("a fold that returns undefined", () => {
  it.each([
    ["last", ["Added", "Renamed"]],
    ["earlier", ["Renamed", "Added"]],
  ])("fails the call with the type of the %s event", async (name, types) => {
    const fold = (cart, { type }) => (type === "Added" ? { ...cart, isEmpty: false } : undefined);
    const stream = await newStream(`unfolded-${name}`, { initial: () => ({}), fold });
    const events = types.map((type) => ({ type }));
    const blame = 'returned undefined for an event of type "Renamed"';
    for (const own of [{}, { initial: {}, fold }]) {
      await expect(stream.update("a", { ...own, decide: () => events })).rejects.toThrow(blame);
    }
    await stream.append("a", events, { expected: "none" });
    await expect(stream.load("a")).rejects.toThrow(blame);
  });

  it("is not blamed if the initial state is undefined too", async () => {
    const fold = (_, { type }) => (type === "Opened" ? {} : undefined);
    const stream = await newStream("closed", { initial: () => undefined, fold });
    await stream.update("a", { decide: () => [{ type: "Opened" }, { type: "Closed" }] });
    expect(await stream.load("a")).toMatchObject({ state: undefined, count: 2 });
  });
});
