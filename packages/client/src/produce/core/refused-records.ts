import type { ErrorDetails } from "@stratalog/base";
import { partitionOfKey, type RecordInput } from "@stratalog/record-batch";

/**
 * How many records of a batch its topic refuses, by the details of the broker's error: those
 * without a key on a compacted topic, those with a timestamp out of bounds, and those whose key
 * belongs to another partition of an indexed topic. 0 for other errors.
 */
export function refusedRecordCount(details: ErrorDetails): number {
  const { keylessCount = 0, untimelyCount = 0, misplacedCount = 0 } = details;
  return Number(keylessCount) + Number(untimelyCount) + Number(misplacedCount);
}

/** Whether a record is one of those that `refusedRecordCount` counts. */
export function isRefusedRecord(details: ErrorDetails, { key, timestampMs }: RecordInput): boolean {
  const { keylessCount, earliestMs = -Infinity, latestMs = Infinity } = details;
  if (key === null && keylessCount !== undefined) return true;
  if (key !== null && details["misplacedCount"] !== undefined) {
    return partitionOfKey(key, Number(details["partitionCount"])) !== details["partition"];
  }
  return timestampMs !== -1 && (timestampMs < Number(earliestMs) || timestampMs > Number(latestMs));
}
