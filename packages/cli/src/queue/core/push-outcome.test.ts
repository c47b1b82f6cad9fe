import { expect, it } from "vitest";
import { keepsLastAttempt, pushOutcomeOf } from "./push-outcome.ts";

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
