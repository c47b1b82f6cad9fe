import { ByteViews } from "./byte-views.ts";
import {
  ATTRIBUTES_POSITION,
  BASE_TIMESTAMP_POSITION,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_POSITION,
  BATCH_PREFIX_BYTES,
  baseOffsetOf,
  baseTimestampOf,
  isLogAppendTime,
  MAX_TIMESTAMP_POSITION,
  maxTimestampOf,
  RECORD_COUNT_POSITION,
  recordCountOf,
  TIMESTAMP_TYPE_BIT,
  totalBytesOf,
} from "./header.ts";
import { HeaderCursor } from "./header-cursor.ts";
import { int64At } from "./integers.ts";
import type { RecordHeader, RecordView } from "./record.ts";

const NO_HEADERS: readonly RecordHeader[] = [];
/** Readers take a record with more headers for a damaged one. */
export const RECORD_HEADERS_MAX = 65_536;

/** The uncompressed records of one batch, with the header fields that are needed to decode them. */
export interface RecordSection {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  readonly baseOffset: number;
  readonly baseTimestamp: number;
  /** Set when the broker set the timestamp: every record then has this one. */
  readonly logAppendTimestamp: number | undefined;
  readonly recordCount: number;
}

/**
 * Combines the header of the batch at `position` with its uncompressed `records`, which lie either
 * in the batch itself or in a buffer of decompressed bytes.
 */
export function recordSection(
  batch: Uint8Array,
  position: number,
  records: { readonly bytes: Uint8Array; readonly start: number; readonly end: number },
): RecordSection {
  return {
    bytes: records.bytes,
    start: records.start,
    end: records.end,
    baseOffset: baseOffsetOf(batch, position),
    baseTimestamp: baseTimestampOf(batch, position),
    logAppendTimestamp: isLogAppendTime(batch, position)
      ? maxTimestampOf(batch, position)
      : undefined,
    recordCount: recordCountOf(batch, position),
  };
}

/** Position of the first record of an uncompressed batch. */
export function recordsStart(position: number): number {
  return position + BATCH_HEADER_BYTES;
}

/** The records of the uncompressed batch at a position. */
export function plainSection(bytes: Uint8Array, position: number): RecordSection {
  const end = position + totalBytesOf(bytes, position);
  return recordSection(bytes, position, { bytes, start: recordsStart(position), end });
}

/**
 * Reads the records of a batch in place, without an object or a view per record until requested.
 * After `next` returned true, the public fields describe the current record; a length of −1 means
 * null. After it returned false, `isCorrupt` shows whether the records ended at the wrong place.
 * Reads past the end of a damaged batch return zeros and result in `isCorrupt`.
 */
export class RecordCursor {
  offset = -1;
  timestampMs = -1;
  keyStart = 0;
  keyLength = -1;
  valueStart = 0;
  valueLength = -1;
  headerCount = 0;
  isCorrupt = false;

  #bytes: Uint8Array;
  #views: ByteViews | undefined;
  readonly #firstSection: RecordSection;
  readonly #joinedEnd: number;
  // The current batch, as fields, so that a log of single events costs no object for each.
  #batchEnd = 0;
  #baseOffset = 0;
  #baseTimestamp = 0;
  #isAppendTime = false;
  #position = 0;
  #valueEnd = 0;
  #recordEnd = 0;
  #remaining = 0;

  /**
   * With `joinedEnd`, the cursor goes on through the batches that follow up to that position. They
   * must be whole and uncompressed. `views` are those of the section's bytes.
   */
  constructor(section: RecordSection, joinedEnd: number = section.end, views?: ByteViews) {
    this.#firstSection = section;
    this.#joinedEnd = joinedEnd;
    this.#views = views;
    this.#bytes = section.bytes;
    this.rewind();
  }

  /** The base offset of the batch that is being read. */
  get baseOffset(): number {
    return this.#baseOffset;
  }

  /** The bytes that the positions refer to. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** Whether the buffer of `bytes` was transferred, which makes its unread records look damaged. */
  get isDetached(): boolean {
    return this.#bytes.length < this.#firstSection.end;
  }

