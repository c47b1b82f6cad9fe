import { encodeUtf8 } from "@stratalog/base";
import { expect, it } from "vitest";
import { contentText } from "./byte-content.ts";
import { previewOf } from "./byte-text.ts";

it.each([
  ["a small long", "\0\0\0\0\0\0\0*", "binary", "00 00 00 00 00 00 00 2a", undefined],
  ["a large long", "\0\0\0\0\u0001abc", "binary", "00 00 00 00 01 61 62 63", undefined],
  ["Protobuf", "\b*", "binary", "08 2a", undefined],
  ["Avro of printable bytes", "\0\0\0\0\u0007T1", "binary", "54 31", 7],
  ["JSON behind a schema id", '\0\0\0\0\u0007{"a":1}\n', "text", '{"a":1}\n', 7],
  ["a coloured line", "\u001b[1mhi", "text", "\u001b[1mhi", undefined],
])("shows %s", (_what, stored, ...[kind, text, schemaId]) => {
  expect(previewOf(encodeUtf8(stored), 80)).toEqual({ kind, text, schemaId });
  expect(contentText(encodeUtf8(stored))).toBe(kind === "text" ? text : undefined);
});
