// Real validators on every call that writes or reads with a serde.
import {
  json,
  MemorySnapshotStore,
  nonNull,
  perRecord,
  readDeadLetter,
  string,
} from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { type } from "arktype";
import * as v from "valibot";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { z } from "zod";

const toCents = (euros) => euros * 100;
const LIBRARIES = [
  {
    name: "zod",
    payment: z.object({
      amount: z.number().transform(toCents),
      currency: z.string().default("EUR"),
      at: z.coerce.date(),
    }),
    dated: z.object({ at: z.date() }),
    nested: z.object({ items: z.array(z.object({ sku: z.string() })) }),
  },
  {
    name: "valibot",
    payment: v.object({
      amount: v.pipe(v.number(), v.transform(toCents)),
      currency: v.optional(v.string(), "EUR"),
      at: v.pipe(v.union([v.date(), v.string()]), v.toDate()),
    }),
    dated: v.object({ at: v.date() }),
    nested: v.object({ items: v.array(v.object({ sku: v.string() })) }),
  },
  {
    name: "arktype",
    payment: type({
      "+": "delete",
      amount: type("number").pipe(toCents),
      currency: "string = 'EUR'",
      at: "Date | string.date.iso.parse",
    }),
    dated: type({ at: "Date" }),
    nested: type({ items: type({ sku: "string" }).array() }),
  },
];
const at = new Date("2026-01-02T03:04:05Z");
const SENT = { amount: 12, at, secret: "s" };
const READ = { amount: 1200, currency: "EUR", at };
const ROUND_TRIP = { roundTrip: true };

let cluster;
let log;
let warnings;
let topic;
let count = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual" });
});
beforeEach(async () => {
  warnings = [];
  const logger = {
    debug() {},
    info() {},
    error() {},
    child: () => logger,
    warn: (_, text) => warnings.push(text),
  };
  log = cluster.connect({ logger });
  topic = `topic-${++count}`;
  await log.admin().createTopic({ name: topic, partitions: 1 });
  await log.admin().createQueue({ name: topic, topic, attempts: 1 });
});
afterEach(() => log.close());
afterAll(() => cluster.stop());

const queue = (value) => log.queue({ name: topic, value });
const group = (value, name = topic) =>
  log.consumer({ group: `group-${++count}`, topics: [name], from: "earliest", value });
const failure = (text) => ({ code: "SERDE_FAILED", message: expect.stringContaining(text) });

/** Moves the test to a topic with a key index, which the others lack because it rules out transactions. */
async function newStream(options) {
  topic = `events-${++count}`;
  await log.admin().createTopic({ name: topic, partitions: 1, keyIndex: true });
  return log.stream({ ...options, topic });
}

async function stored() {
  const records = [];
  for await (const record of log.replay({ topic })) records.push(record);
  return records;
}

async function first(records) {
  for await (const record of records) return record;
}

const RECORD_WRITERS = {
  send: (serde, value) => log.producer({ value: serde }).send({ topic, key: "k", value }),
  sendBatch: (serde, value) =>
    log.producer({ value: serde }).sendBatch({ topic, records: [{ value }] }),
  add: (serde, value) => queue(serde).add({ value }),
  addBatch: (serde, value) => queue(serde).addBatch([{ value }]),
  "tx.send": (serde, value) =>
    log.producer({ value: serde }).transaction((tx) => tx.send({ topic, value })),
  "tx.add": (serde, value) =>
    log
      .producer({ key: nonNull(string), value: serde })
      .transaction((tx) => tx.add(queue(serde), { value })),
  async schedule(serde, value) {
    await queue(serde).schedule({ name: "tick", everyMs: 60_000, value });
    await cluster.advance(60_000);
    await queue(serde).unschedule("tick");
  },
  async transform(serde, value) {
    const name = `input-${++count}`;
    await log.admin().createTopic({ name, partitions: 1 });
    await log.producer().send({ topic: name, value: "go" });
    const running = group(string, name).transform({
      retry: { attempts: 1 },
      producer: { value: serde },
      handler: () => ({ topic, value }),
    });
    await Promise.race([running, first(group(string))]);
  },
};
const EVENT_WRITERS = {
  append: async (serde, value) => (await newStream({ value: serde })).append("k", [value]),
  update: async (serde, value) =>
    (await newStream({ value: serde })).update("k", {
      fold: (_, event) => event,
      decide: () => [value],
    }),
};
const handled = (start) => new Promise((handler, reject) => start({ handler }).catch(reject));
const READERS = {
  replay: (value) => first(log.replay({ topic, value })),
  batches: async (value) => {
    for await (const batch of group(value).batches()) return [...batch][0];
  },
  run: (value) => handled((options) => group(value).run(options)),
  transform: (value) => handled((options) => group(value).transform(options)),
  work: (value) => handled((options) => queue(value).work(options)),
  materialize: async (value) =>
    (await log.materialize({ topic, value, fold: (_, record) => record })).get("k"),
};

