import { STORED_RECORDS_MAX } from "../core/batch-validation.ts";
import { baseOffsetOf } from "../core/header.ts";
import { type BatchFailure, batchFailure } from "../core/record.ts";
import { openBatch } from "./codecs.ts";

/** What a topic asks of each record. */
export interface RecordRules {
  readonly needsKeys: boolean;
  /** The first and the last timestamp that are allowed. A record without one, −1, always is. */
  readonly times?: { readonly earliestMs: number; readonly latestMs: number } | undefined;
}

/** What the records of a batch showed. An index is a record's place in its batch. */
export interface RecordFindings {
  readonly ok: true;
  readonly keylessIndexes: readonly number[];
  /** Records with a timestamp that is not allowed, unless they lack a key too. */
  readonly untimelyIndexes: readonly number[];
  /** −1 when no record has a timestamp. */
  readonly maxTimestampMs: number;
}

/** The findings in a batch, or why its records cannot be read. */
export type RecordCheck = RecordFindings | BatchFailure;

/**
 * Reads the records of a producer's batch as compaction will. The batch's codec must be loaded.
 * Never throws, whatever the bytes are.
 */
export function inspectRecords(batch: Uint8Array, { needsKeys, times }: RecordRules): RecordCheck {
  const opened = openBatch(batch);
  if (!opened.ok) return opened;
  const { cursor } = opened;
  const baseOffset = baseOffsetOf(batch, 0);
  const { earliestMs = -Infinity, latestMs = Infinity } = times ?? {};
  const keylessIndexes: number[] = [];
  const untimelyIndexes: number[] = [];
  let maxTimestampMs = -1;
  for (let index = 0; cursor.next(); index++) {
    if (cursor.offset - baseOffset !== index || index === STORED_RECORDS_MAX) {
      return batchFailure("INVALID_REQUEST", `record ${index} has a wrong offset delta`);
    }
    const { timestampMs } = cursor;
    if (timestampMs > maxTimestampMs && Number.isSafeInteger(timestampMs)) {
      maxTimestampMs = timestampMs;
    }
    const isUntimely = timestampMs !== -1 && (timestampMs < earliestMs || timestampMs > latestMs);
    if (needsKeys && cursor.keyLength < 0) keylessIndexes.push(index);
    else if (isUntimely) untimelyIndexes.push(index);
  }
  // Not CORRUPT_BATCH: Kafka's clients take that for a fault of the network, and retry.
  if (cursor.isCorrupt) return batchFailure("INVALID_REQUEST", "the records are malformed");
  return { ok: true, keylessIndexes, untimelyIndexes, maxTimestampMs };
}
