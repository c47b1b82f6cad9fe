import { readUint32 } from "@stratalog/record-batch";
import { SEGMENT_HEADER_BYTES } from "../segment-format.ts";
import {
  BLOCK_HEADER_BYTES,
  BLOCK_PLAIN_BYTES_MAX,
  type BlockHeader,
  blockHeaderOf,
  type BlockOwner,
  mayBeginBlock,
  positionOfBlock,
  STORED_BLOCK_BYTES_MAX,
} from "./block-format.ts";
import { BlockTable, tableBytesOf } from "./block-table.ts";

/** One point of a segment, in its file and in its plain form. A row of the table begins with it. */
interface Place {
  readonly file: number;
  readonly plain: number;
}

interface FoundBlock {
  readonly header: BlockHeader;
  readonly start: Place;
  readonly end: Place;
}

interface BlockRun {
  readonly headers: BlockHeader[];
  readonly start: Place;
  end: Place;
}

const FIRST: Place = { file: SEGMENT_HEADER_BYTES, plain: SEGMENT_HEADER_BYTES };
const PLACE_BYTES = 8;

/** The sizes of a compressed segment. Only a checkpoint knows the plain one. */
export interface CompressedSizes {
  readonly storedBytes: number;
  readonly plainBytes?: number | undefined;
}

/**
 * Finds the intact blocks of a file whose table is damaged.
 *
 * A block does not store its plain position, but its checksum is right for exactly one. That holds
 * for a damaged block too, so a block counts only if something else names the same position: the
 * headers in front of it, the block behind it, the segment's size, or what is left of the table.
 */
export class BlockSearch {
  readonly #owner: BlockOwner;
  readonly #sizes: CompressedSizes;
  readonly #confirmed: FoundBlock[] = [];
  /** The other blocks, by the file positions at which they start and end. */
  readonly #byStart = new Map<number, FoundBlock>();
  readonly #byEnd = new Map<number, FoundBlock>();
  /** Where the headers lead from the last confirmed block, damaged ones included. */
  #expected = FIRST;
  /** The end of the last confirmed block in the file, and the furthest end in the plain segment. */
  #reached = FIRST;
  #tablePosition: number | undefined;

  constructor(owner: BlockOwner, sizes: CompressedSizes) {
    this.#owner = owner;
    this.#sizes = sizes;
  }

  /**
   * Takes the file's bytes from `position` on, and returns the position at which to go on. Unless
   * they are the last, they must be more than the largest block.
   */
  take(bytes: Uint8Array, position: number, isLast: boolean): number {
    const end = bytes.length - (isLast ? PLACE_BYTES - 1 : STORED_BLOCK_BYTES_MAX);
    let at = 0;
    while (at < end) {
      const block = this.#blockAt(bytes, at, position + at);
      const isConfirmed = block !== undefined && this.#admit(block);
      if (!isConfirmed) this.#takeOther(bytes, at, position + at);
      at += isConfirmed ? block.header.storedBytes : 1;
    }
    return position + at;
  }

