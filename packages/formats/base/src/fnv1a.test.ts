import { expect, it } from "vitest";
import { fnv1a } from "./fnv1a.ts";
import { encodeUtf8 } from "./text.ts";

it.each([
  ["", 0x811c9dc5],
  ["a", 0xe40c292c],
  ["foobar", 0xbf9cf968],
])("gives the standard hash of %j, alone and as a range", (text, hash) => {
  expect(fnv1a(encodeUtf8(text))).toBe(hash);
  expect(fnv1a(encodeUtf8(`<${text}>`), 1, 1 + text.length)).toBe(hash);
});
