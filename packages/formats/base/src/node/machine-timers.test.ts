import { performance } from "node:perf_hooks";
import { describe, expect, it, vi } from "vitest";
import { machineClock } from "./machine-clock.ts";
import { machineTimers } from "./machine-timers.ts";

/** Time until a timer fired. */
function firedAfterMs(delayMs: number): Promise<number> {
  const startMs = performance.now();
  return new Promise((resolve) => {
    machineTimers.after(delayMs, () => resolve(performance.now() - startMs));
  });
}

describe("machineTimers", () => {
  it("never fires early, also by a fraction of a millisecond", async () => {
    for (let delayMs = 0.45; delayMs < 8; delayMs += 0.25) {
      expect(await firedAfterMs(delayMs)).toBeGreaterThanOrEqual(delayMs);
    }
  });

  it("splits delays that are longer than Node's timers allow", () => {
    const dayMs = 86_400_000;
    vi.useFakeTimers();
    const clock = vi.spyOn(machineClock, "monotonicMs").mockImplementation(() => Date.now());
    const set = vi.spyOn(globalThis, "setTimeout");
    try {
      let fired = 0;
      machineTimers.after(60 * dayMs, () => fired++);
      // Node and these fake timers run a longer timer after one millisecond.
      expect(set.mock.lastCall?.[1]).toBeLessThan(2 ** 31);
      vi.advanceTimersByTime(60 * dayMs - 1);
      expect(fired).toBe(0);
      // A long timer is rounded up.
      vi.advanceTimersByTime(2);
      expect(fired).toBe(1);
    } finally {
      set.mockRestore();
      clock.mockRestore();
      vi.useRealTimers();
    }
  });

  it("does not fire once cancelled", async () => {
    let fired = 0;
    const timer = machineTimers.after(2, () => fired++);
    timer.cancel();
    await new Promise<void>((resolve) => {
      machineTimers.after(10, resolve);
    });
    expect(fired).toBe(0);
  });
});
