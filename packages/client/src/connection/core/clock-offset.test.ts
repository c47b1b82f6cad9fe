import { expect, test } from "vitest";
import { ClockOffset, clockSample } from "./clock-offset.ts";

const NOW_MS = 1_800_000_000_000;
const aheadBy = (offsetMs: number, roundTripMs = 0) =>
  clockSample(NOW_MS + offsetMs, NOW_MS, roundTripMs);

function trusted(): ClockOffset {
  const offset = new ClockOffset();
  offset.onJump(NOW_MS, 0);
  offset.onSample(aheadBy(0));
  offset.stampOf(NOW_MS);
  return offset;
}

test("a difference that the round trip explains changes nothing", () => {
  const offset = trusted();
  offset.onSample(aheadBy(-300, 400));
  expect([offset.isDoubted, offset.stampOf(NOW_MS)]).toEqual([false, NOW_MS]);
  offset.onSample(aheadBy(-300, 200));
  expect([offset.isDoubted, offset.stampOf(NOW_MS)]).toEqual([true, NOW_MS]);
});

test("after a correction backwards, timestamps advance at half speed until they are right", () => {
  const offset = trusted();
  offset.beginVote()([aheadBy(-1_000)], 1);
  const stamps = [0, 1_000, 2_000, 3_000].map((afterMs) => offset.stampOf(NOW_MS + afterMs));
  expect(stamps.map((stampMs) => stampMs - NOW_MS)).toEqual([0, 500, 1_000, 2_000]);
});

test("timestamps that are an hour ahead are corrected at once", () => {
  const offset = trusted();
  offset.beginVote()([aheadBy(-3_600_000)], 1);
  expect(offset.stampOf(NOW_MS)).toBe(NOW_MS - 3_600_000);
});

test("a correction stays while a broker is down and another is wrong", () => {
  const offset = trusted();
  offset.beginVote()([aheadBy(2_000), aheadBy(2_000), aheadBy(-9_000)], 3);
  offset.beginVote()([aheadBy(2_000), aheadBy(-9_000)], 3);
  offset.beginVote()([aheadBy(-9_000)], 3);
  expect(offset.offsetMs).toBe(2_000);
});

test("a vote does not count for a clock that was set meanwhile", () => {
  const offset = trusted();
  const endVote = offset.beginVote();
  offset.onJump(NOW_MS + 5_000, 0);
  endVote([aheadBy(0)], 1);
  expect(offset.isChecked).toBe(false);
});
