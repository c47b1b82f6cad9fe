import { encodeUtf8 } from "@stratalog/base";
import { expect, test } from "vitest";
import { xxhash32 } from "./xxhash32.ts";

// Computed by xxhash of Python, which wraps the reference implementation.
test.each([
  ["", 0x02cc5d05],
  ["a", 0x550d7456],
  ["abc", 0x32d153ff],
  ["0123456789abcdef", 0xc2c45b69],
  ["Nobody inspects the spammish repetition", 0xe2293b2f],
])("the checksum of %j", (text, checksum) => {
  const bytes = encodeUtf8(`--${text}-`);
  expect(xxhash32(bytes, 2, bytes.length - 1)).toBe(checksum);
});
