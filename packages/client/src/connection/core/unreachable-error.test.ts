import { CodedError } from "@stratalog/base";
import { expect, test } from "vitest";
import { unreachableError } from "./unreachable-error.ts";

test("the error of all brokers has the most telling subcode of any", () => {
  const subcodeOf = (...subcodes: readonly string[]): unknown => {
    const failures = subcodes.map((subcode, at): [string, CodedError] => [
      `a:${at}`,
      new CodedError("BROKER_NOT_AVAILABLE", "failed", { details: { subcode } }),
    ]);
    return unreachableError(new Map(failures)).details["subcode"];
  };
  expect(subcodeOf("other", "hung-up", "untrusted-certificate")).toBe("untrusted-certificate");
  expect(subcodeOf("other", "hung-up")).toBe("hung-up");
  expect(subcodeOf("other")).toBeUndefined();
});

test.each([
  ["BROKER_NOT_AVAILABLE", /Is the cluster running/],
  ["REQUEST_TIMED_OUT", /Is a machine overloaded/],
])("the advice after %s is %s", (code, advice) => {
  const failures = new Map([["a:1", new CodedError(code, "failed")]]);
  expect(unreachableError(failures).message).toMatch(advice);
});
