import { assert, firstWhere } from "@stratalog/base";
import { readUint32, writeInt32, writeInt64 } from "@stratalog/record-batch";
import { readUint64 } from "./bytes.ts";

/** One row of a segment's index: a frame's Raft index, offset and byte position. */
export interface IndexEntry {
  readonly index: number;
  readonly baseOffset: number;
  /** Byte in the segment file at which the frame begins. */
  readonly position: number;
  /** Largest record timestamp in the segment before this frame; −1 when there is none. */
  readonly maxTimestampBefore: number;
}

/** Where a search in a segment begins. */
export type SearchKey =
  | { readonly by: "index"; readonly index: number }
  | { readonly by: "offset"; readonly offset: number }
  | { readonly by: "position"; readonly position: number }
  | { readonly by: "timestamp"; readonly timestampMs: number };

/** Size of a row, in memory and in an index file. index-file.ts has its layout. */
export const ROW_BYTES = 24;
const FIRST_CAPACITY = 16;
/** Bounds the waste when the reader wants only a small frame in front of the large one. */
const LARGER_FRAME_FACTOR = 4;

/**
 * Sparse index of one segment: a row every few KiB. Values in every column only increase or stay
 * equal, so one table can be searched by Raft index, offset or time. A search returns the row at
 * which a forward scan begins. Rows are kept in their stored form, so loading them is a copy.
 */
export class SparseIndex {
  readonly baseIndex: number;
  readonly baseOffset: number;
  #count = 0;
  #rows: Uint8Array;

  constructor(baseIndex: number, baseOffset: number, capacity = FIRST_CAPACITY) {
    this.baseIndex = baseIndex;
    this.baseOffset = baseOffset;
    this.#rows = new Uint8Array(capacity * ROW_BYTES);
  }

  get count(): number {
    return this.#count;
  }

  get memoryBytes(): number {
    return this.#rows.length;
  }

  /** Adds the row of a frame that begins at a position. */
  addFrame(
    { index, baseOffset }: Pick<IndexEntry, "index" | "baseOffset">,
    position: number,
    maxTimestampBefore: number,
  ): void {
    this.add({ index, baseOffset, position, maxTimestampBefore });
  }

