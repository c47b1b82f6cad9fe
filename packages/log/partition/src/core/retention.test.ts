import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { retentionStart, type RetentionSegment } from "./retention.ts";

const DAY_MS = 86_400_000;
const now = { wallMs: 100 * DAY_MS, highWatermark: 1_000 };
const keep = { retentionMs: -1, retentionBytes: -1 };

/** Segments of 100 records and 1,000 bytes each, with these ages in days. */
function segments(...agesDays: readonly number[]): readonly RetentionSegment[] {
  return agesDays.map((ageDays, index) => ({
    baseOffset: index * 100,
    nextOffset: (index + 1) * 100,
    sizeBytes: 1_000,
    maxTimestampMs: now.wallMs - ageDays * DAY_MS,
    createdMs: 0,
  }));
}

describe("retentionStart", () => {
  it("keeps everything unless asked", () => {
    expect(retentionStart(segments(90, 80, 70), keep, now)).toBeUndefined();
  });

  it("drops old segments from the front, never the one that is being written", () => {
    const policy = { ...keep, retentionMs: 10 * DAY_MS };
    expect(retentionStart(segments(30, 20, 5, 1), policy, now)).toBe(200);
    expect(retentionStart(segments(30, 20), policy, now)).toBe(100);
    expect(retentionStart(segments(5, 30, 1), policy, now)).toBeUndefined();
  });

  it("keeps a segment whose age is just the retention time", () => {
    const policy = { ...keep, retentionMs: 10 * DAY_MS };
    expect(retentionStart(segments(10, 9, 1), policy, now)).toBeUndefined();
    expect(
      retentionStart(segments(10, 9, 1), { ...policy, retentionMs: 10 * DAY_MS - 1 }, now),
    ).toBe(100);
  });

  it("of 0 ms keeps only the records of this millisecond", () => {
    const policy = { ...keep, retentionMs: 0 };
    expect(retentionStart(segments(2, 1, 0, 0), policy, now)).toBe(200);
  });

  it("deletes a segment that ends at the high watermark, and none that ends above it", () => {
    const policy = { ...keep, retentionMs: 10 * DAY_MS };
    const at = (highWatermark: number) =>
      retentionStart(segments(30, 20, 5, 1), policy, { ...now, highWatermark });
    expect([at(200), at(199), at(99)]).toEqual([200, 100, undefined]);
  });

  it("keeps imported history: age counts from when the next segment began", () => {
    const policy = { ...keep, retentionMs: 10 * DAY_MS };
    const [first, ...rest] = segments(90, 80, 70);
    const next = rest.map((s) => ({ ...s, createdMs: now.wallMs - 9 * DAY_MS }));
    expect(retentionStart([...(first ? [first] : []), ...next], policy, now)).toBeUndefined();
    const imported = segments(90, 80, 70).map((s) => ({ ...s, createdMs: now.wallMs }));
    expect(retentionStart(imported, policy, now)).toBeUndefined();
  });

  it("counts a record from the future by the broker's clock, and keeps nothing behind it", () => {
    const policy = { ...keep, retentionMs: 10 * DAY_MS };
    const written = (...agesDays: readonly number[]) =>
      segments(...agesDays).map((segment, index) => ({
        ...segment,
        createdMs: now.wallMs - (40 - 10 * index) * DAY_MS,
      }));
    // Timestamps in microseconds, mistaken for milliseconds, are 50,000 years ahead.
    const inMicroseconds = -(now.wallMs * 999) / DAY_MS;
    expect(retentionStart(written(inMicroseconds, 20, 9, 1), policy, now)).toBe(200);
    expect(retentionStart(written(30, -1, 9, 1), policy, now)).toBe(200);
    expect(retentionStart(written(30, 20, -1, 1), policy, now)).toBe(200);
  });

  it("drops segments that a clock far ahead has dated, together with the next old one", () => {
    const policy = { ...keep, retentionMs: 10 * DAY_MS };
    const startOf = (...agesDays: readonly number[]) => {
      const dated = segments(...agesDays).map((one) => ({ ...one, createdMs: one.maxTimestampMs }));
      return retentionStart(dated, policy, now);
    };
    expect(startOf(30, -9_000, 20, 15, 1)).toBe(300);
    expect(startOf(30, -9_000, 20, 5, 1)).toBeUndefined();
    expect(startOf(5, -9_000, 20, 15, 1)).toBeUndefined();
  });

  it("never drops what is not committed", () => {
    const policy = { ...keep, retentionMs: 1 };
    const early = { ...now, highWatermark: 150 };
    expect(retentionStart(segments(30, 20, 10), policy, early)).toBe(100);
  });

  it("by a size of nothing leaves the segment that is being written", () => {
    expect(retentionStart(segments(3, 2, 1), { ...keep, retentionBytes: 0 }, now)).toBe(200);
  });

  it("by size leaves at least the size asked for, and less than a segment more", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 12_000 }), (retentionBytes) => {
        const all = segments(9, 8, 7, 6, 5, 4, 3, 2, 1, 0);
        const start = retentionStart(all, { ...keep, retentionBytes }, now) ?? 0;
        const leftBytes = (1_000 - start) * 10;
        expect(leftBytes).toBeGreaterThanOrEqual(Math.min(retentionBytes, 10_000));
        if (start < 900) expect(leftBytes - 1_000).toBeLessThan(retentionBytes);
      }),
    );
  });
});
