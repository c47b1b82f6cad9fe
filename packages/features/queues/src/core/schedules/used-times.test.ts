import * as fc from "fast-check";
import { expect, it } from "vitest";
import { type UsedTimes, usedUpTo, withUsedTime } from "./used-times.ts";

const HOUR_MS = 3_600_000;
const usedBy = (times: readonly number[]) =>
  times.reduce<UsedTimes>((used, timeMs) => withUsedTime(used, timeMs), []);

it("keeps every used time in a few ranges, in whatever order the times come", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(HOUR_MS), { maxLength: 40, size: "max" }), (times) => {
      const used = usedBy(times);
      expect(used.length).toBeLessThanOrEqual(8);
      for (const timeMs of times) expect(usedUpTo(used, timeMs)).toBeGreaterThanOrEqual(timeMs);
    }),
  );
});

it("leaves the time that a clock jumped over unused, even if older gaps are larger", () => {
  const days = Array.from({ length: 20 }, (_, day) => day * 24 * HOUR_MS);
  const nowMs = days.at(-1)!;
  const used = usedBy([...days, nowMs + HOUR_MS, nowMs + 1_000]);
  expect(usedUpTo(used, nowMs + 2_000)).toBe(nowMs + 1_000);
});
