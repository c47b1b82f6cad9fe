import { crc32c, readUint32, writeInt32, writeInt64 } from "@stratalog/record-batch";
import { alignUp, readUint64 } from "./bytes.ts";
import { type IndexEntry, ROW_BYTES, SparseIndex, writeRow } from "./sparse-index.ts";

// Index file: blocks one after the other, appended at checkpoints and when the segment is sealed;
// big-endian.
//
//   0  4  magic "SIDX"       16  8  bytes of the segment that the index covers with this block
//   4  4  rows in the block  24  8  largest record time in those bytes, plus 1
//   8  8  identity of the    32  4  CRC-32C of [0, 32) and the rows
//         segment            36  .. rows of 24 bytes: relative index u32, relative offset u32,
//                                   position u32, zero u32, largest time before the row plus 1 u64
//
// The file only saves a scan of the segment. Reading stops at the first invalid block, and the rest
// of the segment is scanned.
const MAGIC = 0x53494458;
const BLOCK_HEADER_BYTES = 36;

/** Content of an index file: rows for the first `coveredBytes` of the segment. */
export interface LoadedIndex {
  readonly rows: readonly IndexEntry[];
  readonly coveredBytes: number;
  readonly maxTimestamp: number;
}

/** Identity and bases of the segment that an index belongs to. */
export interface IndexOwner {
  readonly identity: number;
  readonly baseIndex: number;
  readonly baseOffset: number;
}

/** Encodes a block with the rows from number `fromRow` on. */
export function encodeIndexBlock(
  owner: IndexOwner,
  index: SparseIndex,
  block: { readonly fromRow: number; readonly coveredBytes: number; readonly maxTimestamp: number },
): Uint8Array {
  const rowCount = index.count - block.fromRow;
  const bytes = new Uint8Array(BLOCK_HEADER_BYTES + rowCount * ROW_BYTES);
  writeInt32(bytes, 0, MAGIC);
  writeInt32(bytes, 4, rowCount);
  writeInt64(bytes, 8, owner.identity);
  writeInt64(bytes, 16, block.coveredBytes);
  // Times are stored plus 1, so that −1 (no record) fits an unsigned field.
  writeInt64(bytes, 24, block.maxTimestamp + 1);
  for (let row = 0; row < rowCount; row++) {
    writeRow(bytes, BLOCK_HEADER_BYTES + row * ROW_BYTES, owner, index.entry(block.fromRow + row));
  }
  writeInt32(bytes, 32, crc32c(bytes, BLOCK_HEADER_BYTES, bytes.length, crc32c(bytes, 0, 32)));
  return bytes;
}

/** The valid blocks at the start of an index file. */
export interface ValidBlocks {
  readonly sizeBytes: number;
  readonly rowCount: number;
  /** Bytes of the segment that the rows cover. */
  readonly coveredBytes: number;
  /** Largest record time in those bytes. */
  readonly maxTimestamp: number;
}

export const NO_BLOCKS: ValidBlocks = {
  sizeBytes: 0,
  rowCount: 0,
  coveredBytes: 0,
  maxTimestamp: -1,
};

/**
 * Gets consecutive stored rows before their block is verified. They begin at byte `position` of the
 * file, and their block has `rowsLeft` rows from there on.
 */
export type RowsVisitor = (rows: Uint8Array, position: number, rowsLeft: number) => void;

/** Verifies an index file piece by piece, without decoding its rows. */
export class IndexFileParser {
  /** The byte of the file at which the next piece begins. */
  position = 0;
  valid = NO_BLOCKS;
  readonly #segment: { readonly identity: number; readonly sizeBytes: number };
  readonly #visit: RowsVisitor;
  /** What `valid` becomes if the current block has the checksum `#expectedCrc`. */
  #pending = NO_BLOCKS;
  #expectedCrc = 0;
  #crc = 0;

  /** A block that covers more than the segment's `sizeBytes` is invalid: the segment was cut. */
  constructor(
    segment: { readonly identity: number; readonly sizeBytes: number },
    visit: RowsVisitor,
  ) {
    this.#segment = segment;
    this.#visit = visit;
  }

  /** Takes the whole headers and rows of a piece. Returns false at an invalid block. */
  take(piece: Uint8Array): boolean {
    const start = this.position;
    for (;;) {
      if (this.position === this.#pending.sizeBytes) {
        if (start + piece.length - this.position < BLOCK_HEADER_BYTES) return true;
        if (!this.#takeHeader(piece, this.position - start)) return false;
      }
      const at = this.position - start;
      const rowsLeft = (this.#pending.sizeBytes - this.position) / ROW_BYTES;
      const rows = wholeRows(piece, at, rowsLeft);
      this.#visit(rows, this.position, rowsLeft);
      this.#crc = crc32c(rows, 0, rows.length, this.#crc);
      this.position += rows.length;
      if (this.position < this.#pending.sizeBytes) return true;
      if (this.#crc !== this.#expectedCrc) return false;
      this.valid = this.#pending;
    }
  }

  #takeHeader(piece: Uint8Array, at: number): boolean {
    const rowCount = readUint32(piece, at + 4);
    this.position += BLOCK_HEADER_BYTES;
    this.#pending = {
      sizeBytes: this.position + rowCount * ROW_BYTES,
      rowCount: this.valid.rowCount + rowCount,
      coveredBytes: readUint64(piece, at + 16),
      maxTimestamp: readUint64(piece, at + 24) - 1,
    };
    this.#expectedCrc = readUint32(piece, at + 32);
    this.#crc = crc32c(piece, at, at + 32);
    return (
      readUint32(piece, at) === MAGIC &&
      readUint64(piece, at + 8) === this.#segment.identity &&
      this.#pending.coveredBytes <= this.#segment.sizeBytes
    );
  }
}

/**
 * Adds the rows in a part of an index file to `index`, without verifying them. The part begins at a
 * row, from which its block has `rowsLeft` rows.
 */
export function addRowsOfPart(index: SparseIndex, part: Uint8Array, rowsLeft: number): void {
  let rows = wholeRows(part, 0, rowsLeft);
  index.addStored(rows);
  for (let at = rows.length; at + BLOCK_HEADER_BYTES <= part.length;) {
    rows = wholeRows(part, at + BLOCK_HEADER_BYTES, readUint32(part, at + 4));
    index.addStored(rows);
    at += BLOCK_HEADER_BYTES + rows.length;
  }
}

function wholeRows(bytes: Uint8Array, at: number, countMax: number): Uint8Array {
  const count = Math.min(countMax, Math.floor((bytes.length - at) / ROW_BYTES));
  return bytes.subarray(at, at + count * ROW_BYTES);
}

/** The valid rows of an index file; none when it belongs to another segment. */
export function decodeIndexFile(owner: IndexOwner, bytes: Uint8Array): LoadedIndex {
  const index = new SparseIndex(owner.baseIndex, owner.baseOffset);
  const segment = { identity: owner.identity, sizeBytes: Number.POSITIVE_INFINITY };
  const parser = new IndexFileParser(segment, (rows) => index.addStored(rows));
  parser.take(bytes);
  const { rowCount, coveredBytes, maxTimestamp } = parser.valid;
  const rows = Array.from({ length: rowCount }, (_, at) => index.entry(at));
  return { rows, coveredBytes, maxTimestamp };
}

/** Bytes of segment between two index rows: a multiple of 64. */
export function indexInterval(asked: number): number {
  return Math.max(64, alignUp(asked, 64));
}
