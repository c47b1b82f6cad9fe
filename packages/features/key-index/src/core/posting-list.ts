import { firstWhere } from "@stratalog/base";
import { HASH_WORDS, type KeyHash } from "./key-hash.ts";
import { offsetOfPosting, type Posting } from "./posting.ts";

/** Hashes with their postings, in offset order. The arrays may be longer than `count` needs. */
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
    if (this.count === this.postings.length) this.#makeRoom(1);
    const { hashes } = this;
    const row = this.count++;
    hashes[HASH_WORDS * row] = hash[0] as number;
    hashes[HASH_WORDS * row + 1] = hash[1] as number;
    hashes[HASH_WORDS * row + 2] = hash[2] as number;
    this.postings[row] = posting;
  }

  /** Adds another list's rows from `firstRow` on, with `shift` added to each posting. */
  addRows(other: PostingList, firstRow: number, shift: number): void {
    const count = other.count - firstRow;
    this.#makeRoom(count);
    const { postings, count: start } = this;
    const added = other.hashes.subarray(HASH_WORDS * firstRow, HASH_WORDS * other.count);
    this.hashes.set(added, HASH_WORDS * start);
    const source = other.postings;
    for (let row = 0; row < count; row++) {
      postings[start + row] = shift + (source[firstRow + row] as number);
    }
    this.count += count;
  }

  /** Returns a copy of the first `count` rows, without spare capacity. */
  head(count: number): PostingList {
    const head = new PostingList(0);
    head.hashes = this.hashes.slice(0, HASH_WORDS * count);
    head.postings = this.postings.slice(0, count);
    head.count = count;
    return head;
  }

  /** Removes the first rows. */
  dropHead(count: number): void {
    this.hashes.copyWithin(0, HASH_WORDS * count, HASH_WORDS * this.count);
    this.postings.copyWithin(0, count, this.count);
    this.count -= count;
  }

  /** The first row at or above an offset. */
  rowOf(offset: number): number {
    return firstWhere(
      0,
      this.count,
      (row) => offsetOfPosting(this.postings[row] as number) >= offset,
    );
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
