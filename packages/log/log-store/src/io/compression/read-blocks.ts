// Reads compressed segments through any function that reads their files.
import { blockCodec, readUint32 } from "@stratalog/record-batch";
import {
  BLOCK_PLAIN_BYTES_MAX,
  type BlockOwner,
  openBlock,
  STORED_BLOCK_BYTES_MAX,
} from "../../core/compression/block-format.ts";
import { BlockSearch, type CompressedSizes } from "../../core/compression/block-search.ts";
import {
  BlockTable,
  TABLE_TRAILER_BYTES,
  tableBytesOf,
} from "../../core/compression/block-table.ts";
import {
  decodeSegmentHeader,
  SEGMENT_BYTES_MAX,
  SEGMENT_HEADER_BYTES,
} from "../../core/segment-format.ts";

/** A damaged size must not make a read allocate more than a real table needs. */
const TABLE_BYTES_MAX = tableBytesOf((4 * SEGMENT_BYTES_MAX) / BLOCK_PLAIN_BYTES_MAX);
const SEARCH_BYTES = 8 * STORED_BLOCK_BYTES_MAX;

/** Reads bytes of a file, which are valid until the next call. It may return fewer. */
export type ReadStored = (position: number, sizeBytes: number) => Promise<Uint8Array>;

/**
 * "rebuilt": the stored table is damaged or missing, and the blocks' headers have replaced it.
 * "partial": some blocks are damaged or missing too.
 */
export type TableState = "intact" | "rebuilt" | "partial";

/** The table of a file, however it was got. */
export interface FoundTable {
  readonly table: BlockTable;
  readonly state: TableState;
  /** False if blocks may be missing behind the table's last one. */
  readonly hasEnd: boolean;
}

/** Reads the table of a file, or else searches the file for its blocks. */
export async function readBlockTable(
  read: ReadStored,
  owner: BlockOwner,
  sizes: CompressedSizes,
): Promise<FoundTable> {
  const stored = await readStoredTable(read, owner, sizes.storedBytes);
  if (stored !== undefined) return { table: stored, state: "intact", hasEnd: true };
  const header = decodeSegmentHeader(await read(0, SEGMENT_HEADER_BYTES));
  // Among all the blocks of another segment's file, some would pass the search by chance.
  const isForeign =
    typeof header === "object" &&
    (header.group !== owner.group || header.baseIndex !== owner.baseIndex);
  const search = new BlockSearch(owner, sizes);
  for (let position = SEGMENT_HEADER_BYTES, isLast = isForeign; !isLast;) {
    const sizeBytes = Math.max(0, Math.min(SEARCH_BYTES, sizes.storedBytes - position));
    const bytes = await read(position, sizeBytes);
    isLast = bytes.length < SEARCH_BYTES;
    position = search.take(bytes, position, isLast);
  }
  const { table, hasHoles, hasEnd } = search.result();
  return { table, state: hasEnd && !hasHoles ? "rebuilt" : "partial", hasEnd };
}

/** The table at the end of a file that has `fileBytes`. Undefined unless it is intact. */
export async function readStoredTable(
  read: ReadStored,
  owner: BlockOwner,
  fileBytes: number,
): Promise<BlockTable | undefined> {
  const roomBytes = fileBytes - SEGMENT_HEADER_BYTES;
  if (roomBytes < TABLE_TRAILER_BYTES) return undefined;
  const trailer = await read(fileBytes - TABLE_TRAILER_BYTES, TABLE_TRAILER_BYTES);
  if (trailer.length < TABLE_TRAILER_BYTES) return undefined;
  const sizeBytes = tableBytesOf(readUint32(trailer, 0));
  if (sizeBytes > Math.min(roomBytes, TABLE_BYTES_MAX)) return undefined;
  const bytes = await read(fileBytes - sizeBytes, sizeBytes);
  return bytes.length === sizeBytes ? BlockTable.decode(owner, new Uint8Array(bytes)) : undefined;
}

/**
 * Fills `target` with the plain bytes from a position after the segment's header. Damaged blocks,
 * and what lies beyond the last one, become zeros, which are no frame. Resolves with the position
 * of the first such byte, if there is one.
 */
export async function readPlainBytes(
  read: ReadStored,
  table: BlockTable,
  target: Uint8Array,
  position: number,
): Promise<number | undefined> {
  const opening = { group: table.owner.group, codec: blockCodec };
  const range = table.blocksAt(position, position + target.length);
  const stored = await read(table.filePosition(range.from), table.storedBytes(range));
  let lostPosition: number | undefined;
  const lose = (start: number, end: number): void => {
    if (start === end) return;
    lostPosition ??= position + Math.max(0, start);
    target.fill(0, Math.max(0, start), Math.min(target.length, end));
  };
  for (const [at, block] of table.decodeBlocks(range, stored).entries()) {
    const start = table.plainPosition(range.from + at) - position;
    if (block !== undefined && openBlock(block, opening, target, start)) continue;
    lose(start, table.plainPosition(range.from + at + 1) - position);
  }
  const end = table.plainBytes - position;
  if (end < target.length) lose(end, target.length);
  return lostPosition;
}