describe.for(LIBRARIES)("$name", ({ payment, dated, nested }) => {
  describe.for(Object.entries({ ...RECORD_WRITERS, ...EVENT_WRITERS }))("%s", ([, write]) => {
    it("stores the input with its defaults and without unknown fields", async () => {
      await write(nonNull(json(payment, ROUND_TRIP)), SENT);
      expect((await stored())[0].json()).toEqual({ amount: 12, currency: "EUR", at: at.toJSON() });
      expect(warnings).toEqual([]);
    });

    it("refuses a value that could not be read", async () => {
      await expect(write(json(dated, ROUND_TRIP), { at })).rejects.toThrow(
        "(at at); the value is validated as JSON",
      );
      expect(await stored()).toEqual([]);
    });

    it("refuses a converted value without roundTrip", async () => {
      const serde = nonNull(perRecord(() => json(payment)));
      await expect(write(serde, SENT)).rejects.toThrow("a converted value (at amount)");
      expect(await stored()).toEqual([]);
    });
  });

  it.for(Object.entries(READERS))("%s gets a value that was transformed once", async ([, read]) => {
    const serde = nonNull(json(payment, ROUND_TRIP));
    await RECORD_WRITERS.send(serde, SENT);
    expect((await read(serde)).value).toEqual(READ);
  });

  it.for([true, false])("update folds what read returns, with readBack: %s", async (readBack) => {
    const stream = await newStream({ value: json(payment, ROUND_TRIP), readBack });
    const { state } = await stream.update("k", { fold: (_, event) => event, decide: () => [SENT] });
    expect([state, ...(await stream.read("k")).events]).toEqual([READ, READ]);
  });

  it("refuses unreadable output, but no harmless or declared one", async () => {
    await RECORD_WRITERS.send(json(nested), { items: [{ sku: "a", more: 1 }] });
    await RECORD_WRITERS.send(json(payment, { roundTrip: false }), SENT);
    expect((await stored())[1].json().amount).toBe(1200);
    await expect(RECORD_WRITERS.send(nonNull(json(dated)), { at })).rejects.toMatchObject(
      failure("a converted value (at at)"),
    );
  });

  it("names the wrong field, and lists only the first of many", () => {
    const items = [{ sku: "a" }, ...Array.from({ length: 7 }, () => ({ sku: 1 }))];
    expect(() => json(nested).serialize({ items })).toThrow(/\(at items\.1\.sku\).*and 2 more$/);
  });

  it("does not let a snapshot change a state unnoticed", async () => {
    await RECORD_WRITERS.send(json(), 1);
    const view = (state, folded) =>
      log.materialize({
        topic,
        state,
        name: topic,
        store: new MemorySnapshotStore(),
        fold: () => folded,
      });
    await view(json(nested, ROUND_TRIP), { items: [] });
    await expect(view(json(payment, ROUND_TRIP), READ)).rejects.toMatchObject(
      failure("(at amount)"),
    );
    await expect(view(json(payment), READ)).rejects.toMatchObject(failure("(at amount)"));
    await view(json(payment, { roundTrip: false }), READ);
    expect(warnings).toEqual([expect.stringContaining("would not be loaded as it was saved")]);
  });
});

describe("a schema without roundTrip", () => {
  it("runs once for each value, so a counter in it skips no number", async () => {
    let next = 0;
    const value = json(z.object({}).transform(() => ({ number: ++next })));
    await log.producer({ value }).sendBatch({ topic, records: [{ value: {} }, { value: {} }] });
    expect((await stored()).map((record) => record.json().number)).toEqual([1, 2]);
    expect(warnings).toEqual([]);
  });

  it("refuses a renamed field", () => {
    const schema = z.object({ euros: z.number() }).transform(({ euros }) => ({ price: euros }));
    expect(() => json(schema).serialize({ euros: 1 })).toThrow("a converted value (at euros)");
  });

  it("checks every value", () => {
    const serde = json(z.array(z.number().transform(toCents)));
    for (let count = 0; count < 150; count++) serde.serialize([0]);
    expect(() => serde.serialize([0, 12])).toThrow("a converted value (at 1)");
  });

  it("stores a conversion that a reader repeats without effect", () => {
    const schema = z.object({
      name: z.string().trim(),
      at: z.coerce.date(),
      n: z.number().default(1),
    });
    const text = json(schema).serialize({ name: " Ann ", at, secret: "s" });
    expect(JSON.parse(text)).toEqual({ name: "Ann", at: at.toJSON(), n: 1 });
  });
});

