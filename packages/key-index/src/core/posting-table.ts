import { HASH_WORDS, type KeyHash } from "./key-hash.ts";
import { offsetOfPosting, type IndexSpan, type Posting } from "./posting.ts";

/** The rows of a table, in the order of their offsets. */
export interface PostingRows {
  readonly hashes: Uint32Array;
  readonly postings: Float64Array;
}

const FIRST_ROWS = 64;
const NONE = -1;

/**
 * The newest postings of a partition, in memory: 32 bytes a row. A hash table with linear probing
 * has each hash's newest row, and each row names the one before.
 */
export class PostingTable {
  readonly fromOffset: number;
  /** The table that took the rows after this one's. */
  successor: PostingTable | undefined;
  #count = 0;
  #hashes = new Uint32Array(HASH_WORDS * FIRST_ROWS);
  #postings = new Float64Array(FIRST_ROWS);
  #earlier = new Int32Array(FIRST_ROWS);
  #slots = new Int32Array(2 * FIRST_ROWS).fill(NONE);

  constructor(fromOffset: number) {
    this.fromOffset = fromOffset;
  }

  get count(): number {
    return this.#count;
  }

  get rows(): PostingRows {
    return {
      hashes: this.#hashes.subarray(0, HASH_WORDS * this.#count),
      postings: this.#postings.subarray(0, this.#count),
    };
  }

  /** Offsets must not decrease. */
  add(hash: KeyHash, posting: Posting): void {
    if (this.#count === this.#postings.length) this.#grow();
    const row = this.#count++;
    for (let word = 0; word < HASH_WORDS; word++) {
      this.#hashes[HASH_WORDS * row + word] = hash[word] as number;
    }
    this.#postings[row] = posting;
    this.#link(row);
  }

  /** Appends a hash's postings within a span to `found`, newest first, until it has `countMax`. */
  find(hash: KeyHash, span: IndexSpan, found: Posting[], countMax: number): void {
    let row = this.#slots[this.#slotOf(hash, 0)] as number;
    for (; row !== NONE && found.length < countMax; row = this.#earlier[row] as number) {
      const posting = this.#postings[row] as number;
      const offset = offsetOfPosting(posting);
      if (offset < span.fromOffset) return;
      if (offset < span.endOffset) found.push(posting);
    }
  }

  /** Removes the rows from an offset on. */
  truncate(offset: number): void {
    // Newest first, which leaves the slots exactly as they were before each row came.
    for (const first = this.#rowOf(offset); this.#count > first; ) {
      const row = --this.#count;
      this.#slots[this.#slotOf(this.#hashes, HASH_WORDS * row)] = this.#earlier[row] as number;
    }
  }

  /** Moves the rows from an offset on into a new table, its successor. */
  split(offset: number): PostingTable {
    const rest = new PostingTable(offset);
    for (let row = this.#rowOf(offset); row < this.#count; row++) {
      rest.add(this.#hashes.subarray(HASH_WORDS * row), this.#postings[row] as number);
    }
    this.truncate(offset);
    this.successor = rest;
    return rest;
  }

  /** The first row at or above an offset. The search begins at the end, where that row is near. */
  #rowOf(offset: number): number {
    let row = this.#count;
    while (row > 0 && offsetOfPosting(this.#postings[row - 1] as number) >= offset) row--;
    return row;
  }

  #link(row: number): void {
    const slot = this.#slotOf(this.#hashes, HASH_WORDS * row);
    this.#earlier[row] = this.#slots[slot] as number;
    this.#slots[slot] = row;
  }

  /** The slot of the hash at `words[at]`, or the free one that it would get. */
  #slotOf(words: Uint32Array, at: number): number {
    const hashes = this.#hashes;
    const mask = this.#slots.length - 1;
    for (let slot = (words[at] as number) & mask; ; slot = (slot + 1) & mask) {
      const row = this.#slots[slot] as number;
      if (row === NONE) return slot;
      const own = HASH_WORDS * row;
      const isSame = hashes[own] === words[at] && hashes[own + 1] === words[at + 1];
      if (isSame && hashes[own + 2] === words[at + 2]) return slot;
    }
  }

  #grow(): void {
    const { hashes, postings } = this.rows;
    const capacity = 2 * this.#count;
    this.#hashes = new Uint32Array(HASH_WORDS * capacity);
    this.#hashes.set(hashes);
    this.#postings = new Float64Array(capacity);
    this.#postings.set(postings);
    this.#earlier = new Int32Array(capacity);
    this.#slots = new Int32Array(2 * capacity).fill(NONE);
    for (let row = 0; row < this.#count; row++) this.#link(row);
  }
}
