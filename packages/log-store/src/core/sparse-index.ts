import { assert } from "@stratalog/base";

/** One row of a segment's index: a frame's Raft index, offset and byte position. */
export interface IndexEntry {
  readonly index: number;
  readonly baseOffset: number;
  /** Byte in the segment file at which the frame begins. */
  readonly position: number;
  /** Largest record timestamp in the segment before this frame; −1 when there is none. */
  readonly maxTimestampBefore: number;
}

const FIRST_CAPACITY = 64;
/** Bounds the waste when the reader wants only a small frame in front of the large one. */
const LARGER_FRAME_FACTOR = 4;

/**
 * Sparse index of one segment: a row every few KiB. Values in every column only increase or stay
 * equal, so one table can be searched by Raft index, offset or time. A search returns the row at
 * which a forward scan begins.
 */
export class SparseIndex {
  readonly baseIndex: number;
  readonly baseOffset: number;
  #count = 0;
  #relativeIndex = new Uint32Array(FIRST_CAPACITY);
  #relativeOffset = new Uint32Array(FIRST_CAPACITY);
  #position = new Uint32Array(FIRST_CAPACITY);
  #maxTimestamp = new Float64Array(FIRST_CAPACITY);

  constructor(baseIndex: number, baseOffset: number) {
    this.baseIndex = baseIndex;
    this.baseOffset = baseOffset;
  }

  get count(): number {
    return this.#count;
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
        entry.index - this.baseIndex > (this.#relativeIndex[at - 1] as number) &&
        entry.baseOffset - this.baseOffset >= (this.#relativeOffset[at - 1] as number) &&
        entry.position > (this.#position[at - 1] as number);
      assert(isInOrder, () => `index row ${entry.index} out of order`);
    }
    if (at === this.#position.length) this.#grow();
    this.#relativeIndex[at] = entry.index - this.baseIndex;
    this.#relativeOffset[at] = entry.baseOffset - this.baseOffset;
    this.#position[at] = entry.position;
    this.#maxTimestamp[at] = entry.maxTimestampBefore;
    this.#count++;
  }

  entry(at: number): IndexEntry {
    assert(at >= 0 && at < this.#count, () => `index row ${at} of ${this.#count}`);
    return {
      index: this.baseIndex + (this.#relativeIndex[at] as number),
      baseOffset: this.baseOffset + (this.#relativeOffset[at] as number),
      position: this.#position[at] as number,
      maxTimestampBefore: this.#maxTimestamp[at] as number,
    };
  }

  /** Last row at or below a Raft index. */
  floorByIndex(index: number): IndexEntry | undefined {
    return this.#floor((at) => this.baseIndex + (this.#relativeIndex[at] as number) <= index);
  }

  /**
   * Last row whose base offset is at or below an offset. A scan from it reaches the frame that
   * contains the offset.
   */
  floorByOffset(offset: number): IndexEntry | undefined {
    return this.#floor((at) => this.baseOffset + (this.#relativeOffset[at] as number) <= offset);
  }

  /** Last row before which every record is older than `timestampMs`. */
  floorByTimestamp(timestampMs: number): IndexEntry | undefined {
    return this.#floor((at) => (this.#maxTimestamp[at] as number) < timestampMs);
  }

  /** Last row at or before a byte of the segment. */
  floorByPosition(position: number): IndexEntry | undefined {
    return this.#floor((at) => (this.#position[at] as number) <= position);
  }

  /** First row after a byte of the segment. */
  rowAfter(position: number): IndexEntry | undefined {
    const next = this.#countWhile((at) => (this.#position[at] as number) <= position);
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
    while (this.#count > 0 && (this.#position[this.#count - 1] as number) >= position) {
      this.#count--;
    }
  }

  /**
   * The last row for which a predicate is true. The predicate must be true for a prefix of the
   * rows.
   */
  #floor(holds: (at: number) => boolean): IndexEntry | undefined {
    const count = this.#countWhile(holds);
    return count === 0 ? undefined : this.entry(count - 1);
  }

  #countWhile(holds: (at: number) => boolean): number {
    let low = 0;
    let high = this.#count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (holds(middle)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #grow(): void {
    const capacity = this.#position.length * 2;
    this.#relativeIndex = grown(this.#relativeIndex, new Uint32Array(capacity));
    this.#relativeOffset = grown(this.#relativeOffset, new Uint32Array(capacity));
    this.#position = grown(this.#position, new Uint32Array(capacity));
    this.#maxTimestamp = grown(this.#maxTimestamp, new Float64Array(capacity));
  }
}

function grown<T extends Uint32Array | Float64Array>(from: T, to: T): T {
  to.set(from);
  return to;
}
