import { expect, it } from "vitest";
import { checkTopicPattern, matchesPattern, TOPIC_PATTERN_LENGTH_MAX } from "./topic-pattern.ts";

it("a pattern matches whole names", () => {
  expect(matchesPattern("orders.*", "orders-eu")).toBe(true);
  expect(matchesPattern("orders", "orders-eu")).toBe(false);
  expect(matchesPattern("^(a|b)$", "b")).toBe(true);
});

it("only what ends in time is a pattern", () => {
  expect(checkTopicPattern("\\pL+[0-9]{2}")).toBeUndefined();
  expect(checkTopicPattern("(a")).toContain("RE2 syntax");
  expect(checkTopicPattern("(?=a)a")).toContain("RE2 syntax");
  expect(checkTopicPattern("((a{100}){100}){100}")).toContain("RE2 syntax");
  expect(checkTopicPattern("a".repeat(TOPIC_PATTERN_LENGTH_MAX + 1))).toContain(
    "at most 1000 characters",
  );
  expect(matchesPattern("(a*)*b", "a".repeat(249))).toBe(false);
});

it("more patterns than are kept still match", () => {
  for (let number = 0; number < 1_500; number++) {
    expect(matchesPattern(`topic-${number}`, `topic-${number}`)).toBe(true);
  }
  expect(matchesPattern("topic-0", "topic-0")).toBe(true);
});
