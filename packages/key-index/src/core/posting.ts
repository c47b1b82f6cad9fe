/**
 * One record of a key or a message id: twice its offset, plus a flag. It sorts like its offset. The
 * flag marks a key's tombstone, and a message id that was sent in a transaction.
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
 * Postings by ascending hash, and those of one hash newest first. Each step has at least one, all
 * of one hash; the next step may have that hash again.
 */
export interface PostingCursor {
  /** All are valid after `next` has returned true, until its next call. */
  readonly hash: Uint32Array;
  /** The step's postings are those from `start` to before `end`. */
  readonly postings: Float64Array;
  readonly start: number;
  readonly end: number;
  next(): boolean;
}
