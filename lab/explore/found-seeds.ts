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
export const FOUND_SEEDS: readonly FoundSeed[] = [
  // The test let the broker delete its old files, and passed only if a power cut undid that.
  ...[93_041_593, 835_745_450, 1_105_638_978, 1_678_229_132].map((seed) => ({
    seed,
    path: "test/simulated/queues.test.ts",
    test: "from old files that lack their beginning",
  })),
  // The test expected every archived record to leave the disk, but the newest segment stays.
  {
    seed: 1_775_200_226,
    path: "test/simulated/restore.test.ts",
    test: "a recovery with an archive > puts the archived history below a log that was set aside",
  },
];
