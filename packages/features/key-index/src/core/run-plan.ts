import { compareHashes, HASH_WORDS, isMessageId, isOfKey } from "./key-hash.ts";
import { isFlagged, offsetOfPosting, type IndexSpan, type PostingCursor } from "./posting.ts";

const MERGED_RUNS = 4;
const RUN_NAME = /^(\d{16})-(\d{16})\.run$/;

/** A finished run is named after its offsets, so the directory listing is the list of runs. */
export function runName({ fromOffset, endOffset }: IndexSpan): string {
  return `${String(fromOffset).padStart(16, "0")}-${String(endOffset).padStart(16, "0")}.run`;
}

/**
 * Picks the consecutive runs from a directory's names, beginning at the log start. After an
 * interrupted merge both its result and its inputs exist, and the result is picked.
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
 * Picks the runs to merge next: the newest four neighbours of which the oldest is no larger than
 * the other three together. The number of runs, and how often a posting is merged, then grow
 * logarithmically.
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

/** The offsets that decide which postings a new run can omit. */
export interface Obsolete {
  readonly logStartOffset: number;
  /** Message ids below this offset have left the deduplication window. */
  readonly windowStartOffset: number;
  /** Below this offset, compaction has left one record for each key. */
  readonly cleanOffset: number;
  /** Tombstones below this offset are gone from the log, and no older run has their keys. */
  readonly tombstonesRemovedBelow: number;
}

/**
 * Returns a function that is given each step of a cursor, in order, and returns the end of the
 * postings to keep. Postings are sorted newest first and only the oldest become obsolete, so one
 * index is enough.
 */
export function createPostingFilter(obsolete: Obsolete): (step: PostingCursor) => number {
  const { logStartOffset, windowStartOffset, cleanOffset, tombstonesRemovedBelow } = obsolete;
  const lastClean = new Uint32Array(HASH_WORDS);
  let hasClean = false;
  return ({ hash, postings, start, end: stepEnd }) => {
    // Compaction keeps all erasure marks.
    const isKey = isOfKey(hash);
    const ownStart = isKey ? cleanOffset : isMessageId(hash) ? windowStartOffset : 0;
    const keptOffset = Math.max(logStartOffset, ownStart);
    let end = stepEnd;
    while (end > start && offsetOfPosting(postings[end - 1] as number) < keptOffset) end--;
    if (end === stepEnd || !isKey) return end;
    // Of the postings below the clean offset, compaction has kept only the newest.
    const clean = postings[end] as number;
    const offset = offsetOfPosting(clean);
    if (offset < logStartOffset || (hasClean && compareHashes(hash, lastClean) === 0)) return end;
    hasClean = true;
    lastClean.set(hash);
    return !isFlagged(clean) || offset >= tombstonesRemovedBelow ? end + 1 : end;
  };
}
