// `@stratalog/client/postgres`: takes a pool of `pg` by its shape, and does not import that package.
import { CodedError } from "@stratalog/base";
import { takingSomeKeys } from "../projections/core/some-keys.ts";
import type { OffsetStore } from "../projections/offset-store.ts";
import type { PostgresConnection } from "./connection.ts";
import { createIfMissing, lockPositions, savePositions } from "./offsets-table.ts";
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

const TABLE_NAME = /^(?:(?:[a-z_]\w*|"[^"]+")\.)?(?:[a-z_]\w*|"[^"]+")$/i;
const USE_PG = "pass a Pool of the pg package";
const watchedPools = new WeakSet<object>();

/**
 * Keeps the positions of projections in a PostgreSQL table, which a new projection creates.
 * `table` is written as in SQL, may include a schema, and defaults to `stratalog_offsets`.
 * `apply` gets a connection of the pool, inside a transaction that it must not end.
 */
export function postgresOffsets<Sql extends PostgresConnection>(
  pool: PostgresPool<Sql>,
  options: { readonly table?: string | undefined } = {},
): OffsetStore<Sql> {
  const { table = "stratalog_offsets", ...others } = options;
  checkPool(pool);
  if (Object.keys(others).length > 0) throw invalid("its only option is { table }");
  if (typeof table !== "string" || !TABLE_NAME.test(table))
    throw invalid('table must be a name such as "app.offsets"');
  // The pool replaces a broken idle connection, but without a listener its event ends the process.
  if (!watchedPools.has(pool)) pool.on("error", () => {});
  watchedPools.add(pool);
  // A projection can have several stores, such as one for each shard.
  let hadTable = false;
  const advanceAll: Required<OffsetStore<Sql>>["advanceAll"] = async (keys, work, limits) => {
    if (keys.some(({ group }) => group !== keys[0]?.group))
      throw invalid("advanceAll takes keys of one group");
    const sql = await pool.connect();
    checkConnection(sql);
    await inTransaction(sql, limits, async () => {
      const isInUse = limits.groupHasOffsets === true || (hadTable && limits.hasStarted === true);
      if (!isInUse) await createIfMissing(sql, table);
      const locked = await lockPositions(sql, table, keys);
      const stored = locked.map(({ offset, origin }) => ({ offset, origin }));
      await savePositions(sql, table, locked, await work(sql, stored, locked[0]?.tableId));
    });
    hadTable = true;
  };
  return {
    advanceAll: takingSomeKeys(advanceAll),
    advance: (key, work, limits) =>
      advanceAll([key], async (sql, [stored], id) => [await work(sql as Sql, stored, id)], limits),
  };
}

function checkPool(pool: object): void {
  const lacks = missingMethods(pool, ["connect", "on"]);
  if (lacks !== undefined) throw invalid(`the pool has no ${lacks}; ${USE_PG}`);
  // A single `Client` of `pg` has `connect` and `on` too.
  if ("escapeLiteral" in pool) throw invalid(`this is a single Client; ${USE_PG}`);
}

/** Without this check, a projection would retry the TypeError of a missing method for ever. */
function checkConnection(sql: PostgresConnection): void {
  const lacks = missingMethods(sql, ["query", "release", "on", "off"]);
  if (lacks === undefined) return;
  // A pool whose connection stays borrowed could not be closed.
  if (typeof sql?.release === "function") sql.release();
  throw invalid(`the pool's connections have no ${lacks}; ${USE_PG}`);
}

/** The methods that a value lacks, as in "connect() and no on()". */
function missingMethods(value: unknown, names: readonly string[]): string | undefined {
  const missing = names.filter((name) => typeof Reflect.get(Object(value), name) !== "function");
  return missing.length === 0 ? undefined : missing.map((name) => `${name}()`).join(" and no ");
}

function invalid(problem: string): CodedError {
  return new CodedError("INVALID_CONFIG", `postgresOffsets: ${problem}`);
}
