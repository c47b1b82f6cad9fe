import * as fc from "fast-check";
import { expect, it } from "vitest";
import { TimeMerge } from "./time-merge.ts";

it("merges filtered partitions as sorting them would, in steps of any size", async () => {
  const orders = fc.constantFrom("newest" as const, "oldest" as const);
  await fc.assert(
    fc.property(
      fc.array(fc.array(fc.nat(50))),
      fc.integer({ min: 1, max: 4 }),
      orders,
      (times, step, order) => {
        const sorted = (list: number[]) =>
          list
            .toSorted((a, b) => (order === "oldest" ? a - b : b - a))
            .map((timestampMs) => ({ timestampMs }));
        const isKept = (row: { timestampMs: number }) => row.timestampMs % 3 === 0;
        const logs = times.map(sorted);
        const merge = new TimeMerge([...logs.keys()], order);
        const merged = [];
        while (!merge.isDone) {
          for (const partition of merge.starved.slice(0, 1)) {
            const read = logs[partition]!.splice(0, step);
            merge.add(partition, {
              rows: read.filter(isKept),
              last: read.at(-1),
              isDone: read.length < step,
            });
          }
          merged.push(...merge.take(step));
        }
        expect(merged).toEqual(sorted(times.flat()).filter(isKept));
      },
    ),
  );
});
