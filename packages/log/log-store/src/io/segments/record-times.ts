import { baseTimestampOf, openBatch } from "@stratalog/record-batch";
import type { Frame } from "../../core/frame.ts";
import { lastIndexOf } from "../../core/gap-frame.ts";
import { type SearchKey, SparseIndex } from "../../core/sparse-index.ts";
import type { Segment } from "./segment.ts";
import { frameTimestamp, lacksTime } from "./segment-scan.ts";

// Earlier releases stored batches whose headers lack their largest timestamp, and built checkpoints
// and indexes from those headers. Stored bytes stay as they are. A search reads such a segment when
// it first needs it, and what the records say is kept in memory.

/** How far a record is taken to be ahead of its segment's end at most: Kafka 4's default bound. */
const AHEAD_MS_MAX = 3_600_000;
/** Bytes that are read at once, and between two rows. Their batches are decoded in one turn. */
const INTERVAL_BYTES = 256 * 1024;

/** What a search by time needs of a segment. */
export interface SegmentTimes {
  readonly maxTimestampMs: number;
  /** Where a scan for records at or after a timestamp begins. */
  keyOf(timestampMs: number): SearchKey;
}

/** The times of the frames of one segment up to `lastIndex`, by their records. */
class ScannedTimes implements SegmentTimes {
  maxTimestampMs = -1;
  lastIndex: number;
  readonly #rows: SparseIndex;
  #nextRowPosition = 0;

  constructor({ info }: Segment) {
    this.lastIndex = info.baseIndex - 1;
    this.#rows = new SparseIndex(info.baseIndex, info.baseOffset);
  }

  /** Ignores a frame that it has, so that concurrent searches share their progress. */
  add(frame: Frame, position: number): void {
    if (frame.index <= this.lastIndex) return;
    if (position >= this.#nextRowPosition) {
      this.#rows.addFrame(frame, position, this.maxTimestampMs);
      this.#nextRowPosition = position + INTERVAL_BYTES;
    }
    this.maxTimestampMs = Math.max(this.maxTimestampMs, newestTimeOf(frame));
    this.lastIndex = lastIndexOf(frame);
  }

  keyOf(timestampMs: number): SearchKey {
    const index = this.#rows.floorByTimestamp(timestampMs)?.index ?? this.#rows.baseIndex;
    return { by: "index", index };
  }
}

const scanned = new WeakMap<Segment, ScannedTimes>();

/**
 * The times of a segment, for a search that wants nothing older than `sinceMs`. `next` is the
 * segment after it. One that ended long before that time is not read.
 */
export async function timesOf(
  segment: Segment,
  next: Segment | undefined,
  sinceMs: number,
): Promise<SegmentTimes> {
  const { hasAllTimes, maxTimestampMs, createdMs, lastIndex } = segment.info;
  const endedMs = Math.max(createdMs, next?.info.createdMs ?? Infinity);
  if (hasAllTimes === true || Math.max(maxTimestampMs, endedMs + AHEAD_MS_MAX) < sinceMs) {
    return { maxTimestampMs, keyOf: (timestampMs) => ({ by: "timestamp", timestampMs }) };
  }
  const known = scanned.get(segment);
  // A cut may have removed frames that were counted.
  const times =
    known !== undefined && known.lastIndex <= lastIndex ? known : new ScannedTimes(segment);
  scanned.set(segment, times);
  if (times.lastIndex < lastIndex) {
    const key = { by: "index", index: times.lastIndex + 1 } as const;
    await segment.scanFrom(key, { blockBytes: INTERVAL_BYTES }, (frame, position) => {
      times.add(frame, position);
      return true;
    });
  }
  return times;
}

/**
 * The newest time of a frame's records; −1 without one. It is read from the records only when the
 * header lacks it. When they cannot be read, the first one's time stands for all.
 */
export function newestTimeOf(frame: Frame): number {
  if (!lacksTime(frame)) return frameTimestamp(frame);
  const newestMs = newestRecordMs(frame.payload, 0);
  return newestMs >= 0 ? newestMs : Math.max(-1, baseTimestampOf(frame.payload, 0));
}

/** The largest timestamp of a batch's readable records from an offset on. */
export function newestRecordMs(batch: Uint8Array, fromOffset: number): number {
  const opened = openBatch(batch);
  let newestMs = -1;
  while (opened.ok && opened.cursor.next()) {
    const { offset, timestampMs } = opened.cursor;
    if (offset >= fromOffset) newestMs = Math.max(newestMs, timestampMs);
  }
  return newestMs;
}
