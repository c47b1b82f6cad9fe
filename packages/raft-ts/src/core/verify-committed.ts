import { ContradictionError } from "./assert.ts";
import type { RaftLog } from "./log/raft-log.ts";
import type { ReplicaState } from "./replica-state.ts";

/**
 * The index through which a follower's log counts as equal to the leader's without a comparison.
 * Raft guarantees that for committed entries, as long as no replica loses what it has stored.
 */
export function assumedMatch({ log, options }: ReplicaState): number {
  return options.verifyCommitted ? log.firstIndex - 1 : log.committed;
}

/**
 * Throws `ContradictionError` unless a leader that has `term` at `index` can have all committed
 * entries of `log`. Where the entries cannot be compared, the order of terms still tells: they
 * never decrease along a log.
 */
export function verifyCommitted(log: RaftLog, index: number, term: number): void {
  const nearest = Math.min(Math.max(index, log.firstIndex - 1), log.committed);
  const own = log.term(nearest);
  if (typeof own !== "number" || own === term) return;
  if ((index < nearest && term < own) || (index > nearest && term > own)) return;
  throw new ContradictionError(
    `the leader has term ${term} at index ${index}, and term ${own} is committed at ${nearest}`,
  );
}
