import { silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { TickSource } from "./tick-source.ts";

/** A clock that can run ahead of the timers, as after a pause of the process. */
class StallingTime extends ManualTime {
  stalledMs = 0;

  override monotonicMs(): number {
    return super.monotonicMs() + this.stalledMs;
  }
}

function start(restTicks = (): number => 1) {
  const time = new StallingTime();
  let count = 0;
  const onTick = (): void => {
    count++;
  };
  const rests: number[] = [];
  const onRested = (tickCount: number): void => void rests.push(tickCount);
  const shared = { clock: time, timers: time, logger: silentLogger, onTick, restTicks, onRested };
  const ticks = new TickSource({ ...shared, tickMs: 50, stallMs: 500 });
  ticks.start();
  return { time, ticks, rests, count: () => count };
}

describe("TickSource", () => {
  it("ticks once per interval", () => {
    const { time, count } = start();
    time.advance(1000);
    expect(count()).toBe(20);
  });

  it("repeats late ticks, a few at a time", () => {
    const { time, count } = start();
    time.stalledMs += 100;
    time.advance(50);
    expect(count()).toBe(2);
  });

  it("skips the tick after a stall, so that sockets are read first", () => {
    const { time, ticks, count } = start();
    time.stalledMs += 10_000;
    time.advance(50);
    expect([count(), ticks.stallCount]).toEqual([0, 1]);
    time.advance(50);
    expect(count()).toBe(1);
  });

  it("goes on ticking on a host that is slow all the time", () => {
    const { time, count } = start();
    for (let i = 0; i < 10; i++) {
      time.stalledMs += 1000;
      time.advance(50);
    }
    expect(count()).toBe(5);
  });

  it("fires once for all ticks of a rest", () => {
    const { time, ticks, rests, count } = start(() => 5);
    time.advance(750);
    expect([rests, count(), ticks.stallCount]).toEqual([[4, 4, 4], 3, 0]);
  });

  it("ticks within one interval after a rest is ended, and loses no tick", () => {
    let restTicks = 5;
    const { time, ticks, rests, count } = start(() => restTicks);
    time.advance(120);
    restTicks = 1;
    ticks.endRest();
    time.advance(50);
    expect([rests, count()]).toEqual([[2], 1]);
    time.advance(100);
    expect([rests, count()]).toEqual([[2], 3]);
  });

  it("does not tick once stopped", () => {
    const { time, ticks, count } = start();
    ticks.stop();
    time.advance(1000);
    expect([count(), time.pendingCount]).toEqual([0, 0]);
  });
});
