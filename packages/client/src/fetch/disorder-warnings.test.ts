import * as fc from "fast-check";
import { expect, test } from "vitest";
import { disorderText } from "./disorder-text.ts";
import { DisorderWatch, WRITE_DELAY_MAX_MS } from "./core/disorder-watch.ts";

const HOUR_MS = 3_600_000;
const NOW_MS = Date.UTC(2026, 0, 31, 12);

interface Batch {
  readonly partition: number;
  readonly offset: number;
  readonly timeMs: number;
  readonly firstTimeMs?: number;
}

/** The warnings of a reader that chooses these batches, in this order. */
function warningsOf(batches: readonly Batch[]): string[] {
  const inbox = { nextOffset: 0, nextTimeMs: 0, nextFirstTimeMs: 0 };
  const feeds = [0, 1, 2].map((partition) => ({ topic: "orders", partition, inbox }));
  const watch = new DisorderWatch<(typeof feeds)[number]>(() => NOW_MS);
  return batches.flatMap(({ partition, offset, timeMs, firstTimeMs = timeMs }) => {
    Object.assign(inbox, { nextOffset: offset, nextTimeMs: timeMs, nextFirstTimeMs: firstTimeMs });
    const disorder = watch.see(feeds[partition]);
    return disorder === undefined ? [] : [disorderText(disorder)];
  });
}

const batch = (partition: number, offset: number, hours: number): Batch => ({
  partition,
  offset,
  timeMs: NOW_MS + hours * HOUR_MS,
});

test("writes that are stored within a producer's longest delay cause no warning", async () => {
  const delayMs = fc.constantFrom(0, 1, 5_000, WRITE_DELAY_MAX_MS);
  const write = fc.tuple(fc.nat(2), fc.constantFrom(0, 1, 2_000, HOUR_MS), delayMs, delayMs);
  const property = fc.property(fc.array(write, { maxLength: 50 }), (writes) => {
    let storedMs = NOW_MS - 50 * HOUR_MS;
    const batches = writes.map(([partition, pauseMs, ...delaysMs], offset) => {
      storedMs += pauseMs;
      const firstTimeMs = storedMs - Math.max(...delaysMs);
      return { partition, offset, firstTimeMs, timeMs: storedMs - Math.min(...delaysMs) };
    });
    expect(warningsOf(batches)).toEqual([]);
  });
  await fc.assert(property);
});

test("each partition whose time goes back is named once, with both offsets and times", () => {
  const warnings = warningsOf([
    batch(0, 7, -1),
    batch(0, 8, -2),
    batch(0, 9, -3),
    batch(1, 0, -1),
    batch(1, 1, -2),
  ]);
  expect(warnings).toEqual([
    expect.stringContaining(
      "orders/0 at offset 8 (2026-01-31T10:00:00.000Z) comes after " +
        "orders/0 at offset 7 (2026-01-31T11:00:00.000Z)",
    ),
    expect.stringContaining("out of order: orders/1 at offset 1"),
  ]);
});

test("a live reader notices an old record, although its own partition does not go back", () => {
  expect(warningsOf([batch(0, 0, -2), batch(1, 0, -1), batch(0, 1, -2)])).toEqual([
    expect.stringMatching(/out of order: orders\/0 at offset 1 .* after orders\/1 at offset 0/),
  ]);
});

test.for([0.001, 24])("a clock that is %d hours ahead is blamed on its own partition", (hours) => {
  expect(warningsOf([batch(0, 0, hours), batch(1, 0, 0), batch(2, 0, 0), batch(0, 1, 0)])).toEqual([
    expect.stringMatching(/out of order: orders\/0 at offset 0 .* is in the future/),
  ]);
});

test("a long batch is named only if another partition has passed its first record", () => {
  const long = { ...batch(0, 1, -1), firstTimeMs: NOW_MS - 3 * HOUR_MS };
  expect(warningsOf([batch(1, 0, -4), batch(0, 0, -2), long])).toEqual([]);
  expect(warningsOf([batch(1, 0, -2), long])).toEqual([
    expect.stringMatching(/offset 1 .* begin at 2026-01-31T09:00.* after orders\/1 at offset 0/),
  ]);
});

test("holes, and batches that are fetched again, do not go back in time", () => {
  const first = [batch(0, 0, -3), batch(1, 0, -2), batch(0, 1, -1)];
  expect(warningsOf([...first, batch(0, 2, -Infinity), ...first, batch(0, 2, 0)])).toEqual([]);
});

test("timestamps that are no dates can be named", () => {
  const batches = [2 ** 53 - 1, -1].map((timeMs, offset) => ({ partition: 0, offset, timeMs }));
  expect(warningsOf(batches)).toEqual([
    expect.stringMatching(/\(timestamp 9007199254740991\).*\(no timestamp\)/),
  ]);
});
