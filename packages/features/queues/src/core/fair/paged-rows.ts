import { present } from "@stratalog/base";

const PAGE_ROWS = 128;

interface Page {
  readonly cells: Float64Array;
  length: number;
}

/**
 * Rows of numbers, sorted by their first two columns, and a cursor on one of them. They are kept in
 * pages of typed arrays, because a million objects would take several times the memory.
 *
 * Invariant: a page is empty only if it is the only one.
 */
export class PagedRows {
  readonly #width: number;
  readonly #pageRows: number;
  readonly #pages: Page[];
  #page: Page;
  #pageIndex = 0;
  #row = 0;

  constructor(width: number, pageRows = PAGE_ROWS) {
    this.#width = width;
    this.#pageRows = pageRows;
    this.#page = this.#newPage();
    this.#pages = [this.#page];
  }

  /** Moves to the first row that is not below the given one. Returns whether there is one. */
  seek(first: number, second: number): boolean {
    let [low, high] = [0, this.#pages.length - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      const page = this.#pageAt(middle);
      if (this.#isBelow(page, page.length - 1, first, second)) low = middle + 1;
      else high = middle;
    }
    this.#moveTo(low, 0);
    for (high = this.#page.length; this.#row < high;) {
      const middle = (this.#row + high) >> 1;
      if (this.#isBelow(this.#page, middle, first, second)) this.#row = middle + 1;
      else high = middle;
    }
    return this.#row < this.#page.length;
  }

  /** Moves to the next row. Returns whether there is one. */
  next(): boolean {
    if (++this.#row < this.#page.length) return true;
    if (this.#pageIndex === this.#pages.length - 1) return false;
    this.#moveTo(this.#pageIndex + 1, 0);
    return true;
  }

  get(column: number): number {
    return this.#page.cells[this.#row * this.#width + column] ?? 0;
  }

  /** The new value must leave the row in its place in the order. */
  set(column: number, value: number): void {
    this.#page.cells[this.#row * this.#width + column] = value;
  }

  /** Adds a row, and moves to it. */
  insert(row: readonly [number, number, ...number[]]): void {
    this.seek(row[0], row[1]);
    if (this.#page.length === this.#pageRows) this.#split();
    const [page, at] = [this.#page, this.#row * this.#width];
    page.cells.copyWithin(at + this.#width, at, page.length++ * this.#width);
    page.cells.set(row, at);
  }

  /** Removes the cursor's row. The cursor is invalid until the next `seek`. */
  remove(): void {
    const [page, at] = [this.#page, this.#row * this.#width];
    page.cells.copyWithin(at, at + this.#width, page.length-- * this.#width);
    const previous = this.#pageIndex > 0 ? this.#pageAt(this.#pageIndex - 1) : undefined;
    if (previous !== undefined && previous.length + page.length <= this.#pageRows / 2) {
      this.#moveRows(page, 0, previous);
    }
    if (page.length === 0 && this.#pages.length > 1) this.#pages.splice(this.#pageIndex, 1);
  }

  #split(): void {
    // Rows that arrive in ascending order would otherwise leave every page half empty.
    const keptCount = this.#row === this.#pageRows ? this.#pageRows : this.#pageRows / 2;
    const upper = this.#newPage();
    this.#moveRows(this.#page, keptCount, upper);
    this.#pages.splice(this.#pageIndex + 1, 0, upper);
    if (this.#row >= keptCount) this.#moveTo(this.#pageIndex + 1, this.#row - keptCount);
  }

  #moveRows(from: Page, row: number, to: Page): void {
    const width = this.#width;
    to.cells.set(from.cells.subarray(row * width, from.length * width), to.length * width);
    to.length += from.length - row;
    from.length = row;
  }

  #isBelow({ cells }: Page, row: number, first: number, second: number): boolean {
    const at = row * this.#width;
    return cells[at] === first ? (cells[at + 1] ?? 0) < second : (cells[at] ?? 0) < first;
  }

  #moveTo(pageIndex: number, row: number): void {
    this.#page = this.#pageAt(pageIndex);
    this.#pageIndex = pageIndex;
    this.#row = row;
  }

  #pageAt(index: number): Page {
    return present(this.#pages[index], "a page of rows");
  }

  #newPage(): Page {
    return { cells: new Float64Array(this.#pageRows * this.#width), length: 0 };
  }
}
