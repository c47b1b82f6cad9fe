import { expect, it } from "vitest";
import { hasOverdueRecords } from "./overdue-records.ts";

const HOUR_MS = 3_600_000;
const MIGRATED_MS = 1_000 * HOUR_MS;
const BY_AGE = { retentionMs: HOUR_MS, retentionBytes: -1 };
const BY_SIZE = { retentionMs: -1, retentionBytes: 50 };

/** Segments of ten records and 100 bytes, each begun so many hours after the migration. */
function segmentsAt(...hours: readonly number[]) {
  return hours.map((hour, at) => {
    const createdMs = MIGRATED_MS + hour * HOUR_MS;
    const offsets = { baseOffset: at * 10, nextOffset: at * 10 + 10 };
    return { ...offsets, sizeBytes: 100, createdMs, maxTimestampMs: createdMs };
  });
}

const [OLD, NEXT] = segmentsAt(-5, -2);

it.each([
  ["the newest segment was too old", segmentsAt(-5), BY_AGE, 0, true],
  ["others have followed it", segmentsAt(-5, 1, 2), BY_AGE, 0, true],
  ["a slow clock has dated the next one", segmentsAt(-5, -0.01), BY_AGE, 0, true],
  ["an empty one followed it before", [OLD, { ...NEXT, nextOffset: 10 }], BY_AGE, 0, true],
  ["the replica was rebuilt", [{ ...OLD, createdMs: MIGRATED_MS }], BY_AGE, 0, true],
  ["the newest segment was too large", segmentsAt(-0.5), BY_SIZE, 0, true],
  ["a user has deleted the surplus", segmentsAt(-0.5), BY_SIZE, 6, false],
  ["a user has deleted the old records", segmentsAt(-5, 1), BY_AGE, 10, false],
  ["only an older segment was too old", segmentsAt(-5, -0.5), BY_AGE, 0, false],
  ["all records came later", segmentsAt(1, 2), BY_SIZE, 0, false],
  ["there is no retention", segmentsAt(-5), { ...BY_AGE, retentionMs: -1 }, 0, false],
])("when %s", (...row) => {
  const [, segments, policy, startOffset, isOverdue] = row;
  expect(hasOverdueRecords({ segments, startOffset }, policy, MIGRATED_MS)).toBe(isOverdue);
});
