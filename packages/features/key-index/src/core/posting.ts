/**
 * Refers to one record that has a key or a message id. The value is twice the record's offset plus
 * a flag, so postings sort by offset. For a key the flag marks a tombstone. For a message id it
 * means that the record was sent in a transaction.
 */
export type Posting = number;

export function postingOf(offset: number, flag: boolean): Posting {
  return 2 * offset + (flag ? 1 : 0);
}

export function offsetOfPosting(posting: Posting): number {
  return Math.floor(posting / 2);
}

export function isFlagged(posting: Posting): boolean {
  return posting % 2 === 1;
}

/** The offsets from `fromOffset` to before `endOffset`. */
export interface IndexSpan {
  readonly fromOffset: number;
  readonly endOffset: number;
}

/**
 * Iterates over postings by ascending hash, and newest first within a hash. Each step yields one or
 * more postings of one hash. The next step may continue with the same hash.
 */
export interface PostingCursor {
  /** The fields are valid from when `next` returns true until its next call. */
  readonly hash: Uint32Array;
  /** The step's postings are those from `start` to before `end`. */
  readonly postings: Float64Array;
  readonly start: number;
  readonly end: number;
  next(): boolean;
}
