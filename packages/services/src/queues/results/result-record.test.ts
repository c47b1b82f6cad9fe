import { expect, it } from "vitest";
import { outranks } from "./result-record.ts";

it.each([
  ["a higher token of the same term", { term: 2, token: 6 }, true],
  ["a lower token after a restore", { term: 1_000_002, token: 1 }, true],
  ["a deposed leader's late write", { term: 1, token: 4 }, false],
  ["an earlier attempt's late write", { term: 2, token: 4 }, false],
  ["a repeated report", { term: 2, token: 5 }, false],
])("whether %s replaces a stored result", (_what, entry, replaces) => {
  expect(outranks(entry, { term: 2, token: 5 })).toBe(replaces);
});
