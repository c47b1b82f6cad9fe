import type { ErrorDetails } from "@stratalog/base";
import type { RecordInput } from "@stratalog/record-batch";

/**
 * How many records of a batch its topic refuses, by the details of the broker's error: those
 * without a key on a compacted topic, and those with a timestamp out of bounds. 0 for other errors.
 */
export function refusedRecordCount({ keylessCount, untimelyCount }: ErrorDetails): number {
  return Number(keylessCount ?? 0) + Number(untimelyCount ?? 0);
}

/** Whether a record is one of those that `refusedRecordCount` counts. */
export function isRefusedRecord(details: ErrorDetails, { key, timestampMs }: RecordInput): boolean {
  const { keylessCount, earliestMs = -Infinity, latestMs = Infinity } = details;
  if (key === null && keylessCount !== undefined) return true;
  return timestampMs !== -1 && (timestampMs < Number(earliestMs) || timestampMs > Number(latestMs));
}
