import { compareHashes, type KeyHash } from "./key-hash.ts";
import { blocksOf } from "./run-blocks.ts";

/** Reading up to this many unneeded blocks is cheaper than starting another read. */
const GAP_BLOCKS_MAX = 8;

/** One read of a run's blocks from `first` to before `end`, which serves several searches. */
export interface PlannedRead<Search> {
  readonly first: number;
  end: number;
  /** In the order of their hashes, each with the first block that may have its hash. */
  readonly searches: { readonly search: Search; readonly block: number }[];
}

/**
 * Groups searches for different hashes into reads of neighbouring blocks. Only a single hash with
 * very many postings makes a read longer than `blocksMax`.
 */
export function planReads<Search extends { readonly hash: KeyHash }>(
  fences: Uint32Array,
  searches: readonly Search[],
  blocksMax: number,
): readonly PlannedRead<Search>[] {
  const reads: PlannedRead<Search>[] = [];
  for (const search of searches.toSorted((a, b) => compareHashes(a.hash, b.hash))) {
    const { first, end } = blocksOf(fences, search.hash);
    if (first === end) continue;
    const last = reads.at(-1);
    if (last !== undefined && first - last.end <= GAP_BLOCKS_MAX && end - last.first <= blocksMax) {
      last.end = end;
      last.searches.push({ search, block: first });
    } else {
      reads.push({ first, end, searches: [{ search, block: first }] });
    }
  }
  return reads;
}
