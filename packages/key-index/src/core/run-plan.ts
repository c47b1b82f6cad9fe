import { compareHashes, HASH_WORDS, isMessageId, type KeyHash } from "./key-hash.ts";
import { isFlagged, offsetOfPosting, type IndexSpan, type Posting } from "./posting.ts";

const MERGED_RUNS = 4;
const RUN_NAME = /^(\d{16})-(\d{16})\.run$/;

/** The names are the list of the runs: a finished run is renamed to its span. */
export function runName({ fromOffset, endOffset }: IndexSpan): string {
  return `${String(fromOffset).padStart(16, "0")}-${String(endOffset).padStart(16, "0")}.run`;
}

/**
 * The runs among a directory's names that follow each other from the log start on. Where a merge
 * was cut short, both its result and its inputs are there, and the result is taken.
 */
export function runChain(names: readonly string[], logStartOffset: number): readonly IndexSpan[] {
  const spans = names
    .flatMap((name) => {
      const [, from, end] = RUN_NAME.exec(name) ?? [];
      return from === undefined ? [] : [{ fromOffset: Number(from), endOffset: Number(end) }];
    })
    .toSorted((a, b) => a.fromOffset - b.fromOffset || b.endOffset - a.endOffset);
  const chain: IndexSpan[] = [];
  for (const span of spans) {
    const last = chain.at(-1);
    const isFirst = span.fromOffset <= logStartOffset && span.endOffset > logStartOffset;
    if (last === undefined ? isFirst : span.fromOffset === last.endOffset) chain.push(span);
  }
  return chain;
}

/**
 * The neighbours to merge next: the newest four of which the oldest is no larger than the others
 * together. So the number of runs, and of merges of one posting, grows with the logarithm.
 */
export function nextMerge<Run>(
  runs: readonly Run[],
  sizeOf: (run: Run) => number,
): readonly Run[] | undefined {
  for (let first = runs.length - MERGED_RUNS; first >= 0; first--) {
    const group = runs.slice(first, first + MERGED_RUNS);
    const [oldest = 0, ...others] = group.map(sizeOf);
    if (oldest <= others.reduce((sum, size) => sum + size, 0)) return group;
  }
  return undefined;
}

/** Which postings a new run can do without. */
export interface Obsolete {
  readonly logStartOffset: number;
  /** Message ids below it have left their window. */
  readonly windowStartOffset: number;
  /** Compaction has left one record of each key below it. */
  readonly cleanOffset: number;
  /** Tombstones below it are removed from the log, and no older run has their keys. */
  readonly tombstonesRemovedBelow: number;
}

/** Decides which postings stay. It must see all of them, in the order of a `PostingCursor`. */
export function postingSieve(obsolete: Obsolete): (hash: KeyHash, posting: Posting) => boolean {
  const lastClean = new Uint32Array(HASH_WORDS);
  let hasClean = false;
  return (hash, posting) => {
    const offset = offsetOfPosting(posting);
    if (offset < obsolete.logStartOffset) return false;
    if (isMessageId(hash)) return offset >= obsolete.windowStartOffset;
    if (offset >= obsolete.cleanOffset) return true;
    if (hasClean && compareHashes(hash, lastClean) === 0) return false;
    hasClean = true;
    lastClean.set(hash);
    return !isFlagged(posting) || offset >= obsolete.tombstonesRemovedBelow;
  };
}
