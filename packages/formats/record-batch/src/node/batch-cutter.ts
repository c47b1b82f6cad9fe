import { firstWhere } from "@stratalog/base";
import { replaceRecords } from "../core/codec.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  compressionTypeOf,
  endOffsetOf,
  RECORD_COUNT_POSITION,
  recordCountOf,
} from "../core/header.ts";
import { writeInt32 } from "../core/integers.ts";
import { openBatch } from "./codecs.ts";

/** Records at consecutive offsets. */
interface OffsetRange {
  readonly offset: number;
  readonly count: number;
}

/**
 * Makes batches of some records of an uncompressed one. It walks the records once, so each cut
 * costs only its own bytes. A cut keeps the batch's range of offsets, as compaction does.
 */
export class BatchCutter {
  readonly #batch: Uint8Array;
  readonly #offsets: number[] = [];
  /** Where each record begins, and where the last one ends. */
  readonly #positions: number[] = [];

  private constructor(batch: Uint8Array) {
    this.#batch = batch;
  }

  /**
   * Undefined when the batch is compressed, or its records are malformed. Where all cuts lie
   * between two offsets, naming them saves most of the walk.
   */
  static of(batch: Uint8Array, fromOffset = 0, endOffset = Infinity): BatchCutter | undefined {
    const opened = compressionTypeOf(batch, 0) === "none" ? openBatch(batch) : undefined;
    if (opened?.ok !== true) return undefined;
    const { cursor } = opened;
    const cutter = new BatchCutter(batch);
    const baseOffset = baseOffsetOf(batch, 0);
    // Without gaps, a record's offset tells its place.
    const hasGaps = recordCountOf(batch, 0) !== endOffsetOf(batch, 0) - baseOffset;
    cursor.skip(hasGaps ? 0 : fromOffset - baseOffset);
    cutter.#positions.push(cursor.recordEnd);
    while (cursor.next() && cursor.offset < endOffset) {
      cutter.#offsets.push(cursor.offset);
      cutter.#positions.push(cursor.recordEnd);
    }
    return cursor.isCorrupt ? undefined : cutter;
  }

  /**
   * The records of ascending ranges, and the offset at which `maxBytes` ended them, if it did. The
   * first record is taken whatever its size.
   */
  cut(
    ranges: readonly OffsetRange[],
    maxBytes: number,
  ): { readonly batch: Uint8Array; readonly stopOffset: number | undefined } {
    const pieces: Uint8Array[] = [];
    let [recordCount, sizeBytes] = [0, 0];
    let stopOffset: number | undefined;
    for (const { offset, count } of ranges) {
      const [first, last] = [this.#placeOf(offset), this.#placeOf(offset + count)];
      const start = this.#positionAt(first);
      let end = first;
      for (; end < last; end++, recordCount++) {
        if (recordCount > 0 && sizeBytes + this.#positionAt(end + 1) - start > maxBytes) break;
      }
      pieces.push(this.#batch.subarray(start, this.#positionAt(end)));
      sizeBytes += this.#positionAt(end) - start;
      stopOffset = end < last ? this.#offsets[end] : undefined;
      if (stopOffset !== undefined) break;
    }
    const header = new Uint8Array(this.#batch.subarray(0, BATCH_HEADER_BYTES));
    writeInt32(header, RECORD_COUNT_POSITION, recordCount);
    const records = (pieces.length === 1 ? pieces[0] : undefined) ?? Buffer.concat(pieces);
    const batch = replaceRecords(header, "none", records, (bytes) => Buffer.allocUnsafe(bytes));
    return { batch, stopOffset };
  }

  #positionAt(place: number): number {
    return this.#positions[place] ?? this.#batch.length;
  }

  /** The place of the first record at or above an offset. */
  #placeOf(offset: number): number {
    return firstWhere(0, this.#offsets.length, (at) => (this.#offsets[at] as number) >= offset);
  }
}
