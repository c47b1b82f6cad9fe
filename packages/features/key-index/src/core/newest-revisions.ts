import { compareHashes, HASH_WORDS, isMessageId } from "./key-hash.ts";
import { type IndexSpan, isFlagged, offsetOfPosting, type PostingCursor } from "./posting.ts";

/** Which revisions to find. */
export interface RevisionQuery {
  /** A key's revision is that of its newest record in this span. */
  readonly span: IndexSpan;
  /** Only revisions below this offset are wanted. */
  readonly beforeOffset: number;
  /** Only so many of the highest are wanted. */
  readonly countMax: number;
}

const FIRST_CAPACITY = 1_024;

/**
 * Collects the revisions of the keys that are not deleted, from the steps of a merge. It holds at
 * most twice as many as are wanted.
 */
export class NewestRevisions {
  readonly #query: RevisionQuery;
  /** The last hash whose newest posting was found. */
  readonly #hash = new Uint32Array(HASH_WORDS);
  #hasHash = false;
  #offsets: Float64Array<ArrayBuffer>;
  #count = 0;
  #lowestOffset: number;

  constructor(query: RevisionQuery) {
    this.#query = query;
    this.#lowestOffset = query.span.fromOffset;
    this.#offsets = new Float64Array(Math.min(FIRST_CAPACITY, 2 * query.countMax));
  }

  take({ hash, postings, start, end }: PostingCursor): undefined {
    if (isMessageId(hash) || (this.#hasHash && compareHashes(hash, this.#hash) === 0)) return;
    const { span, beforeOffset } = this.#query;
    let at = start;
    while (at < end && offsetOfPosting(postings[at] as number) >= span.endOffset) at++;
    if (at === end) return;
    this.#hasHash = true;
    for (let word = 0; word < HASH_WORDS; word++) this.#hash[word] = hash[word] as number;
    const newest = postings[at] as number;
    const offset = offsetOfPosting(newest);
    if (isFlagged(newest) || offset < this.#lowestOffset || offset >= beforeOffset) return;
    if (this.#count === this.#offsets.length) this.#makeRoom();
    this.#offsets[this.#count++] = offset;
  }

  /** The revisions, highest first. */
  finish(): Float64Array<ArrayBuffer> {
    return this.#highest().toReversed();
  }

  #makeRoom(): void {
    const { countMax } = this.#query;
    const isFull = this.#count === 2 * countMax;
    const kept = isFull ? this.#highest() : this.#offsets;
    if (isFull) this.#lowestOffset = kept[0] as number;
    else this.#offsets = new Float64Array(2 * Math.min(this.#count, countMax));
    this.#offsets.set(kept);
    this.#count = kept.length;
  }

  /** In ascending order. */
  #highest(): Float64Array<ArrayBuffer> {
    return this.#offsets.subarray(0, this.#count).toSorted().subarray(-this.#query.countMax);
  }
}
