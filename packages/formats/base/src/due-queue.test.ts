import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type DueEntry, DueQueue } from "./due-queue.ts";

const step = fc.oneof(
  { weight: 2, arbitrary: fc.record({ dueMs: fc.nat(20) }) },
  { weight: 1, arbitrary: fc.record({ removed: fc.nat() }) },
  { weight: 1, arbitrary: fc.constant({ readsFirst: true }) },
);

function inOrder(held: Set<DueEntry<number>>): DueEntry<number>[] {
  return [...held].toSorted((a, b) => a.dueMs - b.dueMs);
}

describe("DueQueue", () => {
  it("holds exactly what was not removed, by due time and then by arrival", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80, size: "max" }), (steps) => {
        const queue = new DueQueue<number>();
        const added: DueEntry<number>[] = [];
        const held = new Set<DueEntry<number>>();
        for (const one of steps) {
          if ("dueMs" in one) {
            const entry = queue.add(one.dueMs, added.length);
            added.push(entry);
            held.add(entry);
          } else if ("readsFirst" in one) {
            expect(queue.first).toBe(inOrder(held)[0]);
          } else {
            // The entry may have been removed before.
            const entry = added[one.removed % added.length];
            if (entry === undefined) continue;
            queue.remove(entry);
            held.delete(entry);
          }
        }
        expect(queue.size).toBe(held.size);
        const drained: number[] = [];
        for (let first = queue.first; first !== undefined; first = queue.first) {
          drained.push(first.value);
          queue.remove(first);
        }
        expect(drained).toEqual(inOrder(held).map((entry) => entry.value));
      }),
    );
  });
});

it("lists the values that are due by a time, and keeps them", () => {
  const queue = new DueQueue<number>();
  const times = Array.from({ length: 100 }, (_, at) => (at * 37) % 100);
  for (const dueMs of times) queue.add(dueMs, dueMs);
  const sorted = queue.valuesDueBy(40).toSorted((a, b) => a - b);
  expect(sorted).toEqual(Array.from({ length: 41 }, (_, at) => at));
  expect(queue.size).toBe(100);
});
