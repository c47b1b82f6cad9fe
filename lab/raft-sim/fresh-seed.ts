import { randomInt } from "node:crypto";

/** Tests and the manual's commands use the seeds below this one. */
const SEED_MIN = 1_000_000;
/** Leaves room for a long run of consecutive seeds below 2^31. */
const SEED_MAX = 2_000_000_000;

/** A seed from which no search is likely to have run. */
export function freshSeed(): number {
  return randomInt(SEED_MIN, SEED_MAX);
}
