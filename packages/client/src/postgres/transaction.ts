import type { StoreLimits } from "../projections/offset-store.ts";
import { BorrowedConnection } from "./borrowed-connection.ts";
import { beginGuarded, commitGuarded, endedError, isRefusedCommit } from "./commit-guard.ts";
import { type PostgresConnection, watchTransactionEnd } from "./connection.ts";

/**
 * Runs `use` in a transaction that it cannot commit, and then releases the connection. A failure or
 * an abort rolls back, and closes the connection.
 */
export async function inTransaction(
  sql: PostgresConnection,
  { signal, timeoutMs }: StoreLimits,
  use: () => Promise<void>,
): Promise<void> {
  if (signal.aborted) sql.release();
  signal.throwIfAborted();
  const borrowed = new BorrowedConnection(sql, signal);
  try {
    await beginGuarded(sql, `BEGIN; ${limitTime(Math.ceil(timeoutMs))}`);
    // After a refused COMMIT or a ROLLBACK, each further statement of `use` would commit by itself.
    const stopWatching = watchTransactionEnd(sql, () => borrowed.discard(endedError()));
    await use().finally(stopWatching);
    await commitGuarded(sql);
  } catch (error) {
    borrowed.rollBackAndDiscard(isRefusedCommit(error) ? endedError() : error);
  }
  borrowed.giveBack();
}

/**
 * The statement that gives the server the time limit too, unless it has a shorter one. Without it,
 * a frozen process would keep its rows locked.
 */
function limitTime(timeoutMs: number): string {
  return `SELECT set_config(name, '${timeoutMs}', true)
    FROM unnest(ARRAY['idle_in_transaction_session_timeout', 'statement_timeout']) AS name
    WHERE current_setting(name)::interval NOT BETWEEN '1 ms' AND '${timeoutMs} ms'`;
}
