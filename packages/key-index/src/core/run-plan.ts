import { compareHashes, HASH_WORDS, isMessageId } from "./key-hash.ts";
import { isFlagged, offsetOfPosting, type IndexSpan, type PostingCursor } from "./posting.ts";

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

/**
 * Decides where the postings that stay end in a cursor's step; only the oldest ever go. It must see
 * all steps, in their order.
 */
export function postingSieve(obsolete: Obsolete): (step: PostingCursor) => number {
  const { logStartOffset, windowStartOffset, cleanOffset, tombstonesRemovedBelow } = obsolete;
  const lastClean = new Uint32Array(HASH_WORDS);
  let hasClean = false;
  return ({ hash, postings, start, end: stepEnd }) => {
    const isId = isMessageId(hash);
    const keptOffset = Math.max(logStartOffset, isId ? windowStartOffset : cleanOffset);
    let end = stepEnd;
    while (end > start && offsetOfPosting(postings[end - 1] as number) < keptOffset) end--;
    if (end === stepEnd || isId) return end;
    // Compaction has left the newest of the others.
    const clean = postings[end] as number;
    const offset = offsetOfPosting(clean);
    if (offset < logStartOffset || (hasClean && compareHashes(hash, lastClean) === 0)) return end;
    hasClean = true;
    lastClean.set(hash);
    return !isFlagged(clean) || offset >= tombstonesRemovedBelow ? end + 1 : end;
  };
}
