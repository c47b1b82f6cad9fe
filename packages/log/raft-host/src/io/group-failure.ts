import { CodedError } from "@stratalog/base";
import { ContradictionError, LostEntriesError, RaftInvariantError } from "raft-ts";
import { DivergenceError } from "./entry-framer.ts";

export interface GroupFailure {
  readonly reason: string;
  /** The replica's log is damaged: it must not vote again, also not after a restart. */
  readonly isDamaged: boolean;
  /** The log contradicts the leader's, so it may hold the last copy of committed entries. */
  readonly isContradiction?: boolean;
}

/** Why a replica stops after an error about its log. Any other error is a bug and is thrown again. */
export function failureOf(error: unknown): GroupFailure {
  if (error instanceof ContradictionError || error instanceof DivergenceError) {
    return { reason: `the log diverges: ${error.message}`, isDamaged: true, isContradiction: true };
  }
  if (CodedError.is(error) && error.code === "STORAGE_DAMAGED") {
    return { reason: error.message, isDamaged: true };
  }
  if (!(error instanceof RaftInvariantError)) throw error;
  const isDamaged = error instanceof LostEntriesError;
  const cause = isDamaged
    ? "this data directory is an older copy of itself, or its disk lost what was synced"
    : "the data directory of one of the two replicas may be an older copy of itself";
  return { reason: `${error.message}; ${cause}`, isDamaged };
}
