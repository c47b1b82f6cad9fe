import { expect, test } from "vitest";
import { CopyBudget } from "./copy-budget.ts";
import type { Load } from "./load-watch.ts";

const MIB = 1024 * 1024;

/** The rate in MiB/s after some intervals of one load. */
function after(budget: CopyBudget, intervals: number, load: Load, growths = [0]): number {
  for (let count = 0; count < intervals; count++) budget.adjust(load, growths);
  return budget.bytesPerSecond / MIB;
}

test("the rate falls at once for producers, halves while they suffer, and grows back", () => {
  const budget = new CopyBudget(2048 * MIB);
  expect(after(budget, 1, "idle")).toBe(2048);
  const busy = after(budget, 1, "busy");
  expect(busy).toBe(16);
  expect(after(budget, 1, "disk")).toBe(busy / 2);
  expect(after(budget, 50, "loop")).toBe(1);
  expect(after(budget, 10, "busy")).toBeCloseTo(busy / 2);
  expect(after(budget, 11, "busy")).toBe(busy);
  expect(after(budget, 1, "idle")).toBe(2048);
});

test("every copy outruns its partition, unless the limit forbids it", () => {
  expect(after(new CopyBudget(500 * MIB), 50, "producers", [40 * MIB, 0])).toBe(2 * 81);
  expect(after(new CopyBudget(10 * MIB), 50, "producers", [40 * MIB])).toBe(10);
});

test("copies share the rate, and their waits count once for what caused them", () => {
  const budget = new CopyBudget(4 * MIB);
  after(budget, 1, "disk");
  expect([1, 2, 3].map(() => budget.take(MIB, 0))).toEqual([0, 498, 998]);
  expect(budget.throttledMs).toEqual({ producers: 0, disk: 998, loop: 0, limit: 0 });
});
