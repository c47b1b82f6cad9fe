import process from "node:process";
import type { Random } from "../ports/random.ts";
import { SeededRandom } from "../seeded-random.ts";

const DEFAULT_SEED = 1;

/** The largest seed. It leaves room for consecutive seeds below 2^32, where generators wrap. */
export const TEST_SEED_MAX = 2 ** 31 - 1;

/** The seed that a value of TEST_SEED names. An unset or empty variable means the default. */
export function parseTestSeed(text: string | undefined): number {
  if (text === undefined || text === "") return DEFAULT_SEED;
  if (/^\d+$/.test(text) && Number(text) <= TEST_SEED_MAX) return Number(text);
  throw new RangeError(
    `TEST_SEED must be an integer from 0 to ${TEST_SEED_MAX}, but it is "${text}". ` +
      `Unset it to run the tests with the default seed, ${DEFAULT_SEED}.`,
  );
}

/**
 * The seed of this test run, from the environment variable TEST_SEED. A label gives another seed
 * that follows from it, for a test whose neighbours already run the first few seeds.
 */
export function testSeed(label?: string): number {
  const seed = parseTestSeed(process.env["TEST_SEED"]);
  return label === undefined ? seed : new SeededRandom(seed).fork(label).below(TEST_SEED_MAX);
}

/** Consecutive seeds that begin with the seed of this test run: 1, 2, 3 and so on by default. */
export function testSeeds(count: number): number[] {
  const first = testSeed();
  return Array.from({ length: count }, (_, position) => first + position);
}

let generator: SeededRandom | undefined;
const current = (): SeededRandom => (generator ??= new SeededRandom(testSeed("testRandom")));

/**
 * Replaces `machineRandom` in tests. All users share one sequence, so two clients or brokers never
 * draw the same id, as they would from two generators with the same seed.
 */
export const testRandom: Random = {
  uint32: () => current().uint32(),
  below: (bound) => current().below(bound),
  fraction: () => current().fraction(),
  bytes: (length) => current().bytes(length),
  fork: () => new SeededRandom(current().uint32()),
};

/** Rewinds `testRandom`, so that a test file draws the same numbers whatever ran before it. */
export function rewindTestRandom(): void {
  generator = undefined;
}
