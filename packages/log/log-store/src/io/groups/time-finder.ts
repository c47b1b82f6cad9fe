import { CodedError } from "@stratalog/base";
import { baseOffsetOf, decodeBatch, endOffsetOf, maxTimestampOf } from "@stratalog/record-batch";
import type { Frame } from "../../core/frame.ts";
import type { GroupState } from "../../core/group-state.ts";
import { type TimeQuery, TimeSearch } from "../../core/time-search.ts";
import { hasRecords } from "../../core/frame-cursor.ts";
import type { BatchRange } from "./batch-collector.ts";
import type { GroupReader } from "./group-reader.ts";
import { largestTimestamp } from "./largest-timestamp.ts";
import { newestTimeOf, timesOf } from "../segments/record-times.ts";
import type { SegmentSet } from "../segments/segment-set.ts";

const SCAN_BLOCK_BYTES = 512 * 1024;
/** Batches without a match, against their headers, that a search passes. Each costs a new scan. */
const MISSES_MAX = 16;
/** Batches with a match, against their headers, that a search goes back. */
const STEPS_BACK_MAX = 1_024;

/** A record that a search by time has found. */
export interface TimedOffset {
  readonly offset: number;
  readonly timestampMs: number;
}

type OffsetRange = Pick<BatchRange, "fromOffset" | "endOffset">;

/**
 * Finds the records of one log by their timestamps. The headers of batches lead to the place, and
 * the records there decide: a producer wrote the header, and no broker has compared the two.
 */
export class TimeFinder {
  readonly #state: GroupState;
  readonly #segments: SegmentSet;
  readonly #reader: Pick<GroupReader, "readBatches" | "untilSteady">;

  constructor(
    log: { readonly state: GroupState; readonly segments: SegmentSet },
    reader: Pick<GroupReader, "readBatches" | "untilSteady">,
  ) {
    this.#state = log.state;
    this.#segments = log.segments;
    this.#reader = reader;
  }

