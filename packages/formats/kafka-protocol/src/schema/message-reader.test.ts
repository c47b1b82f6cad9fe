import { describe, expect, it } from "vitest";
import { arrayOf, bytes, int32, string, uuid } from "./kinds.ts";
import type { Field } from "./field.ts";
import { MalformedMessage, MessageReader } from "./message-reader.ts";

const OLD = { version: 0, isFlexible: false };
const FLEXIBLE = { version: 0, isFlexible: true };

const read = (field: Field, encoding: typeof OLD, hex: string): unknown =>
  field.codec(encoding).read(new MessageReader(Buffer.from(hex, "hex")));

describe("refuses", () => {
  it.each([
    ["an array of 2^31 - 1 elements", arrayOf(int32), OLD, "7fffffff00000001"],
    ["a compact array of 2^32 - 2 elements", arrayOf(int32), FLEXIBLE, "ffffffff0f00000001"],
    ["bytes of 2 GiB", bytes, OLD, "7fffffff00"],
    ["compact bytes of 4 GiB", bytes, FLEXIBLE, "ffffffff0f00"],
    ["a text beyond the end", string, OLD, "00036f72"],
    ["a length that does not end", string, FLEXIBLE, "ff".repeat(64)],
    ["a length that is cut", string, FLEXIBLE, "ffff"],
    ["a length of more than 32 bits", string, FLEXIBLE, "ffffffff1f"],
    ["a number that is cut", int32, OLD, "000000"],
    ["null where there may be none", string, OLD, "ffff"],
  ] as const)("%s", (_name, field, encoding, hex) => {
    expect(() => read(field, encoding, hex)).toThrow(MalformedMessage);
  });

  it("many small arrays whose elements would fill the memory", () => {
    const row = Buffer.concat([Buffer.from([0, 0, 0x9c, 0x40]), Buffer.alloc(40_000 * 2)]);
    const reader = new MessageReader(Buffer.concat(Array.from({ length: 10 }, () => row)));
    const codec = arrayOf(string).codec(OLD);
    const readAll = (): void => {
      while (reader.remaining > 0) codec.read(reader);
    };
    expect(readAll).toThrow(MalformedMessage);
  });
});

it("reads 64-bit integers exactly up to 2^53, and ids as text", () => {
  const reader = new MessageReader(Buffer.from("001fffffffffffffffe0000000000001", "hex"));
  expect([reader.int64(), reader.int64()]).toEqual([2 ** 53 - 1, 1 - 2 ** 53]);
  expect(read(uuid, OLD, "0c1f5f0c53f04b598d6b7b0f3a9e0001")).toBe(
    "0c1f5f0c-53f0-4b59-8d6b-7b0f3a9e0001",
  );
});
