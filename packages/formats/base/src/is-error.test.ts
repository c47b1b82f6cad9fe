import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { CodedError } from "./coded-error.ts";
import { isError, messageOf } from "./is-error.ts";

it("recognises an error of another realm", () => {
  const error = runInNewContext('new TypeError("no such file")');
  expect(isError(error)).toBe(true);
  expect(CodedError.from(error).message).toBe("no such file");
});

it("does not take other thrown values for errors", () => {
  expect([null, undefined, "text", { name: "Error", message: "a" }].filter(isError)).toEqual([]);
  expect(messageOf(404)).toBe("404");
});
