import { CodedError } from "@stratalog/base";
import { chainText } from "../core/error-chain.ts";
import type { StoreLimits } from "../projections/offset-store.ts";
import { onAbort } from "../runtime/abort-watch.ts";

/** What {@link postgresOffsets} needs from a connection. `PoolClient` of `pg` has it. */
export interface PostgresConnection {
  /** Runs SQL with the parameters $1, $2 and so on. */
  query(sql: string, parameters?: unknown[]): Promise<{ readonly rows: unknown[] }>;
  /** Returns the connection to its pool, or closes it. */
  release(destroy?: boolean): void;
  /** Adds a listener for the loss of the connection. */
  on(event: "error", listener: (error: Error) => void): unknown;
  /** Removes that listener. */
  off(event: "error", listener: (error: Error) => void): unknown;
}

/** The protocol messages of a client of `pg`. Other drivers may lack them. */
interface Messages {
  prependListener?(event: "readyForQuery", listener: (message: { status: string }) => void): void;
  off?(event: "readyForQuery", listener: (message: { status: string }) => void): void;
}

const NO_COMMIT = "apply must not run COMMIT or ROLLBACK";
/**
 * A commit runs the query of an open cursor WITH HOLD, and this one fails. So only a commit that
 * closes the cursor first takes effect.
 */
const GUARD = `DECLARE stratalog_guard CURSOR WITH HOLD FOR SELECT current_setting('${NO_COMMIT}')`;
/** Not supported, a syntax error, or the guard's own error from a server that runs it at once. */
const WITHOUT_CURSORS: readonly unknown[] = ["0A000", "42601", "42704"];
/** On PGlite, a new connection can find the transaction of the last one still open. */
const DUPLICATE_CURSOR = "42P03";
/** `apply` may have run CLOSE ALL. */
const UNKNOWN_CURSOR = "34000";
const unguarded = new WeakSet<PostgresConnection>();

/**
 * Runs `use` in a transaction that it cannot commit, and then releases the connection. A failure or
 * an abort closes the connection, which also rolls back while a statement runs.
 */
export async function inTransaction(
  sql: PostgresConnection,
  { signal, timeoutMs }: StoreLimits,
  use: () => Promise<void>,
): Promise<void> {
  if (signal.aborted) sql.release();
  signal.throwIfAborted();
  let failure: { readonly error: unknown } | undefined;
  // Only the first error counts: a query on a lost connection says only that it is "not queryable".
  const fail = (error: unknown): void => {
    if (failure !== undefined) return;
    failure = { error };
    sql.release(true);
  };
  // After a refused COMMIT or a ROLLBACK, each further statement of `use` would commit by itself.
  const onReady = ({ status }: { status: string }): void => {
    if (status === "I") fail(endedError());
  };
  const messages = (sql as { readonly connection?: Messages }).connection;
  sql.on("error", fail);
  const forget = onAbort(signal, () => fail(signal.reason));
  try {
    await begin(sql, Math.ceil(timeoutMs));
    messages?.prependListener?.("readyForQuery", onReady);
    await use().finally(() => messages?.off?.("readyForQuery", onReady));
    if (!unguarded.has(sql)) await closeGuard(sql);
    await sql.query("COMMIT");
  } catch (error) {
    // PGlite keeps its one session when a connection closes, and the guard would refuse its next commit.
    if (failure === undefined) sql.query("ROLLBACK").catch(() => {});
    fail(chainText(error).includes(NO_COMMIT) ? endedError() : error);
  }
  forget();
  if (failure !== undefined) throw failure.error;
  sql.release();
  sql.off("error", fail);
}

/** The error for an `apply` that has ended its transaction. */
export function endedError(): CodedError {
  const message = `postgresOffsets: ${NO_COMMIT}, as an ORM's transaction() does: use a savepoint`;
  return new CodedError("INVALID_CONFIG", message);
}

/** The SQLSTATE of a server's error. */
export function codeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown } | undefined)?.code;
}

async function begin(sql: PostgresConnection, timeoutMs: number): Promise<void> {
  try {
    // The server needs the time limit too, or a frozen process would keep its rows locked.
    await sql.query(`BEGIN; SELECT set_config(name, '${timeoutMs}', true)
      FROM unnest(ARRAY['idle_in_transaction_session_timeout', 'statement_timeout']) AS name
      WHERE current_setting(name)::interval NOT BETWEEN '1 ms' AND '${timeoutMs} ms';
      ${unguarded.has(sql) ? "" : GUARD}`);
  } catch (error) {
    if (!unguarded.has(sql) && WITHOUT_CURSORS.includes(codeOf(error))) unguarded.add(sql);
    else if (codeOf(error) !== DUPLICATE_CURSOR) throw error;
    await sql.query("ROLLBACK");
    await begin(sql, timeoutMs);
  }
}

async function closeGuard(sql: PostgresConnection): Promise<void> {
  await sql.query("SAVEPOINT stratalog; CLOSE stratalog_guard").catch((error: unknown) => {
    if (codeOf(error) !== UNKNOWN_CURSOR) throw error;
    return sql.query("ROLLBACK TO stratalog");
  });
}
