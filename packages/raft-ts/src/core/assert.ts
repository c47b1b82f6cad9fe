/**
 * A broken invariant of this library or of the caller's storage. Messages of peers never cause it.
 */
export class RaftInvariantError extends Error {
  override readonly name = "RaftInvariantError";
}

/**
 * The log lacks entries that this replica had acknowledged. Other replicas rely on them: it must
 * not vote again.
 */
export class LostEntriesError extends RaftInvariantError {}

/**
 * The leader's log differs from entries that this replica has committed, so some replica has lost
 * what it had stored. This log may be the last copy of those entries. Needs `verifyCommitted`.
 */
export class ContradictionError extends RaftInvariantError {}

/**
 * Throws when `condition` is false: a replica that continues with a wrong log does more harm than
 * one that stops. Pass a function when building the message would cost each successful call.
 */
export function assert(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) throw new RaftInvariantError(typeof message === "string" ? message : message());
}
