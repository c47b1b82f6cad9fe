import { Readable } from "node:stream";
import { runInNewContext } from "node:vm";
import { CodedError, encodeUtf8 } from "@stratalog/base";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { fromPublicOffset, toPublicOffset } from "../public-offset.ts";
import { bytes, json, serializePlain, string } from "./serde.ts";
import type { StandardSchema } from "./standard-schema.ts";

/** A validator of positive numbers, as any Standard Schema library would offer it. */
const positive: StandardSchema<number> = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (value) =>
      typeof value === "number" && value > 0
        ? { value }
        : { issues: [{ message: "not a positive number" }] },
  },
};

const codeOf = (task: () => unknown): unknown => {
  try {
    task();
  } catch (error) {
    return CodedError.is(error) ? error.code : error;
  }
  return "nothing thrown";
};

function bytesOf(serialized: Uint8Array | string | null): Uint8Array {
  return typeof serialized === "string" ? encodeUtf8(serialized) : (serialized ?? new Uint8Array());
}

describe("serdes", () => {
  test("restore the value", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: "grapheme" }), fc.jsonValue(), (text, value) => {
        expect(string.deserialize(bytesOf(string.serialize(text)))).toBe(text);
        const serde = json();
        const back = serde.deserialize(bytesOf(serde.serialize(value)));
        expect(back).toEqual(JSON.parse(JSON.stringify(value)));
      }),
    );
    const raw = new Uint8Array([1, 2]);
    expect(bytes.deserialize(bytesOf(bytes.serialize(raw)))).toBe(raw);
  });

  test("validate with a Standard Schema both ways", () => {
    const serde = json(positive);
    expect(serde.deserialize(new Uint8Array([0x37]))).toBe(7);
    expect(codeOf(() => serde.serialize(-1))).toBe("SERDE_FAILED");
    expect(codeOf(() => serde.deserialize(new Uint8Array([0x30])))).toBe("SERDE_FAILED");
    const later = { ...positive["~standard"], validate: () => Promise.resolve({ value: 1 }) };
    expect(codeOf(() => json({ "~standard": later }).serialize(1))).toBe("SERDE_FAILED");
  });

  test("refuse other values with SERDE_FAILED", () => {
    expect(codeOf(() => string.deserialize(new Uint8Array([0xff])))).toBe("SERDE_FAILED");
    expect(codeOf(() => json().deserialize(new Uint8Array([0x7b])))).toBe("SERDE_FAILED");
    expect(codeOf(() => json().serialize(undefined))).toBe("SERDE_FAILED");
  });

  test("by default keep text and bytes, and write everything else as JSON", () => {
    const raw = new Uint8Array([9]);
    expect(serializePlain(raw)).toBe(raw);
    expect(serializePlain(null)).toBeNull();
    expect(serializePlain("a")).toBe("a");
    expect(serializePlain({ at: 5n })).toBe('{"at":"5"}');
  });

  test("take the bytes of every buffer and view, of any realm, without a copy", () => {
    const { buffer } = new Uint8Array([1, 2, 3, 4]);
    const shared = new SharedArrayBuffer(4);
    new Uint8Array(shared).set([1, 2, 3, 4]);
    const elsewhere: unknown = runInNewContext("new Uint8Array([1, 2, 3, 4]).buffer");
    for (const value of [
      buffer,
      shared,
      elsewhere,
      new DataView(buffer),
      new Uint16Array(buffer),
    ]) {
      expect([...bytesOf(serializePlain(value))]).toEqual([1, 2, 3, 4]);
    }
    const part = serializePlain(new Uint16Array(buffer, 2, 1));
    expect([...bytesOf(part)]).toEqual([3, 4]);
    expect(part).toMatchObject({ buffer });
    const sentAway = new Uint8Array([1]);
    structuredClone(sentAway, { transfer: [sentAway.buffer] });
    expect(codeOf(() => serializePlain(sentAway.buffer))).toBe("SERDE_FAILED");
  });

  const cyclic: Record<string, unknown> = {};
  cyclic["self"] = cyclic;
  test.each<[string, unknown]>([
    ["a Map", new Map([["a", 1]])],
    ["a Set", new Set([1])],
    ["a Blob", new Blob(["a"])],
    ["an error", new Error("a")],
    ["a promise", Promise.resolve("a")],
    ["NaN", Number.NaN],
    ["an invalid date", new Date("a")],
    ["a cycle", cyclic],
  ])("refuse %s, also inside of a value, where JSON would change it", (_what, value) => {
    const toJson = (each: unknown): unknown => json().serialize(each);
    for (const serialize of [serializePlain, toJson]) {
      expect(codeOf(() => serialize(value))).toBe("SERDE_FAILED");
      expect(codeOf(() => serialize({ lines: [{ value }] }))).toBe("SERDE_FAILED");
    }
  });

  test.each<[string, unknown]>([
    ["a query that was not awaited", { table: "orders", then: () => {} }],
    ["a stream", Readable.from(["a"])],
    ["a function", () => "a"],
  ])("refuse %s", (_what, value) => {
    expect(codeOf(() => serializePlain(value))).toBe("SERDE_FAILED");
    expect(codeOf(() => json().serialize(value))).toBe("SERDE_FAILED");
  });

  test("accept every value that JSON can represent", () => {
    class Ping {}
    const value = { ping: new Ping(), none: {}, note: null, at: new Date(0), left: undefined };
    const text = '{"ping":{},"none":{},"note":null,"at":"1970-01-01T00:00:00.000Z"}';
    expect(serializePlain(value)).toBe(text);
    expect(json().serialize(value)).toBe(text);
  });
});

describe("offsets", () => {
  test("are bigint outside and numbers inside", () => {
    expect(toPublicOffset(5)).toBe(5n);
    expect(fromPublicOffset(5n)).toBe(5);
    expect(codeOf(() => fromPublicOffset(-1n))).toBe("INVALID_REQUEST");
    expect(codeOf(() => fromPublicOffset(2n ** 60n))).toBe("INVALID_REQUEST");
    expect(codeOf(() => fromPublicOffset(1.5))).toBe("INVALID_REQUEST");
  });
});
