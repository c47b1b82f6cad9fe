import { expect, it } from "vitest";
import { backoffDelayMs } from "./backoff.ts";

it("doubles the delay up to its limit, also after so many failures that the power overflows", () => {
  const backoff = { firstMs: 10, maxMs: 50 };
  const delays = [1, 2, 3, 4, 5_000].map((count) => backoffDelayMs(backoff, count));
  expect(delays).toEqual([10, 20, 40, 50, 50]);
});

it("grows by another factor, without a limit", () => {
  const delays = [1, 2, 3].map((count) => backoffDelayMs({ firstMs: 250, factor: 4 }, count));
  expect(delays).toEqual([250, 1_000, 4_000]);
});
