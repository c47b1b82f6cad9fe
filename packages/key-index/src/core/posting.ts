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

/** Postings by ascending hash, and those of one hash newest first. */
export interface PostingCursor {
  /** All are valid after `next` has returned true, until its next call. */
  readonly hash: Uint32Array;
  readonly posting: Posting;
  /** True only if the posting before had this hash too. */
  readonly hasSameHash: boolean;
  next(): boolean;
}
