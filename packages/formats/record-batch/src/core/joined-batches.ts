import { ByteViews } from "./byte-views.ts";
import { COMPRESSION_MASK } from "./compression.ts";
import { combineCrc32c, crc32c, shortCrc32c } from "./crc32c.ts";
import {
  ATTRIBUTES_POSITION,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_POSITION,
  BATCH_MAGIC,
  BATCH_PREFIX_BYTES,
  CONTROL_BIT,
  CRC_POSITION,
  endOffsetOf,
  LAST_OFFSET_DELTA_POSITION,
  MAGIC_POSITION,
  RECORD_COUNT_POSITION,
} from "./header.ts";
import { int64At } from "./integers.ts";
import { plainSection, RecordCursor } from "./record-cursor.ts";

/** The place between two stored batches, in their array and in the log. */
interface Boundary {
  readonly position: number;
  readonly offset: number;
}

/**
 * Stored batches that lie one after the other in one array. The constructor verifies their
 * checksums, and makes no object for any of them.
 */
export class JoinedBatches {
  readonly bytes: Uint8Array;
  /** The length that `bytes` had before any transfer of its buffer. */
  readonly sizeBytes: number;
  /** The position of the first damaged batch. Without one, it is `sizeBytes`. */
  readonly intactBytes: number;
  /** How many records the batches before that position have. */
  readonly recordCount: number;
  /** The offset after those batches; −1 if there are none. */
  readonly endOffset: number;
  readonly #views: ByteViews;

  /** With `isVerified`, another checksum has covered these bytes, and only their form is checked. */
  constructor(bytes: Uint8Array, isVerified = false) {
    this.#views = new ByteViews(bytes);
    const intact = intactPart(bytes, this.#views.data, isVerified ? "none" : "together");
    this.bytes = bytes;
    this.sizeBytes = bytes.length;
    this.intactBytes = intact.position;
    this.recordCount = intact.recordCount;
    this.endOffset = intact.offset;
  }

  get isDamaged(): boolean {
    return this.intactBytes < this.sizeBytes;
  }

  /** Whether the buffer of `bytes` was transferred, so that no batch can be read any more. */
  get isDetached(): boolean {
    return this.bytes.length < this.sizeBytes;
  }

  /** Whether an intact batch has a record at each of its offsets, and is not compressed. */
  isPlain(position: number): boolean {
    return isPlain(this.#views.data, position);
  }

  /** Passes the plain batches that continue at `start` without a gap, and end within `limit`. */
  passPlain(start: Boundary, limit: Boundary): Boundary & { readonly batchCount: number } {
    const { data } = this.#views;
    let { position, offset } = start;
    let batchCount = 0;
    for (; position < this.intactBytes && isPlain(data, position); batchCount++) {
      const count = data.getInt32(position + RECORD_COUNT_POSITION);
      const end = endOf(data, position);
      if (end > limit.position || offset + count > limit.offset) break;
      if (int64At(data, position) !== offset) break;
      offset += count;
      position = end;
    }
    return { position, offset, batchCount };
  }

  /** One cursor over the batches between two positions, which must be intact and uncompressed. */
  cursorOver(start: number, end: number): RecordCursor {
    return new RecordCursor(plainSection(this.bytes, start), end, this.#views);
  }
}

/**
 * Compares the checksum of all batches together with the one that follows from the stored
 * checksums. That is one call into native code. Only a mismatch takes one for each batch, to find
 * the damage.
 */
function intactPart(
  bytes: Uint8Array,
  data: DataView,
  checksums: "together" | "each" | "none",
): Boundary & { readonly recordCount: number } {
  let [position, last, recordCount, expected] = [0, -1, 0, 0];
  for (const { length } = bytes; position + BATCH_HEADER_BYTES <= length;) {
    const end = endOf(data, position);
    const span = data.getInt32(position + LAST_OFFSET_DELTA_POSITION) + 1;
    const count = data.getInt32(position + RECORD_COUNT_POSITION);
    if (end - position < BATCH_HEADER_BYTES || end > length) break;
    if (data.getUint8(position + MAGIC_POSITION) !== BATCH_MAGIC) break;
    if (span <= 0 || count < 0 || count > span) break;
    // A batch's own checksum does not cover its first bytes.
    const start = position + ATTRIBUTES_POSITION;
    const stored = data.getInt32(position + CRC_POSITION);
    if (checksums === "each" && crc32c(bytes, start, end) !== stored >>> 0) break;
    if (checksums === "together") {
      expected = combineCrc32c(shortCrc32c(data, position, start, expected), stored, end - start);
    }
    recordCount += count;
    last = position;
    position = end;
  }
  if (checksums === "together" && crc32c(bytes, 0, position) !== expected >>> 0) {
    return intactPart(bytes, data, "each");
  }
  return { position, offset: last < 0 ? -1 : endOffsetOf(bytes, last), recordCount };
}

function endOf(data: DataView, position: number): number {
  return position + BATCH_PREFIX_BYTES + data.getInt32(position + BATCH_LENGTH_POSITION);
}

function isPlain(data: DataView, position: number): boolean {
  const count = data.getInt32(position + RECORD_COUNT_POSITION);
  return (
    (data.getInt16(position + ATTRIBUTES_POSITION) & (COMPRESSION_MASK | CONTROL_BIT)) === 0 &&
    count > data.getInt32(position + LAST_OFFSET_DELTA_POSITION)
  );
}
