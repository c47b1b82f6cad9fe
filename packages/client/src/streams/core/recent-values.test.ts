import { expect, test } from "vitest";
import { RecentValues } from "./recent-values.ts";

test("recent values stay within their size, and keep the one that is in use", () => {
  const values = new RecentValues<number>(100, (_name, size) => size);
  const names = Array.from({ length: 200 }, (_none, at) => `key-${at}`);
  for (const [at, name] of names.entries()) {
    values.set("hot", 10);
    values.set(name, 1 + (at % 30));
    expect(values.get("hot")).toBe(10);
    expect(names.reduce((sum, one) => sum + (values.get(one) ?? 0), 10)).toBeLessThanOrEqual(100);
  }
  values.set("hot", 51);
  expect(values.get("hot")).toBeUndefined();
});
