import { HASH_WORDS, type KeyHash } from "./key-hash.ts";
import { offsetOfPosting, type IndexSpan, type Posting } from "./posting.ts";
import { PostingList } from "./posting-list.ts";

/** The rows of a table, in the order of their offsets. */
export interface PostingRows {
  readonly hashes: Uint32Array;
  readonly postings: Float64Array;
}

const FIRST_ROWS = 64;
const NONE = -1;

/**
 * The newest postings of a partition, in memory, at 32 bytes a row. A hash table with linear
 * probing points to each hash's newest row, and each row links to the previous row of its hash.
 * Rows are only entered into the hash table at the next search, so a follower, which never
 * searches, just copies them.
 */
export class PostingTable {
  readonly fromOffset: number;
  /** The table that took the rows after this one's. */
  successor: PostingTable | undefined;
  #list: PostingList;
  #wasSparse = false;
  /** How many of the first rows have been entered into the hash table. */
  #linkedCount = 0;
  #earlier = new Int32Array(0);
  #slots = new Int32Array(0);

  constructor(fromOffset: number, list = new PostingList(FIRST_ROWS)) {
    this.fromOffset = fromOffset;
    this.#list = list;
  }

  get count(): number {
    return this.#list.count;
  }

  get rows(): PostingRows {
    const { hashes, postings, count } = this.#list;
    return {
      hashes: hashes.subarray(0, HASH_WORDS * count),
      postings: postings.subarray(0, count),
    };
  }

  /** See `PostingList.addRows`. Offsets must not decrease. */
  addRows(list: PostingList, firstRow: number, shift: number): void {
    this.#list.addRows(list, firstRow, shift);
  }

  /** Appends a hash's postings within a span to `found`, newest first, until it has `countMax`. */
  find(hash: KeyHash, span: IndexSpan, found: Posting[], countMax: number): void {
    this.#linkAll();
    let row = this.#slots[this.#slotOf(hash, 0)] as number;
    for (; row !== NONE && found.length < countMax; row = this.#earlier[row] as number) {
      const posting = this.#list.postings[row] as number;
      const offset = offsetOfPosting(posting);
      if (offset < span.fromOffset) return;
      if (offset < span.endOffset) found.push(posting);
    }
  }

  /** Removes the rows from an offset on. */
  truncate(offset: number): void {
    const count = this.#list.rowOf(offset);
    this.#unlinkFrom(count);
    this.#list.count = count;
  }

  /**
   * Moves the rows from `offset` on into a new table, which becomes the successor. The successor
   * takes over the arrays, so that it need not grow them again.
   */
  split(offset: number): PostingTable {
    const list = this.#list;
    const count = list.rowOf(offset);
    this.#unlinkFrom(count);
    this.#list = list.head(count);
    list.dropHead(count);
    this.successor = new PostingTable(offset, list);
    return this.successor;
  }

  /** Frees spare capacity if most of it was unused both at this call and at the previous one. */
  shrinkIfSparse(): void {
    const { count, postings } = this.#list;
    const isSparse = postings.length > 4 * Math.max(count, FIRST_ROWS);
    if (isSparse && this.#wasSparse) this.#list = this.#list.head(count);
    this.#wasSparse = isSparse;
  }

  /** Removes rows from the hash table, newest first, which restores each slot's earlier value. */
  #unlinkFrom(firstRow: number): void {
    while (this.#linkedCount > firstRow) {
      const row = --this.#linkedCount;
      this.#slots[this.#slotOf(this.#list.hashes, HASH_WORDS * row)] = this.#earlier[row] as number;
    }
  }

  #linkAll(): void {
    const { hashes, count } = this.#list;
    if (count >= this.#earlier.length) {
      let capacity = FIRST_ROWS;
      while (capacity <= count) capacity *= 2;
      this.#earlier = new Int32Array(capacity);
      this.#slots = new Int32Array(2 * capacity).fill(NONE);
      this.#linkedCount = 0;
    }
    for (let row = this.#linkedCount; row < count; row++) {
      const slot = this.#slotOf(hashes, HASH_WORDS * row);
      this.#earlier[row] = this.#slots[slot] as number;
      this.#slots[slot] = row;
    }
    this.#linkedCount = count;
  }

  /** The slot of the hash at `words[at]`, or the free one that it would get. */
  #slotOf(words: Uint32Array, at: number): number {
    const { hashes } = this.#list;
    const mask = this.#slots.length - 1;
    for (let slot = (words[at] as number) & mask; ; slot = (slot + 1) & mask) {
      const row = this.#slots[slot] as number;
      if (row === NONE) return slot;
      const own = HASH_WORDS * row;
      const isSame = hashes[own] === words[at] && hashes[own + 1] === words[at + 1];
      if (isSame && hashes[own + 2] === words[at + 2]) return slot;
    }
  }
}
