import { CodedError } from "@stratalog/base";
import { expect, it } from "vitest";
import { blamedOn, problemOf, unavailable, withProblem } from "./problem.ts";

it.each([
  ["BROKER_NOT_AVAILABLE", false, "write", 503, true],
  ["BROKER_NOT_AVAILABLE", true, "write", 504, false],
  ["THROTTLED", true, "write", 504, false],
  ["REQUEST_TIMED_OUT", true, "writeWithIds", 504, true],
  ["REQUEST_TIMED_OUT", true, "read", 503, true],
  ["MESSAGE_TOO_LARGE", true, "write", 413, false],
  ["CORRUPT_BATCH", false, "read", 502, true],
] as const)(
  "answers %s (outcome unknown: %s) of a %s",
  (code, outcomeUnknown, kind, status, safeToRetry) => {
    const problem = problemOf(new CodedError(code, "failed", { outcomeUnknown }), kind);
    expect(problem).toMatchObject({ code, status, safeToRetry });
  },
);

it("keeps the outcomes of a batch that a stop has ended", () => {
  const outcomes = [{ status: "unknown", error: { code: "CLOSED", message: "closed" } }];
  const closed = withProblem(new CodedError("CLOSED", "closed", { outcomeUnknown: true }), {
    outcomes,
  });
  const problem = problemOf(blamedOn(unavailable("stopping"), closed), "write");
  expect(problem).toMatchObject({ status: 504, detail: "stopping", safeToRetry: false, outcomes });
});
