import { CodedError } from "@stratalog/base";
import { expect, it } from "vitest";
import { blamedOn, problemOf, unavailable, withProblem } from "./problem.ts";

it.each([
  ["BROKER_NOT_AVAILABLE", false, "write", { status: 503, safeToRetry: true }],
  ["BROKER_NOT_AVAILABLE", true, "write", { status: 504, safeToRetry: false }],
  ["THROTTLED", true, "write", { status: 504, safeToRetry: false }],
  ["REQUEST_TIMED_OUT", true, "writeWithIds", { status: 504, safeToRetry: true }],
  ["REQUEST_TIMED_OUT", true, "read", { status: 503, safeToRetry: true }],
  ["MESSAGE_TOO_LARGE", true, "write", { status: 413, safeToRetry: false }],
  ["CORRUPT_BATCH", false, "read", { status: 502, safeToRetry: true }],
] as const)("answers %s (outcome unknown: %s) of a %s", (code, outcomeUnknown, kind, wanted) => {
  const problem = problemOf(new CodedError(code, "failed", { outcomeUnknown }), kind);
  expect(problem).toMatchObject({ code, ...wanted });
});

it("keeps the outcomes of a batch that a stop has ended", () => {
  const outcomes = [{ status: "unknown", error: { code: "CLOSED", message: "closed" } }];
  const closed = withProblem(new CodedError("CLOSED", "closed", { outcomeUnknown: true }), {
    outcomes,
  });
  const problem = problemOf(blamedOn(unavailable("stopping"), closed), "write");
  expect(problem).toMatchObject({ status: 504, detail: "stopping", safeToRetry: false, outcomes });
});

it("names the setting that refuses a large record", () => {
  const error = new CodedError("MESSAGE_TOO_LARGE", "too large", { details: { maxBytes: 1_024 } });
  expect(problemOf(error, "write").detail).toContain("max.message.bytes");
});
