// Keeps `apply` from committing its changes without the position. A commit runs the query of every
// open cursor WITH HOLD, and the guard is such a cursor whose query fails. So only a commit that
// closes the guard first takes effect.
import { CodedError } from "@stratalog/base";
import { chainText } from "../core/error-chain.ts";
import { codeOf, type PostgresConnection } from "./connection.ts";

const NO_COMMIT = "apply must not run COMMIT or ROLLBACK";
/** No setting has this name, so the query fails with an error that quotes it. */
const DECLARE = `DECLARE stratalog_guard CURSOR WITH HOLD FOR SELECT current_setting('${NO_COMMIT}')`;
/** Not supported, a syntax error, or the guard's own error from a server that runs it at once. */
const WITHOUT_CURSORS: readonly unknown[] = ["0A000", "42601", "42704"];
const DUPLICATE_CURSOR = "42P03";
const UNKNOWN_CURSOR = "34000";

/** The connections whose server has refused the guard. */
const unguarded = new WeakSet<PostgresConnection>();

/** Runs the statements `begin`, and in the same round trip opens the guard if the server has cursors. */
export async function beginGuarded(sql: PostgresConnection, begin: string): Promise<void> {
  try {
    await sql.query(unguarded.has(sql) ? begin : `${begin}; ${DECLARE}`);
  } catch (error) {
    const lacksCursors = !unguarded.has(sql) && WITHOUT_CURSORS.includes(codeOf(error));
    // On PGlite, a new connection can find the transaction of the last one still open.
    const isStillOpen = codeOf(error) === DUPLICATE_CURSOR;
    if (!lacksCursors && !isStillOpen) throw error;
    if (lacksCursors) unguarded.add(sql);
    await sql.query("ROLLBACK");
    await beginGuarded(sql, begin);
  }
}

/** Closes the guard, and commits. */
export async function commitGuarded(sql: PostgresConnection): Promise<void> {
  if (!unguarded.has(sql)) await closeGuard(sql);
  await sql.query("COMMIT");
}

/** Whether an error, or one of its causes, comes from a commit that the guard has refused. */
export function isRefusedCommit(error: unknown): boolean {
  return chainText(error).includes(NO_COMMIT);
}

/** The error for an `apply` that has ended its transaction. */
export function endedError(): CodedError {
  const message = `postgresOffsets: ${NO_COMMIT}, as an ORM's transaction() does: use a savepoint`;
  return new CodedError("INVALID_CONFIG", message);
}

async function closeGuard(sql: PostgresConnection): Promise<void> {
  try {
    await sql.query("SAVEPOINT stratalog; CLOSE stratalog_guard");
  } catch (error) {
    // The guard is gone already if `apply` has run CLOSE ALL.
    if (codeOf(error) !== UNKNOWN_CURSOR) throw error;
    await sql.query("ROLLBACK TO stratalog");
  }
}
