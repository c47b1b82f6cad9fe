import { expect, it } from "vitest";
import { afterPeriod, type Timers } from "../ports/timers.ts";
import { ManualTime } from "../testing/manual-time.ts";
import { withCoalescing } from "./coalescing-timers.ts";

function start(): { time: ManualTime; timers: Timers } {
  const time = new ManualTime();
  const plain: Timers = {
    after: (delayMs, task) => time.after(delayMs, task),
    endOfTurn: (task) => time.endOfTurn(task),
    endOfStep: (task) => time.endOfStep(task),
  };
  time.advance(1_000 - (time.monotonicMs() % 1_000));
  return { time, timers: withCoalescing(plain, time) };
}

it("periodic work that began at different times shares its timers", () => {
  const { time, timers } = start();
  const startMs = time.monotonicMs();
  const rounds: string[] = [];
  const repeat = (periodMs: number): void =>
    void afterPeriod(timers, periodMs, () => {
      rounds.push(`${periodMs} at ${time.monotonicMs() - startMs}`);
      repeat(periodMs);
    });
  repeat(1_000);
  time.advance(130);
  repeat(500);
  time.advance(400);
  expect(time.pendingCount).toBe(1);
  time.advance(1_000);
  expect(rounds).toEqual(["500 at 500", "1000 at 1000", "500 at 1000", "500 at 1500"]);
});

it("a cancelled task does not run, and the last one takes the timer with it", () => {
  const { time, timers } = start();
  let count = 0;
  const task = (): void => {
    count++;
  };
  afterPeriod(timers, 100, () => later.cancel());
  const later = afterPeriod(timers, 100, task);
  afterPeriod(timers, 100, task);
  time.advance(100);
  afterPeriod(timers, 100, task).cancel();
  expect([count, time.pendingCount]).toEqual([1, 0]);
});
