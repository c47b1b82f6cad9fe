/** A value of TEST_SEED with which a test once failed. */
export interface FoundSeed {
  readonly seed: number;
  readonly path: string;
  /** The name of the test, or a part of it. Without one, the whole file runs. */
  readonly test?: string;
}

/**
 * The seeds that `npm run lab -- explore` has found. Its report prints the line to add here. Say
 * in a comment what the bug was.
 */
export const FOUND_SEEDS: readonly FoundSeed[] = [];