  /**
   * The first record at or after a timestamp, below `endOffset`. When its batch has a valid
   * checksum but malformed records, the result is the batch's first offset: a read there reports
   * the error and the offset after it.
   */
  async find(query: TimeQuery, endOffset: number): Promise<TimedOffset | undefined> {
    const range = { fromOffset: this.#state.logStartOffset, endOffset };
    let rest = range;
    for (let missCount = 0; ; missCount++) {
      const batch = await this.#reader.untilSteady(() => this.#batchOfTime(query, rest));
      if (batch === undefined) return await this.#findBefore(query, range);
      // Too early an answer repeats records. Too late a one skips them, or has them deleted.
      if (missCount === MISSES_MAX) return startOf(batch, range);
      const found = recordOfTime(batch, query, range);
      const before = { ...range, endOffset: baseOffsetOf(batch, 0) };
      if (found !== undefined) return (await this.#findBefore(query, before)) ?? found;
      // The header's time is too high, or is that of a record below the log start.
      rest = { fromOffset: endOffsetOf(batch, 0), endOffset };
    }
  }

  /** The record with the largest timestamp below `endOffset`; the lowest offset wins a tie. */
  async findNewest(endOffset: number): Promise<TimedOffset | undefined> {
    const log = { state: this.#state, segments: this.#segments };
    const timestampMs = await this.#reader.untilSteady(() => largestTimestamp(log, endOffset));
    if (timestampMs < 0) return undefined;
    return this.find({ timestampMs, nowMs: Number.POSITIVE_INFINITY }, endOffset);
  }

  /**
   * The first match in the batches at the end of a range that the search has passed. A header with
   * the time of its first or last record hides newer ones, and the search then ends just behind it.
   */
  async #findBefore(query: TimeQuery, range: OffsetRange): Promise<TimedOffset | undefined> {
    const { timestampMs, nowMs } = query;
    let first: TimedOffset | undefined;
    let { endOffset } = range;
    for (let step = 0; step < STEPS_BACK_MAX && endOffset > range.fromOffset; step++) {
      const batch = await this.#batchBefore(endOffset);
      if (batch === undefined || maxTimestampOf(batch, 0) >= timestampMs) break;
      const found = recordOfTime(batch, query, range);
      if (found === undefined || found.timestampMs < timestampMs) break;
      // As in `TimeSearch`, a time ahead of the clock does not show when a record was written.
      if (found.timestampMs > nowMs && timestampMs <= nowMs) break;
      first = found;
      endOffset = baseOffsetOf(batch, 0);
    }
    return first;
  }

  /** A copy of the batch that ends at an offset. */
  async #batchBefore(endOffset: number): Promise<Uint8Array | undefined> {
    const range = { fromOffset: endOffset - 1, endOffset, maxBytes: 1 };
    const read = await this.#reader.readBatches(range);
    if (read.kind === "below-log-start") return undefined;
    const batch = read.batches[0] && new Uint8Array(read.batches[0]);
    read.release?.();
    return batch;
  }

  /** Finds the batch in which to look for the timestamp: first in the segments, then in memory. */
  async #batchOfTime(
    query: TimeQuery,
    { fromOffset, endOffset: end }: OffsetRange,
  ): Promise<Uint8Array | undefined> {
    const { flushedIndex, shape, tail } = this.#state;
    const { timestampMs } = query;
    const search = new TimeSearch<Uint8Array>(query);
    // The frames above `flushedIndex` are all in memory now, and may leave it during the scans.
    const unflushed = tail.slice(
      Math.max(tail.firstIndex, flushedIndex + 1),
      shape.lastIndex + 1,
      Infinity,
    );
    let isOver = false;
    const visit = (frame: Frame): boolean => {
      isOver ||= frame.baseOffset >= end;
      if (!isOver && hasRecords(frame) && frame.baseOffset + frame.span > fromOffset) {
        // The scan reuses its memory, so the payload must be copied; `slice` of a Buffer would be a
        // view.
        isOver = search.visit(newestTimeOf(frame), () => new Uint8Array(frame.payload));
      }
      return !isOver;
    };
    const segments = this.#segments.list.slice();
    for (const [at, segment] of segments.entries()) {
      const { baseOffset, nextOffset } = segment.info;
      if (segment.isEmpty || nextOffset <= fromOffset) continue;
      const times = await timesOf(segment, segments[at + 1], timestampMs);
      if (times.maxTimestampMs < timestampMs) {
        // The segment is too old to scan, but the search must know that it passed older records.
        if (nextOffset > baseOffset) search.passOlder();
        continue;
      }
      const reading = { blockBytes: SCAN_BLOCK_BYTES };
      await segment.scanFrom(times.keyOf(timestampMs), reading, (frame) => {
        return frame.index <= flushedIndex && visit(frame);
      });
      if (isOver) return search.result;
    }
    for (const frame of unflushed) if (!visit(frame)) break;
    return search.result;
  }
}

/** The first record of a batch that is in the offset range and at or after the timestamp. */
export function recordOfTime(
  batch: Uint8Array,
  { timestampMs }: TimeQuery,
  range: OffsetRange,
): TimedOffset | undefined {
  try {
    for (const record of decodeBatch(batch)) {
      if (record.offset >= range.endOffset) return undefined;
      if (record.timestampMs < timestampMs || record.offset < range.fromOffset) continue;
      return { offset: record.offset, timestampMs: record.timestampMs };
    }
  } catch (error) {
    if (!CodedError.is(error)) throw error;
    return startOf(batch, range);
  }
  return undefined;
}

function startOf(batch: Uint8Array, { fromOffset }: OffsetRange): TimedOffset {
  return {
    offset: Math.max(fromOffset, baseOffsetOf(batch, 0)),
    timestampMs: maxTimestampOf(batch, 0),
  };
}
