import { HASH_WORDS } from "./key-hash.ts";
import type { PostingCursor } from "./posting.ts";
import type { PostingRows } from "./posting-table.ts";

const STEP_POSTINGS_MAX = 1_024;
const BUCKET_BITS_MAX = 17;
/** A bucket with more rows is not sorted by insertion. */
const INSERTED_ROWS_MAX = 32;

/**
 * Iterates over a table's rows in the order that a run needs. Hashes are evenly distributed, so one
 * bucket sort by their first bits leaves most buckets with a single hash. The other buckets are
 * sorted when the cursor reaches them.
 */
export class SortedRows implements PostingCursor {
  readonly hash = new Uint32Array(HASH_WORDS);
  readonly postings: Float64Array;
  readonly start = 0;
  end = 0;
  readonly #rows: PostingRows;
  /** Row numbers, grouped by bucket, and newest first within a bucket. */
  readonly #order: Int32Array;
  /** Where each bucket ends in `#order`. */
  readonly #ends: Int32Array;
  #bucket = -1;
  #bucketEnd = 0;
  /** Whether the bucket has several hashes. */
  #isMixed = false;
  #at = 0;

  constructor(rows: PostingRows) {
    const { length } = rows.postings;
    const bits = Math.min(BUCKET_BITS_MAX, 32 - Math.clz32(length | 1));
    this.#rows = rows;
    this.postings = new Float64Array(Math.min(length, STEP_POSTINGS_MAX));
    this.#order = new Int32Array(length);
    this.#ends = new Int32Array(2 ** bits);
    fillBuckets(rows.hashes, 32 - bits, this.#order, this.#ends);
  }

  next(): boolean {
    if (this.#at === this.#order.length) return false;
    if (this.#at === this.#bucketEnd) this.#openBucket();
    const { hashes, postings } = this.#rows;
    const { hash, postings: step } = this;
    const order = this.#order;
    const first = order[this.#at] as number;
    for (let word = 0; word < HASH_WORDS; word++) {
      hash[word] = hashes[HASH_WORDS * first + word] as number;
    }
    const countMax = Math.min(step.length, this.#bucketEnd - this.#at);
    let count = 0;
    for (; count < countMax; count++) {
      const row = order[this.#at + count] as number;
      if (this.#isMixed && compareRows(hashes, first, row) !== 0) break;
      step[count] = postings[row] as number;
    }
    this.#at += count;
    this.end = count;
    return true;
  }

  #openBucket(): void {
    const { hashes } = this.#rows;
    const order = this.#order;
    const start = this.#at;
    let bucket = this.#bucket + 1;
    while (this.#ends[bucket] === start) bucket++;
    const end = this.#ends[bucket] as number;
    const first = order[start] as number;
    let same = start + 1;
    while (same < end && compareRows(hashes, first, order[same] as number) === 0) same++;
    this.#bucket = bucket;
    this.#bucketEnd = end;
    this.#isMixed = same < end;
    if (this.#isMixed) sortByHash(hashes, order, start, end);
  }
}

function fillBuckets(
  hashes: Uint32Array,
  shift: number,
  order: Int32Array,
  ends: Int32Array,
): void {
  for (let row = 0; row < order.length; row++) {
    (ends[(hashes[HASH_WORDS * row] as number) >>> shift] as number)++;
  }
  // Set each entry of `ends` to the start of its bucket. Filling the bucket moves it to the end.
  for (let bucket = 0, start = 0; bucket < ends.length; bucket++) {
    const count = ends[bucket] as number;
    ends[bucket] = start;
    start += count;
  }
  for (let row = order.length - 1; row >= 0; row--) {
    order[(ends[(hashes[HASH_WORDS * row] as number) >>> shift] as number)++] = row;
  }
}

/** Rows with the same hash stay newest first. */
function sortByHash(hashes: Uint32Array, order: Int32Array, start: number, end: number): void {
  if (end - start > INSERTED_ROWS_MAX) {
    order.subarray(start, end).sort((a, b) => compareRows(hashes, a, b) || b - a);
    return;
  }
  for (let next = start + 1; next < end; next++) {
    const row = order[next] as number;
    let at = next;
    for (; at > start && compareRows(hashes, order[at - 1] as number, row) > 0; at--) {
      order[at] = order[at - 1] as number;
    }
    order[at] = row;
  }
}

function compareRows(hashes: Uint32Array, a: number, b: number): number {
  for (let word = 0; word < HASH_WORDS; word++) {
    const one = hashes[HASH_WORDS * a + word] as number;
    const other = hashes[HASH_WORDS * b + word] as number;
    if (one !== other) return one < other ? -1 : 1;
  }
  return 0;
}
