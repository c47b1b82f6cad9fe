import { ContradictionError, LostEntriesError, RaftInvariantError } from "raft-ts";
import { DivergenceError } from "./entry-framer.ts";
import type { GroupFailure } from "./host-options.ts";

/** Why a replica stops after an error about its log. Any other error is a bug and is thrown again. */
export function failureOf(error: unknown): GroupFailure {
  if (error instanceof ContradictionError || error instanceof DivergenceError) {
    return { reason: `the log diverges: ${error.message}`, isDamaged: true, isContradiction: true };
  }
  if (!(error instanceof RaftInvariantError)) throw error;
  const isDamaged = error instanceof LostEntriesError;
  const cause = isDamaged
    ? "this data directory is an older copy of itself, or its disk lost what was synced"
    : "the data directory of one of the two replicas may be an older copy of itself";
  return { reason: `${error.message}; ${cause}`, isDamaged };
}
