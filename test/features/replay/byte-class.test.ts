// Bytes that do not come from a reader's batches are Buffers too.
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
/** A state that is a plain Uint8Array, and comes back from its serde as a Buffer. */
const fold = (state = Uint8Array.of(0)) => Uint8Array.of(state[0] + 1);

beforeAll(async () => {
  cluster = await startTestCluster();
  const warn = (_fields, text) => void (text.startsWith("waiting: ") || warnings.push(text));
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

it("a view's serde for states gets Buffers, and its snapshots stay in use", async () => {
  await log.admin().createTopic({ name: "visits" });
  await log.producer().send({ topic: "visits", key: "ann", value: 1 });
  const options = { topic: "visits", store: new MemorySnapshotStore(), state: noting, fold };
  await (await log.materialize(options)).close();
  const view = await log.materialize(options);
  expect(view.get("ann")).toEqual(Buffer.of(1));
  expect({ classes: [...classes], warnings }).toEqual({ classes: ["Buffer"], warnings: [] });
});

it("a stream gives Buffers to its serdes and its fold, and in its listing", async () => {
  const config = { "message.id.window.ms": "60000" };
  await log.admin().createTopic({ name: "accounts", keyIndex: true, config });
  const stream = log.stream({
    topic: "accounts",
    value: perRecord(({ headers }) => (headers.forEach(({ value }) => note(value)), noting)),
    state: noting,
    withMetadata: true,
    initial: () => Uint8Array.of(0),
    fold: (state, _event, { headers }) => (
      headers.forEach(({ value }) => note(value)), fold(state)
    ),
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
