import { expect, it } from "vitest";
import { jobRateText, sumActivity } from "./queue-activity.ts";

it("keeps a steady rate steady across a change of leader and in the current step", () => {
  const share = { retried: [0, 1, 0, 0], dead: [0, 0, 2, 0], elapsedMs: 1_000, coveredMs: 1e6 };
  const shares = [
    { ...share, done: [0, 0, 20, 50] },
    { ...share, done: [10, 50, 30, 0] },
  ];
  const { done, failed, dead } = sumActivity(shares, { stepMs: 5_000, stepCount: 3 }, 16_000);
  const trend = [5_000, 10_000, 15_000, 16_000].map((atMs) => ({ atMs, value: 10 }));
  expect(done).toEqual({ total: 160, perSecond: 10, trend });
  expect([failed.total, dead.total]).toEqual([6, 4]);
});

it("rounds no rate to zero", () => {
  expect([0, 1 / 720, 2.54, 1_234.4].map(jobRateText)).toEqual(["0", "0.0014", "2.5", "1,234"]);
});
