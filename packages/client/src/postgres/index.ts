// `@stratalog/client/postgres`: takes a pool of `pg` by its shape, and does not import that package.
import { CodedError } from "@stratalog/base";
import type { OffsetStore, PositionKey } from "../projections/offset-store.ts";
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

/** What {@link postgresOffsets} needs from a pool. `Pool` of `pg` has it. */
export interface PostgresPool<Sql extends PostgresConnection = PostgresConnection> {
  /** Borrows a connection. */
  connect(): Promise<Sql>;
  /** @hidden The compiler infers `Sql` only if the overloads line up with those of `pg`. */
  connect(callback: never): unknown;
  /** Adds a listener for the loss of an idle connection. */
  on(event: "error", listener: (error: Error) => void): unknown;
}

interface LockedRow {
  readonly next_offset: string;
  readonly origin: string | null;
  readonly txid: string;
}

const TABLE_NAME = /^(?:(?:[a-z_]\w*|"[^"]+")\.)?(?:[a-z_]\w*|"[^"]+")$/i;
const UNDEFINED_TABLE = "42P01";
const watchedPools = new WeakSet<object>();

/**
 * Keeps the positions of projections in a PostgreSQL table, which it creates if it is missing.
 * `table` is written as in SQL, may include a schema, and defaults to `stratalog_offsets`.
 * `apply` gets a connection of the pool, inside a transaction that it must not end.
 */
export function postgresOffsets<Sql extends PostgresConnection>(
  pool: PostgresPool<Sql>,
  options: { readonly table?: string | undefined } = {},
): OffsetStore<Sql> {
  const { table = "stratalog_offsets", ...others } = options;
  // A single `Client` of `pg` has `connect` and `on` too.
  if (
    typeof pool?.connect !== "function" ||
    typeof pool.on !== "function" ||
    "escapeLiteral" in pool
  ) {
    throw invalid("pass a Pool of the pg package");
  }
  if (Object.keys(others).length > 0) throw invalid("its only option is { table }");
  if (typeof table !== "string" || !TABLE_NAME.test(table))
    throw invalid('table must be a name such as "app.offsets"');
  // The pool replaces a broken idle connection, but without a listener its event ends the process.
  if (!watchedPools.has(pool)) pool.on("error", () => {});
  watchedPools.add(pool);
  return {
    async advance(key, work, { signal, timeoutMs }) {
      await withConnection(await pool.connect(), signal, async (sql) => {
        const row = await lock(sql, table, key, timeoutMs).catch(async (error: unknown) => {
          if ((error as { readonly code?: string }).code !== UNDEFINED_TABLE) throw error;
          await sql.query("ROLLBACK");
          await createTable(sql, table);
          return await lock(sql, table, key, timeoutMs);
        });
        const next = await work(sql, { offset: BigInt(row.next_offset), origin: row.origin });
        // If `apply` has swallowed an error, COMMIT would silently roll back, but this fails.
        const { rows } = await sql.query(
          `UPDATE ${table} SET next_offset = $4, origin = $5
           WHERE group_id = $1 AND topic = $2 AND partition_id = $3 AND txid_current() = $6
           RETURNING 1`,
          [key.group, key.topic, key.partition, String(next.offset), next.origin, row.txid],
        );
        if (rows.length === 0)
          throw invalid("apply must not run COMMIT or ROLLBACK: remove that, and rebuild");
        await sql.query("COMMIT");
      });
    },
  };
}

/** Closes the connection after a failure or an abort, which rolls back whatever state it is in. */
async function withConnection<Sql extends PostgresConnection>(
  sql: Sql,
  signal: AbortSignal,
  use: (sql: Sql) => Promise<void>,
): Promise<void> {
  if (signal.aborted) sql.release();
  signal.throwIfAborted();
  let lost: Error | undefined;
  const onError = (error: Error): void => void (lost ??= error);
  sql.on("error", onError);
  const forget = onAbort(signal, () => sql.release(true));
  let hasFailed = true;
  try {
    await use(sql);
    hasFailed = false;
  } catch (error) {
    // A query on a lost connection says only that it is "not queryable".
    throw lost ?? error;
  } finally {
    forget();
    if (!signal.aborted) sql.release(hasFailed);
    if (!hasFailed) sql.off("error", onError);
  }
}

async function lock(
  sql: PostgresConnection,
  table: string,
  key: PositionKey,
  timeoutMs: number,
): Promise<LockedRow> {
  // The server needs the time limit too, or a frozen process would keep the row locked for ever.
  await sql.query(`BEGIN; SELECT set_config(name, '${Math.ceil(timeoutMs)}', true)
    FROM unnest(ARRAY['idle_in_transaction_session_timeout', 'statement_timeout']) AS name
    WHERE current_setting(name) = '0'`);
  const { rows } = await sql.query(
    `INSERT INTO ${table} AS stored (group_id, topic, partition_id, next_offset)
     VALUES ($1, $2, $3, 0)
     ON CONFLICT (group_id, topic, partition_id) DO UPDATE SET next_offset = stored.next_offset
     RETURNING next_offset::text, origin, txid_current()::text AS txid`,
    [key.group, key.topic, key.partition],
  );
  return rows[0] as LockedRow;
}

/** Without the advisory lock, IF NOT EXISTS fails when two sessions create the table together. */
async function createTable(sql: PostgresConnection, table: string): Promise<void> {
  await sql.query(`SELECT pg_advisory_xact_lock(hashtext('stratalog_offsets'));
    CREATE TABLE IF NOT EXISTS ${table} (
      group_id text, topic text, partition_id integer, next_offset bigint NOT NULL, origin text,
      PRIMARY KEY (group_id, topic, partition_id))`);
}

function invalid(problem: string): CodedError {
  return new CodedError("INVALID_CONFIG", `postgresOffsets: ${problem}`);
}
