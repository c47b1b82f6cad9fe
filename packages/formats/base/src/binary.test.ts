import { expect, it } from "vitest";
import { looksBinary } from "./binary.ts";

it.each([
  ["a long", "000000000000002a"],
  ["an int with its low byte first", "2a2b0000"],
  ["Avro behind a schema id", "00000000075406416e6e"],
  ["Protobuf with one long string", `0a1e${"61".repeat(30)}`],
])("takes %s for binary", (_what, hex) => {
  expect(looksBinary(Buffer.from(hex, "hex"))).toBe(true);
});

it.each(["", "a\tb\r\n", "\u001b[31mred\u001b[0m", "a text that ends as in C\0"])(
  "takes %j for text",
  (text) => {
    expect(looksBinary(Buffer.from(text))).toBe(false);
  },
);
