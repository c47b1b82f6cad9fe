import { decodeUtf8 } from "@stratalog/base";
import { ByteViews } from "./byte-views.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  baseTimestampOf,
  isLogAppendTime,
  maxTimestampOf,
  recordCountOf,
  totalBytesOf,
} from "./header.ts";
import type { RecordHeader, RecordView } from "./record.ts";

const NO_HEADERS: readonly RecordHeader[] = [];
const HEADERS_MAX = 65_536;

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
  #section: RecordSection;
  #position: number;
  #headersStart = 0;
  #recordEnd = 0;
  #remaining: number;

  /**
   * With `joinedEnd`, the cursor goes on through the batches that follow up to that position. They
   * must be whole and uncompressed. `views` are those of the section's bytes.
   */
  constructor(section: RecordSection, joinedEnd: number = section.end, views?: ByteViews) {
    this.#firstSection = section;
    this.#joinedEnd = joinedEnd;
    this.#views = views;
    this.#section = section;
    this.#bytes = section.bytes;
    this.#position = section.start;
    this.#remaining = section.recordCount;
  }

  /** The base offset of the batch that is being read. */
  get baseOffset(): number {
    return this.#section.baseOffset;
  }

  /** The bytes that the positions refer to. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** Makes views of `bytes`, also after the cursor has moved on. */
  get views(): ByteViews {
    return (this.#views ??= new ByteViews(this.#bytes));
  }

  /** Moves to the next record; false at the end and at damage. */
  next(): boolean {
    while (this.#remaining === 0 || this.isCorrupt) {
      if (this.isCorrupt || this.#position !== this.#section.end) return this.#becomeCorrupt();
      if (this.#position >= this.#joinedEnd) return false;
      this.#begin(plainSection(this.#bytes, this.#position));
    }
    const section = this.#section;
    const bodyBytes = this.#readVarint();
    const recordEnd = this.#position + bodyBytes;
    // A body has six fields of at least a byte: attributes, two deltas, key, value, header count.
    if (bodyBytes < 6 || recordEnd > section.end) return this.#becomeCorrupt();
    this.#position++; // Attributes of a record: none are defined.
    const timestampDelta = this.#readVarlong();
    this.timestampMs = section.logAppendTimestamp ?? section.baseTimestamp + timestampDelta;
    this.offset = section.baseOffset + this.#readVarint();
    this.keyLength = this.#readVarint();
    this.keyStart = this.#position;
    if (this.keyLength > 0) this.#position += this.keyLength;
    this.valueLength = this.#readVarint();
    this.valueStart = this.#position;
    if (this.valueLength > 0) this.#position += this.valueLength;
    this.headerCount = this.#readVarint();
    this.#headersStart = this.#position;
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
      if (bodyBytes < 6 || this.#position > this.#section.end) this.isCorrupt = true;
    }
    this.#recordEnd = this.#position;
  }

  /** Moves back before the first record. */
  rewind(): void {
    this.#begin(this.#firstSection);
    this.isCorrupt = false;
  }

  /** An independent cursor, whose `next` moves to the same record as that of this one. */
  fork(): RecordCursor {
    const fork = new RecordCursor(this.#firstSection, this.#joinedEnd, this.views);
    fork.#section = this.#section;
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
    if (this.headerCount === 0) return NO_HEADERS;
    const resume = this.#position;
    this.#position = this.#headersStart;
    const headers: RecordHeader[] = [];
    for (let index = 0; index < this.headerCount; index++) {
      const nameLength = this.#readVarint();
      const name = this.#bytes.subarray(this.#position, this.#position + nameLength);
      this.#position += nameLength;
      const valueLength = this.#readVarint();
      headers.push({ key: decodeUtf8(name), value: this.#view(this.#position, valueLength) });
      if (valueLength > 0) this.#position += valueLength;
    }
    this.#position = resume;
    return headers;
  }

  /** The value of the last header with a name in UTF-8, as a view; undefined without one. */
  header(name: Uint8Array): Uint8Array | null | undefined {
    if (this.headerCount === 0) return undefined;
    const resume = this.#position;
    this.#position = this.#headersStart;
    let value: Uint8Array | null | undefined;
    for (let index = 0; index < this.headerCount; index++) {
      const nameLength = this.#readVarint();
      const isWanted = nameLength === name.length && this.#isAt(name);
      this.#position += nameLength;
      const valueLength = this.#readVarint();
      if (isWanted) value = this.#view(this.#position, valueLength);
      if (valueLength > 0) this.#position += valueLength;
    }
    this.#position = resume;
    return value;
  }

  /** Like `header` for each name, in one pass. Undefined if the record has none of them. */
  headersNamed(names: readonly Uint8Array[]): (Uint8Array | null | undefined)[] | undefined {
    if (this.headerCount === 0) return undefined;
    const resume = this.#position;
    this.#position = this.#headersStart;
    let values: (Uint8Array | null | undefined)[] | undefined;
    for (let index = 0; index < this.headerCount; index++) {
      const nameLength = this.#readVarint();
      const wanted = this.#indexOfName(names, nameLength);
      this.#position += nameLength;
      const valueLength = this.#readVarint();
      if (wanted >= 0) {
        values ??= names.map(() => undefined);
        values[wanted] = this.#view(this.#position, valueLength);
      }
      if (valueLength > 0) this.#position += valueLength;
    }
    this.#position = resume;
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

  #begin(section: RecordSection): void {
    this.#section = section;
    this.#position = section.start;
    this.#remaining = section.recordCount;
  }

  #view(start: number, length: number): Uint8Array | null {
    return this.views.of(start, length);
  }

  #indexOfName(names: readonly Uint8Array[], length: number): number {
    for (let index = 0; index < names.length; index++) {
      const name = names[index];
      if (name?.length === length && this.#isAt(name)) return index;
    }
    return -1;
  }

  #isAt(name: Uint8Array): boolean {
    const bytes = this.#bytes;
    const start = this.#position;
    for (let at = 0; at < name.length; at++) {
      if (bytes[start + at] !== name[at]) return false;
    }
    return true;
  }

  #becomeCorrupt(): false {
    this.isCorrupt = true;
    return false;
  }

  /**
   * Validates the headers of the current record once, so that `headers` can rely on their lengths.
   */
  #areHeadersValid(recordEnd: number): boolean {
    if (this.headerCount < 0 || this.headerCount > HEADERS_MAX) return false;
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
