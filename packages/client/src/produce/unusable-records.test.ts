// Records that cannot be encoded, among others that can.
import { decodeBatch } from "@stratalog/record-batch";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { delay, FakeOrders } from "../testing/index.ts";
import type { SendBatch } from "./producer-requests.ts";
import type { HeadersInput } from "./producer-record.ts";

let orders: FakeOrders;

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

function stored(): readonly string[] {
  return orders.cluster
    .partition("orders", 0)
    .batches.flatMap((batch) => [...decodeBatch(batch)])
    .map((record) => Buffer.from(record.value ?? []).toString());
}

const place = { topic: "orders", partition: 0 };
/** A record as a JavaScript program sends it when its request had no such header. */
const headers = { traceparent: undefined } as unknown as HeadersInput;
const number = { size: 300 } as unknown as HeadersInput;
/** Headers as a request has them: an object without fields. */
const request = new Headers({ traceparent: "00" }) as unknown as HeadersInput;

describe("a record that cannot be encoded", () => {
  test.each([
    ["time", { timestamp: 1_000.5 }],
    ["header", { headers }],
    ["header that is a number", { headers: number }],
    ["headers without fields", { headers: request }],
    ["number of headers", { headers: Array(65_537).fill({ key: "", value: null }) }],
    ["undefined value", { value: undefined as unknown as string }],
    ["missing time", { timestamp: null as unknown as number }],
  ])("for its %s is refused, and others go on", async (_what, flaw) => {
    const producer = orders.log.producer();
    await producer.send({ ...place, value: "a" });
    const onItsWay = producer.send({ ...place, value: "b" });
    // The turn in which its batch is closed and sent.
    await new Promise((resolve) => setImmediate(resolve));
    const refused = producer.send({ ...place, value: "x", ...flaw });
    await expect(refused).rejects.toMatchObject({ code: "INVALID_REQUEST" });
    await onItsWay;
    // An exception while handling the answer would end the process.
    await delay(20);
    await producer.send({ ...place, value: "c" });
    expect(stored()).toEqual(["a", "b", "c"]);
  });

  test("is refused whichever way it is sent", async () => {
    const producer = orders.log.producer();
    const misspelt = { key: "o-1", vale: "12" } as unknown as { readonly value: string };
    const refusal = expect.objectContaining({ code: "INVALID_REQUEST" });
    const records = [misspelt];
    await expect(producer.send({ ...place, ...misspelt })).rejects.toEqual(refusal);
    await expect(producer.sendBatch({ topic: "orders", records })).rejects.toEqual(refusal);
    await expect(producer.append({ ...place, records, expectedOffset: 0 })).rejects.toEqual(
      refusal,
    );
    expect(() => producer.enqueue({ ...place, ...misspelt })).toThrow(refusal);
    const foreign = { topic: "orders", messages: records } as unknown as SendBatch<string, string>;
    await expect(producer.sendBatch(foreign)).rejects.toEqual(refusal);
    expect(stored()).toEqual([]);
  });

  test.each<[string, object]>([
    ["key", { keey: "o-1", value: "12" }],
    ["value", { key: "o-1", payload: "12" }],
    ["sendBatch", { messages: [{ value: "12" }] }],
  ])("for a misspelt name is refused with the right one: %s", async (name, record) => {
    const wrong = { ...place, value: undefined, ...record };
    const refused = orders.log.producer().send(wrong);
    await expect(refused).rejects.toThrow(new RegExp(`there is no option .*${name}`));
  });

  test("leaves nothing of a conditional append behind", async () => {
    const producer = orders.log.producer();
    const records = [{ value: "a" }, { value: "b", timestamp: Number.NaN }];
    const refused = producer.append({ ...place, records, expectedOffset: 0 });
    await expect(refused).rejects.toMatchObject({ code: "INVALID_REQUEST" });
    await producer.append({ ...place, records: [{ value: "c" }], expectedOffset: 0 });
    expect(stored()).toEqual(["c"]);
    expect(producer.bufferedBytes).toBe(0);
  });
});

describe("a record that leaves something out", () => {
  test("is refused without its value, and keyless with an undefined key", async () => {
    const send = (record: object) => orders.log.producer().send({ ...place, ...record });
    await expect(send({ key: "o-1", headers: { a: "b" } })).rejects.toThrow("has no value");
    await send({ key: "o-1", value: null });
    await send({ key: undefined, value: "a" });
    const [deletion, keyless] = orders.cluster
      .partition("orders", 0)
      .batches.flatMap((batch) => [...decodeBatch(batch)]);
    expect([deletion?.key?.length, deletion?.value, keyless?.key]).toEqual([3, null, null]);
  });

  test("is refused when an unknown field may be meant as its value", async () => {
    const record = { ...place, key: "o-1", body: "12" };
    await expect(orders.log.producer().send(record)).rejects.toThrow('"body": write "value"');
  });
});

test("a bigint key is refused unless it has a serde", async () => {
  const record = { ...place, key: 100n, value: "a" };
  await expect(orders.log.producer().send(record)).rejects.toThrow("pass String(id)");
  await orders.log.producer({ key: { serialize: String } }).send(record);
  expect(stored()).toEqual(["a"]);
});
