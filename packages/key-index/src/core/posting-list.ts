import { HASH_WORDS, type KeyHash } from "./key-hash.ts";
import { offsetOfPosting, type Posting } from "./posting.ts";

/** Hashes with their postings, in the order of their offsets. The arrays have room to spare. */
export class PostingList {
  count = 0;
  hashes: Uint32Array;
  postings: Float64Array;

  constructor(capacity: number) {
    this.hashes = new Uint32Array(HASH_WORDS * capacity);
    this.postings = new Float64Array(capacity);
  }

  hashAt(row: number): KeyHash {
    return this.hashes.slice(HASH_WORDS * row, HASH_WORDS * (row + 1));
  }

  add(hash: KeyHash, posting: Posting): void {
    this.#makeRoom(1);
    const row = this.count++;
    for (let word = 0; word < HASH_WORDS; word++) {
      this.hashes[HASH_WORDS * row + word] = hash[word] as number;
    }
    this.postings[row] = posting;
  }

  /** Adds another list's rows from `firstRow` on, with `shift` added to each posting. */
  addRows(other: PostingList, firstRow: number, shift: number): void {
    const count = other.count - firstRow;
    this.#makeRoom(count);
    const { hashes, postings, count: start } = this;
    for (let word = 0; word < HASH_WORDS * count; word++) {
      hashes[HASH_WORDS * start + word] = other.hashes[HASH_WORDS * firstRow + word] as number;
    }
    for (let row = 0; row < count; row++) {
      postings[start + row] = shift + (other.postings[firstRow + row] as number);
    }
    this.count += count;
  }

  /** The first row at or above an offset. */
  rowOf(offset: number): number {
    let [low, high] = [0, this.count];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (offsetOfPosting(this.postings[middle] as number) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #makeRoom(count: number): void {
    const { hashes, postings } = this;
    if (this.count + count <= postings.length) return;
    const capacity = Math.max(this.count + count, 2 * postings.length);
    this.hashes = new Uint32Array(HASH_WORDS * capacity);
    this.hashes.set(hashes);
    this.postings = new Float64Array(capacity);
    this.postings.set(postings);
  }
}
