// Serdes that answer with promises, as those of schema registries do.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { json } from "../core/serdes/serde.ts";
import { FakeOrders } from "../testing/index.ts";

let orders: FakeOrders;

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

const topic = "orders";
const place = { topic, partition: 0 };

async function texts(): Promise<readonly unknown[]> {
  const found = [];
  for await (const record of orders.log.replay({ topic })) found.push(record.text());
  return found;
}

/** "slow" waits for the gate, "at once" needs no promise, "bad" is rejected. */
function gated() {
  const gate = Promise.withResolvers<void>();
  const serialize = (text: string): string | Promise<string> => {
    if (text === "bad") return Promise.reject(new Error("no such subject"));
    if (text === "at once") return text;
    return text === "slow" ? gate.promise.then(() => text) : Promise.resolve(text);
  };
  return { gate, producer: orders.log.producer({ value: { serialize } }) };
}

describe("a serializer that answers later", () => {
  test("keeps the order of the calls, and flush waits for it", async () => {
    const { gate, producer } = gated();
    await producer.send({ ...place, value: "first" });
    const list = ["at once", "slow", "b", "at once"].map((value) => ({ partition: 0, value }));
    const sent = [
      producer.sendBatch({ topic, records: list }),
      producer.send({ ...place, value: "at once" }),
      producer.enqueue({ ...place, value: "c" }),
    ];
    const flushed = producer.flush();
    await new Promise((resolve) => setImmediate(resolve));
    gate.resolve();
    await flushed;
    expect(await texts()).toEqual(["first", "at once", "slow", "b", "at once", "at once", "c"]);
    await Promise.all(sent.map(async (each) => await each));
  });

  test("fails its own record alone, also while that waits behind another", async () => {
    const { gate, producer } = gated();
    const outcomes = Promise.allSettled(
      ["slow", "bad", "b"].map((value) => producer.send({ ...place, value })),
    );
    await new Promise((resolve) => setImmediate(resolve));
    gate.resolve();
    expect((await outcomes)[1]).toMatchObject({ reason: { code: "SERDE_FAILED" } });
    expect(await texts()).toEqual(["slow", "b"]);
  });

  test("gives a conditional append all of its records or none", async () => {
    const { producer } = gated();
    const append = (...values: string[]) =>
      producer.append({ ...place, records: values.map((value) => ({ value })), expectedOffset: 0 });
    await expect(append("a", "bad")).rejects.toMatchObject({ code: "SERDE_FAILED" });
    await append("a", "at once");
    expect(await texts()).toEqual(["a", "at once"]);
  });

  test("stores the key as it was at the call", async () => {
    const { gate, producer } = gated();
    const key = Buffer.from("o-1");
    const sent = producer.send({ ...place, key, value: "slow" });
    key.fill(0);
    gate.resolve();
    await sent;
    const keys = [];
    for await (const record of orders.log.replay({ topic })) keys.push(record.keyText());
    expect(keys).toEqual(["o-1"]);
  });

  test("holds up neither close nor an abort when it never answers", async () => {
    const { producer } = gated();
    const abort = new AbortController();
    const aborted = producer.send({ ...place, value: "slow" }, { signal: abort.signal });
    abort.abort();
    await expect(aborted).rejects.toMatchObject({ code: "ABORTED" });
    await producer.send({ ...place, value: "a" });
    const left = producer.send({ ...place, value: "slow" }).catch((error: unknown) => error);
    await producer.close({ timeoutMs: 1 });
    expect(await left).toMatchObject({ code: "CLOSED" });
  });
});

describe("a record that is read", () => {
  test("has the promise of a deserializer as its value, which fails with the record's place", async () => {
    const records = ["1", "x"].map((value) => ({ partition: 0, value }));
    await orders.log.producer().sendBatch({ topic, records });
    const deserialize = (bytes: Uint8Array) =>
      Promise.resolve().then(() => json().deserialize(bytes));
    const outcomes = [];
    for await (const record of orders.log.replay({ topic, value: { deserialize } })) {
      outcomes.push(await record.value?.catch((error: unknown) => error));
    }
    expect(outcomes).toMatchObject([1, { code: "SERDE_FAILED", details: { offset: 1 } }]);
  });

  test("gives the JSON behind a schema's id, and loses no byte in toJSON", async () => {
    const value = Buffer.concat([Buffer.of(0, 0, 0, 0, 200), Buffer.from('{"amount":2}')]);
    await orders.log.producer().send({ ...place, key: "o-1", value });
    const seen = [];
    for await (const record of orders.log.replay({ topic, value: json() })) {
      seen.push(record.json(), record.value, record.toJSON());
    }
    const logged = { key: "o-1", value: { base64: value.toString("base64") } };
    expect(seen).toMatchObject([{ amount: 2 }, { amount: 2 }, logged]);
  });
});
