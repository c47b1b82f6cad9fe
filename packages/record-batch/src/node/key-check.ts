import { BATCH_RECORDS_MAX } from "../core/batch-validation.ts";
import { baseOffsetOf } from "../core/header.ts";
import { type BatchFailure, batchFailure } from "../core/record.ts";
import { openBatch } from "./codecs.ts";

/** How many records of a batch lack a key and which is the first, or why they cannot be read. */
export type KeyCheck =
  | { readonly ok: true; readonly keylessCount: number; readonly firstIndex: number }
  | BatchFailure;

/**
 * Reads the records of a producer's batch as compaction will. The batch's codec must be loaded.
 * Never throws, whatever the bytes are.
 */
export function checkKeys(batch: Uint8Array): KeyCheck {
  const opened = openBatch(batch);
  if (!opened.ok) return opened;
  const { cursor } = opened;
  const baseOffset = baseOffsetOf(batch, 0);
  let [keylessCount, firstIndex] = [0, -1];
  for (let index = 0; cursor.next(); index++) {
    if (cursor.offset - baseOffset !== index || index === BATCH_RECORDS_MAX) {
      return batchFailure("INVALID_REQUEST", `record ${index} has a wrong offset delta`);
    }
    if (cursor.keyLength >= 0) continue;
    if (keylessCount === 0) firstIndex = index;
    keylessCount++;
  }
  // Not CORRUPT_BATCH: Kafka's clients take that for a fault of the network, and retry.
  if (cursor.isCorrupt) return batchFailure("INVALID_REQUEST", "the records are malformed");
  return { ok: true, keylessCount, firstIndex };
}
