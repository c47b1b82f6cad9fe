import { machineTime } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { VirtualTime } from "./virtual-time.ts";

const DAY_MS = 86_400_000;

describe("VirtualTime", () => {
  it("advances both clocks together, and runs by itself", async () => {
    const time = new VirtualTime();
    await time.advance(3 * DAY_MS);
    for (const clock of ["wallMs", "monotonicMs"] as const) {
      const earliestMs = machineTime.clock[clock]();
      const shiftedMs = time.clock[clock]() - 3 * DAY_MS;
      expect(shiftedMs).toBeGreaterThanOrEqual(earliestMs - 1);
      expect(shiftedMs).toBeLessThanOrEqual(machineTime.clock[clock]() + 1);
    }
    const beforeMs = time.clock.monotonicMs();
    await new Promise<void>((resolve) => {
      time.timers.after(5, resolve);
    });
    expect(time.clock.monotonicMs() - beforeMs).toBeGreaterThanOrEqual(5);
  });

  it("runs timers that fall due in order, and none that is not due or was cancelled", async () => {
    const time = new VirtualTime();
    const ran: string[] = [];
    time.timers.after(60_000, () => ran.push("a minute"));
    time.timers.after(50_000, () => ran.push("less")).cancel();
    time.timers.after(3_600_000, () => ran.push("an hour")).cancel();
    const day = time.timers.after(DAY_MS, () => ran.push("a day"));
    time.timers.after(1_000, () => ran.push("a second"));
    await time.advance(DAY_MS - 60_000);
    expect(ran).toEqual(["a second", "a minute"]);
    day.cancel();
    await time.advance(DAY_MS);
    expect(ran).toEqual(["a second", "a minute"]);
  });

  it("runs a periodic task late on the way, and within one step of the end", async () => {
    const time = new VirtualTime();
    const startMs = time.clock.monotonicMs();
    const runsMs: number[] = [];
    const task = (): void => {
      const nowMs = time.clock.monotonicMs() - startMs;
      runsMs.push(nowMs);
      if (nowMs < 8 * DAY_MS) time.timers.after(1_000, task);
    };
    task();
    await time.advance(8 * DAY_MS);
    expect(runsMs.at(-1)).toBeGreaterThan(8 * DAY_MS - 2_000);
    expect(runsMs.length).toBeLessThan(200);
  });

  it("refuses negative times and more than a century", async () => {
    const time = new VirtualTime();
    for (const durationMs of [-1, Number.NaN, Number.POSITIVE_INFINITY, 200 * 366 * DAY_MS]) {
      await expect(time.advance(durationMs)).rejects.toThrow(RangeError);
    }
  });
});