  add(entry: IndexEntry): void {
    const at = this.#count;
    if (at > 0) {
      const isInOrder =
        entry.index > this.#index(at - 1) &&
        entry.baseOffset >= this.#offset(at - 1) &&
        entry.position > this.#position(at - 1);
      assert(isInOrder, () => `index row ${entry.index} out of order`);
    }
    this.#reserve(at + 1);
    writeRow(this.#rows, at * ROW_BYTES, this, entry);
    this.#count++;
  }

  /** Adds rows in their stored form, without checking them. */
  addStored(rows: Uint8Array): void {
    const count = this.#count + rows.length / ROW_BYTES;
    this.#reserve(count);
    this.#rows.set(rows, this.#count * ROW_BYTES);
    this.#count = count;
  }

  /** A view of the rows [from, to) in their stored form. */
  stored(from: number, to: number): Uint8Array {
    return this.#rows.subarray(from * ROW_BYTES, Math.min(to, this.#count) * ROW_BYTES);
  }

  entry(at: number): IndexEntry {
    assert(at >= 0 && at < this.#count, () => `index row ${at} of ${this.#count}`);
    return {
      index: this.#index(at),
      baseOffset: this.#offset(at),
      position: this.#position(at),
      maxTimestampBefore: this.#timestamp(at),
    };
  }

  /** The row at which a scan for a key begins. */
  floor(key: SearchKey): IndexEntry | undefined {
    const count = this.countUpTo(key);
    return count === 0 ? undefined : this.entry(count - 1);
  }

  /** Number of rows up to and including `floor(key)`. */
  countUpTo(key: SearchKey): number {
    switch (key.by) {
      case "index":
        return firstWhere(0, this.#count, (at) => this.#index(at) > key.index);
      case "offset":
        return firstWhere(0, this.#count, (at) => this.#offset(at) > key.offset);
      case "position":
        return firstWhere(0, this.#count, (at) => this.#position(at) > key.position);
      case "timestamp":
        return firstWhere(0, this.#count, (at) => this.#timestamp(at) >= key.timestampMs);
    }
  }

  /** Last row at or below a Raft index. */
  floorByIndex(index: number): IndexEntry | undefined {
    return this.floor({ by: "index", index });
  }

  /**
   * Last row whose base offset is at or below an offset. A scan from it reaches the frame that
   * contains the offset.
   */
  floorByOffset(offset: number): IndexEntry | undefined {
    return this.floor({ by: "offset", offset });
  }

  /** Last row before which every record is older than `timestampMs`. */
  floorByTimestamp(timestampMs: number): IndexEntry | undefined {
    return this.floor({ by: "timestamp", timestampMs });
  }

  /** Last row at or before a byte of the segment. */
  floorByPosition(position: number): IndexEntry | undefined {
    return this.floor({ by: "position", position });
  }

  /** First row after a byte of the segment. */
  rowAfter(position: number): IndexEntry | undefined {
    const next = this.countUpTo({ by: "position", position });
    return next < this.#count ? this.entry(next) : undefined;
  }

  /**
   * Size of the first read for one frame between `row` and the next row, or the segment's end. A
   * frame that is alone there is read whole. Otherwise the read has at most `maxBytes`, because the
   * wanted frame may be a small one in front of a large one.
   */
  lookupBytes(
    row: IndexEntry,
    segment: { readonly lastIndex: number; readonly sizeBytes: number },
    maxBytes: number,
  ): number {
    const next = this.rowAfter(row.position);
    const bytes = (next?.position ?? segment.sizeBytes) - row.position;
    const frameCount = (next?.index ?? segment.lastIndex + 1) - row.index;
    return frameCount === 1 ? bytes : Math.min(bytes, maxBytes);
  }

  /**
   * Size of a read from `position` that ends at a row, and so between two frames. It is at most
   * `maxBytes`. When ending at a row would leave less than half of that, returns `maxBytes`.
   * But a somewhat larger frame at `position` is read whole, since a part would be read again.
   */
  wholeFrameBytes(position: number, maxBytes: number): number {
    const row = this.floorByPosition(position + maxBytes);
    const bytes = (row?.position ?? 0) - position;
    if (bytes >= maxBytes / 2) return bytes;
    if (bytes !== 0) return maxBytes;
    const toNextBytes = (this.rowAfter(position)?.position ?? Infinity) - position;
    return toNextBytes <= maxBytes * LARGER_FRAME_FACTOR ? toNextBytes : maxBytes;
  }

  /** Removes the rows at a byte position and above. */
  truncateSuffix(position: number): void {
    this.#count = firstWhere(0, this.#count, (at) => this.#position(at) >= position);
  }

  /** Removes all rows but the first `count`. */
  keepFirst(count: number): void {
    this.#count = Math.min(this.#count, count);
  }

  #index(at: number): number {
    return this.baseIndex + readUint32(this.#rows, at * ROW_BYTES);
  }
  #offset(at: number): number {
    return this.baseOffset + readUint32(this.#rows, at * ROW_BYTES + 4);
  }
  #position(at: number): number {
    return readUint32(this.#rows, at * ROW_BYTES + 8);
  }
  #timestamp(at: number): number {
    return readUint64(this.#rows, at * ROW_BYTES + 16) - 1;
  }

  #reserve(count: number): void {
    if (count * ROW_BYTES <= this.#rows.length) return;
    const grown = new Uint8Array(2 ** Math.ceil(Math.log2(count)) * ROW_BYTES);
    grown.set(this.#rows);
    this.#rows = grown;
  }
}

/** Writes the stored form of a row at a byte of `target`. */
export function writeRow(
  target: Uint8Array,
  at: number,
  segment: { readonly baseIndex: number; readonly baseOffset: number },
  entry: IndexEntry,
): void {
  writeInt32(target, at, entry.index - segment.baseIndex);
  writeInt32(target, at + 4, entry.baseOffset - segment.baseOffset);
  writeInt32(target, at + 8, entry.position);
  writeInt64(target, at + 16, entry.maxTimestampBefore + 1);
}
