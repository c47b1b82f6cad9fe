import type { Time } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { CleanerPace } from "./cleaner-pace.ts";

test.each([
  ["idle", 1e9, 0],
  ["busy", 1e9, 10],
  ["disk", 1e9, 70],
  ["idle", 10_000, 90],
] as const)(
  "at load %s and %i bytes/s, 10 ms of work cost %i ms",
  async (load, bytesPerSecond, pauseMs) => {
    const manual = new ManualTime();
    const time: Time = { clock: manual, timers: manual };
    const { signal } = new AbortController();
    const pace = new CleanerPace({
      time,
      signal,
      bytesPerSecond,
      busyShare: 0.5,
      load: () => load,
    });
    manual.advance(10);
    const admitted = pace.admit(1_000);
    manual.advance(pauseMs);
    await admitted;
    expect(pace.throttledMs).toBe(pauseMs);
  },
);
