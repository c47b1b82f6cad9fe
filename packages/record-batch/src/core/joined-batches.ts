import { ByteViews } from "./byte-views.ts";
import { combineCrc32c, crc32c } from "./crc32c.ts";
import {
  ATTRIBUTES_POSITION,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  crcOf,
  endOffsetOf,
  lastOffsetDeltaOf,
  magicOf,
  recordCountOf,
  totalBytesOf,
} from "./header.ts";
import { plainSection, RecordCursor } from "./record-cursor.ts";

/**
 * Stored batches that lie one after the other in one array. The constructor verifies their
 * checksums, and makes no object for any of them.
 */
export class JoinedBatches {
  readonly bytes: Uint8Array;
  /** The position of the first damaged batch. Without one, it is the length of `bytes`. */
  readonly intactBytes: number;
  /** How many records the batches before that position have. */
  readonly recordCount: number;
  /** The offset after those batches; −1 if there are none. */
  readonly endOffset: number;
  #views: ByteViews | undefined;

  constructor(bytes: Uint8Array) {
    let position = 0;
    let last = -1;
    let recordCount = 0;
    const areAllVerified = allChecksumsMatch(bytes);
    while (isWellFormed(bytes, position) && (areAllVerified || checksumMatches(bytes, position))) {
      last = position;
      recordCount += recordCountOf(bytes, position);
      position += totalBytesOf(bytes, position);
    }
    this.bytes = bytes;
    this.intactBytes = position;
    this.recordCount = recordCount;
    this.endOffset = last < 0 ? -1 : endOffsetOf(bytes, last);
  }

  get isDamaged(): boolean {
    return this.intactBytes < this.bytes.length;
  }

  /** One cursor over the batches between two positions, which must be intact and uncompressed. */
  cursorOver(start: number, end: number): RecordCursor {
    this.#views ??= new ByteViews(this.bytes);
    return new RecordCursor(plainSection(this.bytes, start), end, this.#views);
  }
}

/**
 * Compares the checksum of the whole array with the one that follows from the stored checksums. For
 * single events, a call into native code for each batch would take twice as long.
 */
function allChecksumsMatch(bytes: Uint8Array): boolean {
  let expected = 0;
  for (let position = 0; position < bytes.length; ) {
    const start = position + ATTRIBUTES_POSITION;
    const end = position + totalBytesOf(bytes, position);
    if (end < start || end > bytes.length) return false;
    // A batch's own checksum does not cover its first bytes.
    expected = crc32c(bytes, position, start, expected);
    expected = combineCrc32c(expected, crcOf(bytes, position), end - start);
    position = end;
  }
  return crc32c(bytes) === expected;
}

function checksumMatches(bytes: Uint8Array, position: number): boolean {
  const end = position + totalBytesOf(bytes, position);
  return crc32c(bytes, position + ATTRIBUTES_POSITION, end) === crcOf(bytes, position);
}

function isWellFormed(bytes: Uint8Array, position: number): boolean {
  if (bytes.length - position < BATCH_HEADER_BYTES) return false;
  const end = position + totalBytesOf(bytes, position);
  if (end - position < BATCH_HEADER_BYTES || end > bytes.length) return false;
  const span = lastOffsetDeltaOf(bytes, position) + 1;
  const recordCount = recordCountOf(bytes, position);
  return (
    magicOf(bytes, position) === BATCH_MAGIC && span > 0 && recordCount >= 0 && recordCount <= span
  );
}
