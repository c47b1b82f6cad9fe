import { baseOffsetOf, compressionTypeOf, endOffsetOf } from "@stratalog/record-batch";
import type { ScanRequest, ScanResult } from "./batch-scan.ts";
import { newRecordsScan, reachedScanLimit } from "./intake.ts";
import { attemptsOf } from "./job-retry.ts";
import { hasRoomFor, type QueueDraft } from "./queue-draft.ts";

/** Returns the request for scanning a batch before it commits, or undefined if it has to wait. */
export function proposedScan(draft: QueueDraft, batch: Uint8Array): ScanRequest | undefined {
  const { state, definition } = draft;
  const [offset, endOffset] = [baseOffsetOf(batch, 0), endOffsetOf(batch, 0)];
  if (offset !== state.scannedTo || reachedScanLimit(draft) !== undefined) return undefined;
  if (compressionTypeOf(batch, 0) !== "none") return undefined;
  // `hasSpareAttempts` would reject the result, and the batch would be scanned twice.
  if (definition.attempts === 1) return undefined;
  // Unique keys and folded jobs are read from the log again, which serves only committed records.
  if (definition.isUniqueByKey === true) return undefined;
  if (state.jobs.counts.folded > 0 || !hasRoomFor(draft, endOffset - offset)) return undefined;
  return newRecordsScan(draft, endOffset);
}

/**
 * Whether all jobs would survive an expired lock. If a leader loses its majority, its successor may
 * commit a lock whose jobs no worker has received. Until a record commits, nothing shows that the
 * majority is there.
 */
export function hasSpareAttempts({ definition }: QueueDraft, { found }: ScanResult): boolean {
  return found.every((jobs) => attemptsOf(jobs, definition.attempts) > 1);
}