  /** Makes views of `bytes`, also after the cursor has moved on. */
  get views(): ByteViews {
    return (this.#views ??= new ByteViews(this.#bytes));
  }

  /** Moves to the next record; false at the end and at damage. */
  next(): boolean {
    while (this.#remaining === 0 || this.isCorrupt) {
      if (this.isCorrupt || this.#position !== this.#batchEnd) return this.#becomeCorrupt();
      if (this.#position >= this.#joinedEnd) return false;
      if (this.isDetached) return this.#becomeCorrupt();
      this.#beginNextBatch();
    }
    const bodyBytes = this.#readVarint();
    const recordEnd = this.#position + bodyBytes;
    // A body has six fields of at least a byte: attributes, two deltas, key, value, header count.
    if (bodyBytes < 6 || recordEnd > this.#batchEnd) return this.#becomeCorrupt();
    this.#position++; // Attributes of a record: none are defined.
    const timestampDelta = this.#readVarlong();
    this.timestampMs = this.#baseTimestamp + (this.#isAppendTime ? 0 : timestampDelta);
    this.offset = this.#baseOffset + this.#readVarint();
    this.keyLength = this.#readVarint();
    this.keyStart = this.#position;
    if (this.keyLength > 0) this.#position += this.keyLength;
    this.valueLength = this.#readVarint();
    this.valueStart = this.#position;
    if (this.valueLength > 0) this.#position += this.valueLength;
    this.#valueEnd = this.#position;
    this.headerCount = this.#readVarint();
    if (this.#position > recordEnd || this.keyLength < -1 || this.valueLength < -1) {
      return this.#becomeCorrupt();
    }
    if (this.headerCount !== 0 || this.#position !== recordEnd) {
      if (!this.#areHeadersValid(recordEnd)) return this.#becomeCorrupt();
    }
    this.#position = recordEnd;
    this.#recordEnd = recordEnd;
    this.#remaining--;
    return true;
  }

  /**
   * Passes over records of the current batch by their lengths alone. Only `recordEnd` describes the
   * last of them.
   */
  skip(count: number): void {
    for (let left = Math.min(count, this.#remaining); left > 0 && !this.isCorrupt; left--) {
      const bodyBytes = this.#readVarint();
      this.#position += bodyBytes;
      this.#remaining--;
      if (bodyBytes < 6 || this.#position > this.#batchEnd) this.isCorrupt = true;
    }
    this.#recordEnd = this.#position;
  }

  /** Moves back before the first record. */
  rewind(): void {
    const section = this.#firstSection;
    this.#batchEnd = section.end;
    this.#baseOffset = section.baseOffset;
    this.#baseTimestamp = section.logAppendTimestamp ?? section.baseTimestamp;
    this.#isAppendTime = section.logAppendTimestamp !== undefined;
    this.#position = section.start;
    this.#remaining = section.recordCount;
    this.isCorrupt = false;
  }

  /** An independent cursor, whose `next` moves to the same record as that of this one. */
  fork(): RecordCursor {
    const fork = new RecordCursor(this.#firstSection, this.#joinedEnd, this.views);
    fork.#batchEnd = this.#batchEnd;
    fork.#baseOffset = this.#baseOffset;
    fork.#baseTimestamp = this.#baseTimestamp;
    fork.#isAppendTime = this.#isAppendTime;
    fork.#position = this.#position;
    fork.#remaining = this.#remaining;
    fork.isCorrupt = this.isCorrupt;
    return fork;
  }

  /** The key, as a view. */
  key(): Uint8Array | null {
    return this.#view(this.keyStart, this.keyLength);
  }

  /** The value, as a view. */
  value(): Uint8Array | null {
    return this.#view(this.valueStart, this.valueLength);
  }

  /** The headers, with values as views. */
  headers(): readonly RecordHeader[] {
    return this.headerCount === 0 ? NO_HEADERS : this.views.headers(this.#valueEnd);
  }

  /** The value of the last header with a name in UTF-8, as a view; undefined without one. */
  header(name: Uint8Array): Uint8Array | null | undefined {
    if (this.headerCount === 0) return undefined;
    let value: Uint8Array | null | undefined;
    for (const header = new HeaderCursor(this.#bytes, this.#valueEnd); header.next();) {
      if (header.isNamed(name)) value = this.#view(header.valueStart, header.valueLength);
    }
    return value;
  }

  /** Like `header` for each name, in one pass. Undefined if the record has none of them. */
  headersNamed(names: readonly Uint8Array[]): (Uint8Array | null | undefined)[] | undefined {
    if (this.headerCount === 0) return undefined;
    let values: (Uint8Array | null | undefined)[] | undefined;
    for (const header = new HeaderCursor(this.#bytes, this.#valueEnd); header.next();) {
      const wanted = names.findIndex((name) => header.isNamed(name));
      if (wanted < 0) continue;
      values ??= names.map(() => undefined);
      values[wanted] = this.#view(header.valueStart, header.valueLength);
    }
    return values;
  }

  /** The current record as an object. */
  view(): RecordView {
    return {
      offset: this.offset,
      timestampMs: this.timestampMs,
      key: this.key(),
      value: this.value(),
      headers: this.headers(),
    };
  }

  /** Size of the current record's key and value. */
  get payloadBytes(): number {
    return Math.max(0, this.keyLength) + Math.max(0, this.valueLength);
  }

  /** Position after the current record. */
  get recordEnd(): number {
    return this.#recordEnd;
  }

  #beginNextBatch(): void {
    const { data } = this.views;
    const start = this.#position;
    this.#isAppendTime = (data.getInt16(start + ATTRIBUTES_POSITION) & TIMESTAMP_TYPE_BIT) !== 0;
    const timePosition = this.#isAppendTime ? MAX_TIMESTAMP_POSITION : BASE_TIMESTAMP_POSITION;
    this.#baseTimestamp = int64At(data, start + timePosition);
    this.#baseOffset = int64At(data, start);
    this.#batchEnd = start + BATCH_PREFIX_BYTES + data.getInt32(start + BATCH_LENGTH_POSITION);
    this.#remaining = data.getInt32(start + RECORD_COUNT_POSITION);
    this.#position = recordsStart(start);
  }

  #view(start: number, length: number): Uint8Array | null {
    return this.views.of(start, length);
  }

  #becomeCorrupt(): false {
    this.isCorrupt = true;
    return false;
  }

  /**
   * Validates the headers of the current record once, so that a `HeaderCursor` can rely on them.
   */
  #areHeadersValid(recordEnd: number): boolean {
    if (this.headerCount < 0 || this.headerCount > RECORD_HEADERS_MAX) return false;
    for (let index = 0; index < this.headerCount; index++) {
      const nameLength = this.#readVarint();
      if (nameLength < 0) return false;
      this.#position += nameLength;
      const valueLength = this.#readVarint();
      if (valueLength < -1 || this.#position > recordEnd) return false;
      if (valueLength > 0) this.#position += valueLength;
    }
    return this.#position === recordEnd;
  }

  #readVarint(): number {
    const bytes = this.#bytes;
    // A byte past the end is undefined, which the bit operators treat as zero. The caller's bounds
    // check then detects the overrun.
    let byte = bytes[this.#position++] as number;
    let zigzag = byte & 0x7f;
    for (let shift = 7; byte >= 0x80 && shift < 35; shift += 7) {
      byte = bytes[this.#position++] as number;
      zigzag |= (byte & 0x7f) << shift;
    }
    return (zigzag >>> 1) ^ -(zigzag & 1);
  }

  /** Bit operators have only 32 bits, so the bytes after the fourth are added by multiplication. */
  #readVarlong(): number {
    const bytes = this.#bytes;
    let byte = bytes[this.#position++] as number;
    let low = byte & 0x7f;
    for (let shift = 7; byte >= 0x80 && shift < 28; shift += 7) {
      byte = bytes[this.#position++] as number;
      low |= (byte & 0x7f) << shift;
    }
    if (!(byte >= 0x80)) return (low >>> 1) ^ -(low & 1);
    let zigzag = low;
    for (let scale = 2 ** 28; byte >= 0x80 && scale < 2 ** 70; scale *= 128) {
      byte = bytes[this.#position++] as number;
      zigzag += (byte & 0x7f) * scale;
    }
    return low % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
  }
}
