import { HASH_WORDS } from "./key-hash.ts";
import type { Posting, PostingCursor } from "./posting.ts";
import type { PostingRows } from "./posting-table.ts";

/** The rows of a table in the order of a run. */
export class SortedRows implements PostingCursor {
  readonly hash = new Uint32Array(HASH_WORDS);
  posting: Posting = 0;
  readonly #rows: PostingRows;
  readonly #order: Uint32Array;
  #at = 0;

  constructor(rows: PostingRows) {
    const word = (row: number, at: number): number => rows.hashes[HASH_WORDS * row + at] as number;
    this.#rows = rows;
    this.#order = Uint32Array.from(rows.postings.keys());
    this.#order.sort(
      (a, b) =>
        word(a, 0) - word(b, 0) || word(a, 1) - word(b, 1) || word(a, 2) - word(b, 2) || b - a,
    );
  }

  next(): boolean {
    const row = this.#order[this.#at++];
    if (row === undefined) return false;
    for (let word = 0; word < HASH_WORDS; word++) {
      this.hash[word] = this.#rows.hashes[HASH_WORDS * row + word] as number;
    }
    this.posting = this.#rows.postings[row] as number;
    return true;
  }
}
