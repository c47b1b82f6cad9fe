import { describe, expect, it } from "vitest";
import { WaitNotices } from "./wait-notices.ts";

/** The times at which a line is due, of attempts every `pauseMs`. */
function toldAt(notices: WaitNotices, attempts: { fromMs: number; toMs: number; pauseMs: number }) {
  const told: number[] = [];
  const { fromMs, toMs, pauseMs } = attempts;
  for (let nowMs = fromMs; nowMs < toMs; nowMs += pauseMs) {
    if (notices.isDue("orders", nowMs)) told.push(nowMs);
  }
  return told;
}

describe("WaitNotices", () => {
  it("are due after two seconds, and again every five minutes", () => {
    const told = toldAt(new WaitNotices(), { fromMs: 0, toMs: 650_000, pauseMs: 500 });
    expect(told).toEqual([2_000, 302_000, 602_000]);
  });

  it("start again after the wait has ended or paused", () => {
    const notices = new WaitNotices();
    expect(toldAt(notices, { fromMs: 0, toMs: 1_900, pauseMs: 100 })).toEqual([]);
    notices.end("orders");
    expect(toldAt(notices, { fromMs: 1_900, toMs: 3_800, pauseMs: 100 })).toEqual([]);
    expect(toldAt(notices, { fromMs: 60_000, toMs: 62_500, pauseMs: 1_000 })).toEqual([62_000]);
  });

  it("use the caller's start time", () => {
    const notices = new WaitNotices();
    expect(notices.isDue("orders", 5_000, 2_900)).toBe(true);
    expect(notices.isDue("orders", 5_100, 2_900)).toBe(false);
  });
});
