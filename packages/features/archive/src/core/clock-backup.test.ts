import { expect, it } from "vitest";
import { latestTimeOf, nextClockBackup, slowClocksAt } from "./clock-backup.ts";

const NOW_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;
const inUse = (behindMs: number, wallMs = NOW_MS) => ({
  wallMs,
  clocks: [{ behindMs, spreadMs: 0, untilMs: wallMs }],
});

it("backs up right clocks only once, and a slow one every few minutes", () => {
  const right = nextClockBackup(undefined, inUse(0));
  expect(nextClockBackup(right, inUse(30, NOW_MS + HOUR_MS))).toBe(right);
  const slow = nextClockBackup(right, inUse(HOUR_MS));
  expect(slow.clocks).toHaveLength(1);
  expect(nextClockBackup(slow, inUse(HOUR_MS + 30, NOW_MS + 60_000))).toBe(slow);
  expect(nextClockBackup(slow, inUse(HOUR_MS, NOW_MS + 360_000))).not.toBe(slow);
});

it("does not take a right clock for a slow one because another was ahead", () => {
  const backup = inUse(1_000 * HOUR_MS, NOW_MS + 1_000 * HOUR_MS);
  expect(slowClocksAt(backup, NOW_MS)).toEqual(inUse(0).clocks);
  expect(nextClockBackup(backup, inUse(0)).clocks).toEqual([]);
});

it("moves only the timestamps that a slow clock can have made", () => {
  const { clocks } = inUse(NOW_MS - HOUR_MS);
  expect(latestTimeOf(0, clocks)).toBe(NOW_MS - HOUR_MS);
  expect(latestTimeOf(NOW_MS - 9 * HOUR_MS, clocks)).toBe(NOW_MS - 9 * HOUR_MS);
});
