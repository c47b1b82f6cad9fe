import { HASH_WORDS } from "./key-hash.ts";
import type { Posting, PostingCursor } from "./posting.ts";
import type { PostingRows } from "./posting-table.ts";

const DIGIT_BITS = 11;
const DIGIT_MASK = 2 ** DIGIT_BITS - 1;

/** The rows of a table in the order of a run. */
export class SortedRows implements PostingCursor {
  readonly hash = new Uint32Array(HASH_WORDS);
  posting: Posting = 0;
  readonly #rows: PostingRows;
  readonly #order: Uint32Array;
  #at = 0;

  constructor(rows: PostingRows) {
    this.#rows = rows;
    this.#order = byFirstWord(rows);
    sortTies(this.#order, rows.hashes);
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

/** A radix sort. It is stable, so rows with the same first word stay newest first. */
function byFirstWord({ hashes, postings: { length } }: PostingRows): Uint32Array {
  let [order, spare] = [new Uint32Array(length), new Uint32Array(length)];
  const words = new Int32Array(length);
  for (let row = 0; row < length; row++) {
    words[row] = hashes[HASH_WORDS * row] as number;
    order[row] = length - 1 - row;
  }
  for (let shift = 0; shift < 32; shift += DIGIT_BITS) {
    sortByDigit(words, shift, order, spare);
    [order, spare] = [spare, order];
  }
  return order;
}

function sortByDigit(words: Int32Array, shift: number, from: Uint32Array, to: Uint32Array): void {
  const ends = new Int32Array(DIGIT_MASK + 1);
  for (let row = 0; row < words.length; row++) {
    (ends[((words[row] as number) >>> shift) & DIGIT_MASK] as number)++;
  }
  for (let digit = 1; digit <= DIGIT_MASK; digit++) {
    (ends[digit] as number) += ends[digit - 1] as number;
  }
  for (let at = from.length - 1; at >= 0; at--) {
    const row = from[at] as number;
    to[--(ends[((words[row] as number) >>> shift) & DIGIT_MASK] as number)] = row;
  }
}

/** Orders the few hashes that share their first word. */
function sortTies(order: Uint32Array, hashes: Uint32Array): void {
  const word = (row: number, at: number): number => hashes[HASH_WORDS * row + at] as number;
  const byRest = (a: number, b: number) => word(a, 1) - word(b, 1) || word(a, 2) - word(b, 2);
  for (let start = 0, end = 0; start < order.length; start = end) {
    const first = order[start] as number;
    let isMixed = false;
    while (++end < order.length && word(order[end] as number, 0) === word(first, 0)) {
      isMixed ||= byRest(order[end] as number, first) !== 0;
    }
    if (isMixed) order.subarray(start, end).sort((a, b) => byRest(a, b) || b - a);
  }
}
