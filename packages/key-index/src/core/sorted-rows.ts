import { compareHashes, HASH_WORDS } from "./key-hash.ts";
import type { PostingCursor } from "./posting.ts";
import type { PostingRows } from "./posting-table.ts";

const DIGIT_BITS = 11;
const DIGIT_MASK = 2 ** DIGIT_BITS - 1;

/** The rows of a table in the order of a run. */
export class SortedRows implements PostingCursor {
  readonly hash = new Uint32Array(HASH_WORDS);
  readonly postings: Float64Array;
  start = 0;
  end = 0;
  readonly #rows: PostingRows;
  /** By the first word of the hash. Where different hashes share it, they are sorted on arrival. */
  readonly #order: Uint32Array;
  #sortedEnd = 0;

  constructor(rows: PostingRows) {
    this.#rows = rows;
    this.#order = byFirstWord(rows);
    this.postings = new Float64Array(rows.postings.length);
  }

  next(): boolean {
    const order = this.#order;
    if (this.end === order.length) return false;
    this.start = this.end;
    this.#gather();
    if (this.start >= this.#sortedEnd && this.#sharesFirstWord(this.end)) {
      this.#sortedEnd = this.end;
      while (this.#sharesFirstWord(this.#sortedEnd)) this.#sortedEnd++;
      sortByHash(order.subarray(this.start, this.#sortedEnd), this.#rows.hashes);
      this.#gather();
    }
    return true;
  }

  /** Takes the row at `start`, and those after it with the same hash. */
  #gather(): void {
    const { hashes, postings } = this.#rows;
    const { hash, postings: gathered } = this;
    const order = this.#order;
    const first = HASH_WORDS * (order[this.start] as number);
    for (let word = 0; word < HASH_WORDS; word++) hash[word] = hashes[first + word] as number;
    let end = this.start;
    for (; end < order.length; end++) {
      const row = order[end] as number;
      const at = HASH_WORDS * row;
      if (hashes[at] !== hash[0] || hashes[at + 1] !== hash[1] || hashes[at + 2] !== hash[2]) break;
      gathered[end] = postings[row] as number;
    }
    this.end = end;
  }

  #sharesFirstWord(at: number): boolean {
    if (at === this.#order.length) return false;
    return this.#rows.hashes[HASH_WORDS * (this.#order[at] as number)] === this.hash[0];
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

function sortByHash(rows: Uint32Array, hashes: Uint32Array): void {
  const hashOf = (row: number): Uint32Array => hashes.subarray(HASH_WORDS * row);
  rows.sort((a, b) => compareHashes(hashOf(a), hashOf(b)) || b - a);
}
