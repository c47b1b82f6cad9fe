import { firstWhere } from "@stratalog/base";
import { crc32c, readUint32, writeInt32 } from "@stratalog/record-batch";
import { SEGMENT_HEADER_BYTES } from "../segment-format.ts";
import {
  type BlockHeader,
  type BlockOwner,
  decodeBlock,
  seedOf,
  type StoredBlock,
} from "./block-format.ts";

// A compressed segment: the segment's header, the blocks, then this table. It has a row for each
// block, and a last row with the two positions after the blocks. Big-endian.
//
//   0  4  position in the plain segment      12  4  end offset, as in the block's header
//   4  4  position in this file              16  4  size of the batches
//   8  4  start offset, as in the block's header
//
// The file ends with the number of blocks (4) and the CRC-32C of the rows (4). The blocks' headers
// say the same as the table, so a damaged table can be built again from them.
const ROW_BYTES = 20;
const PLAIN_AT = 0;
const FILE_AT = 4;
const START_AT = 8;
const END_AT = 12;
const BATCHES_AT = 16;
export const TABLE_TRAILER_BYTES = 8;

/** The size of a table in its file. */
export function tableBytesOf(blockCount: number): number {
  return ROW_BYTES * (blockCount + 1) + TABLE_TRAILER_BYTES;
}

/** Consecutive blocks of a segment, by their numbers in a table. */
export interface BlockRange {
  readonly from: number;
  readonly to: number;
}

/** Where consecutive blocks of a segment are. Its fields are plain data, which a thread can be sent. */
export class BlockTable {
  readonly owner: BlockOwner;
  readonly rows: Uint8Array;
  readonly count: number;

  constructor({ owner, rows }: Pick<BlockTable, "owner" | "rows">) {
    this.owner = owner;
    this.rows = rows;
    this.count = rows.length / ROW_BYTES - 1;
  }

  /** Undefined unless `bytes` are exactly an intact table with its trailer. */
  static decode(owner: BlockOwner, bytes: Uint8Array): BlockTable | undefined {
    const end = bytes.length - TABLE_TRAILER_BYTES;
    const isIntact =
      tableBytesOf(readUint32(bytes, end)) === bytes.length &&
      readUint32(bytes, end + 4) === crc32c(bytes, 0, end, seedOf(owner, 0));
    return isIntact ? new BlockTable({ owner, rows: bytes.subarray(0, end) }) : undefined;
  }

  /** The table of the first blocks of a segment. */
  static of(owner: BlockOwner, headers: readonly BlockHeader[]): BlockTable {
    const rows = new Uint8Array(ROW_BYTES * (headers.length + 1));
    let [plainPosition, filePosition] = [SEGMENT_HEADER_BYTES, SEGMENT_HEADER_BYTES];
    for (let at = 0; at < rows.length; at += ROW_BYTES) {
      writeInt32(rows, at + PLAIN_AT, plainPosition);
      writeInt32(rows, at + FILE_AT, filePosition);
      const header = headers[at / ROW_BYTES];
      if (header === undefined) break;
      writeInt32(rows, at + START_AT, header.startOffset);
      writeInt32(rows, at + END_AT, header.endOffset);
      writeInt32(rows, at + BATCHES_AT, header.batchBytes);
      plainPosition += header.plainBytes;
      filePosition += header.storedBytes;
    }
    return new BlockTable({ owner, rows });
  }

  encode(): Uint8Array {
    const { rows, count, owner } = this;
    const bytes = new Uint8Array(tableBytesOf(count));
    bytes.set(rows);
    writeInt32(bytes, rows.length, count);
    writeInt32(bytes, rows.length + 4, crc32c(rows, 0, rows.length, seedOf(owner, 0)));
    return bytes;
  }

  get memoryBytes(): number {
    return this.rows.length;
  }

  /** The size of the plain segment. */
  get plainBytes(): number {
    return this.plainPosition(this.count);
  }

  plainPosition(block: number): number {
    return this.#field(block, PLAIN_AT);
  }

  filePosition(block: number): number {
    return this.#field(block, FILE_AT);
  }

  startOffset(block: number): number {
    return this.owner.baseOffset + this.#field(block, START_AT);
  }

  endOffset(block: number): number {
    return this.owner.baseOffset + this.#field(block, END_AT);
  }

  /** 0 for the row after the last block, and for a block without whole batches. */
  batchBytes(block: number): number {
    return this.#field(block, BATCHES_AT);
  }

  /** The blocks that have any of the plain bytes [position, endPosition). */
  blocksAt(position: number, endPosition: number): BlockRange {
    return {
      from: firstWhere(0, this.count, (block) => this.plainPosition(block + 1) > position),
      to: firstWhere(0, this.count, (block) => this.plainPosition(block) >= endPosition),
    };
  }

  /** The first block that ends after an offset, or else `count`. */
  blockAfter(offset: number): number {
    return firstWhere(0, this.count, (block) => this.endOffset(block) > offset);
  }

  /** A table of its own for some blocks. */
  slice({ from, to }: BlockRange): BlockTable {
    const rows = Uint8Array.from(this.rows.subarray(ROW_BYTES * from, ROW_BYTES * (to + 1)));
    return new BlockTable({ owner: this.owner, rows });
  }

  /** The size of some blocks in the file. */
  storedBytes({ from, to }: BlockRange): number {
    return this.filePosition(to) - this.filePosition(from);
  }

  /** Verifies the blocks that were read into `stored`. A damaged or missing one is undefined. */
  decodeBlocks({ from, to }: BlockRange, stored: Uint8Array): (StoredBlock | undefined)[] {
    const startOf = (block: number): number => this.storedBytes({ from, to: block });
    return Array.from({ length: to - from }, (_, at) => {
      const bytes = stored.subarray(startOf(from + at), startOf(from + at + 1));
      return decodeBlock(bytes, this.owner, this.plainPosition(from + at));
    });
  }

  #field(block: number, at: number): number {
    return readUint32(this.rows, ROW_BYTES * block + at);
  }
}