describe("roundTrip", () => {
  class Opaque {
    #n;
    constructor(n) {
      this.#n = n;
    }
    get n() {
      return this.#n;
    }
  }
  const optional = z.object({ a: z.number().default(0) });

  it.for([
    ["renames a field", optional.transform(({ a }) => ({ b: a }))],
    ["hides a field in a class", optional.transform(({ a }) => ({ b: new Opaque(a) }))],
    ["moves a field into a Set", optional.transform(({ a }) => ({ b: new Set([a]) }))],
    ["transforms a default", optional.extend({ b: z.number().default(1).transform(toCents) })],
  ])("stores the given value if the schema %s", ([, schema]) => {
    expect(json(schema, ROUND_TRIP).serialize({ a: 5 })).toBe('{"a":5}');
  });

  it("stores a generated default, so that every reader gets the same", () => {
    let next = 0;
    const schema = z.array(z.object({ id: z.number().default(() => ++next) }));
    expect(json(schema, ROUND_TRIP).serialize([{}])).toMatch(/^\[{"id":\d+}]$/);
  });

  describe("with a default that cannot be stored", () => {
    let ticks = 0;
    const id = z.number().default(() => ++ticks);
    const now = z.date().default(() => new Date(++ticks));
    const written = (schema, value) => JSON.parse(json(schema, ROUND_TRIP).serialize(value));

    it.for([
      ["a constant date", z.date().default(at)],
      ["a Set", z.set(z.string()).default(() => new Set())],
      ["a bigint", z.bigint().default(1n)],
      ["a transformed number", z.number().default(1).transform(toCents)],
      ["an object with a date", z.object({ at: z.date() }).default({ at: new Date(0) })],
    ])("stores the other defaults and no unknown field beside %s", ([, odd]) => {
      const schema = z.object({ odd, id });
      const [given, settled] = [{ password: "secret" }, { id: expect.any(Number) }];
      expect(written(schema, given)).toEqual(settled);
      expect(written(z.array(schema), Array(20).fill(given))).toEqual(Array(20).fill(settled));
      expect(written(z.object({ inner: schema.prefault({}) }), given)).toEqual({ inner: settled });
    });

    it("keeps a field from which a transform computes a time", () => {
      const schema = optional.transform(({ a }) => ({ due: new Date(++ticks + a) }));
      expect(written(schema, { a: 60_000 })).toEqual({ a: 60_000 });
    });

    it.for([
      { name: "at", schema: z.object({ id, at: now }) },
      { name: "list.*.at", schema: z.object({ list: z.array(z.object({ at: now })) }) },
      { name: "id", schema: z.object({ id: id.transform(toCents) }) },
    ])("refuses a value of which each reader would get another $name", ({ name, schema }) => {
      expect(() => written(schema, { list: [{}] })).toThrow(`generates (at ${name})`);
    });
  });

  it("refuses wrong options, but not the index that map passes", () => {
    for (const options of [{ roundtrip: true }, { roundTrip: "yes" }, true]) {
      expect(() => json(optional, options)).toThrow("{ roundTrip: true }");
    }
    expect(() => json(undefined, ROUND_TRIP)).toThrow("pass a schema");
    expect([optional].map(json)[0].serialize({})).toBe('{"a":0}');
  });
});

describe("nonNull", () => {
  const serde = nonNull(json());

  it.for(Object.entries(RECORD_WRITERS))("%s refuses null", async ([, write]) => {
    await expect(write(serde, null)).rejects.toThrow("nonNull");
    await expect(write(nonNull(perRecord(() => json())), null)).rejects.toThrow("nonNull");
    expect(await stored()).toEqual([]);
  });

  it.for(Object.entries(READERS))("%s fails at the value of a tombstone", async ([, read]) => {
    await RECORD_WRITERS.send(json(), null);
    const record = await read(serde);
    expect(() => record.value).toThrow(new RegExp(`value of ${topic}/0 at 0: .*nonNull`));
  });

  it("makes a dead letter of a tombstone", async () => {
    await RECORD_WRITERS.send(json(), null);
    await log.admin().createTopic({ name: `${topic}.dlq` });
    void group(serde).run({
      deadLetter: true,
      retry: { attempts: 1 },
      handler: ({ value }) => value,
    });
    expect(readDeadLetter((await first(group(string, `${topic}.dlq`))).headers).error).toContain(
      "nonNull",
    );
  });

  it("refuses a null that the serde itself returns", async () => {
    await RECORD_WRITERS.send(string, "null");
    const record = await READERS.replay(serde);
    expect(() => record.value).toThrow("nonNull");
    const later = nonNull({ serialize: async () => null, deserialize: async () => null });
    await expect((await READERS.replay(later)).value).rejects.toMatchObject(failure("nonNull"));
    await expect(RECORD_WRITERS.send(later, 1)).rejects.toMatchObject(failure("nonNull"));
  });

  it("lets a stream delete an entity", async () => {
    const stream = await newStream({ value: serde });
    await stream.append("k", [1]);
    await stream.delete("k");
    expect((await stream.read("k")).records.map(({ value }) => value)).toEqual([1, null]);
  });

  it("must be outside of perRecord", async () => {
    await expect(
      RECORD_WRITERS.send(
        perRecord(() => serde),
        1,
      ),
    ).rejects.toMatchObject(failure("outside"));
  });
});
