import {
  batchPiecesOf,
  crc32c,
  type PieceBase,
  readUint32,
  writeInt32,
  writeInt64,
} from "@stratalog/record-batch";
import { readUint64 } from "./bytes.ts";
import { FRAME_HEADER_BYTES, type Frame } from "./frame.ts";

// Piece file: a header, and a table for each large interval of the segment; big-endian. An interval
// is the frames from one index row to the next, and only its last frame can be large. The table
// divides that frame's batch into pieces of whole records, each with a checksum of its own.
//
// The file is a scale model of its segment, so it needs no directory: the table of an interval that
// ends at byte n of the segment ends at byte 12 + floor(n / 200). The bytes between tables are unused.
//
//   header   0  8  bytes of the segment whose tables were written
//            8  4  CRC-32C of [0, 8), seeded with the segment's identity
//
//   a table is a row of 12 bytes for each piece, then a trailer
//   row      0  4  first offset, relative to the batch's
//            4  4  position in the segment
//            8  4  CRC-32C of the piece
//   trailer  0  8  base offset of the batch        20  4  1 if the broker set the time, else 0
//            8  8  its time, as a double           24  4  rows; 0 for a batch without pieces
//           16  4  span                            28  4  CRC-32C of the rows and [0, 28), seeded with
//                                                         the identity and the interval's end
export const PIECE_HEADER_BYTES = 12;
const ROW_BYTES = 12;
const TRAILER_BYTES = 32;
/** The table of a large interval fits into this fraction of its bytes. */
const SCALE = 200;
const PIECE_BYTES = 4 * 1024;

/** Bytes of a segment's file. */
export interface PositionRange {
  readonly position: number;
  readonly endPosition: number;
}

/** Whole records of a batch, and the ascending offsets that are wanted of them. */
export interface WantedPiece extends PositionRange {
  readonly crc: number;
  readonly offsets: number[];
}

/** The byte of the piece file that corresponds to a byte of the segment. */
export function scaledPosition(position: number): number {
  return PIECE_HEADER_BYTES + Math.floor(position / SCALE);
}

export function encodePieceHeader(identity: number, coveredBytes: number): Uint8Array {
  const bytes = new Uint8Array(PIECE_HEADER_BYTES);
  writeInt64(bytes, 0, coveredBytes);
  writeInt32(bytes, 8, crc32c(bytes, 0, 8, seedOf(identity, 0)));
  return bytes;
}

/** The covered bytes; undefined when the header is damaged or belongs to another segment. */
export function decodePieceHeader(identity: number, bytes: Uint8Array): number | undefined {
  const isValid = readUint32(bytes, 8) === crc32c(bytes, 0, 8, seedOf(identity, 0));
  return isValid ? readUint64(bytes, 0) : undefined;
}

/** The pieces of one batch, in their stored form. */
export class PieceTable {
  readonly bytes: Uint8Array;
  readonly base: PieceBase;
  readonly #endOffset: number;
  readonly #endPosition: number;
  readonly #count: number;

  private constructor(bytes: Uint8Array, endPosition: number) {
    const at = bytes.length - TRAILER_BYTES;
    const baseOffset = readUint64(bytes, at);
    const timestampMs = new DataView(bytes.buffer, bytes.byteOffset).getFloat64(at + 8);
    this.bytes = bytes;
    this.base = { baseOffset, timestampMs, isLogAppendTime: readUint32(bytes, at + 20) === 1 };
    this.#endOffset = baseOffset + readUint32(bytes, at + 16);
    this.#endPosition = endPosition;
    this.#count = at / ROW_BYTES;
  }

  /** The table of a frame that was verified, and that begins at `position`. */
  static of(identity: number, frame: Frame, position: number): PieceTable {
    const { payload } = frame;
    const found = frame.kind === "data" ? batchPiecesOf(payload, PIECE_BYTES) : undefined;
    const pieces = found?.pieces ?? [];
    const at = pieces.length * ROW_BYTES;
    const bytes = new Uint8Array(at + TRAILER_BYTES);
    for (const [row, { offset, start, end }] of pieces.entries()) {
      writeInt32(bytes, row * ROW_BYTES, offset - frame.baseOffset);
      writeInt32(bytes, row * ROW_BYTES + 4, position + FRAME_HEADER_BYTES + start);
      writeInt32(bytes, row * ROW_BYTES + 8, crc32c(payload, start, end));
    }
    writeInt64(bytes, at, frame.baseOffset);
    new DataView(bytes.buffer).setFloat64(at + 8, found?.base.timestampMs ?? 0);
    writeInt32(bytes, at + 16, frame.span);
    writeInt32(bytes, at + 20, found?.base.isLogAppendTime === true ? 1 : 0);
    writeInt32(bytes, at + 24, pieces.length);
    const endPosition = position + frame.byteLength;
    writeInt32(bytes, at + 28, crc32c(bytes, 0, at + 28, seedOf(identity, endPosition)));
    return new PieceTable(bytes, endPosition);
  }

  /**
   * A view of the table with which `bytes` end. Undefined unless it is intact, and belongs to the
   * interval that ends at `endPosition`.
   */
  static decode(identity: number, endPosition: number, bytes: Uint8Array): PieceTable | undefined {
    const at = bytes.length - TRAILER_BYTES;
    const start = at < 0 ? -1 : at - readUint32(bytes, at + 24) * ROW_BYTES;
    if (start < 0) return undefined;
    const crc = crc32c(bytes, start, at + 28, seedOf(identity, endPosition));
    if (crc !== readUint32(bytes, at + 28)) return undefined;
    return new PieceTable(bytes.subarray(start), endPosition);
  }

  /** Where the table begins in the piece file. */
  get filePosition(): number {
    return scaledPosition(this.#endPosition) - this.bytes.length;
  }

  /** The pieces for ascending offsets. Undefined when one of them is in no piece. */
  piecesOf(offsets: readonly number[]): readonly WantedPiece[] | undefined {
    const pieces: WantedPiece[] = [];
    let row = -1;
    for (const offset of offsets) {
      const before = row;
      const delta = offset - this.base.baseOffset;
      while (row + 1 < this.#count && this.#field(row + 1, 0) <= delta) row++;
      if (row < 0 || offset >= this.#endOffset) return undefined;
      if (row === before) pieces.at(-1)?.offsets.push(offset);
      else {
        const position = this.#field(row, 4);
        const crc = this.#field(row, 8);
        const endPosition = row + 1 < this.#count ? this.#field(row + 1, 4) : this.#endPosition;
        pieces.push({ position, endPosition, crc, offsets: [offset] });
      }
    }
    return pieces;
  }

  #field(row: number, at: number): number {
    return readUint32(this.bytes, row * ROW_BYTES + at);
  }
}

const SEED = new Uint8Array(16);

function seedOf(identity: number, endPosition: number): number {
  writeInt64(SEED, 0, identity);
  writeInt64(SEED, 8, endPosition);
  return crc32c(SEED);
}
