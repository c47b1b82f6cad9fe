import { expect, it } from "vitest";
import type { Fields } from "./field.ts";
import { int16, string } from "./kinds.ts";
import { MalformedMessage, MessageReader } from "./message-reader.ts";
import { MessageWriter } from "./message-writer.ts";
import { structCodec } from "./struct.ts";

function written(fields: Fields, version: number, value: object): string {
  const writer = new MessageWriter();
  structCodec(fields, { version, isFlexible: false }).write(writer, value);
  return Buffer.concat(writer.finish()).toString("hex");
}

it("writes null as null, and the default where no value is given", () => {
  const fields = { name: string.nullable().default("a") };
  expect(written(fields, 0, { name: null })).toBe("ffff");
  expect(written(fields, 0, {})).toBe("000161");
});

it("writes null as empty in versions that know no null", () => {
  const fields = { name: string.nullable(3) };
  expect(written(fields, 2, { name: null })).toBe("0000");
  expect(written(fields, 3, { name: null })).toBe("ffff");
});

it("refuses a tagged field that does not take the bytes that it announces", () => {
  const codec = structCodec({ code: int16.tagged(0) }, { version: 0, isFlexible: true });
  const read = (bytes: readonly number[]): unknown =>
    codec.read(new MessageReader(Uint8Array.from(bytes)));
  expect(read([1, 0, 2, 0, 7])).toEqual({ code: 7 });
  expect(() => read([1, 0, 3, 0, 7, 0])).toThrow(MalformedMessage);
  expect(() => read([1, 0, 1, 0, 7])).toThrow(MalformedMessage);
});
