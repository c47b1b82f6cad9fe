import type { BatchRange, BatchRead, TimedOffset } from "@stratalog/log-store";
import type { RetentionSegment } from "../core/retention.ts";
import type { ArchiveStatus } from "./partition-service.ts";

/**
 * The records of a partition in an object store. It is a second reader below the replica's own log,
 * whose start then says only what is on this disk. Reads fail with STORAGE_DAMAGED, whatever is
 * wrong with the store: every client retries that, and none moves its position for it.
 */
export interface ArchivedRecords {
  /** The first offset of the partition. */
  readonly startOffset: number;
  /** A replica needs no record below this offset on its disk. */
  readonly droppableOffset: number;
  /** What retention judges in place of the log's segments; undefined when the log has all records. */
  readonly segments: readonly RetentionSegment[] | undefined;
  readonly status: ArchiveStatus;
  /** Batches from memory. Otherwise undefined: a download begins, and its end is announced. */
  peek(range: BatchRange): BatchRead | undefined;
  /** Waits for the download. */
  read(range: BatchRange): Promise<BatchRead>;
  findByTimestamp(timestampMs: number, endOffset: number): Promise<TimedOffset | undefined>;
  /** The archive's newest record below `endOffset`, unless it is older than `sinceMs`. */
  findNewest(sinceMs: number, endOffset: number): Promise<TimedOffset | undefined>;
  /** A committed command deletes the records below an offset. It may be repeated. */
  onDeleted(offset: number): void;
}
