import { describe, expect, it } from "vitest";
import type { RetentionPolicy, RetentionSegment } from "./retention.ts";
import { type RetentionFinding, RetentionWatch } from "./retention-watch.ts";

const HOUR_MS = 3_600_000;
const BEGIN_MS = 1_000 * HOUR_MS;
/** The second check comes a hundredth of the retention time after the first. */
const CONFIRM_MS = HOUR_MS / 100;
const POLICY: RetentionPolicy = { retentionMs: HOUR_MS, retentionBytes: -1 };

/** Segments of 100 records and 1,000 bytes each, which expire at these times. */
function segments(...oldFromMs: readonly number[]): readonly RetentionSegment[] {
  return oldFromMs.map((fromMs, at) => ({
    baseOffset: at * 100,
    nextOffset: (at + 1) * 100,
    sizeBytes: 1_000,
    maxTimestampMs: BEGIN_MS + fromMs - HOUR_MS - 1,
    createdMs: 0,
  }));
}

const ONE_OLD = segments(0, HOUR_MS, HOUR_MS);

class Watched {
  readonly #watch = new RetentionWatch();
  /** How far the wall clock has jumped. */
  clockMovedMs = 0;

  check(
    atMs: number,
    segmentInfos: readonly RetentionSegment[] = ONE_OLD,
    policy: RetentionPolicy = POLICY,
  ): RetentionFinding {
    const wallMs = BEGIN_MS + atMs + this.clockMovedMs;
    const now = { wallMs, monotonicMs: 77 + atMs, highWatermark: 1_000 };
    return this.#watch.check(segmentInfos, policy, now);
  }

  startAt(...input: Parameters<Watched["check"]>): number | undefined {
    return this.check(...input).start;
  }
}

describe("old records", () => {
  it("are deleted at a check that is a hundredth of the retention time after the first one", () => {
    const watched = new Watched();
    const checks = [0, 1, CONFIRM_MS - 1, CONFIRM_MS].map((atMs) => watched.startAt(atMs));
    expect(checks).toEqual([undefined, undefined, undefined, 100]);
  });

  it("are deleted after five minutes, however long the retention time is", () => {
    const watched = new Watched();
    const long = { ...POLICY, retentionMs: 100 * HOUR_MS };
    const segmentInfos = segments(-100 * HOUR_MS, 0, 0);
    const checks = [0, 299_999, 300_000].map((atMs) => watched.startAt(atMs, segmentInfos, long));
    expect(checks).toEqual([undefined, undefined, 100]);
  });

  it("need two checks of their own when they expired after the first one", () => {
    const watched = new Watched();
    const segmentInfos = segments(0, 10, HOUR_MS);
    expect(watched.startAt(0, segmentInfos)).toBeUndefined();
    expect(watched.startAt(CONFIRM_MS, segmentInfos)).toBe(100);
    const rest = segmentInfos.slice(1);
    expect(watched.startAt(CONFIRM_MS + 1, rest)).toBeUndefined();
    expect(watched.startAt(2 * CONFIRM_MS, rest)).toBeUndefined();
    expect(watched.startAt(2 * CONFIRM_MS + 1, rest)).toBe(200);
  });

  it("need a new first check when they were not expired in between", () => {
    const watched = new Watched();
    watched.check(0);
    expect(watched.startAt(5, segments(HOUR_MS, HOUR_MS))).toBeUndefined();
    expect(watched.startAt(CONFIRM_MS)).toBeUndefined();
    expect(watched.startAt(2 * CONFIRM_MS)).toBe(100);
  });
});

describe("a wall clock", () => {
  it("may be corrected by a second between the checks, in either direction", () => {
    for (const clockMovedMs of [1_000, -1_000]) {
      const watched = new Watched();
      watched.check(2_000);
      watched.clockMovedMs = clockMovedMs;
      const finding = watched.check(2_000 + CONFIRM_MS);
      expect(finding).toEqual({ start: 100, clockMovedMs: undefined });
    }
  });

  it("that jumped further makes the check the first one, and is accepted when it stays", () => {
    for (const clockMovedMs of [1_001, -1_001]) {
      const watched = new Watched();
      watched.check(2_000);
      watched.clockMovedMs = clockMovedMs;
      const secondMs = 2_000 + CONFIRM_MS;
      expect(watched.check(secondMs)).toEqual({ start: undefined, clockMovedMs });
      expect(watched.startAt(secondMs + CONFIRM_MS - 1)).toBeUndefined();
      expect(watched.startAt(secondMs + CONFIRM_MS)).toBe(100);
    }
  });
});

describe("records beyond the size that is kept", () => {
  const bySize = { ...POLICY, retentionBytes: 2_000 };

  it("are deleted at the first check, including expired ones", () => {
    const segmentInfos = segments(0, HOUR_MS, HOUR_MS);
    expect(new Watched().startAt(0, segmentInfos, bySize)).toBe(100);
  });

  it("are deleted while expired ones behind them wait", () => {
    const watched = new Watched();
    expect(watched.startAt(0, segments(0, 0, HOUR_MS), bySize)).toBe(100);
    const grown = segments(0, 0, 0, 0, 0, HOUR_MS);
    expect(watched.startAt(CONFIRM_MS - 1, grown, bySize)).toBe(400);
    expect(watched.startAt(CONFIRM_MS, grown, bySize)).toBe(400);
  });

  it("do not count as the first check of records that expire later", () => {
    const watched = new Watched();
    watched.check(0);
    expect(watched.startAt(5, ONE_OLD, bySize)).toBe(100);
    expect(watched.startAt(CONFIRM_MS)).toBeUndefined();
  });
});
