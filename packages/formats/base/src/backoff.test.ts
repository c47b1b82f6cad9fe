import { expect, it } from "vitest";
import { backoffDelayMs, EQUAL_JITTER, jitteredMs } from "./backoff.ts";

it("doubles the delay up to its limit, also after so many failures that the power overflows", () => {
  const backoff = { firstMs: 10, maxMs: 50 };
  const delays = [1, 2, 3, 4, 5_000].map((count) => backoffDelayMs(backoff, count));
  expect(delays).toEqual([10, 20, 40, 50, 50]);
});

it("grows by another factor, without a limit", () => {
  const delays = [1, 2, 3].map((count) => backoffDelayMs({ firstMs: 250, factor: 4 }, count));
  expect(delays).toEqual([250, 1_000, 4_000]);
});

it.each([
  [EQUAL_JITTER, [50, 75, 100]],
  [{ below: 0.2, above: 0.2 }, [80, 100, 120]],
  [{ below: 0.2, above: 0.2, maxMs: 100 }, [80, 90, 100]],
])("spreads a delay evenly over the range of %o", (jitter, delays) => {
  const delayAt = (fraction) => jitteredMs(100, jitter, { fraction: () => fraction });
  expect([0, 0.5, 1].map(delayAt)).toEqual(delays);
});
