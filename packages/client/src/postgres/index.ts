// `@stratalog/client/postgres`: takes a pool of `pg` by its shape, and does not import that package.
import { CodedError } from "@stratalog/base";
import { partitionName } from "../core/topic-partition.ts";
import type { OffsetStore, PositionKey, StoredPosition } from "../projections/offset-store.ts";
import { endedError } from "./commit-guard.ts";
import { codeOf, type PostgresConnection } from "./connection.ts";
import { inTransaction } from "./transaction.ts";

export type { PostgresConnection };

/** What {@link postgresOffsets} needs from a pool. `Pool` of `pg` has it. */
export interface PostgresPool<Sql extends PostgresConnection = PostgresConnection> {
  /** Borrows a connection. */
  connect(): Promise<Sql>;
  /** @hidden The compiler infers `Sql` only if the overloads line up with those of `pg`. */
  connect(callback: never): unknown;
  /** Adds a listener for the loss of an idle connection. */
  on(event: "error", listener: (error: Error) => void): unknown;
}

interface LockedRow extends PositionKey {
  readonly next_offset: string;
  readonly origin: string | null;
  readonly txid: string;
}

const TABLE_NAME = /^(?:(?:[a-z_]\w*|"[^"]+")\.)?(?:[a-z_]\w*|"[^"]+")$/i;
const UNDEFINED_TABLE = "42P01";
const watchedPools = new WeakSet<object>();

/**
 * Keeps the positions of projections in a PostgreSQL table, which a starting projection creates.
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
  // A projection can have several stores, such as one for each shard.
  let hadTable = false;
  const advanceAll: Required<OffsetStore<Sql>>["advanceAll"] = async (keys, work, limits) => {
    const sql = await pool.connect();
    await inTransaction(sql, limits, async () => {
      if (!hadTable || limits.hasStarted !== true) await createIfMissing(sql, table);
      const rows = await lock(sql, table, keys);
      const stored = rows.map(({ next_offset, origin }) => ({
        offset: BigInt(next_offset),
        origin,
      }));
      await save(sql, table, rows, await work(sql, stored));
    });
    hadTable = true;
  };
  return {
    advanceAll,
    advance: (key, work, limits) =>
      advanceAll([key], async (sql, [stored]) => [await work(sql as Sql, stored)], limits),
  };
}

/** Returns a row for each key, in their order. */
async function lock(
  sql: PostgresConnection,
  table: string,
  keys: readonly PositionKey[],
): Promise<LockedRow[]> {
  const locking = sql.query(
    `INSERT INTO ${table} AS stored (group_id, topic, partition_id, next_offset)
     SELECT $1, *, 0 FROM unnest($2::text[], $3::int[])
     ON CONFLICT (group_id, topic, partition_id) DO UPDATE SET next_offset = stored.next_offset
     RETURNING group_id AS "group", topic, partition_id AS "partition", next_offset::text, origin,
       txid_current()::text AS txid`,
    columnsOf(keys),
  );
  const { rows } = await locking.catch((cause: unknown) => {
    if (codeOf(cause) !== UNDEFINED_TABLE) throw cause;
    // This is retried, because a projection that stopped would soon be started again.
    const message =
      `the table ${table} was dropped, perhaps by a migration tool. Restore it with its rows, or ` +
      "empty the read model before you restart: a new start applies every record again";
    throw new Error(message, { cause });
  });
  const byName = new Map((rows as LockedRow[]).map((row) => [partitionName(row), row]));
  return keys.map((key) => byName.get(partitionName(key)) as LockedRow);
}

/** If `apply` has swallowed an error, COMMIT would silently roll back, but this fails. */
async function save(
  sql: PostgresConnection,
  table: string,
  locked: readonly LockedRow[],
  next: readonly StoredPosition[],
): Promise<void> {
  const values = [next.map(({ offset }) => String(offset)), next.map(({ origin }) => origin)];
  const { rows } = await sql.query(
    `UPDATE ${table} SET next_offset = new_offset, origin = new_origin
     FROM unnest($2::text[], $3::int[], $4::bigint[], $5::text[])
       AS given (t, p, new_offset, new_origin)
     WHERE group_id = $1 AND topic = t AND partition_id = p AND txid_current() = $6
     RETURNING 1`,
    [...columnsOf(locked), ...values, locked[0]?.txid ?? null],
  );
  if (rows.length < locked.length) throw endedError();
}

/** The group is a parameter without a type, because a migration may have made its column a uuid. */
function columnsOf(keys: readonly PositionKey[]): unknown[] {
  const group = keys[0]?.group ?? null;
  if (keys.some((key) => key.group !== group)) throw invalid("advanceAll takes keys of one group");
  return [group, keys.map((key) => key.topic), keys.map((key) => key.partition)];
}

/** Without the advisory lock, IF NOT EXISTS fails when two sessions create the table together. */
async function createIfMissing(sql: PostgresConnection, table: string): Promise<void> {
  // A user who may not create tables would be refused despite IF NOT EXISTS.
  const { rows } = await sql.query("SELECT 1 WHERE to_regclass($1) IS NULL", [table]);
  if (rows.length === 0) return;
  await sql.query(`SELECT pg_advisory_xact_lock(hashtext('stratalog_offsets'));
    CREATE TABLE IF NOT EXISTS ${table} (
      group_id text, topic text, partition_id integer, next_offset bigint NOT NULL, origin text,
      PRIMARY KEY (group_id, topic, partition_id))`);
}

function invalid(problem: string): CodedError {
  return new CodedError("INVALID_CONFIG", `postgresOffsets: ${problem}`);
}
