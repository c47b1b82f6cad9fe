// The SQL for the table of positions. `table` is a checked name, as it is written in SQL.
import { partitionName } from "../core/topic-partition.ts";
import type { PositionKey, StoredPosition } from "../projections/offset-store.ts";
import { lostTableError } from "../projections/projection-errors.ts";
import { endedError } from "./commit-guard.ts";
import { codeOf, type PostgresConnection } from "./connection.ts";

/** A position whose row is locked. */
export interface LockedPosition extends StoredPosition {
  readonly key: PositionKey;
  /** The transaction that has the lock. */
  readonly txid: string;
  readonly tableId: string;
}

interface Row {
  readonly topic: string;
  readonly partition: number;
  readonly next_offset: string;
  readonly origin: string | null;
  readonly txid: string;
  readonly table_id: string;
}

const ROW = `topic, partition_id AS "partition", next_offset::text, origin, txid_current()::text AS txid,
  to_regclass($4)::oid::text AS table_id`;
const UNDEFINED_TABLE = "42P01";

/** Without the advisory lock, IF NOT EXISTS fails when two sessions create the table together. */
export async function createIfMissing(sql: PostgresConnection, table: string): Promise<void> {
  // A user who may not create tables would be refused despite IF NOT EXISTS.
  const { rows } = await sql.query("SELECT 1 WHERE to_regclass($1) IS NULL", [table]);
  if (rows.length === 0) return;
  await sql.query(`SELECT pg_advisory_xact_lock(hashtext('stratalog_offsets'));
    CREATE TABLE IF NOT EXISTS ${table} (
      group_id text, topic text, partition_id integer, next_offset bigint NOT NULL, origin text,
      PRIMARY KEY (group_id, topic, partition_id))`);
}

/** Locks and returns the positions of one group in the order of `keys`. A missing one is added. */
export async function lockPositions(
  sql: PostgresConnection,
  table: string,
  keys: readonly PositionKey[],
): Promise<readonly LockedPosition[]> {
  let rows = await lockExisting(sql, table, keys);
  if (rows.length < keys.length) rows = await lockOrInsert(sql, table, keys);
  const byName = new Map(rows.map((row) => [partitionName(row), row]));
  return keys.map((key) => {
    const { next_offset, origin, txid, table_id } = byName.get(partitionName(key)) as Row;
    return { key, offset: BigInt(next_offset), origin, txid, tableId: table_id };
  });
}

/**
 * Writes those of the `next` positions that differ from the locked ones. It also proves that the
 * transaction is intact: if `apply` has swallowed an error, COMMIT would silently roll back.
 */
export async function savePositions(
  sql: PostgresConnection,
  table: string,
  locked: readonly LockedPosition[],
  next: readonly StoredPosition[],
): Promise<void> {
  const changed = locked.flatMap(({ key, offset, origin }, at) => {
    const position = next[at];
    const isSame = position?.offset === offset && position.origin === origin;
    return isSame ? [] : [{ key, offset: position?.offset, origin: position?.origin }];
  });
  const txid = locked[0]?.txid;
  if (changed.length === 0) {
    const { rows } = await sql.query("SELECT txid_current()::text AS txid");
    if (txid !== undefined && (rows[0] as Pick<Row, "txid">).txid !== txid) throw endedError();
    return;
  }
  const { rows } = await sql.query(
    `UPDATE ${table} SET next_offset = new_offset, origin = new_origin
     FROM unnest($2::text[], $3::int[], $4::bigint[], $5::text[])
       AS given (t, p, new_offset, new_origin)
     WHERE group_id = $1 AND topic = t AND partition_id = p AND txid_current() = $6
     RETURNING 1`,
    [
      ...keyParameters(changed.map(({ key }) => key)),
      changed.map(({ offset }) => String(offset)),
      changed.map(({ origin }) => origin),
      txid,
    ],
  );
  if (rows.length < changed.length) throw endedError();
}

/** Unlike an update, this lock leaves no old version of a row behind for VACUUM. */
async function lockExisting(
  sql: PostgresConnection,
  table: string,
  keys: readonly PositionKey[],
): Promise<readonly Row[]> {
  try {
    const { rows } = await sql.query(
      `SELECT ${ROW} FROM ${table} AS stored
       JOIN unnest($2::text[], $3::int[]) WITH ORDINALITY AS given (t, p, place)
         ON topic = t AND partition_id = p
       WHERE group_id = $1 ORDER BY place FOR UPDATE OF stored`,
      [...keyParameters(keys), table],
    );
    return rows as Row[];
  } catch (cause) {
    if (codeOf(cause) !== UNDEFINED_TABLE) throw cause;
    throw lostTableError(`the table ${table} was dropped or is missing`, keys[0]?.group);
  }
}

/** The update changes nothing, but it locks and returns a row that another session has just added. */
async function lockOrInsert(
  sql: PostgresConnection,
  table: string,
  keys: readonly PositionKey[],
): Promise<readonly Row[]> {
  const { rows } = await sql.query(
    `INSERT INTO ${table} AS stored (group_id, topic, partition_id, next_offset)
     SELECT $1, *, 0 FROM unnest($2::text[], $3::int[])
     ON CONFLICT (group_id, topic, partition_id) DO UPDATE SET next_offset = stored.next_offset
     RETURNING ${ROW}`,
    [...keyParameters(keys), table],
  );
  return rows as Row[];
}

/** $1 to $3. The group has no type in the SQL, because a migration may have made its column a uuid. */
function keyParameters(keys: readonly PositionKey[]): unknown[] {
  return [keys[0]?.group ?? null, keys.map((key) => key.topic), keys.map((key) => key.partition)];
}
