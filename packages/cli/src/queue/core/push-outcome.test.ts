import { expect, it } from "vitest";
import { keepsLastAttempt, pushOutcomeOf, retryAfterMs } from "./push-outcome.ts";

it.each([
  ["done", [200, 202, 204, 299]],
  ["dead", [422]],
  ["unavailable", [502, 503, 504, "disconnected"]],
  ["failed", [301, 307, 400, 401, 404, 410, 429, 500, "timed out"]],
  ["unsent", ["unsent"]],
] as const)("a request is %s after %j", (outcome, ends) => {
  expect(ends.map(pushOutcomeOf)).toEqual(ends.map(() => outcome));
});

it("only the last of several attempts is kept, and only while no other job succeeds", () => {
  expect(keepsLastAttempt({ attempt: 5, attempts: 5 }, false)).toBe(true);
  expect(keepsLastAttempt({ attempt: 5, attempts: 3 }, false)).toBe(true);
  expect(keepsLastAttempt({ attempt: 4, attempts: 5 }, false)).toBe(false);
  expect(keepsLastAttempt({ attempt: 5, attempts: 5 }, true)).toBe(false);
  expect(keepsLastAttempt({ attempt: 1, attempts: 1 }, false)).toBe(false);
});

it.each([
  ["120", 120_000],
  ["9".repeat(400), 3_600_000],
  ["Tue, 01 Jan 2030 00:00:30 GMT", 30_000],
  ["Wed, 02 Jan 2030 00:00:00 GMT", 3_600_000],
  ["Mon, 31 Dec 2029 00:00:00 GMT", undefined],
  ["0", undefined],
  ["-5", undefined],
  ["in 2031", undefined],
  [undefined, undefined],
])("Retry-After %#", (header, waitMs) => {
  expect(retryAfterMs(header, (date) => Date.parse(date) - Date.UTC(2030, 0, 1))).toBe(waitMs);
});
