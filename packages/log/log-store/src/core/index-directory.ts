import { crc32c } from "@stratalog/record-batch";
import { addRowsOfPart, type IndexOwner } from "./index-file.ts";
import { ROW_BYTES, type SearchKey, SparseIndex } from "./sparse-index.ts";

/** Rows of a page: 6 KiB of the file, and at least 1 MiB of the segment with default settings. */
export const PAGE_ROWS = 256;

/** For each page, `places` has the fields below. */
const PLACE_FIELDS = 3;
/** The byte of the file at which the page's first row begins. */
const POSITION = 0;
/** Rows from there to the end of their block. */
const ROWS_LEFT = 1;
/** CRC-32C of the page's rows. */
const CRC = 2;

/**
 * Divides an index file into pages, and tells which one a search needs. Pages exist only in memory:
 * they take no notice of the file's blocks, and their checksums are computed when it is first read.
 */
export class IndexDirectory {
  readonly #firstRows: SparseIndex;
  readonly #places: Uint32Array;
  readonly #fileBytes: number;

  constructor(firstRows: SparseIndex, places: readonly number[], fileBytes: number) {
    this.#firstRows = new SparseIndex(firstRows.baseIndex, firstRows.baseOffset, firstRows.count);
    this.#firstRows.addStored(firstRows.stored(0, firstRows.count));
    this.#places = Uint32Array.from(places);
    this.#fileBytes = fileBytes;
  }

  get memoryBytes(): number {
    return this.#firstRows.memoryBytes + this.#places.byteLength;
  }

  /** Number of the page with the row at which a scan for a key begins. */
  pageOf(key: SearchKey): number {
    return Math.max(0, this.#firstRows.countUpTo(key) - 1);
  }

  /** The byte of the file at which a page begins, and the one before it ends. */
  positionOf(page: number): number {
    return this.#places[page * PLACE_FIELDS + POSITION] ?? this.#fileBytes;
  }

  /**
   * The rows of a page, and the first one of the next, which tells where the last frames end.
   * Undefined when the bytes have changed since the directory was built.
   */
  decodePage(page: number, bytes: Uint8Array): SparseIndex | undefined {
    const { baseIndex, baseOffset } = this.#firstRows;
    const capacity = Math.min(PAGE_ROWS, Math.floor(bytes.length / ROW_BYTES)) + 1;
    const rows = new SparseIndex(baseIndex, baseOffset, capacity);
    addRowsOfPart(rows, bytes, this.#places[page * PLACE_FIELDS + ROWS_LEFT] ?? 0);
    const crc = crc32c(rows.stored(0, rows.count));
    if (crc !== this.#places[page * PLACE_FIELDS + CRC]) return undefined;
    rows.addStored(this.#firstRows.stored(page + 1, page + 2));
    return rows;
  }
}

/** Builds a directory from all rows of an index file, as an `IndexFileParser` visits them. */
export class IndexDirectoryBuilder {
  readonly #firstRows: SparseIndex;
  readonly #places: number[] = [];
  #rowCount = 0;

  constructor({ baseIndex, baseOffset }: IndexOwner) {
    this.#firstRows = new SparseIndex(baseIndex, baseOffset);
  }

  add(rows: Uint8Array, position: number, rowsLeft: number): void {
    const places = this.#places;
    for (let at = 0; at < rows.length;) {
      const rowsInPage = this.#rowCount % PAGE_ROWS;
      if (rowsInPage === 0) {
        this.#firstRows.addStored(rows.subarray(at, at + ROW_BYTES));
        places.push(position + at, rowsLeft - at / ROW_BYTES, 0);
      }
      const end = Math.min(rows.length, at + (PAGE_ROWS - rowsInPage) * ROW_BYTES);
      const crcAt = places.length - PLACE_FIELDS + CRC;
      places[crcAt] = crc32c(rows, at, end, places[crcAt]);
      this.#rowCount += (end - at) / ROW_BYTES;
      at = end;
    }
  }

  build(fileBytes: number): IndexDirectory {
    return new IndexDirectory(this.#firstRows, this.#places, fileBytes);
  }
}
