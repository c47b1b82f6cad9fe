// Bytes of records that do not come from a reader's batches are Buffers too. Those of states are not.
import { silentLogger } from "@stratalog/base";
import { bytes, MemorySnapshotStore, perRecord, string } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";

let cluster;
let log;
const warnings: string[] = [];
const classes = new Set<string>();
const note = (given: Uint8Array) => classes.add(given.constructor.name);
const noting = {
  serialize: (value: Uint8Array) => value,
  deserialize: (given: Uint8Array) => (note(given), given),
};

beforeAll(async () => {
  cluster = await startTestCluster();
  const warn = (_fields, text) => {
    if (!text.startsWith("waiting: ")) warnings.push(text);
  };
  log = cluster.connect({ logger: { ...silentLogger, warn } });
});
afterAll(async () => {
  await log.close();
  await cluster.stop();
});
beforeEach(() => {
  classes.clear();
  warnings.length = 0;
});

it("a stream gives Buffers to the serde of its events and its fold, and in its listing", async () => {
  const config = { "message.id.window.ms": "60000" };
  await log.admin().createTopic({ name: "accounts", keyIndex: true, config });
  const stream = log.stream({
    topic: "accounts",
    value: perRecord(({ headers }) => (headers.forEach(({ value }) => note(value)), noting)),
    withMetadata: true,
    initial: () => 0,
    fold: (state, _event, { headers }) => (headers.forEach(({ value }) => note(value)), state + 1),
  });
  for (const id of ["first", "second"]) {
    await stream.update("ann", { decide: () => [Uint8Array.of(1)], id, headers: { by: "bob" } });
  }
  note((await stream.list()).entities[0].keyBytes);
  expect({ classes: [...classes], warnings }).toEqual({ classes: ["Buffer"], warnings: [] });
});

it("a serde of perRecord gets headers as Buffers when it writes", async () => {
  await log.admin().createTopic({ name: "typed" });
  const value = perRecord(({ headers }) => (note(headers[0].value), string));
  await log.producer({ value }).send({ topic: "typed", value: "a", headers: { type: "text" } });
  expect([...classes]).toEqual(["Buffer"]);
});

it("a queue gives Buffers in a job that is looked up, and in its result", async () => {
  await log.admin().createQueue({ name: "labels", keepResultsMs: 60_000 });
  const queue = log.queue({ name: "labels", result: bytes });
  const job = await queue.add({ key: "ann", value: "", headers: { size: "A6" } });
  const { record } = await queue.get(job);
  for (const field of [record.key, record.value, record.headers[0].value]) note(field);
  await queue.work({ handler: () => Uint8Array.of(1) });
  note(await queue.result(job));
  expect([...classes]).toEqual(["Buffer"]);
});

/** Stores a double behind a header, and relies on `slice` to copy. */
const doubles = {
  serialize: (state: Float64Array) => new Uint8Array(Float64Array.of(1, state[0]).buffer),
  deserialize: (given: Uint8Array) => new Float64Array(given.slice(8).buffer),
};

function add(state: Float64Array, amount: number): Float64Array {
  state[0] += amount;
  return state;
}

it("`slice` copies in the serde of a stream's states", async () => {
  await log.admin().createTopic({ name: "meters", keyIndex: true });
  const initial = () => new Float64Array(1);
  const stream = log.stream({ topic: "meters", state: doubles, initial, fold: add });
  for (const amount of [3, 4]) await stream.update("ann", { decide: () => [amount] });
  const { state } = await stream.load("ann");
  expect({ state, warnings }).toEqual({ state: Float64Array.of(7), warnings: [] });
});

it("a state that is a Uint8Array stays one, so a fold can copy it with `slice`", async () => {
  await log.admin().createTopic({ name: "seats", keyIndex: true });
  const fold = (seats: Uint8Array, seat: number) => seats.slice().fill(1, seat, seat + 1);
  const initial = () => new Uint8Array(2);
  const stream = log.stream({ topic: "seats", state: noting, initial, fold });
  await stream.update("hall", { decide: (seats) => (fold(seats, 1)[1] > seats[1] ? [1] : []) });
  expect((await stream.load("hall")).state).toEqual(Uint8Array.of(0, 1));
});

it("`slice` copies in the serde of a view's states, in a snapshot and in a live view", async () => {
  await log.admin().createTopic({ name: "visits", partitions: 1 });
  const producer = log.producer();
  const send = (key: string, value: number) => producer.send({ topic: "visits", key, value });
  const options = {
    topic: "visits",
    follow: true,
    name: "view",
    store: new MemorySnapshotStore(),
    state: doubles,
    fold: async (state = new Float64Array(1), record) => add(state, record.json()),
  };
  await Promise.all([send("ann", 1), send("bob", 100)]);
  await (await log.materialize(options)).close();
  await using view = await log.materialize(options);
  await view.waitFor(await Promise.all([send("ann", 1), send("bob", 100)]));
  expect({ states: [view.get("ann"), view.get("bob")], warnings }).toEqual({
    states: [Float64Array.of(2), Float64Array.of(200)],
    warnings: [],
  });
});

it("a view's snapshot has each key's own state if the serde reuses its buffer", async () => {
  await log.admin().createTopic({ name: "levels", partitions: 1 });
  const producer = log.producer();
  await producer.send({ topic: "levels", key: "ann", value: 1 });
  await producer.send({ topic: "levels", key: "bob", value: 2 });
  const scratch = new Uint8Array(1);
  const options = {
    topic: "levels",
    name: "view",
    store: new MemorySnapshotStore(),
    state: { serialize: (level) => scratch.fill(level), deserialize: (given) => given[0] },
    fold: (_level, record) => record.json(),
  };
  await (await log.materialize(options)).close();
  await using view = await log.materialize(options);
  expect([view.get("ann"), view.get("bob")]).toEqual([1, 2]);
});
