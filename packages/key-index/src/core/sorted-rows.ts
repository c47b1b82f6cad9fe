import { compareHashes, HASH_WORDS } from "./key-hash.ts";
import type { Posting, PostingCursor } from "./posting.ts";
import type { PostingRows } from "./posting-table.ts";

const DIGIT_BITS = 11;
const DIGIT_MASK = 2 ** DIGIT_BITS - 1;

/** The rows of a table in the order of a run. */
export class SortedRows implements PostingCursor {
  readonly hash = new Uint32Array(HASH_WORDS);
  posting: Posting = 0;
  hasSameHash = false;
  readonly #hashes: Uint32Array;
  readonly #postings: Float64Array;
  /** By the first word of the hash. Where different hashes share it, they are sorted on arrival. */
  readonly #order: Uint32Array;
  #at = 0;
  #hashEnd = 0;
  #sortedEnd = 0;

  constructor(rows: PostingRows) {
    this.#hashes = rows.hashes;
    this.#postings = rows.postings;
    this.#order = byFirstWord(rows);
  }

  next(): boolean {
    if (this.#at === this.#order.length) return false;
    this.hasSameHash = this.#at < this.#hashEnd;
    if (!this.hasSameHash) this.#openHash();
    this.posting = this.#postings[this.#order[this.#at++] as number] as number;
    return true;
  }

  #openHash(): void {
    for (let word = 0; word < HASH_WORDS; word++) {
      this.hash[word] = this.#hashes[
        HASH_WORDS * (this.#order[this.#at] as number) + word
      ] as number;
    }
    this.#hashEnd = this.#endOfShared(this.#at + 1, HASH_WORDS);
    const tieEnd = this.#endOfShared(this.#hashEnd, 1);
    if (tieEnd === this.#hashEnd || tieEnd === this.#sortedEnd) return;
    sortByHash(this.#order.subarray(this.#at, tieEnd), this.#hashes);
    this.#sortedEnd = tieEnd;
    this.#openHash();
  }

  /** The first place from `start` on whose hash differs from `hash` within its first words. */
  #endOfShared(start: number, wordCount: number): number {
    const hashes = this.#hashes;
    const order = this.#order;
    for (let at = start; at < order.length; at++) {
      const first = HASH_WORDS * (order[at] as number);
      for (let word = 0; word < wordCount; word++) {
        if (hashes[first + word] !== this.hash[word]) return at;
      }
    }
    return order.length;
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
