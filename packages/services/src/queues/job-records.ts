import { CodedError } from "@stratalog/base";
import { compressionTypeOf, openBatch, type RecordView } from "@stratalog/record-batch";
import type { BatchRecoder } from "../ports/batch-recoder.ts";

/**
 * Decodes the batches of jobs. Compressed ones are opened outside of the event loop. Rejects with a
 * CodedError.
 */
export async function jobRecords(
  recoder: BatchRecoder,
  batches: readonly Uint8Array[],
): Promise<readonly RecordView[]> {
  const records: RecordView[] = [];
  for (const batch of batches) {
    const isPlain = compressionTypeOf(batch, 0) === "none";
    const opened = openBatch(isPlain ? batch : await recoder.recode(batch, Infinity));
    if (!opened.ok) throw new CodedError(opened.code, opened.message);
    const { cursor } = opened;
    while (cursor.next()) records.push(cursor.view());
    if (cursor.isCorrupt)
      throw new CodedError("CORRUPT_BATCH", "the records of a job are malformed");
  }
  return records;
}
