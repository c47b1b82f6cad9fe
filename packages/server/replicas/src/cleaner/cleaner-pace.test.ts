import { ManualTime } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import type { Load } from "../copy/load-watch.ts";
import { CleanerPace } from "./cleaner-pace.ts";

/** Returns a step of 10 ms of work and a wait. It resolves with the sum of all pauses. */
function steps(load: Load, bytesPerSecond: number): (waitMs: number) => Promise<number> {
  const manual = new ManualTime();
  const pace = new CleanerPace({
    time: { clock: manual, timers: manual },
    signal: new AbortController().signal,
    bytesPerSecond,
    busyShare: 0.5,
    load: () => load,
  });
  return async (waitMs) => {
    manual.advance(10);
    const admitted = pace.admit(1_000);
    manual.advance(waitMs);
    await admitted;
    return pace.throttledMs;
  };
}

test.each([
  ["idle", 1e9, 0],
  ["busy", 1e9, 10],
  ["disk", 1e9, 70],
  ["idle", 10_000, 90],
] as const)(
  "at load %s and %i bytes/s, 10 ms of work cost %i ms",
  async (load, bytesPerSecond, pauseMs) => {
    expect(await steps(load, bytesPerSecond)(pauseMs)).toBe(pauseMs);
  },
);

test("a pause that ends late shortens the next one", async () => {
  const step = steps("busy", 1e9);
  expect([await step(11), await step(9)]).toEqual([11, 20]);
});
