import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { expect, it } from "vitest";
import { outranks, RESULT_FIELDS, resultRecord, withResultValue } from "./result-record.ts";

it.each([
  ["a higher token of the same term", { term: 2, token: 6 }, true],
  ["a lower token after a restore", { term: 1_000_002, token: 1 }, true],
  ["a deposed leader's late write", { term: 1, token: 4 }, false],
  ["an earlier attempt's late write", { term: 2, token: 4 }, false],
  ["a repeated report", { term: 2, token: 5 }, false],
])("whether %s replaces a stored result", (_what, entry, replaces) => {
  expect(outranks(entry, { term: 2, token: 5 })).toBe(replaces);
});

const FIELDS = {
  partition: 1,
  offset: 2,
  term: 3,
  token: 4,
  attempt: 5,
  worker: "wörker",
  startedMs: 6,
  finishedMs: 7,
};

it("an entry keeps every field when it gets another value", () => {
  const fields = { ...FIELDS, isNull: true, problem: "too large" };
  expect(Object.keys(fields)).toEqual(Object.keys(RESULT_FIELDS));
  expect(withResultValue(fields, "text")).toStrictEqual({ ...fields, value: "text" });
});

it("an entry's record has the address as its key, and only the other fields in its header", () => {
  const value = encodeUtf8("result");
  const record = resultRecord({ ...FIELDS, value });
  expect(record).toMatchObject({ value, timestampMs: 7, headers: [{ key: "job" }] });
  expect(decodeUtf8(record.key!)).toBe("1/2");
  expect(JSON.parse(decodeUtf8(record.headers![0]!.value!))).toStrictEqual(FIELDS);
});
