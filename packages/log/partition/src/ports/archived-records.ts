import type { BatchRange, BatchRead, TimedOffset } from "@stratalog/log-store";
import type { RetentionSegment } from "../core/retention.ts";
import type { ArchiveStatus } from "./partition-service.ts";

/** An offset, with the timestamp of its record if that was read. */
export type FoundByTime = Pick<TimedOffset, "offset"> & Partial<TimedOffset>;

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
  /**
   * An offset below `endOffset` before which no record has this time or a later one, if one may
   * follow. Unlike `findByTimestamp`, it misses no record that was dated in the future at its upload.
   */
  findAllFrom(timestampMs: number, endOffset: number): Promise<FoundByTime | undefined>;
  /** The end of some first objects below an offset, and their newest time. None was in the future. */
  objectsBelow(
    offset: number,
  ): Promise<{ readonly endOffset: number; readonly maxTimestampMs: number } | undefined>;
  /** The archive's newest record below `endOffset`, unless it is older than `sinceMs`. */
  findNewest(sinceMs: number, endOffset: number): Promise<TimedOffset | undefined>;
  /** A committed command deletes the records below an offset. It may be repeated. */
  onDeleted(offset: number): void;
}