  /**
   * The table of the blocks that were found, in which damaged bytes have rows without batches.
   * `hasEnd` says whether its last block is known to be the segment's last.
   */
  result(): { readonly table: BlockTable; readonly hasHoles: boolean; readonly hasEnd: boolean } {
    const rows: BlockHeader[] = [];
    let [end, hasHoles] = [FIRST, false];
    for (const run of orderedRuns(this.#confirmed)) {
      hasHoles ||= run.start.plain > end.plain;
      const offset = run.headers[0]?.startOffset ?? 0;
      for (const row of [...rowsOfHole(end, run.start, offset), ...run.headers]) rows.push(row);
      end = run.end;
    }
    const { storedBytes, plainBytes } = this.#sizes;
    const isBeforeTable =
      end.file === this.#tablePosition || end.file + tableBytesOf(rows.length) === storedBytes;
    const hasEnd = plainBytes === undefined ? isBeforeTable : end.plain === plainBytes;
    return { table: BlockTable.of(this.#owner, rows), hasHoles, hasEnd };
  }

  #blockAt(bytes: Uint8Array, at: number, file: number): FoundBlock | undefined {
    if (!mayBeginBlock(bytes, at)) return undefined;
    const header = blockHeaderOf(bytes.subarray(at));
    const stored = bytes.subarray(at, at + header.storedBytes);
    const plain = positionOfBlock(stored, this.#owner, this.#expected.plain);
    const end = { file: file + header.storedBytes, plain: plain + header.plainBytes };
    const isInside = plain >= FIRST.plain && end.plain <= (this.#sizes.plainBytes ?? 2 ** 32 - 1);
    return isInside ? { header, start: { file, plain }, end } : undefined;
  }

  /** Confirms a block if that is possible yet, and otherwise keeps it for later evidence. */
  #admit(block: FoundBlock): boolean {
    const { start, end } = block;
    const before = this.#byEnd.get(start.file);
    const isPair = before?.end.plain === start.plain && this.#isInReach(before.start);
    if (!isPair && start.plain !== this.#expected.plain && end.plain !== this.#sizes.plainBytes) {
      this.#byStart.set(start.file, block);
      this.#byEnd.set(end.file, block);
      return false;
    }
    if (isPair) this.#confirmLate(before);
    this.#confirmed.push(block);
    this.#expected = end;
    this.#reached = { file: end.file, plain: Math.max(end.plain, this.#reached.plain) };
    return true;
  }

  /** Two blocks of another segment can agree by chance, but hardly ever on a position nearby. */
  #isInReach({ file, plain }: Place): boolean {
    const lostCountMax = 1 + (file - this.#reached.file) / BLOCK_HEADER_BYTES;
    return plain - this.#reached.plain <= lostCountMax * BLOCK_PLAIN_BYTES_MAX;
  }

  #confirmLate(block: FoundBlock): void {
    this.#byStart.delete(block.start.file);
    this.#byEnd.delete(block.end.file);
    this.#confirmed.push(block);
  }

  /** Takes a position outside the confirmed blocks: a damaged header, or a row of the table. */
  #takeOther(bytes: Uint8Array, at: number, file: number): void {
    if (this.#byStart.size > 0) {
      const named = this.#byStart.get(readUint32(bytes, at + 4));
      if (named?.start.plain === readUint32(bytes, at)) this.#confirmLate(named);
    }
    if (file !== this.#expected.file) return;
    if (readUint32(bytes, at) === FIRST.plain && readUint32(bytes, at + 4) === FIRST.file) {
      this.#tablePosition = file;
    } else if (at + BLOCK_HEADER_BYTES <= bytes.length) {
      const { storedBytes, plainBytes } = blockHeaderOf(bytes.subarray(at));
      this.#expected = { file: file + storedBytes, plain: this.#expected.plain + plainBytes };
    }
  }
}

/** Of two runs that contradict each other, the disk has written the shorter to a wrong address. */
function orderedRuns(blocks: readonly FoundBlock[]): readonly BlockRun[] {
  const inFile = (a: { start: Place }, b: { start: Place }): number => a.start.file - b.start.file;
  const runs: BlockRun[] = [];
  for (const { header, start, end } of blocks.toSorted(inFile)) {
    const run = runs.at(-1);
    if (run?.end.file === start.file && run.end.plain === start.plain) {
      run.headers.push(header);
      run.end = end;
    } else runs.push({ headers: [header], start, end });
  }
  const precedes = ({ end }: BlockRun, { start }: BlockRun): boolean =>
    end.file <= start.file && end.plain <= start.plain;
  const kept: BlockRun[] = [];
  for (const run of runs.sort((a, b) => b.headers.length - a.headers.length)) {
    if (kept.every((other) => precedes(other, run) || precedes(run, other))) kept.push(run);
  }
  return kept.sort(inFile);
}

/**
 * A search for any lost offset ends at these rows, which sends a reader to the frames and so to the
 * damage. A large hole has many, so that no read has to take all of it.
 */
function rowsOfHole(start: Place, end: Place, nextOffset: number): readonly BlockHeader[] {
  const [storedBytes, plainBytes] = [end.file - start.file, end.plain - start.plain];
  const count = Math.ceil(Math.max(storedBytes, plainBytes) / BLOCK_PLAIN_BYTES_MAX);
  const share = (total: number, row: number): number =>
    Math.floor((total * (row + 1)) / count) - Math.floor((total * row) / count);
  return Array.from({ length: count }, (_, row) => ({
    storedBytes: share(storedBytes, row),
    plainBytes: share(plainBytes, row),
    startOffset: nextOffset,
    endOffset: nextOffset,
    batchBytes: 0,
    batchCount: 0,
  }));
}
