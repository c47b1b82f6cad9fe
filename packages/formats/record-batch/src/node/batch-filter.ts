import { replaceRecords } from "../core/codec.ts";
import type { Compression } from "../core/compression.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  compressionTypeOf,
  endOffsetOf,
  MAX_TIMESTAMP_POSITION,
  RECORD_COUNT_POSITION,
  recordCountOf,
} from "../core/header.ts";
import { writeInt32, writeInt64 } from "../core/integers.ts";
import { isErasureMark } from "../erasure-mark.ts";
import { encoderOf, openBatch } from "./codecs.ts";

/** A record of the batch that is being filtered. The object is reused for the next batch. */
export interface FilteredRecord {
  offset: number;
  keyStart: number;
  /** −1 for a record without a key. */
  keyLength: number;
  hasValue: boolean;
  isErasureMark: boolean;
}

interface Row extends FilteredRecord {
  timestampMs: number;
  start: number;
  end: number;
}

const NO_BYTES = new Uint8Array(0);

/**
 * Removes records from batches, as compaction does. The others keep their bytes, and a batch keeps
 * its range of offsets, its producer and its sequence.
 */
export class BatchFilter {
  readonly #rows: Row[] = [];
  /** The records that stay, before they are compressed. */
  #scratch = NO_BYTES;
  readonly #allocate: ((sizeBytes: number) => Uint8Array) | undefined;

  /** `allocate` provides the memory of changed batches. It need not be zeroed. */
  constructor(allocate?: (sizeBytes: number) => Uint8Array) {
    this.#allocate = allocate;
  }

  /**
   * Asks `keeps` about each record, the last one first; `bytes` contains the key. Returns `batch`
   * itself when all stay, and undefined when none does. Of "unreadable" records, which are
   * malformed or too large, `keeps` sees none. The batch's codec must be loaded.
   */
  filter(
    batch: Uint8Array,
    keeps: (record: Readonly<FilteredRecord>, bytes: Uint8Array) => boolean,
  ): Uint8Array | undefined | "unreadable" {
    const listed = this.#list(batch);
    if (listed === undefined) return "unreadable";
    const { bytes, count } = listed;
    const kept: Row[] = [];
    for (let at = count - 1; at >= 0; at--) {
      const row = this.#rows[at] as Row;
      if (keeps(row, bytes)) kept.push(row);
    }
    if (kept.length === 0) return undefined;
    return kept.length === count ? batch : this.#rebuild(batch, bytes, kept.toReversed());
  }

  /** Fills the first `count` rows. Undefined when the records are malformed. */
  #list(batch: Uint8Array): { readonly bytes: Uint8Array; readonly count: number } | undefined {
    const opened = openBatch(batch);
    if (!opened.ok) return undefined;
    const { cursor } = opened;
    const endOffset = endOffsetOf(batch, 0);
    let nextOffset = baseOffsetOf(batch, 0);
    let start = cursor.bytes === batch ? BATCH_HEADER_BYTES : 0;
    let count = 0;
    while (cursor.next()) {
      // Brokers store batches unread, so a producer may have sent any offsets.
      if (cursor.offset < nextOffset || cursor.offset >= endOffset) return undefined;
      if (count === this.#rows.length) this.#rows.push(emptyRow());
      const row = this.#rows[count++] as Row;
      row.offset = cursor.offset;
      row.keyStart = cursor.keyStart;
      row.keyLength = cursor.keyLength;
      row.hasValue = cursor.valueLength >= 0;
      row.isErasureMark = isErasureMark(cursor);
      row.timestampMs = cursor.timestampMs;
      row.start = start;
      row.end = cursor.recordEnd;
      start = row.end;
      nextOffset = row.offset + 1;
    }
    return cursor.isCorrupt ? undefined : { bytes: cursor.bytes, count };
  }

  #rebuild(batch: Uint8Array, bytes: Uint8Array, kept: readonly Row[]): Uint8Array {
    if (this.#scratch.length < bytes.length) this.#scratch = new Uint8Array(bytes.length);
    let sizeBytes = 0;
    let maxTimestampMs = -1;
    for (const { start, end, timestampMs } of kept) {
      this.#scratch.set(bytes.subarray(start, end), sizeBytes);
      sizeBytes += end - start;
      if (Number.isSafeInteger(timestampMs)) maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    }
    const header = headerWith(batch, kept.length, maxTimestampMs);
    const records = this.#scratch.subarray(0, sizeBytes);
    const compression = compressionFor(batch, sizeBytes);
    const compressed = encoderOf(compression)?.compress(records) ?? records;
    return compressed.length < sizeBytes
      ? replaceRecords(header, compression, compressed, this.#allocate)
      : replaceRecords(header, "none", records, this.#allocate);
  }
}

/** A batch without its records. It still tells its offsets, its producer and its sequences. */
export function emptiedBatch(batch: Uint8Array): Uint8Array {
  if (recordCountOf(batch, 0) === 0) return batch;
  return replaceRecords(headerWith(batch, 0, -1), "none", NO_BYTES);
}

/**
 * Snappy has no encoder here, and that of lz4 may make more bytes than the producer's did. Gzip takes
 * their place where the batch would grow.
 */
function compressionFor(batch: Uint8Array, recordBytes: number): Compression {
  const own = compressionTypeOf(batch, 0) ?? "none";
  if (own !== "lz4" && encoderOf(own) !== undefined) return own;
  return BATCH_HEADER_BYTES + recordBytes <= batch.length ? "none" : "gzip";
}

function headerWith(batch: Uint8Array, recordCount: number, maxTimestampMs: number): Uint8Array {
  const header = new Uint8Array(batch.subarray(0, BATCH_HEADER_BYTES));
  writeInt32(header, RECORD_COUNT_POSITION, recordCount);
  writeInt64(header, MAX_TIMESTAMP_POSITION, maxTimestampMs);
  return header;
}

function emptyRow(): Row {
  const record = { offset: 0, keyStart: 0, keyLength: 0, hasValue: true, isErasureMark: false };
  return { ...record, timestampMs: 0, start: 0, end: 0 };
}
