import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { EventLoopDelay } from "./event-loop-delay.ts";

function start() {
  const timers = new ManualTime();
  const loop = { blockedMs: 0, workedMs: 0 };
  const clock = { wallMs: () => 0, monotonicMs: () => timers.monotonicMs() + loop.blockedMs };
  const delay = new EventLoopDelay({ clock, timers }, () => loop.workedMs);
  return { timers, loop, delay };
}

it("the delay of the event loop is what samples were late by, for ten seconds and all readers", () => {
  const { timers, loop, delay } = start();
  expect(delay.maxMs).toBe(0);
  loop.blockedMs += 200;
  timers.advance(50);
  for (let second = 0; second <= 10; second++) {
    expect([second, delay.maxMs, delay.maxMs]).toEqual([second, 200, 200]);
    loop.blockedMs += 1;
    timers.advance(1_000);
  }
  expect(delay.maxMs).toBe(1);
  delay.stop();
  expect(timers.pendingCount).toBe(0);
});

it.each([
  ["a busy event loop is sampled within 50 ms", 40, 7],
  ["an idle event loop is sampled less often", 0, 0],
])("%s", (_name, workedMs, seenMs) => {
  const { timers, loop, delay } = start();
  loop.workedMs += workedMs;
  timers.advance(50);
  loop.blockedMs += 7;
  timers.advance(50);
  expect(delay.maxMs).toBe(seenMs);
});

it("a delay that every sample has is seen each time", () => {
  const { timers, loop, delay } = start();
  for (let sample = 0; sample < 500; sample++) {
    loop.workedMs += 30;
    loop.blockedMs += 30;
    timers.advance(sample === 0 ? 50 : 20);
  }
  expect(delay.maxMs).toBe(30);
});
