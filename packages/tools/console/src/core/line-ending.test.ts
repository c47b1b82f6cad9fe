import { expect, it } from "vitest";
import { lineEndingOf } from "./line-ending.ts";

it.each([
  ["a", false, "\n"],
  ["a\nb", false, undefined],
  ["a\r\nb\r\n", true, "\r\n"],
  ["a\r\nb\n", true, undefined],
])("restores %j (multiline: %s) with %j", (text, isMultiline, ending) => {
  expect(lineEndingOf(text, { isMultiline })).toBe(ending);
});
